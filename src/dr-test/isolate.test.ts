import { expect, it } from 'vitest';
import { anObject } from '../../test/support/objects.ts';
import { partialCluster } from '../../test/support/region.ts';
import { type KubeObject, objectKey, refKey } from '../api/object.ts';
import type { Cluster, ResourceType } from '../kube/cluster.ts';
import { KubeError } from '../kube/errors.ts';
import { isolate, type Room } from './isolate.ts';

const never = new AbortController().signal;
const typeOf = (group: string, kind: string): ResourceType => ({
  group,
  version: 'v1',
  resource: `${kind.toLowerCase()}s`,
  kind,
  namespaced: kind !== 'Namespace',
  verbs: [],
});
const types = [
  typeOf('', 'Namespace'),
  typeOf('', 'Pod'),
  typeOf('', 'Service'),
  typeOf('discovery.k8s.io', 'EndpointSlice'),
];

/** A cluster in memory, whose Pods end as the test says. */
function region(services: readonly KubeObject[] = []) {
  const objects = new Map(services.map((object) => [objectKey(object), object]));
  const made: string[] = [];
  const cluster: Cluster = partialCluster('eu-north', {
    discover: async () => types,
    get: async ({ group, kind }, key) => objects.get(refKey({ group, kind, ...key })),
    list: async () => ({ items: [], resourceVersion: '1' }),
    remove: async () => false,
    create: async (object) => {
      if (objects.has(objectKey(object)))
        throw new KubeError('AlreadyExists', 'there', { cluster: 'eu-north' });
      objects.set(objectKey(object), object);
      made.push(objectKey(object));
      return object;
    },
  });
  const end = (name: string, phase: string) => {
    const key = `Pod/drill-x1-shop/${name}`;
    const pod = objects.get(key);
    if (pod !== undefined) objects.set(key, { ...pod, status: { phase } });
  };
  return { cluster, made, end, objects };
}

const room: Room = {
  id: 'x1',
  namespaces: new Map([
    ['drill-x1-shop', {}],
    ['drill-x1-data', { 'pod-security.kubernetes.io/enforce': 'baseline' }],
  ]),
  maker: { namespace: 'dr', name: 'audit', uid: 'uid-1', objective: 'o' },
  probeImage: 'antipode',
};
const POLICY = 'NetworkPolicy.networking.k8s.io/drill-x1-shop/antipode-drill';

it('a drill begins when a Pod has reached something, and after the policy none does any more', async () => {
  const { cluster, made, end } = region();
  expect(await isolate(room, cluster, never)).toMatchObject({ kind: 'waiting' });
  // Without a policy yet, or reaching nothing would prove nothing.
  expect(made).not.toContain(POLICY);
  end('antipode-probe-open', 'Succeeded');
  expect(await isolate(room, cluster, never)).toMatchObject({ kind: 'waiting' });
  expect(made.indexOf(POLICY)).toBeLessThan(made.indexOf('Pod/drill-x1-shop/antipode-probe-closed'));
  end('antipode-probe-closed', 'Succeeded');
  expect(await isolate(room, cluster, never)).toEqual({ kind: 'closed' });
});

it.each([
  ['antipode-probe-open', 'reaches nothing even without a policy'],
  ['antipode-probe-closed', 'gets out, although a NetworkPolicy forbids it'],
])('a drill does not begin when %s fails', async (failing, message) => {
  const { cluster, end } = region();
  for (const name of ['antipode-probe-open', 'antipode-probe-closed']) {
    await isolate(room, cluster, never);
    end(name, name === failing ? 'Failed' : 'Succeeded');
  }
  expect(await isolate(room, cluster, never)).toEqual({
    kind: 'open',
    message: expect.stringContaining(message),
  });
});

it('the probe asks Pods of the cluster rather than its API server, where it can', async () => {
  const spec = {
    clusterIP: '10.0.0.10',
    ports: [
      { name: 'dns', port: 53 },
      { name: 'metrics', port: 9153 },
    ],
  };
  const { cluster, objects } = region([anObject('Service', 'kube-system/kube-dns', { spec })]);
  await isolate(room, cluster, never);
  const pod = objects.get('Pod/drill-x1-shop/antipode-probe-open');
  expect(JSON.stringify(pod)).toContain('"open","60","10.0.0.10","9153"');
});

it('nothing is made where it could not be removed', async () => {
  const { cluster, made } = region();
  const forbidden = new KubeError('Forbidden', 'no', { cluster: 'eu-north', denial: 'rbac' });
  const closed = { ...cluster, remove: () => Promise.reject(forbidden) };
  await expect(isolate(room, closed, never)).rejects.toThrow(forbidden);
  expect(made).toEqual([]);
});
