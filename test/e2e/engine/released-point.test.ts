/** Points stored by earlier releases must stay restorable, because a lost region cannot be captured again. */

import { join } from 'node:path';
import { afterAll, beforeEach, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { RELEASED } from '../../support/released.ts';
import { nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { aKey, keyringOf, withKeyring, withoutKey } from '../../support/store/keyring.ts';
import { getLab } from '../lab.ts';
import { clock, connect, restoreUnits, silent } from './support.ts';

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
