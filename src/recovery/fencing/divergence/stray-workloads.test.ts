import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject, controlledBy } from '../../../../test/support/objects.ts';
import { at, numberAt } from '../../../api/fields.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import { FENCE_EXEMPT_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { stopStrayWorkloads } from './stray-workloads.ts';

const { signal } = new AbortController();
const side = { region: 'eu-west', namespaces: ['shop'] };
const apiVersion = 'a.dev/v1';
const POLICY = 'ValidatingAdmissionPolicy.admissionregistration.k8s.io/antipode-leftovers.dr.shop';

function fencedRegion() {
  const { cluster, put, objects } = memoryCluster('eu-west', {
    '': ['PodTemplate', 'ReplicationController', 'Service'],
    apps: ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'],
    batch: ['CronJob', 'Job'],
    'admissionregistration.k8s.io': ['ValidatingAdmissionPolicy', 'ValidatingAdmissionPolicyBinding'],
    'a.dev': ['Cache', 'PodSet', 'Schedule'],
  });
  put(anObject('Service', 'shop/manual'));
  return {
    place: { cluster, scenario: { namespace: 'dr', name: 'shop' } },
    objects,
    put,
    policies: () => [...objects.keys()].filter((key) => key.startsWith('ValidatingAdmissionPolicy')),
  };
}

test('a workload that only the fenced region has is scaled to zero', async () => {
  const { place, put, objects, policies } = fencedRegion();
  put(anObject('Deployment', 'shop/new', { spec: { replicas: 2 } }));

  const notes = await stopStrayWorkloads(place, side, manifestOf(), {}, signal);

  expect([numberAt(objects.get('Deployment.apps/shop/new'), 'spec', 'replicas'), policies()]).toEqual([
    0,
    [],
  ]);
  expect(notes).toEqual([expect.stringContaining('was stopped')]);
});

test.each(['StatefulSet', 'Service'])(
  'the Pods of such a custom resource with a %s are denied, until a point has it',
  async (owned) => {
    const { place, put, objects, policies } = fencedRegion();
    const cache = anObject('Cache', 'shop/new', { apiVersion, metadata: { uid: 'new' } });
    const metadata = controlledBy(cache);
    const nodes = anObject('PodSet', 'shop/nodes', { apiVersion, metadata: { ...metadata, uid: 'nodes' } });
    put(
      cache,
      anObject(owned, 'shop/new', { metadata: { ...metadata, uid: 'owned' } }),
      nodes,
      anObject('PodSet', 'shop/zone', { apiVersion, metadata: { ...controlledBy(nodes), uid: 'zone' } }),
      anObject('PodSet', 'shop/unrelated', {
        apiVersion,
        metadata: controlledBy(anObject('Cache', 'shop/b', { apiVersion })),
      }),
    );

    const notes = await stopStrayWorkloads(place, side, manifestOf(), {}, signal);

    expect(policies()).toHaveLength(2);
    expect(at(objects.get(POLICY), 'spec', 'variables')).toContainEqual({
      name: 'held',
      expression: JSON.stringify(['new', 'owned', 'nodes', 'zone']),
    });
    expect(notes).toEqual([expect.stringContaining('antipode-leftovers.dr.shop')]);

    const known = { key: 'Cache.a.dev/shop/new', apiVersion: '', digest: '', resourceVersion: '', bytes: 0 };
    expect(await stopStrayWorkloads(place, side, { ...manifestOf(), objects: [known] }, {}, signal)).toEqual(
      [],
    );
    expect(policies()).toEqual([]);
  },
);

test('the workload of a cluster-scoped resource is no leftover', async () => {
  const { place, put, policies } = fencedRegion();
  const shared = { apiVersion, kind: 'Cache', metadata: { name: 'shared', uid: 'shared' } };
  put(anObject('StatefulSet', 'shop/proxy', { metadata: controlledBy(shared) }));
  const get: typeof place.cluster.get = async (type, ...rest) =>
    type.kind === 'Cache' ? shared : place.cluster.get(type, ...rest);

  const notes = await stopStrayWorkloads(
    { ...place, cluster: { ...place.cluster, get } },
    side,
    manifestOf(),
    {},
    signal,
  );

  expect([notes, policies()]).toEqual([[], []]);
});

const KEY = 'Schedule.a.dev/shop/nightly';
const entry = { key: KEY, apiVersion, digest: '', resourceVersion: '', bytes: 0 };
const listing = manifestOf({ objects: [entry] });
const aSchedule = (metadata = {}) =>
  anObject('Schedule', 'shop/nightly', { apiVersion, metadata: { uid: 'nightly', ...metadata } });

test.for([
  ['the survey of the region', { surveyed: listing, departed: manifestOf() }],
  ['the departure point, if there is no survey', { departed: listing }],
] as const)('a custom resource without a workload is held when it is in %s', async ([, had]) => {
  const { place, put, objects } = fencedRegion();
  put(aSchedule());
  const before = objects.get(KEY);

  const notes = await stopStrayWorkloads(place, side, manifestOf(), had, signal);

  expect(at(objects.get(POLICY), 'spec', 'variables')).toContainEqual({
    name: 'held',
    expression: JSON.stringify(['nightly']),
  });
  expect(notes).toEqual([expect.stringContaining(KEY)]);
  expect(objects.get(KEY)).toEqual(before);
});

const excluding = manifestOf({ leftOut: [{ key: KEY, reason: 'ExcludedByUser' }] });

test.for([
  { why: 'is in the incoming point', incoming: listing },
  { why: 'is excluded now', surveyed: manifestOf(), departed: listing },
  { why: 'was excluded when the application left', departed: excluding },
  {
    why: 'is only a dependency',
    surveyed: manifestOf({ objects: [{ ...entry, why: { by: '', rule: '', field: '' } }] }),
  },
  { why: "is another scenario's", metadata: { labels: { [SCENARIO_LABEL]: 'dr.other' } } },
  { why: 'is exempt from the fence', metadata: { labels: { [FENCE_EXEMPT_LABEL]: 'true' } } },
  { why: 'is being deleted', metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } },
])(
  'a custom resource without a workload is not held if it $why',
  async ({ incoming = manifestOf(), surveyed = listing, departed, metadata }) => {
    const { place, put, policies } = fencedRegion();
    put(aSchedule(metadata));

    const notes = await stopStrayWorkloads(place, side, incoming, { surveyed, departed }, signal);

    expect([notes, policies()]).toEqual([[], []]);
  },
);

test('a custom resource that cannot be read is reported, and does not hold up the move', async () => {
  const { place } = fencedRegion();
  const get = () =>
    Promise.reject(new KubeError('Unavailable', 'no webhook', { cluster: 'eu-west', status: 500 }));
  const failing = { ...place, cluster: { ...place.cluster, get } };

  const notes = await stopStrayWorkloads(failing, side, manifestOf(), { departed: listing }, signal);

  expect(notes).toEqual([expect.stringContaining(KEY)]);
});
