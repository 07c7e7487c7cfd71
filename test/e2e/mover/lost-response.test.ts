/** A failover whose request to create a PVC takes effect, but gets no response. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { installRegion, putKubeconfig } from '../../../hack/harness/install.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { apply } from '../support/antipode.ts';
import { startLossyProxy } from './lossy-proxy.ts';
import { type MoverWorld, moverWorld, pathOf, stagingIn } from './support.ts';
import { listTree, writeTree } from './tree.ts';

const APP = 'lost-response';
let lab: Lab;
let world: MoverWorld;
let proxy: Awaited<ReturnType<typeof startLossyProxy>>;
let tree: string;

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, []);
  proxy = await startLossyProxy(
    await installRegion(lab.recovery, 'recovery', ['mover.enabled=true']),
    ({ url = '' }) =>
      url.startsWith(`/api/v1/namespaces/${APP}/persistentvolumeclaims`) && !url.includes('dryRun'),
  );
  await putKubeconfig(lab, lab.recovery.name, proxy.kubeconfig);
  await apply(lab.source, [aClaim({ namespace: APP, name: 'data' }, { storageClass: 'standard' })]);
  const files = await pathOf(lab.source, APP, 'data');
  writeTree(files);
  tree = listTree(files);
  await world.protect({}, { objectives: { rpo: '1h', rto: '10m' } });
  await world.untilCurrent();
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  await world?.end();
  proxy?.close();
});

test('the failover succeeds with the data, and fills no second volume', async () => {
  await world.start('fire', { kind: 'Failover' });
  const { phase, message, report } = await world.untilExecution('fire');

  expect(proxy.hasLostResponse()).toBe(true);
  expect(phase, message).toBe('Succeeded');
  expect(report?.claims).toMatchObject([{ state: 'HasData' }]);
  expect(listTree(await pathOf(lab.recovery, APP, 'data'))).toBe(tree);
  expect(await stagingIn(lab.recovery)).toEqual([]);
});
