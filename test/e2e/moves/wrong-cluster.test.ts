/** Tests a recovery region whose kubeconfig leads to another cluster with the same node labels and permissions. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  acceptCluster,
  installRegion,
  putKubeconfig,
  readClusterUidOf,
} from '../../../hack/harness/install.ts';
import { startCluster } from '../../../hack/lab/lab.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { type Antipode, conditionIn, installOn } from '../support/antipode.ts';
import type { StartedCluster } from '../support/extra-region.ts';
import { smallApp } from '../support/small-app.ts';
import { BOTH_WAYS, removeFromRegions } from './support.ts';

const NAME = 'misdirected';
let lab: Lab;
let antipode: Antipode;
let other: StartedCluster;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
  other = await startCluster({ region: lab.recovery.region, nodesPerZone: 1 });
});

afterAll(async () => {
  await antipode?.remove();
  await other?.stop();
  await removeFromRegions(lab, [NAME]);
});

test('it is not used, even after an operator restart, until a user accepts it', async () => {
  const app = smallApp(lab, antipode, NAME);
  await app.protect();
  const uid = await readClusterUidOf(other);

  await putKubeconfig(lab, lab.recovery.name, await installRegion(other, 'recovery', BOTH_WAYS.regionValues));
  await antipode.killAndRestart();

  await app.until(
    'names the cluster',
    (status) => conditionIn(status, 'Ready')?.message.includes(uid) === true,
  );
  expect(await app.dr('failover', '--yes')).toMatchObject({
    code: 1,
    output: expect.stringContaining('WrongCluster'),
  });
  await expect(other.kubectl(['get', 'namespace', NAME])).rejects.toThrow('not found');
  await app.expectApps(lab.source, ['web']);

  await acceptCluster(lab, lab.recovery.name, uid);

  await app.untilProtectedIn(lab.source);
  expect(await app.dr('failover', '--yes')).toMatchObject({ code: 0 });
  await app.expectApps(other, ['web']);
});
