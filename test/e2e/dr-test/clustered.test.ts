/**
 * Tests a clustered StatefulSet through DR tests, a failover to a warm standby and a failback. Scheduling gates stand
 * in for members that wait for their peers: no Pod becomes ready until the test has seen all of them.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { arrayAt, at, type Fields } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { getLab } from '../lab.ts';
import { objectsIn, removeFromRegions } from '../moves/support.ts';
import { type Antipode, installOn } from '../support/antipode.ts';
import { POLLING, type SmallApp, smallApp } from '../support/small-app.ts';
import { type VolumesWorld, volumesWorld } from '../volumes/support.ts';

const NAME = 'clustered';
const STEP = /^restore\/StatefulSet/;
const labels = { app: 'mq' };
const metadata = { namespace: NAME, name: 'mq' };
const nodeName = { name: 'NODE', value: `rabbit@$(POD).mq.${NAME}.svc.cluster.local` };
const env = [{ name: 'NAMESPACE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } }, nodeName];
const containers = [{ name: 'mq', image: 'mq', env, volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
const OBJECTS: readonly Fields[] = [
  { apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP: 'None', selector: labels } },
  {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata,
    spec: {
      replicas: 2,
      serviceName: 'mq',
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { containers, schedulingGates: [{ name: 'example.com/peers' }] },
      },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: at(aClaim(metadata), 'spec') }],
    },
  },
];

let lab: Lab;
let world: VolumesWorld;
let antipode: Antipode;
let app: SmallApp;

const members = async (cluster: LabCluster, namespace = NAME) =>
  (await objectsIn(cluster, 'pods', [namespace])).filter((pod) => pod.metadata.labels?.['app'] === 'mq');

const untilMembers = (cluster: LabCluster, namespace = NAME, count = 2) =>
  waitFor({ what: `${count} members in ${cluster.name}`, seconds: 120, every: 500 }, async () => {
    const pods = await members(cluster, namespace);
    return pods.length === count ? pods : undefined;
  });

async function release(cluster: LabCluster, pods: readonly KubeObject[]) {
  const patch = JSON.stringify({ spec: { schedulingGates: null } });
  for (const { namespace = '', name } of pods.map((pod) => pod.metadata))
    await cluster.kubectl(['-n', namespace, 'patch', 'pod', name, '--type=merge', '-p', patch]);
}

async function runDrTest(name: string) {
  await app.start(name, { kind: 'Test' });
  const { plan } = await app.untilExecution(name, (status) => status.plan !== undefined);
  const pods = await untilMembers(lab.recovery, `drill-${plan?.drill?.id}-${NAME}`);
  await release(lab.recovery, pods);
  const { phase, report } = await app.untilExecution(name);
  return {
    phase,
    pods,
    unproven: (report?.warnings ?? []).filter((text) => text.includes(`StatefulSet.apps/${NAME}/mq`)),
  };
}

/** Removes what differs between any two members: the ordinal, and the random name of the token volume. */
const anonymous = ({ spec, metadata: pod }: KubeObject): string =>
  JSON.stringify([spec, pod.labels, pod.annotations, pod.ownerReferences, pod['generateName']]).replaceAll(
    /mq-\d"|"\d"|kube-api-access-\w+/g,
    '',
  );

async function expectJointStart(execution: string, cluster: LabCluster) {
  const pods = await untilMembers(cluster);
  const [ofController, ofAntipode] = pods.map(anonymous);
  expect(ofAntipode).toBe(ofController);
  await release(cluster, pods);

  expect(await app.untilExecution(execution)).toMatchObject({ phase: 'Succeeded' });
  expect(await members(cluster)).toMatchObject(pods.map((pod) => ({ metadata: { uid: pod.metadata.uid } })));
  expect(await objectsIn(cluster, 'statefulsets', [NAME])).toMatchObject([
    { spec: { podManagementPolicy: 'OrderedReady' }, status: { updatedReplicas: 2, readyReplicas: 2 } },
  ]);
}

beforeAll(async () => {
  lab = await getLab();
  world = await volumesWorld(lab, { backend: 'shared' });
  antipode = await installOn(lab, {
    regionValues: ['volumes.snapshots=true', 'recovery.tests=true', 'bothWays=true', 'hooks.enabled=true'],
  });
  app = smallApp(lab, antipode, NAME);
  await app.deploy(lab.source, OBJECTS);
  for (const count of [1, 2]) await release(lab.source, await untilMembers(lab.source, NAME, count));
  await lab.source.kubectl(['-n', NAME, 'rollout', 'status', 'statefulset/mq']);
  await app.declare({ replication: { standby: 'Warm' } });
  await app.untilProtectedIn(lab.source);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAME]);
  await world?.end();
});

test('a DR test beside a standby starts all members under their original names', async () => {
  await expect.poll(() => objectsIn(lab.recovery, 'statefulsets', [NAME]), POLLING).toHaveLength(1);

  const { phase, pods, unproven } = await runDrTest('clustered-test');

  expect({ phase, unproven }).toEqual({ phase: 'Succeeded', unproven: [] });
  for (const pod of pods) {
    expect(arrayAt(pod, 'spec', 'containers')).toMatchObject([{ env: [{ value: NAME }, nodeName] }]);
    expect(arrayAt(pod, 'spec', 'initContainers')).toMatchObject([
      { name: 'antipode-isolation' },
      { name: 'antipode-names' },
    ]);
  }
  expect(await members(lab.recovery)).toEqual([]);
});

test('the report lists the changed fields of a workload that cannot keep its names', async () => {
  await lab.source.kubectl(['-n', NAME, 'annotate', 'statefulset/mq', 'antipode.dev/test-renamed=true']);
  // The first of these points may have been under way before the annotation.
  for (const value of ['2', '3']) await app.write(lab.source, value);

  const { unproven } = await runDrTest('clustered-renamed');

  expect(unproven).toContainEqual(expect.stringContaining('spec.template.spec.containers[0].env[1].value'));
});

test('a rollback starts all members in the source region again', async () => {
  await app.start('clustered-rollback', { kind: 'Switchover' });
  await untilMembers(lab.recovery);

  const cancel = JSON.stringify({ spec: { control: { cancelled: true } } });
  await app.kubectl('patch', 'drx/clustered-rollback', '--type=merge', '-p', cancel);

  await release(lab.source, await untilMembers(lab.source));
  const { steps } = await app.untilExecution('clustered-rollback');
  expect(steps).toContainEqual(expect.objectContaining({ kind: 'Reopen', phase: 'Succeeded' }));
  await lab.source.kubectl(['-n', NAME, 'rollout', 'status', 'statefulset/mq']);
  await app.write(lab.source, '4');
});

test('a failover starts all members across an operator kill, and says why they are not ready', async () => {
  await app.start('clustered-failover', { kind: 'Failover' });
  await app.untilExecution('clustered-failover', ({ steps = [] }) =>
    steps.some(({ id, phase }) => STEP.test(id) && phase === 'Running'),
  );
  await antipode.killAndRestart();
  await app.untilExecution('clustered-failover', ({ steps = [] }) =>
    steps.some(({ message = '' }) => /Pod mq-0.*scheduling gates/.test(message)),
  );

  await expectJointStart('clustered-failover', lab.recovery);
});

test('a failback starts all members of the existing StatefulSet', async () => {
  await app.untilProtectedIn(lab.recovery);
  await untilMembers(lab.source, NAME, 0);
  const [before] = await objectsIn(lab.source, 'statefulsets', [NAME]);
  await app.start('clustered-failback', { kind: 'Failback' });

  await expectJointStart('clustered-failback', lab.source);
  expect(await objectsIn(lab.source, 'statefulsets', [NAME])).toMatchObject([
    { metadata: { uid: before?.metadata.uid }, spec: before?.['spec'] },
  ]);
});
