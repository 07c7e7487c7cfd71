/** Preflight checks with the objects of managed platforms. Cloud addresses are only fixtures and are never contacted. */
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { arrayAt, type Fields, numberAt, textAt } from '../../../src/api/fields.ts';
import { transformIn } from '../../support/suggested-transform.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, installOn } from '../support/antipode.ts';
import {
  aConfigMap,
  aDeployment,
  type FeasibilityScenarios,
  feasibilityScenarios,
  findingsOf,
} from './support.ts';

const NAMESPACE = 'platforms-dr';
const objectives = { rpo: '2m', rto: '10m' };
let lab: Lab;
let antipode: Antipode;
let scenarios: FeasibilityScenarios;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  scenarios = feasibilityScenarios(lab, antipode, NAMESPACE);
  await apply(lab.objective, [aNamespace(NAMESPACE)]);
});

afterAll(() => antipode?.remove());

const notesOf = (status: Fields) => arrayAt(status, 'feasibility', 'notes');
const patch = (kind: string, name: string, spec: Fields) =>
  lab.objective.kubectl([
    '-n',
    NAMESPACE,
    'patch',
    kind,
    name,
    '--type=merge',
    '-p',
    JSON.stringify({ spec }),
  ]);

it('the suggested transforms make a scenario that depends on its source region feasible', async () => {
  const name = 'regional';
  const region = await lab.objective.kubectl(['get', 'rh', 'eu-west', '-o', 'jsonpath={.spec.region}']);
  const image = `111122223333.dkr.ecr.${region}.amazonaws.com/web:1`;
  const annotated = (kind: string, annotations: Fields) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name: 'web', namespace: name, annotations },
  });
  await apply(lab.recovery, [aNamespace(name)]);
  await apply(lab.source, [
    aNamespace(name),
    aDeployment(name, 'web', '10m', { containers: [{ name: 'main', image }] }),
    annotated('ServiceAccount', { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::111122223333:role/web' }),
    {
      ...annotated('Service', {
        'service.beta.kubernetes.io/aws-load-balancer-ssl-cert': `arn:aws:acm:${region}:111122223333:certificate/a`,
      }),
      spec: { selector: { app: 'web' }, ports: [{ port: 443 }] },
    },
  ]);
  await scenarios.declare(name, { objectives });
  const before = await scenarios.untilReason(name, 'DependsOnSourceRegion');
  const reported = [...findingsOf(before), ...notesOf(before)];

  const transforms = reported.flatMap((entry) => transformIn(textAt(entry, 'remedy') ?? ''));
  await patch('drs', name, { replication: { transforms } });

  const after = await scenarios.untilReason(name, 'Feasible');
  const issuer = await lab.recovery.kubectl(['get', '--raw', '/.well-known/openid-configuration']);
  expect(reported).toMatchObject([
    { object: `Deployment.apps/${name}/web` },
    { object: `Service/${name}/web` },
    {
      object: `ServiceAccount/${name}/web`,
      message: expect.stringContaining(`the issuer ${textAt(JSON.parse(issuer), 'issuer')}`),
    },
  ]);
  expect([...findingsOf(after), ...notesOf(after)]).toEqual([]);
});

it("generated TargetGroupBindings and OpenShift's second RoleBindings are not replicated", async () => {
  const name = 'generated';
  const kinds = [
    { group: 'elbv2.k8s.aws', kind: 'TargetGroupBinding', plural: 'targetgroupbindings' },
    { group: 'authorization.openshift.io', kind: 'RoleBinding', plural: 'rolebindings' },
  ];
  const crds = kinds.map(({ group, plural }) => `crd/${plural}.${group}`);
  onTestFinished(async () => void (await lab.source.kubectl(['delete', ...crds, '--ignore-not-found'])));
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  await apply(
    lab.source,
    kinds.map(({ group, kind, plural }) => ({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { kind, plural },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    })),
  );
  await lab.source.kubectl(['wait', '--for=condition=Established', ...crds]);
  const metadata = { name: 'web', namespace: name, labels: { 'ingress.k8s.aws/stack-name': 'web' } };
  await apply(lab.recovery, [aNamespace(name)]);
  await apply(lab.source, [
    aNamespace(name),
    aConfigMap(name, 'settings'),
    ...kinds.map(({ group, kind }) => ({ apiVersion: `${group}/v1`, kind, metadata })),
  ]);

  await scenarios.declare(name, { objectives });

  const status = await scenarios.untilCaptured(name, 'Feasible');
  // The Namespace and the ConfigMap.
  expect(numberAt(status, 'recoveryPoint', 'objects')).toBe(2);
});

it('a recovery region that declares autoscaling is large enough up to its limits', async () => {
  const name = 'growing';
  onTestFinished(async () => void (await patch('rh', 'eu-north', { autoscaling: null })));
  await apply(lab.recovery, [aNamespace(name)]);
  await apply(lab.source, [aNamespace(name), aDeployment(name, 'web', '500')]);
  await scenarios.declare(name, { objectives });
  await scenarios.untilReason(name, 'RecoveryTooSmall');

  await patch('rh', 'eu-north', { autoscaling: { limits: { cpu: 2000 } } });
  const within = await scenarios.untilReason(name, 'Feasible');
  await patch('rh', 'eu-north', { autoscaling: { limits: { cpu: '100' } } });
  const beyond = await scenarios.untilReason(name, 'RecoveryTooSmall');

  const object = 'RegionHealth.antipode.dev/eu-north';
  expect(notesOf(within)).toMatchObject([{ object }]);
  expect(numberAt(within, 'rto', 'predictedP50Millis')).toBeGreaterThan(180_000);
  expect(findingsOf(beyond)).toMatchObject([{ object }]);
  await expect(patch('rh', 'eu-north', { autoscaling: { limits: { memory: '8GB' } } })).rejects.toThrow(
    'spec.autoscaling.limits.memory',
  );
});
