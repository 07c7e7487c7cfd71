import { expect, test } from 'vitest';
import { anObject, aWorkload, ownedBy } from '../../../test/support/objects.ts';
import { at, type Fields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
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

test('a client of the API server sees the namespace of its Role, unless it has data', () => {
  const controller = aWorkload('Deployment', 'test/controller', { containers: [container] });
  const binding = anObject('RoleBinding', 'test/lease', {
    subjects: [{ kind: 'ServiceAccount', name: 'default' }],
  });
  const { apply } = namesFor([controller, binding, aBroker()]);

  expect(podSpec(apply(controller))).toMatchObject({ containers: [{ env }] });
  expect(podSpec(apply(aBroker()))).toMatchObject({ containers: [{ env: [{ value: 'shop' }, env[1]] }] });
});
