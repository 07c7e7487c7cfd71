/** Tests restoring volumes whose node affinity ties them to a region. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { getLab } from '../lab.ts';
import {
  claims,
  restore,
  restoredRows,
  scenarioOf,
  specOf,
  untilDataState,
  type VolumesWorld,
  verifiedPoint,
  volumesWorld,
} from './support.ts';

let world: VolumesWorld;
beforeAll(async () => {
  world = await volumesWorld(await getLab(), { backend: 'shared', topology: true });
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

test('a restored PV has the node affinity of the recovery region, and contains the rows', async () => {
  const namespace = await world.namespace();
  const [path = ''] = await claims(world, namespace, ['db']);
  const writer = await world.write(path);
  await writer.reached(20);

  const { manifest } = await verifiedPoint(world, specOf(world, namespace));
  const { point } = await restore(world, manifest.name, scenarioOf(namespace));
  await untilDataState(world, point, `PersistentVolumeClaim/${namespace}/db`, 'proven');

  const { lab } = world;
  const volume = await lab.recovery.kubectl([
    '-n',
    namespace,
    'get',
    'pvc/db',
    '-o',
    'jsonpath={.spec.volumeName}',
  ]);
  const affinity = await lab.recovery.kubectl(['get', `pv/${volume}`, '-o', 'jsonpath={.spec.nodeAffinity}']);
  expect(affinity).toContain(lab.recovery.region);
  expect(affinity).not.toContain(lab.source.region);
  expect((await restoredRows(world, namespace, 'db')).rows).toBeGreaterThanOrEqual(20);
});
