import { expect, test } from 'vitest';
import { needsNode } from './idle.ts';

test.each([
  ['an application Pod', true, 'shop', 'Pending', 'ReplicaSet'],
  ['a finished Pod', false, 'shop', 'Succeeded', 'Job'],
  ['a Pod of a DaemonSet', false, 'monitoring', 'Pending', 'DaemonSet'],
  ['a Pod of the platform', false, 'kube-system', 'Pending', 'ReplicaSet'],
])('%s shows that nodes were lost: %s', (_, expected, namespace, phase, kind) => {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind, name: 'owner', uid: 'u' }];
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: 'p', ownerReferences },
    status: { phase },
  };

  expect(needsNode(pod)).toBe(expected);
});
