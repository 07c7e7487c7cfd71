import { expect, test } from 'vitest';
import { anObject, aWorkload, ownedBy } from '../../../../test/support/objects.ts';
import { at, type Fields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { confinedClients } from './api-clients.ts';
import { serviceAddressRewriter } from './rewrite-service-addresses.ts';
import { testNames } from './test-names.ts';

const KEY = 'StatefulSet.apps/shop/mq';
const fieldRef = { fieldPath: 'metadata.namespace' };
const env = [
  { name: 'NAMESPACE', valueFrom: { fieldRef } },
  { name: 'NODE', value: 'rabbit@$(POD).mq.shop.svc' },
];
const container = { name: 'main', env, envFrom: [{ secretRef: { name: 'peers' } }] };
const secret = anObject('Secret', 'test/peers', { data: { SEED: btoa('mq-0.mq.shop.svc') } });
const aBroker = (pod: Fields = {}, metadata: Fields = {}): KubeObject => ({
  ...aWorkload(
    'StatefulSet',
    'test/mq',
    { containers: [container], ...pod },
    { replicas: 2, serviceName: 'mq', volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
  ),
  metadata: { namespace: 'test', name: 'mq', ...metadata },
});
const namesFor = (objects: readonly KubeObject[], recovery = 'shop') =>
  testNames({
    objects: [secret, ...objects],
    namespaces: new Map([['test', { source: 'shop', recovery }]]),
    rewrite: serviceAddressRewriter([{ namespace: 'shop', name: 'mq' }], new Map([['shop', 'test']])),
    image: 'antipode',
  });
const podSpec = (object: KubeObject) => at(object, 'spec', 'template', 'spec');

test('a workload and its Secret keep their names, in all containers', () => {
  const broker = aBroker({ initContainers: [container] });
  const { apply, changed } = namesFor([broker]);

  const named = {
    env: [{ value: 'shop' }, env[1]],
    volumeMounts: [{ mountPath: '/etc/hosts' }, { mountPath: '/etc/resolv.conf' }],
  };
  expect(podSpec(apply(broker))).toMatchObject({
    initContainers: [{ name: 'antipode-names' }, named],
    containers: [named],
  });
  expect(apply(secret)).toBe(secret);
  expect(changed.size).toBe(0);
});

test('a downward API file has the original namespace, in a bare Pod and in a template without metadata', () => {
  const spec = {
    containers: [container],
    volumes: [{ name: 'info', downwardAPI: { items: [{ path: 'ns', fieldRef }] } }],
  };
  const [pod, job] = [
    anObject('Pod', 'test/a', { spec }),
    anObject('Job', 'test/b', { spec: { template: { spec } } }),
  ];
  const { apply } = namesFor([pod, job]);

  for (const template of [apply(pod), at(apply(job), 'spec', 'template')]) {
    expect(at(template, 'metadata', 'annotations')).toEqual({ 'antipode.dev/original-namespace': 'shop' });
    expect(JSON.stringify(template)).toContain("metadata.annotations['antipode.dev/original-namespace']");
  }
});

test("the namespace beside a projected token stays the test's, where that token has permissions", () => {
  const sources = [
    { serviceAccountToken: { path: 'token' } },
    { downwardAPI: { items: [{ path: 'namespace', fieldRef }] } },
  ];
  const token = { name: 'token', projected: { sources } };
  const pod = anObject('Pod', 'test/a', { spec: { containers: [container], volumes: [token] } });

  expect(at(namesFor([pod]).apply(pod), 'spec', 'volumes')).toContainEqual(token);
});

const operated = { apiVersion: 'mq.example/v1', kind: 'Broker', metadata: { namespace: 'test', name: 'mq' } };

test.each([
  ['its own DNS servers', aBroker({ dnsPolicy: 'None' })],
  ['its own hosts file', aBroker({ initContainers: [{ volumeMounts: [{ mountPath: '/etc/hosts' }] }] })],
  ['Windows Pods', aBroker({ os: { name: 'windows' } })],
  ['the opt-out annotation', aBroker({}, { annotations: { 'antipode.dev/test-renamed': 'true' } })],
  ['an operator', aBroker({}, { ownerReferences: [{ ...ownedBy(operated), controller: true }] })],
])('a workload with %s is renamed, and its changed fields are listed', (_, broker) => {
  const { apply, changed } = namesFor([broker, operated]);

  expect(podSpec(apply(broker))).toMatchObject({
    containers: [{ env: [env[0], { value: 'rabbit@$(POD).mq.test.svc' }] }],
  });
  expect(changed.get(KEY)).toEqual([
    expect.stringContaining('spec.serviceName'),
    'spec.template.spec.containers[0].env[0].valueFrom.fieldRef.fieldPath',
    'spec.template.spec.containers[0].env[1].value',
    'data.SEED of Secret peers',
  ]);
});

test.each([
  ['spec.template.spec.setHostnameAsFQDN', [aBroker({ setHostnameAsFQDN: true })]],
  [
    'spec.template.spec.containers[0].args[0]',
    [aBroker({ containers: [{ args: ['cat /run/secrets/kubernetes.io/serviceaccount/namespace'] }] })],
  ],
  [
    'data.SEED of Secret peers',
    [aBroker(), aWorkload('Deployment', 'test/web', { dnsPolicy: 'None', containers: [container] })],
  ],
])('a name that cannot be kept is listed: %s', (field, objects) => {
  expect([...namesFor(objects).changed]).toEqual([[KEY, [field]]]);
});

test('a namespace that a failover renames has that name in the test, which proves nothing about stored names', () => {
  const { apply, changed } = namesFor([aBroker()], 'shop-dr');

  expect(podSpec(apply(aBroker()))).toMatchObject({ containers: [{ env: [{ value: 'shop-dr' }, env[1]] }] });
  expect(changed.has(KEY)).toBe(true);
});

const binding = anObject('RoleBinding', 'test/lease', {
  roleRef: { kind: 'Role', name: 'lease' },
  subjects: [{ kind: 'ServiceAccount', name: 'default' }],
});

test('a client of the API server without data sees the namespace of its Role', () => {
  const controller = aWorkload('Deployment', 'test/controller', { containers: [container] });

  expect(podSpec(namesFor([controller, binding]).apply(controller))).toMatchObject({ containers: [{ env }] });
});

const downward = (name: string) => ({ name, valueFrom: { fieldRef } });

test.each([
  ['an API setting', [downward('PATRONI_KUBERNETES_NAMESPACE')], {}, 'test', false],
  ['a literal API setting', [{ name: 'VAULT_K8S_NAMESPACE', value: 'shop' }], {}, 'test', false],
  ['a variable of unknown use', [downward('POD_NAMESPACE')], {}, 'test', true],
  ['a part of a host name', [downward('NS'), { name: 'NODE', value: 'mq.$(NS).svc' }], {}, 'shop', false],
  ['an annotation', [downward('NS')], { 'antipode.dev/test-renamed': 'false' }, 'shop', false],
])('a client with data gets the namespace that suits %s', (_, variables, annotations, value, needsCheck) => {
  const broker = aBroker({ containers: [{ env: variables }] }, { annotations });
  const { apply, changed } = namesFor([broker, binding]);

  expect(podSpec(apply(broker))).toMatchObject({ containers: [{ env: [{ value }, ...variables.slice(1)] }] });
  expect(changed.has(KEY)).toBe(needsCheck);
});

test.each([
  ['', 'endpoints', '*', 'confined'],
  ['', 'pods', 'patch', 'confined'],
  ['apps', 'statefulsets', 'get', 'confined'],
  ['', 'pods', 'create', 'wide'],
  ['', '*', 'patch', 'wide'],
  ['serving.knative.dev', 'services', 'create', 'wide'],
  ['networking.k8s.io', 'networkpolicies', 'delete', 'wide'],
  ['policy', 'podsecuritypolicies', 'use', undefined],
])('a Role for "%s" %s with the verb %s is %s', (group, resource, verb, access) => {
  const role = anObject('Role', 'test/lease', {
    rules: [{ apiGroups: [group], resources: [resource], verbs: [verb] }],
  });
  const { apiClients } = namesFor([aBroker(), binding, role]);

  expect(apiClients.get('StatefulSet.apps/test/mq')).toBe(access);
  expect(confinedClients([aBroker()], apiClients)).toHaveLength(Number(access === 'confined'));
});
