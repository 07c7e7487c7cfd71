/** Tests that admission is checked under the rules that a namespace will have after a recovery. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import {
  appsIn,
  aDeployment as aWorkload,
  BOTH_WAYS,
  objectsIn,
  removeFromRegions,
  scenarioOn,
} from '../moves/support.ts';
import { type Antipode, aNamespace, apply, installOn } from '../support/antipode.ts';
import { aDeployment, type FeasibilityScenarios, feasibilityScenarios, findingsOf } from './support.ts';

const NAMESPACE = 'rules-dr';
const ADMISSION = 'admissionregistration.k8s.io/v1';
let lab: Lab;
let antipode: Antipode;
let scenarios: FeasibilityScenarios;

/** Checks the Pods in namespaces that have the label `example.com/LABEL`. */
const policy = (label: string, expression: string, message: string) => [
  {
    apiVersion: ADMISSION,
    kind: 'ValidatingAdmissionPolicy',
    metadata: { name: `rules-${label}` },
    spec: {
      matchConstraints: {
        resourceRules: [
          { apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] },
        ],
      },
      validations: [{ expression, message }],
    },
  },
  {
    apiVersion: ADMISSION,
    kind: 'ValidatingAdmissionPolicyBinding',
    metadata: { name: `rules-${label}` },
    spec: {
      policyName: `rules-${label}`,
      validationActions: ['Deny'],
      matchResources: { namespaceSelector: { matchLabels: { [`example.com/${label}`]: 'true' } } },
    },
  },
];

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
  scenarios = feasibilityScenarios(lab, antipode, NAMESPACE);
  await apply(lab.objective, [aNamespace(NAMESPACE)]);
  await apply(lab.recovery, [
    ...policy('audited', "'owner' in object.metadata.labels", 'a Pod needs an owner'),
    ...policy('staged', "!request.namespace.endsWith('-prod')", 'not in production'),
    ...policy('named', "request.namespace.startsWith('team-')", 'not a team namespace'),
  ]);
});

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, ['rules-move-prod', 'rules-flux-prod']);
  await lab.recovery.kubectl([
    'delete',
    'validatingadmissionpolicy,validatingadmissionpolicybinding',
    'rules-audited',
    'rules-staged',
    'rules-named',
  ]);
});

type Rules = (namespace: string) => readonly Fields[];

const rule =
  (kind: string, spec: Fields): Rules =>
  (namespace) => [{ apiVersion: 'v1', kind, metadata: { namespace, name: 'team' }, spec }];
const labelled =
  (labels: Fields): Rules =>
  (name) => [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } }];
const quota = (hard: Fields, rest: Fields = {}) => rule('ResourceQuota', { hard, ...rest });
const limits = (limit: Fields) => rule('LimitRange', { limits: [{ type: 'Container', ...limit }] });
const restricted = labelled({ 'pod-security.kubernetes.io/enforce': 'restricted' });
const needsMemory = quota({ 'requests.memory': '1Gi' });
const defaultMemory = (memory: string) => limits({ defaultRequest: { memory } });

/** Two Pods that request 100m CPU each are running when the source gets `rules`. */
const CASES: readonly {
  name: string;
  rules: readonly Rules[];
  there?: readonly Rules[];
  finding?: RegExp;
}[] = [
  { name: 'no-requests', rules: [needsMemory], finding: /must specify requests.memory/ },
  { name: 'minimum', rules: [limits({ min: { cpu: '200m' } })], finding: /minimum cpu usage/ },
  { name: 'tightened', rules: [restricted], finding: /violates PodSecurity/ },
  { name: 'tightened-there', rules: [restricted], there: [], finding: /violates PodSecurity/ },
  { name: 'bound', rules: [labelled({ 'example.com/audited': 'true' })], finding: /a Pod needs an owner/ },
  { name: 'scoped', rules: [quota({ pods: '1' }, { scopes: ['NotBestEffort'] })], finding: /needs 2/ },
  { name: 'defaults', rules: [needsMemory, defaultMemory('600Mi')], finding: /needs 1.17Gi/ },
  { name: 'supplied', rules: [defaultMemory('10Mi')], there: [needsMemory] },
  { name: 'exact', rules: [quota({ pods: '2', resourcequotas: '1', 'requests.cpu': '200m' })] },
  { name: 'raised-there', rules: [quota({ pods: '1' })], there: [quota({ pods: '5' })] },
];

it.concurrent.for(CASES)('$name', async ({ name: short, rules, there, finding }) => {
  const name = `rules-${short}`;
  if (there !== undefined)
    await apply(lab.recovery, [aNamespace(name), ...there.flatMap((one) => one(name))]);
  await apply(lab.source, [aNamespace(name), aDeployment(name, 'web', '100m')]);
  await lab.source.kubectl(['-n', name, 'rollout', 'status', 'deployment/web']);
  await apply(
    lab.source,
    rules.flatMap((one) => one(name)),
  );
  await scenarios.declare(name, { objectives: { rpo: '10m', rto: '10m' } });

  const status = await scenarios.untilFeasible(name, 'known', (condition) => condition.status !== 'Unknown');

  const expected = [finding ?? []].flat().map((pattern) => ({ message: expect.stringMatching(pattern) }));
  expect(findingsOf(status)).toMatchObject(expected);
});

it("an answer that depends on the namespace's name is unknown until the namespace exists", async () => {
  const name = 'rules-prod';
  const namespace = labelled({ 'example.com/staged': 'true' })(name);
  await apply(lab.source, [...namespace, aDeployment(name, 'web', '100m')]);
  await lab.source.kubectl(['-n', name, 'rollout', 'status', 'deployment/web']);
  await scenarios.declare(name);
  await scenarios.untilReason(name, 'AdmissionUnknown');

  await apply(lab.recovery, namespace);
  // A changed spec repeats the check at once.
  await scenarios.declare(name, { objectives: { rpo: '10m', rto: '11m' } });

  const status = await scenarios.untilReason(name, 'RecoveryRefuses');
  expect(findingsOf(status)).toMatchObject([{ message: expect.stringContaining('not in production') }]);
});

it('a switchover asks the namespace itself before it stops the source', async () => {
  const name = 'rules-move-prod';
  const scenario = scenarioOn(lab, antipode, { namespace: NAMESPACE, name });
  const namespace = labelled({ 'example.com/staged': 'true' })(name);
  await apply(lab.source, [...namespace, ...needsMemory(name), ...defaultMemory('10Mi')(name)]);
  await apply(lab.source, [aWorkload(name, 'web')]);
  await lab.source.kubectl(['-n', name, 'rollout', 'status', 'deployment/web']);
  await scenarios.declare(name, { objectives: { rpo: '10m', rto: '10m' } });
  await scenario.untilProtectedIn(lab.source);

  const refused = await scenario.execute('move-1', { kind: 'Switchover', reason: 'test' });

  expect(refused.steps?.filter(({ startedAt }) => startedAt)).toMatchObject([
    { kind: 'Prepare', phase: 'Failed', message: expect.stringContaining('not in production') },
  ]);
  expect(await objectsIn(lab.recovery, 'deployments,pods', [name])).toEqual([]);
  expect(await objectsIn(lab.recovery, 'resourcequotas,limitranges', [name])).toHaveLength(2);

  // The label that the first attempt has left must not refuse the second.
  await lab.source.kubectl(['label', 'namespace', name, 'example.com/staged-']);
  await scenario.execute('move-capture', { kind: 'Capture', reason: 'test' });
  const moved = await scenario.execute('move-2', { kind: 'Switchover', reason: 'test' });

  expect(moved.phase, moved.message).toBe('Succeeded');
  expect(await appsIn(lab.recovery, name)).toEqual(['web']);
});

it("a stand-in's denial refuses a switchover if a deployer may wait for the namespace", async () => {
  const name = 'rules-flux-prod';
  const scenario = scenarioOn(lab, antipode, { namespace: NAMESPACE, name });
  const flux = { 'kustomize.toolkit.fluxcd.io/name': 'web', 'kustomize.toolkit.fluxcd.io/namespace': 'flux' };
  await apply(lab.source, [...labelled({ 'example.com/named': 'true' })(name), aWorkload(name, 'web', flux)]);
  await lab.source.kubectl(['-n', name, 'rollout', 'status', 'deployment/web']);
  await scenarios.declare(name, { objectives: { rpo: '10m', rto: '10m' } });
  await scenario.untilProtectedIn(lab.source);

  const refused = await scenario.execute('flux-1', { kind: 'Switchover', reason: 'test' });

  expect(refused.steps?.filter(({ startedAt }) => startedAt)).toMatchObject([
    { kind: 'Prepare', phase: 'Failed', message: expect.stringContaining('not a team namespace') },
    { kind: 'Resume' },
  ]);
  expect(await lab.recovery.kubectl(['get', 'namespace', name, '--ignore-not-found'])).toBe('');
});

it('leaves no stand-in behind', async () => {
  const list = ['get', 'namespaces', '-l', 'antipode.dev/stand-in', '-o', 'name'];
  await expect.poll(() => lab.recovery.kubectl(list), { timeout: 180_000 }).toBe('');
});
