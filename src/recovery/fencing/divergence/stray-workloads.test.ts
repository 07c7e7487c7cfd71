import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject, controlledBy } from '../../../../test/support/objects.ts';
import { at, numberAt } from '../../../api/fields.ts';
import { stopStrayWorkloads } from './stray-workloads.ts';

const { signal } = new AbortController();
const side = { region: 'eu-west', namespaces: ['shop'] };
const POLICY = 'ValidatingAdmissionPolicy.admissionregistration.k8s.io/antipode-leftovers.dr.shop';

function fencedRegion() {
  const { cluster, put, objects } = memoryCluster('eu-west', {
    '': ['PodTemplate', 'ReplicationController', 'Service'],
    apps: ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'],
    batch: ['CronJob', 'Job'],
    'admissionregistration.k8s.io': ['ValidatingAdmissionPolicy', 'ValidatingAdmissionPolicyBinding'],
    'a.dev': ['Cache', 'PodSet'],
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

  const notes = await stopStrayWorkloads(place, side, manifestOf(), signal);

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
    const cache = anObject('Cache', 'shop/new', { apiVersion: 'a.dev/v1', metadata: { uid: 'new' } });
    const metadata = controlledBy(cache);
    put(
      cache,
      anObject(owned, 'shop/new', { metadata }),
      anObject('PodSet', 'shop/nodes', { apiVersion: 'a.dev/v1', metadata }),
    );

    const notes = await stopStrayWorkloads(place, side, manifestOf(), signal);

    expect(policies()).toHaveLength(2);
    expect(at(objects.get(POLICY), 'spec', 'variables')).toContainEqual({
      name: 'members',
      expression: JSON.stringify([`${owned}/shop/new`, 'Cache/shop/new', 'PodSet/shop/nodes']),
    });
    expect(notes).toEqual([expect.stringContaining('antipode-leftovers.dr.shop')]);

    const entry = { key: 'Cache.a.dev/shop/new', apiVersion: '', digest: '', resourceVersion: '', bytes: 0 };
    expect(await stopStrayWorkloads(place, side, { ...manifestOf(), objects: [entry] }, signal)).toEqual([]);
    expect(policies()).toEqual([]);
  },
);
