/** The real kustomize-controller runs in the objective cluster, and deploys to both regions with `spec.kubeConfig`. */

import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { FLUX_NAMESPACE, type LabFlux, startFlux } from '../../../hack/harness/flux.ts';
import { type ArtifactServer, serveArtifact } from '../../../hack/harness/flux-artifacts.ts';
import { installRegion, putKubeconfig } from '../../../hack/harness/install.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { BOTH_WAYS, removeFromRegions } from '../moves/support.ts';
import { type Antipode, apply, installOn } from '../support/antipode.ts';
import { POLLING, smallApp } from '../support/small-app.ts';
import { fieldOf, setManagementCluster, untilFinding, untilReconciled } from './support.ts';

const NAME = 'fleet';
let lab: Lab;
let antipode: Antipode;
let artifact: ArtifactServer;
let flux: LabFlux;

const reconcile = ({ name }: LabCluster) =>
  untilReconciled(lab.objective, FLUX_NAMESPACE, `kustomization/${name}`);
const suspended = () =>
  fieldOf(lab.objective, FLUX_NAMESPACE, 'kustomizations', '.items[?(@.spec.suspend==true)].metadata.name');
const replicasIn = (cluster: LabCluster) => fieldOf(cluster, NAME, 'deployment/web', '.spec.replicas');

beforeAll(async () => {
  lab = await getLab();
  artifact = await serveArtifact(fileURLToPath(new URL('./fleet', import.meta.url)));
  flux = await startFlux(lab, lab.objective, ['kustomize-controller']);
  await artifact.publish(lab.objective, 'GitRepository');
  for (const [replicas, cluster] of [lab.recovery, lab.source].entries()) {
    const { name } = cluster;
    const patch = JSON.stringify([{ op: 'replace', path: '/spec/replicas', value: replicas }]);
    await putKubeconfig(lab, name, await cluster.linkedKubeconfig(), FLUX_NAMESPACE);
    await apply(lab.objective, [
      {
        apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
        kind: 'Kustomization',
        metadata: { namespace: FLUX_NAMESPACE, name },
        spec: {
          interval: '5s',
          prune: true,
          path: NAME,
          patches: [{ target: { kind: 'Deployment' }, patch }],
          sourceRef: { kind: 'GitRepository', name: 'apps' },
          kubeConfig: { secretRef: { name: `${name}-kubeconfig`, key: 'kubeconfig' } },
        },
      },
    ]);
  }
  antipode = await installOn(lab, BOTH_WAYS);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await flux?.remove();
  await artifact?.stop();
  const roles = 'clusterrole,clusterrolebinding,role,rolebinding';
  await lab.objective.kubectl([
    '-n',
    FLUX_NAMESPACE,
    'delete',
    roles,
    'antipode-operator-deployers',
    '--ignore-not-found',
  ]);
  await removeFromRegions(lab, [NAME]);
});

test('Feasible names each setting that is missing', async () => {
  await Promise.all([lab.source, lab.recovery].map(reconcile));
  const app = smallApp(lab, antipode, NAME);
  await app.declare({ gitOps: { adopt: 'All', suspend: true } });
  expect(await untilFinding(app, 'spec.managementCluster')).toBe('DeployerNotFound');

  for (const cluster of [lab.source, lab.recovery]) await setManagementCluster(lab, cluster, {});
  expect(await untilFinding(app, 'deployers.read')).toBe('DeployerNotFound');

  await installRegion(lab.objective, 'operator', ['deployers.read=true']);
  expect(await untilFinding(app, 'deployers.suspendIn')).toBe('DeployerInterferes');
});

test("only the standby's Kustomization is suspended, until the application has left again", async () => {
  const app = smallApp(lab, antipode, NAME);
  await installRegion(lab.objective, 'operator', [`deployers.suspendIn={${FLUX_NAMESPACE}}`]);

  const away = await app.execute('fleet-away', { kind: 'Switchover' });
  expect(away.phase, away.message).toBe('Succeeded');
  await app.untilProtectedIn(lab.recovery);
  await reconcile(lab.source);
  expect([await suspended(), await replicasIn(lab.recovery)]).toEqual([lab.recovery.name, '1']);

  const home = await app.execute('fleet-home', { kind: 'Failback' });
  expect(home.phase, home.message).toBe('Succeeded');
  await expect.poll(suspended, POLLING).toBe('');
  await Promise.all([lab.source, lab.recovery].map(reconcile));
  expect([await replicasIn(lab.source), await replicasIn(lab.recovery)]).toEqual(['1', '0']);
});
