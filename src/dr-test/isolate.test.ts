import { expect, it } from 'vitest';
import { anObject } from '../../test/support/objects.ts';
import { partialCluster } from '../../test/support/region.ts';
import { type KubeObject, objectKey, refKey } from '../api/object.ts';
import type { Cluster, ResourceType } from '../kube/cluster.ts';
import { KubeError } from '../kube/errors.ts';
import { type DrTestSandbox, isolate } from './isolate.ts';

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

/** Builds an in-memory cluster in which the test decides how Pods end. */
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

const sandbox: DrTestSandbox = {
  id: 'x1',
  namespaces: new Map([
    ['drill-x1-shop', {}],
    ['drill-x1-data', { labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } }],
  ]),
  owner: { namespace: 'dr', name: 'audit', uid: 'uid-1', objective: 'o' },
  probeImage: 'antipode',
};
const POLICY = 'NetworkPolicy.networking.k8s.io/drill-x1-shop/antipode-drill';

it('a DR test starts once a probe connects without the policy and is blocked with it', async () => {
  const { cluster, made, end } = region();
  expect(await isolate(sandbox, cluster, never)).toMatchObject({ kind: 'waiting' });
  // The policy must not exist yet, or a failed connection would show nothing.
  expect(made).not.toContain(POLICY);
  end('antipode-probe-open', 'Succeeded');
  expect(await isolate(sandbox, cluster, never)).toMatchObject({ kind: 'waiting' });
  expect(made.indexOf(POLICY)).toBeLessThan(made.indexOf('Pod/drill-x1-shop/antipode-probe-closed'));
  end('antipode-probe-closed', 'Succeeded');
  expect(await isolate(sandbox, cluster, never)).toEqual({ kind: 'closed' });
});

it.each([
  ['antipode-probe-open', 'no connectivity even without a NetworkPolicy'],
  ['antipode-probe-closed', 'connected despite the NetworkPolicy'],
])('a DR test does not start when %s fails', async (failing, message) => {
  const { cluster, end } = region();
  for (const name of ['antipode-probe-open', 'antipode-probe-closed']) {
    await isolate(sandbox, cluster, never);
    end(name, name === failing ? 'Failed' : 'Succeeded');
  }
  expect(await isolate(sandbox, cluster, never)).toEqual({
    kind: 'open',
    message: expect.stringContaining(message),
  });
});

it('the probe targets cluster Pods instead of the API server where possible', async () => {
  const spec = {
    clusterIP: '10.0.0.10',
    ports: [
      { name: 'dns', port: 53 },
      { name: 'metrics', port: 9153 },
    ],
  };
  const { cluster, objects } = region([anObject('Service', 'kube-system/kube-dns', { spec })]);
  await isolate(sandbox, cluster, never);
  const pod = objects.get('Pod/drill-x1-shop/antipode-probe-open');
  expect(JSON.stringify(pod)).toContain('"open","60","10.0.0.10","9153"');
});

it('nothing is created without the permission to delete it', async () => {
  const { cluster, made } = region();
  const forbidden = new KubeError('Forbidden', 'no', { cluster: 'eu-north', denial: 'rbac' });
  const closed = { ...cluster, remove: () => Promise.reject(forbidden) };
  await expect(isolate(sandbox, closed, never)).rejects.toThrow(forbidden);
  expect(made).toEqual([]);
});
