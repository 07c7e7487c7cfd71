/** Takes Helm releases through a failover and a failback, with the real Helm and Flux's real helm-controller. */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { FLUX_NAMESPACE, type LabFlux, startFlux } from '../../../hack/harness/flux.ts';
import { type ArtifactServer, serveArtifact } from '../../../hack/harness/flux-artifacts.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { BOTH_WAYS, removeFromRegions } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, installOn } from '../support/antipode.ts';
import { POLLING, smallApp } from '../support/small-app.ts';
import { fieldOf, untilCaptured, untilReconciled } from './support.ts';

const CHART = fileURLToPath(new URL('./chart', import.meta.url));
const [STANDBY, PLAIN] = ['helm-standby', 'helm-plain'];
const NAMES = [STANDBY, PLAIN];
let lab: Lab;
let antipode: Antipode;
let artifact: ArtifactServer;
let program: string;
const flux: LabFlux[] = [];

const apps = () => NAMES.map((name) => smallApp(lab, antipode, name));
const helm = async ({ kubeconfig }: LabCluster, namespace: string, ...args: string[]) =>
  (await promisify(execFile)(program, ['--kubeconfig', kubeconfig, '-n', namespace, ...args])).stdout;
const upgrade = (cluster: LabCluster, tag: number) =>
  helm(cluster, PLAIN, 'upgrade', '--install', 'web', CHART, '--create-namespace', '--set', `tag=${tag}`);
const reconcile = (cluster: LabCluster) => untilReconciled(cluster, STANDBY, 'helmrelease/web');
const running = (cluster: LabCluster, name: string) =>
  fieldOf(cluster, name, 'deployment/web', '.spec.replicas} {.spec.template.spec.containers[0].image');
const recorded = async (cluster: LabCluster, name: string) =>
  JSON.parse(await helm(cluster, name, 'get', 'values', 'web', '-o', 'json'));

async function release(cluster: LabCluster, tag: number, replicas: number) {
  const chartRef = { kind: 'HelmChart', namespace: FLUX_NAMESPACE, name: 'apps' };
  await apply(cluster, [
    aNamespace(STANDBY),
    {
      apiVersion: 'helm.toolkit.fluxcd.io/v2',
      kind: 'HelmRelease',
      metadata: { namespace: STANDBY, name: 'web' },
      spec: {
        interval: '10s',
        chartRef,
        install: { disableWait: true },
        upgrade: { disableWait: true },
        values: { tag, replicas },
      },
    },
  ]);
  await expect.poll(() => running(cluster, STANDBY), POLLING).toBe(`${replicas} web:${tag}`);
  await reconcile(cluster);
}

const move = (kind: string, points: readonly string[] = []) =>
  Promise.all(
    apps().map(async (app, index) => {
      const { phase, message } = await app.execute(`${app.name}-${kind.toLowerCase()}`, {
        kind,
        recoveryPoint: points[index],
      });
      expect(phase, message).toBe('Succeeded');
      await app.untilProtectedIn(kind === 'Failback' ? lab.source : lab.recovery);
    }),
  );

beforeAll(async () => {
  lab = await getLab();
  program = (await addOnPrograms(['helm']))('helm');
  artifact = await serveArtifact(CHART);
  for (const cluster of [lab.source, lab.recovery]) {
    flux.push(await startFlux(lab, cluster, ['helm-controller']));
    await artifact.publish(cluster, 'HelmChart');
  }
  antipode = await installOn(lab, BOTH_WAYS);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  for (const controllers of flux) await controllers.remove();
  await artifact?.stop();
  await removeFromRegions(lab, NAMES);
});

test('helm-controller does not scale the standby back to zero after a failover', async () => {
  // The source gets one revision more than the standby.
  await release(lab.source, 1, 1);
  await Promise.all([release(lab.source, 2, 1), release(lab.recovery, 2, 0), upgrade(lab.source, 2)]);
  const points = await Promise.all(
    apps().map(async (app) => {
      const labelSelector = { matchLabels: { 'app.kubernetes.io/instance': 'web' } };
      await app.declare({
        gitOps: { adopt: 'Tracked' },
        resources: { namespaces: [app.name], labelSelector },
      });
      await app.untilProtectedIn(lab.source);
      return app.newestPoint();
    }),
  );
  // The failover loses this release.
  await Promise.all([release(lab.source, 3, 1), upgrade(lab.source, 3)]);

  await move('Failover', points);
  await reconcile(lab.recovery);

  expect(await running(lab.recovery, STANDBY)).toBe('1 web:2');
});

test('after a failback, the newest record is the running release and not the lost one', async () => {
  await Promise.all(apps().map(untilCaptured));

  await move('Failback');

  expect(await running(lab.source, PLAIN)).toBe('1 web:2');
  expect(await recorded(lab.source, PLAIN)).toEqual({ tag: 2 });
  await upgrade(lab.source, 4);
  expect(await running(lab.source, PLAIN)).toBe('1 web:4');
});

test('helm-controller repeats the lost release after the failback', async () => {
  await reconcile(lab.source);

  expect(await running(lab.source, STANDBY)).toBe('1 web:3');
  expect(await recorded(lab.source, STANDBY)).toEqual({ tag: 3, replicas: 1 });
});

test('a second move leaves the standby running too', async () => {
  await Promise.all(apps().map(untilCaptured));

  await move('Switchover');
  await reconcile(lab.recovery);

  expect(await running(lab.recovery, STANDBY)).toBe('1 web:3');
  expect(await recorded(lab.recovery, PLAIN)).toEqual({ tag: 4 });
});
