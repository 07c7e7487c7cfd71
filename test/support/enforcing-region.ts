/** An in-memory region in which Pods can be fenced, and a Pod whose spec does not show its database. */
import { arrayAt, textAt } from '../../src/api/fields.ts';
import type { UncopiedData } from '../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { KubeError } from '../../src/system/kube/errors.ts';
import { ADMISSION_POLICIES, ADMISSION_POLICY_BINDINGS } from '../../src/system/kube/resource-types.ts';
import { type MemoryCluster, memoryCluster } from './memory-cluster.ts';
import { anObject } from './objects.ts';

/** It answers a fence's probe as an API server that has loaded the policy would. It denies no Pods. */
export function enforcingRegion(name: string): MemoryCluster {
  const region = memoryCluster(name, {
    '': ['Namespace', 'ConfigMap', 'Secret', 'Pod', 'PodTemplate'],
    [ADMISSION_POLICIES.group]: [ADMISSION_POLICIES.kind, ADMISSION_POLICY_BINDINGS.kind],
    'networking.k8s.io': ['NetworkPolicy'],
  });
  const create: typeof region.cluster.create = async (object, ...rest) => {
    const policy = region
      .all(ADMISSION_POLICIES)
      .find(({ metadata }) => metadata.name === object.metadata.name);
    if (object.kind !== 'PodTemplate' || policy === undefined) return region.cluster.create(object, ...rest);
    const message = textAt(arrayAt(policy, 'spec', 'validations')[0], 'message');
    throw new KubeError('Invalid', `ValidatingAdmissionPolicy denied the request: ${message}`, {
      cluster: name,
    });
  };
  const replace: typeof region.cluster.replace = async (object) => {
    region.put(object);
    return object;
  };
  return { ...region, cluster: { ...region.cluster, create, replace, close: async () => undefined } };
}

/** Only the server itself has reported, during a capture, that its data is in the container. */
export const HIDDEN_DATABASE = {
  pod: anObject('Pod', 'shop/db', {
    spec: { containers: [{ name: 'main', image: 'registry.test/db' }] },
    status: { phase: 'Running' },
  }),
  data: {
    workload: 'Pod/shop/db',
    volume: 'main',
    kind: 'Container',
    database: 'redis',
  } satisfies UncopiedData,
};
