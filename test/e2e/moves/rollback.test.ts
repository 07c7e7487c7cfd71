/** Tests rollbacks and interrupted moves of an application that shares its namespace with other workloads. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { RUNS_IN_ANNOTATION } from '../../../src/api/v1alpha1/placement.ts';
import { removalCommand } from '../../../src/recovery/fencing/policy.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, aScenario, conditionIn, installOn } from '../support/antipode.ts';
import {
  aDeployment,
  appsIn,
  BOTH_WAYS,
  objectsIn,
  removeFromRegions,
  type Scenario,
  scenarioOn,
} from './support.ts';

const NAMESPACE = 'shared-place';
const KEY = { namespace: 'shared-place-dr', name: 'mine' };
const MINE = { team: 'mine' };
const IS_RESTORED = "'antipode.dev/scenario' in object.metadata.labels";
const POLLING = { timeout: 90_000, interval: 400 };
/** The preflight checks would stop the move because of the Job that cannot be scheduled. */
const SWITCHOVER = { kind: 'Switchover', skipPreflight: true };
/** The application's admission webhook for LimitRanges in its namespace. */
const WEBHOOK = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: NAMESPACE },
  webhooks: [
    {
      name: 'limits.shop.example',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { service: { namespace: NAMESPACE, name: 'web' } },
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': NAMESPACE } },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['limitranges'], operations: ['CREATE'] }],
    },
  ],
};
let lab: Lab;
let antipode: Antipode;
let scenario: Scenario;

const home = (...args: string[]) => lab.source.kubectl(['-n', NAMESPACE, ...args]);
const expectApps = (cluster: LabCluster, apps: readonly string[]) =>
  vi.waitFor(async () => expect(await appsIn(cluster, NAMESPACE)).toEqual(apps), POLLING);
const failurePolicyIn = (cluster: LabCluster) =>
  cluster.kubectl(['get', WEBHOOK.kind, NAMESPACE, '-o', 'jsonpath={.webhooks[0].failurePolicy}']);
const awaitsDnsCutover = ({ message = '' }: DRExecutionStatus) =>
  message.includes('only the DNS cutover remains');

function declare() {
  const records = [
    {
      hostname: 'shared-place.dr.test',
      source: { addresses: ['192.0.2.9'] },
      recovery: { addresses: ['198.51.100.9'] },
    },
  ];
  const spec = {
    resources: { namespaces: [NAMESPACE], labelSelector: { matchLabels: MINE } },
    // The Job's Pod cannot be scheduled, so the Job never finishes.
    dependencies: {
      readiness: [
        { name: 'long', match: "object.kind == 'Job'", ready: 'true' },
        {
          name: 'broken',
          match: "object.kind == 'ConfigMap'",
          ready: `!(${IS_RESTORED})`,
          failed: IS_RESTORED,
        },
      ],
    },
    dns: { records, authoritativeServers: [lab.dns.server], moment: 'OnRequest' },
  };
  return apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [NAMESPACE], spec }),
  ]);
}

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
  scenario = scenarioOn(lab, antipode, KEY);
  const metadata = (name: string) => ({ namespace: NAMESPACE, name, labels: MINE });
  const containers = [{ name: 'main', image: 'main' }];
  const template = {
    metadata: { labels: { app: 'job' } },
    spec: { containers, restartPolicy: 'Never', nodeSelector: { no: 'node' } },
  };
  await apply(lab.source, [
    aNamespace(NAMESPACE),
    aDeployment(NAMESPACE, 'web', MINE),
    aDeployment(NAMESPACE, 'web-other'),
    { apiVersion: 'v1', kind: 'Pod', metadata: metadata('bare'), spec: { containers } },
    { apiVersion: 'batch/v1', kind: 'Job', metadata: metadata('job'), spec: { backoffLimit: 0, template } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: metadata('web'),
      spec: { selector: { app: 'web' }, ports: [{ port: 443 }] },
    },
    WEBHOOK,
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: metadata('broken') },
  ]);
  await expectApps(lab.source, ['bare', 'job', 'web', 'web-other']);
  await declare();
  await scenario.untilProtectedIn(lab.source);
});

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAMESPACE]);
  for (const cluster of [lab.source, lab.recovery])
    await cluster.kubectl(['delete', WEBHOOK.kind, NAMESPACE, '--ignore-not-found']);
});

test('a failed Switchover rolls back automatically, without affecting the Pods of other workloads', async () => {
  const otherPod = async () =>
    (await objectsIn(lab.source, 'pods', [NAMESPACE])).find(
      ({ metadata }) => metadata.labels?.['app'] === 'web-other',
    )?.metadata.uid;
  const before = await otherPod();

  const { phase, message } = await scenario.execute('fails', SWITCHOVER);

  expect([phase, message]).toEqual([
    'Failed',
    expect.stringMatching(/^rolled back: eu-west is unfenced.*broken/),
  ]);
  await expectApps(lab.source, ['bare', 'job', 'web', 'web-other']);
  expect(await appsIn(lab.recovery, NAMESPACE)).toEqual([]);
  expect(await otherPod()).toBe(before);
  expect(await failurePolicyIn(lab.source)).toBe('Fail');
  await home('delete', 'configmap', 'broken');
  await scenario.untilProtectedIn(lab.source);
});

test('a fenced region admits the Pods of other workloads, but none of the scenario', async () => {
  await scenario.start('held', SWITCHOVER);
  await scenario.untilExecution('held', awaitsDnsCutover);

  await home('scale', 'deployment/web-other', '--replicas=2');

  await expectApps(lab.source, ['web-other', 'web-other']);
  await expectApps(lab.recovery, ['bare', 'job', 'web']);
  expect(await Promise.all([lab.source, lab.recovery].map(failurePolicyIn))).toEqual(['Ignore', 'Fail']);
  await home('scale', 'deployment/web-other', '--replicas=1');
});

test('a scenario that is deleted during a move rolls back first, and reports the region that remains fenced', async () => {
  await scenario.kubectl('delete', 'drs', KEY.name, '--timeout=180s');

  const { message, report, steps } = await scenario.untilExecution('held');
  expect(message).toMatch(/^rolled back/);
  // Its Pods were ready in the target, so they may have accepted writes.
  expect(steps?.find(({ kind }) => kind === 'Withdraw')?.token).toBe('Stopped');
  expect(report?.achievedRpoMillis).toBeUndefined();
  expect(report?.warnings[0]).toContain(lab.recovery.name);
  await expectApps(lab.source, ['bare', 'job', 'web', 'web-other']);
  expect(await appsIn(lab.recovery, NAMESPACE)).toEqual([]);
  await expect
    .poll(() => scenario.kubectl('get', 'events', '--field-selector=reason=FencesLeft'), POLLING)
    .toContain('regions that remain fenced: eu-north;');
});

test('a scenario that is recreated from Git finds its active region from the fences', async () => {
  await declare();
  expect((await scenario.untilProtectedIn(lab.source)).placement?.rolledBackWrites?.until).toBeDefined();
  expect((await scenario.execute('goes', { ...SWITCHOVER, control: { moveNames: true } })).message).toMatch(
    /^moved/,
  );
  await scenario.kubectl('delete', 'drs,drx', '--all', '--timeout=180s');

  await declare();

  expect((await scenario.untilProtectedIn(lab.recovery)).vanished?.point).toBeUndefined();
  await expectApps(lab.source, ['web-other']);
  await expectApps(lab.recovery, ['bare', 'job', 'web']);
});

test('a primary region that was unfenced manually is not fenced again until the user chooses the active region', async () => {
  await lab.source.kubectl(removalCommand(KEY).split(' ').slice(1));
  await scenario.until(
    'awaits a decision',
    (status) => conditionIn(status, 'Fenced')?.reason === 'PersonDecides',
  );

  await scenario.kubectl('annotate', 'drs', KEY.name, `${RUNS_IN_ANNOTATION}=${lab.source.name}@100`);

  await expectApps(lab.recovery, []);
  await expectApps(lab.source, ['bare', 'job', 'web', 'web-other']);
});
