/** Every version must be able to open the recovery points that earlier versions stored. */

import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { RELEASED, releasedObjects } from '../../../test/support/released.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { withoutKey } from '../../../test/support/store/keyring.ts';
import { isFields } from '../../api/fields.ts';
import { drScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { MANIFESTS } from './layout.ts';
import { listMoveRecords } from './move-records.ts';
import { openPoint } from './points.ts';

describe.each(['6e551e5', 'd3d676b'])('points stored by %s', async (version) => {
  const folder = join(RELEASED, version, 'store');
  const names = (await readdir(join(folder, MANIFESTS))).map((file) => file.replace(/\.json$/, ''));

  test.each(names)('%s opens completely', async (name) => {
    const point = await openPoint(withoutKey(directoryStore(folder)), name, new AbortController().signal);
    const objects = point.manifest.objects.map(({ key }) => point.object(key));
    expect(objects.length).toBeGreaterThan(20);
    expect(objects.every(isFields)).toBe(true);
    const stored = JSON.parse(await readFile(join(folder, MANIFESTS, `${name}.json`), 'utf8'));
    expect(point.manifest).toMatchObject(stored);
  });
});

describe("the operator's own directory of b1b6eeb1", async () => {
  const folder = join(RELEASED, 'b1b6eeb1/defaults/store');
  const [store, { signal }] = [withoutKey(directoryStore(folder)), new AbortController()];
  const [released] = await releasedObjects('b1b6eeb1', 'defaults/failed-over.yaml');
  const { recoveryPoints = [] } = drScenarioStatus.parse(released?.['status']);
  const scenario = { namespace: 'dr', name: 'defaults-b1b6eeb1', uid: released?.metadata.uid ?? '' };

  test.for([
    [1, 34],
    [2, 4],
    [3, 4],
  ])('the unencrypted point %d opens with its %d objects', async ([number, count]) => {
    const listed = recoveryPoints.find(({ sequence }) => sequence === number);
    const point = await openPoint(store, listed?.name ?? '', signal);
    const { name, objects } = point.manifest;

    expect(point.digest).toBe(listed?.digest);
    expect(point.manifest).toEqual(
      JSON.parse(await readFile(join(folder, MANIFESTS, `${name}.json`), 'utf8')),
    );
    expect(objects.map(({ key }) => point.object(key)).filter(isFields).length).toBe(count);
    expect(point.object(`ConfigMap/${scenario.name}/books`)).toMatchObject({ data: { v: String(number) } });
    expect(point.object(`Secret/${scenario.name}/login`)).toMatchObject({
      data: { password: btoa('made-up-for-this-fixture') },
    });
  });

  test('the unsigned record of a failover without a fence names the active region', async () => {
    const { records, unusable } = await listMoveRecords(store, scenario, signal);

    expect({ records: [...records.values()], unusable: [...unusable] }).toMatchObject({
      records: [{ scenario, move: { active: { region: 'eu-north' }, left: { region: 'eu-west' } } }],
      unusable: [],
    });
  });
});
