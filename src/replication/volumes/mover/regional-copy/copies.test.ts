import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { base64, makePoint, shop, silent } from '../../../../../test/e2e/store/support.ts';
import { memoryCluster } from '../../../../../test/support/memory-cluster.ts';
import { directoryStore } from '../../../../../test/support/store/directory-store.ts';
import { aKey, keyringOf, withKeyring } from '../../../../../test/support/store/keyring.ts';
import { textAt } from '../../../../api/fields.ts';
import { objectKey } from '../../../../api/object.ts';
import { instant, minutes } from '../../../../domain/base/time.ts';
import { HOLDS_ANNOTATION } from '../../../../domain/data/mover/fill-journal.ts';
import { firstRotation } from '../../../../domain/data/mover/rotation.ts';
import { evidencePatch, type VolumeEvidence } from '../../../../domain/data/mover/volume-evidence.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { KubeError } from '../../../../system/kube/errors.ts';
import { unlimitedMemory } from '../../../../system/memory/size-limits.ts';
import type { Store } from '../../../../system/store/store.ts';
import { encryptedArchiveKey, manifestKey } from '../../../points/layout.ts';
import { moverMarks } from '../marks.ts';
import { MAX_COPY_BYTES, regionalCopies, writeSlot } from './copies.ts';

const { signal } = new AbortController();
const home = await mkdtemp(join(tmpdir(), 'antipode-points-'));
const keyring = keyringOf([await aKey()]);
let plain: Store;
let store: Store;

beforeEach(async () => {
  plain = directoryStore(await mkdtemp(join(home, 'store')));
  store = withKeyring(plain, keyring);
});
afterAll(() => rm(home, { recursive: true }));

const creator = { owner: shop, store: 'bucket' };
const namespace = 'antipode-data';
const NOW = instant(minutes(1000));
const RESTIC = {
  repository: 'dr.shop/shop.files',
  bytesUploaded: 1,
  fullReadAt: '',
  key: 'age1',
  root: { uid: 0, gid: 0, mode: 0o755 },
  bytes: 1,
};
const LARGE = randomBytes(400_000).toString('hex');
const refuse = () => Promise.reject(new KubeError('Forbidden', 'forbidden', { cluster: 'eu-north' }));

function aRegion() {
  const region = memoryCluster('eu-north', { '': ['Secret', 'ConfigMap', 'Pod', 'PersistentVolumeClaim'] });
  region.put({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace, name: 'antipode-mover' },
    data: { image: 'antipode' },
  });
  const listed = new Set<string>();
  const copies = (changes: Partial<Cluster> = {}) =>
    regionalCopies({
      clock: { now: () => NOW },
      store,
      creator,
      region: { ...region.cluster, ...changes },
      memory: unlimitedMemory(),
      log: silent,
    });
  return {
    ...region,
    copies,
    secrets: () => region.all({ group: '', kind: 'Secret' }),
    complete: async () => (await copies().complete(signal)).map(({ name }) => name),
    sync: (newest: string, changes?: Partial<Cluster>, guard = {}) =>
      copies(changes).sync({ newest, guard, departure: undefined, listed: listed.add(newest) }, signal),
    prefill: (snapshot: string, changes: Partial<VolumeEvidence> = {}) => {
      const evidence = {
        rotation: firstRotation(NOW),
        seenAt: NOW,
        equal: { snapshot, fingerprint: 'f' },
        ...changes,
      };
      const { labels } = moverMarks(creator, 'staging', 'point', RESTIC.repository);
      region.put({
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: {
          namespace,
          name: 'files',
          labels,
          annotations: { [HOLDS_ANNOTATION]: snapshot, ...evidencePatch(evidence) },
        },
      });
    },
  };
}

async function point(sequence: number, value = 'value', snapshot?: string): Promise<string> {
  const volume = { claim: 'PersistentVolumeClaim/shop/files', strategy: 'Mover', reason: '' } as const;
  const volumes = snapshot === undefined ? [] : [{ ...volume, restic: { ...RESTIC, snapshot } }];
  return (await makePoint(store, sequence * 1000, value, signal, { manifest: { sequence, volumes } }))
    .manifest.name;
}

test.each(['encrypted', 'plain'])(
  'a point that is %s and fills several Secrets opens without the store',
  async (form) => {
    if (form === 'plain') store = plain;
    const [region, name] = [aRegion(), await point(1, LARGE)];
    expect(await region.sync(name)).toEqual({ problem: undefined });
    for (const key of await store.list('', signal)) await store.remove(key, signal);

    const opened = await region.copies().open(name, signal);

    expect(region.secrets().length).toBeGreaterThan(1);
    expect(textAt(opened?.object('Secret/shop/db'), 'data', 'value') === base64(LARGE)).toBe(true);
  },
);

test('a copy with any part missing or changed is not used, and is made again', async () => {
  const [region, name] = [aRegion(), await point(1, LARGE)];
  await region.sync(name);
  for (const secret of region.secrets())
    for (const spoil of [
      () => region.remove(objectKey(secret)),
      () => region.put({ ...secret, data: { part: 'AAAA' } }),
    ]) {
      spoil();
      expect(await region.copies().open(name, signal)).toBeUndefined();
      await region.sync(name);
      expect(await region.complete()).toEqual([name]);
    }
});

test("another owner's point is not used", async () => {
  const region = aRegion();
  const { name } = (await makePoint(store, 0, 'v', signal, { scenario: { ...shop, uid: 'staging' } }))
    .manifest;
  const read = async (key: string) => (await store.get(key, signal)) ?? new Uint8Array();
  const files = {
    name,
    manifest: await read(manifestKey(name)),
    archive: await read(encryptedArchiveKey(name)),
  };
  await writeSlot({ region: region.cluster, owner: shop, index: 0 }, files, signal);

  expect(await region.copies().open(name, signal)).toBeUndefined();
});

test('the earlier copy survives an interrupted replacement, and a point that is too large', async () => {
  const [region, first] = [aRegion(), await point(1)];
  await region.sync(first);
  const apply: Cluster['apply'] = (object, ...rest) =>
    object.metadata.name.endsWith('-0') ? refuse() : region.cluster.apply(object, ...rest);

  await expect(region.sync(await point(2, LARGE), { apply })).rejects.toThrow(KubeError);
  expect(
    (await region.sync(await point(3, randomBytes(MAX_COPY_BYTES * 0.6).toString('base64'))))?.problem,
  ).toContain('8 MiB');
  expect(await region.complete()).toEqual([first]);
}, 60_000);

test('the copy that matches the pre-filled volumes stays until they are refreshed', async () => {
  const [a, b, c] = ['a'.repeat(64), 'b'.repeat(64), 'c'.repeat(64)];
  const [region, first, last] = [aRegion(), await point(1, 'v', a), await point(3, 'v', c)];
  await region.sync(first);
  region.prefill(a);
  await region.sync(await point(2, 'v', b));
  expect((await region.sync(last))?.problem).toContain('shop/files');
  expect(await region.complete()).toEqual([first]);

  region.prefill(c);

  expect(await region.sync(last)).toEqual({ problem: undefined });
  expect(await region.complete()).toEqual([last]);
  expect(region.secrets()).toHaveLength(1);
});

test('the copy of a point from before an unconfirmed loss is not removed', async () => {
  const [region, good] = [aRegion(), await point(1)];
  const guard = { vanished: { point: good } };
  await region.sync(good);
  await region.sync(await point(2));

  await region.sync(await point(3), {}, guard);
  await region.copies().remove(guard, signal);

  expect(await region.complete()).toContain(good);
});

test('without permission to delete, Secrets are reused and emptied', async () => {
  const region = aRegion();
  for (const sequence of [1, 2, 3, 4, 5]) await region.sync(await point(sequence), { remove: refuse });
  await region.copies({ remove: refuse }).remove({}, signal);

  expect(region.secrets().map((secret) => secret['data'])).toEqual([{ part: '' }, { part: '' }]);
});

test('a copy is ready only with a recent fingerprint, and a failover accepts an old one', async () => {
  const snapshot = 'a'.repeat(64);
  const [region, name] = [aRegion(), await point(1, 'v', snapshot)];

  region.prefill(snapshot, { equal: undefined });
  expect((await region.sync(name))?.problem).toContain('shop/files');
  expect(await region.complete()).toEqual([]);

  region.prefill(snapshot, { seenAt: NOW - minutes(121) });
  expect((await region.sync(name))?.problem).toContain('shop/files');
  expect(await region.complete()).toEqual([name]);
});
