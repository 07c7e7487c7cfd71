/** Points stored by earlier releases must stay restorable, because a lost region cannot be captured again. */

import { cp, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, assert, beforeEach, expect, onTestFinished, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { MANIFESTS } from '../../../src/replication/points/layout.ts';
import { createManifestCache, listPoints } from '../../../src/replication/points/list.ts';
import { openPoint } from '../../../src/replication/points/points.ts';
import { RELEASED, RELEASED_BUCKETS, releasedBucket } from '../../support/released.ts';
import { nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { aKey, keyringOf, withKeyring, withoutKey } from '../../support/store/keyring.ts';
import { getLab } from '../lab.ts';
import { apply, clock, connect, pointOf, restoreUnits, silent, specFor } from './support.ts';

const signal = new AbortController().signal;
const CREATED = ['namespace/shop', 'namespace/shop-data', 'crd/promotions.shop.example.com'];
const SHARED = ['priorityclass/shop-critical'];
let lab: Lab;

/** Other tests use the same names, so these objects are deleted before and after. */
const remove = () => lab.recovery.kubectl(['delete', '--ignore-not-found', ...CREATED, ...SHARED]);

beforeEach(async () => {
  lab = await getLab();
  await remove();
});
afterAll(remove);

test.each([
  ['6e551e5', 'dr-shop-20261218223906'],
  ['d3d676b', 'dr-shop-20261225085150'],
])(
  'a point stored by release %s is restored, and with a recovery key once it is trusted',
  async (version, name) => {
    const target = await connect(lab.recovery);
    const store = withoutKey(directoryStore(join(RELEASED, version, 'store')));
    const [recoveryKey, { digest }] = [
      await aKey(),
      await nativeEngine({ store, clock, log: silent }).open(name, signal),
    ];
    const trusting = (...digests: string[]) =>
      nativeEngine({ store: withKeyring(store, keyringOf([recoveryKey], digests)), clock, log: silent });
    await expect(trusting().open(name, signal)).rejects.toThrow(digest);
    const engine = trusting(digest);
    const point = await engine.open(name, signal);

    // The fixture does not include CSI snapshots, so PVCs that need one cannot be restored here.
    const { scenario, units, volumes = [] } = point.manifest;
    const withSnapshot = volumes.filter(({ snapshot }) => snapshot !== undefined).map(({ claim }) => claim);
    const restorable = units.map((unit) => ({
      ...unit,
      objects: unit.objects.filter((key) => !withSnapshot.includes(key)),
    }));

    const outcomes = await restoreUnits(
      restorable,
      { engine, point, scenario, target, conflicts: 'Report' },
      signal,
    );

    expect(outcomes).toHaveLength(point.manifest.objects.length - withSnapshot.length);
    expect(await engine.transferFields(point, target, signal)).toEqual([]);
    const promotions = ['-n', 'shop', 'get', 'promotions.shop.example.com', '-o', 'name'];
    expect(await lab.recovery.kubectl(promotions)).toContain('autumn');
    await target.close();
  },
);

/** A store from before the recovery key gets one, which trusts its points. */
async function storeOf(version: string) {
  const signed = RELEASED_BUCKETS.find((one) => one === version);
  const folder = await mkdtemp(join(tmpdir(), 'antipode-released-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await cp(join(RELEASED, version, signed ? 'bucket' : 'store'), folder, { recursive: true });
  const files = directoryStore(folder);
  const opening = signed ? withKeyring(files, (await releasedBucket(signed)).keyring) : withoutKey(files);
  const names = (await readdir(join(folder, MANIFESTS))).map((file) => file.replace(/\.json$/, ''));
  const points = await Promise.all(names.toSorted().map((name) => openPoint(opening, name, signal)));
  const digests = points.map(({ digest }) => digest);
  return { points, store: signed ? opening : withKeyring(files, keyringOf([await aKey()], digests)) };
}

test.each(['6e551e5', 'd3d676b', ...RELEASED_BUCKETS])(
  'the store of release %s takes a new point, and keeps the others',
  async (version) => {
    const { points, store } = await storeOf(version);
    const earlier = points.map(({ manifest }) => manifest).toReversed();
    assert(earlier[0]);
    const { scenario, sequence = Number.NaN } = earlier[0];
    const source = await connect(lab.recovery);
    onTestFinished(() => source.close());
    await apply(
      lab.recovery,
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
      {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { namespace: 'shop', name: 'new' },
        data: { version },
      },
    );
    const engine = nativeEngine({ store, clock, log: silent });

    const point = await pointOf(engine, scenario, specFor(['shop']), source, signal);

    expect(point.object('ConfigMap/shop/new')).toMatchObject({ data: { version } });
    expect(point.manifest.sequence).toBe(sequence + 1);
    const listed = await listPoints(
      { store, manifests: createManifestCache(), log: silent },
      scenario,
      signal,
    );
    expect(listed.points.map(({ name }) => name)).toEqual(
      [point.manifest, ...earlier].map(({ name }) => name),
    );
  },
);
