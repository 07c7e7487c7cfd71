import { expect, it } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { arrayAt, fieldsAt } from '../../api/fields.ts';
import { type KubeObject, objectKey, refKey } from '../../api/object.ts';
import { access } from '../../api/v1alpha1/access.ts';
import { EXIT_CODES } from '../../domain/executions/dr-test/program-contract.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { confinedCluster } from '../../system/kube/confined-cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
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
const TYPES = [
  typeOf('', 'Namespace'),
  typeOf('', 'Pod'),
  typeOf('', 'Service'),
  typeOf('apps', 'Deployment'),
];

/** Builds an in-memory cluster in which the helper is ready at once, and the test decides how probes end. */
function region(types = TYPES) {
  const objects = new Map<string, KubeObject>();
  const pods = new Map<string | undefined, KubeObject>();
  const made: string[] = [];
  const nodes: KubeObject[] = [];
  const cluster: Cluster = partialCluster('eu-north', {
    discover: async () => types,
    get: async ({ group, kind }, key) => objects.get(refKey({ group, kind, ...key })),
    list: async ({ kind }, { labelSelector }) => ({
      items: kind === 'Node' ? nodes : [pods.get(labelSelector)].filter((pod) => pod !== undefined),
      resourceVersion: '1',
    }),
    remove: async () => false,
    create: async (object) => {
      if (objects.has(objectKey(object)))
        throw new KubeError('AlreadyExists', 'there', { cluster: 'eu-north' });
      const spec = { ...fieldsAt(object, 'spec'), clusterIP: '10.0.0.7' };
      objects.set(objectKey(object), { ...object, spec, status: { readyReplicas: 1 } });
      made.push(objectKey(object));
      return object;
    },
  });
  /** Runs the passes that create the probe, ends it, and returns the result of the next pass. */
  const afterProbe = async (probe: string, exitCode: number, message = '', settings = sandbox) => {
    for (const _ of [1, 2])
      expect(await isolate(settings, cluster, never)).toMatchObject({ kind: 'waiting' });
    expect(made).toContain(`Job.batch/drill-x1/antipode-probe-${probe}`);
    pods.set(`antipode.dev/drill-probe=${probe}`, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: probe },
      status: { containerStatuses: [{ state: { terminated: { exitCode, message } } }] },
    });
    return isolate(settings, cluster, never);
  };
  return { cluster, made, afterProbe, objects, nodes };
}

const PROBE = { image: 'antipode', tolerations: [], pullSecret: undefined };
const sandbox: DrTestSandbox = {
  id: 'x1',
  namespaces: new Map([
    ['drill-x1-shop', {}],
    ['drill-x1-data', { labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } }],
  ]),
  owner: { namespace: 'dr', name: 'audit', uid: 'uid-1', objective: 'o' },
  aliases: new Map([['shop', 'drill-x1-shop']]),
  egress: [],
  probe: PROBE,
};

it("a DR test starts once a probe is isolated, and its Pods can read the helper's address", async () => {
  const { afterProbe, objects } = region();
  expect(await afterProbe('isolation', 0)).toEqual({ kind: 'closed' });
  expect(objects.get('ConfigMap/drill-x1-data/antipode-isolation')).toMatchObject({
    data: { ANTIPODE_HELPER_ADDRESS: '10.0.0.7' },
  });
});

it.each([
  [EXIT_CODES.leak, 'is not isolated'],
  [EXIT_CODES.cutOff, 'cannot verify'],
  [EXIT_CODES.noDns, 'cannot resolve names'],
  [137, 'the probe failed'],
])('a DR test does not start when the probe exits with %d', async (exitCode, message) => {
  expect(await region().afterProbe('isolation', exitCode)).toEqual({
    kind: 'open',
    message: expect.stringContaining(message),
  });
});

it('a DNS server that is not a Pod is allowed on port 53 only, and must then answer', async () => {
  const { afterProbe, objects } = region();
  await afterProbe('isolation', EXIT_CODES.noDns, 'a.svc was not resolved by 169.254.169.254');
  const policy = objects.get('NetworkPolicy.networking.k8s.io/drill-x1-data/antipode-drill-dns');
  expect(arrayAt(policy, 'spec', 'egress')).toEqual([
    {
      to: [{ ipBlock: { cidr: '169.254.169.254/32' } }],
      ports: ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 })),
    },
  ]);
  expect(await afterProbe('dns', 0)).toEqual({ kind: 'closed' });
});

it("the probe has the pull Secret and the application's tolerations, and on OpenShift no user ID", async () => {
  const { afterProbe, objects } = region([
    ...TYPES,
    typeOf('security.openshift.io', 'SecurityContextConstraints'),
  ]);
  const pullSecret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'registry', uid: '1' },
    data: { a: 'b' },
  };
  const tolerations = [{ key: 'team', operator: 'Exists' }];
  await afterProbe('isolation', 0, '', { ...sandbox, probe: { ...PROBE, pullSecret, tolerations } });
  const spec = fieldsAt(
    objects.get('Job.batch/drill-x1/antipode-probe-isolation'),
    'spec',
    'template',
    'spec',
  );
  expect(spec).toMatchObject({ tolerations, imagePullSecrets: [{ name: 'antipode-isolation' }] });
  expect(spec?.['securityContext']).not.toHaveProperty('runAsUser');
  expect(objects.get('Secret/drill-x1-shop/antipode-isolation')).toMatchObject({ data: { a: 'b' } });
});

it('the helper and the probe tolerate a taint of all nodes that no Pod template mentions', async () => {
  const { afterProbe, objects, nodes } = region([...TYPES, typeOf('', 'Node')]);
  nodes.push(
    anObject('Node', 'a', {
      spec: { taints: [{ key: 'team', effect: 'NoExecute' }] },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    }),
  );
  await afterProbe('isolation', 0);
  for (const key of [
    'Deployment.apps/drill-x1/antipode-isolation',
    'Job.batch/drill-x1/antipode-probe-isolation',
  ])
    expect(arrayAt(objects.get(key), 'spec', 'template', 'spec', 'tolerations')).toEqual([
      { key: 'team', operator: 'Exists' },
    ]);
});

it('nothing is created without the permission to delete it', async () => {
  const { cluster, made } = region();
  const forbidden = new KubeError('Forbidden', 'no', { cluster: 'eu-north', denial: 'rbac' });
  const closed = { ...cluster, remove: () => Promise.reject(forbidden) };
  await expect(isolate(sandbox, closed, never)).rejects.toThrow(forbidden);
  expect(made).toEqual([]);
});

const EGRESS_POLICY = 'NetworkPolicy.networking.k8s.io/drill-x1-shop/antipode-drill-egress';

it('an allowed host is resolved once, and Pods are pinned to the addresses that the policy allows', async () => {
  const { afterProbe, objects } = region();
  const settings = {
    ...sandbox,
    egress: [{ host: 'vault.test', port: 443 }],
    probe: { ...PROBE, withoutIsolation: true },
  };

  expect(await afterProbe('hosts', 0, '[["192.0.2.7"]]', settings)).toEqual({ kind: 'closed' });
  expect(arrayAt(objects.get(EGRESS_POLICY), 'spec', 'egress')).toMatchObject([
    { to: [{ ipBlock: { cidr: '192.0.2.7/32' } }] },
  ]);
  expect(objects.get('ConfigMap/drill-x1-shop/antipode-isolation')).toMatchObject({
    data: { ANTIPODE_PINNED_HOSTS: '192.0.2.7\tvault.test\n' },
  });
});

it.each([
  [['vault/*'], 'closed'],
  [[], 'open'],
])("a team's test opens a Service only under the current rules: %j", async (testEgress, kind) => {
  const { cluster, objects } = region();
  const spec = { selector: { app: 'vault' }, ports: [{ port: 443 }] };
  await cluster.create(
    { apiVersion: 'v1', kind: 'Service', metadata: { namespace: 'vault', name: 'api' }, spec },
    never,
  );
  const rules = access.parse([{ scenariosIn: ['dr'], into: ['shop'], testEgress }]);
  const grant = { region: 'eu-north', namespace: 'dr', rules, drTestId: 'x1' };
  const confined = confinedCluster({ ...cluster, typeFor: async () => undefined }, grant, []);
  const settings = { ...sandbox, probe: undefined, egress: [{ service: 'vault/api', port: 443 }] };

  expect(await isolate(settings, confined, never)).toMatchObject({ kind });
  expect(objects.has(EGRESS_POLICY)).toBe(kind === 'closed');
});

it("a test cannot open a Service in the application's own namespace", async () => {
  const { cluster, objects } = region();
  const spec = { selector: { app: 'db' }, ports: [{ port: 5432 }] };
  await cluster.create(
    { apiVersion: 'v1', kind: 'Service', metadata: { namespace: 'shop', name: 'db' }, spec },
    never,
  );
  const settings = { ...sandbox, probe: undefined, egress: [{ service: 'shop/db', port: 5432 }] };

  expect(await isolate(settings, cluster, never)).toMatchObject({ kind: 'open' });
  expect(objects.has(EGRESS_POLICY)).toBe(false);
});
