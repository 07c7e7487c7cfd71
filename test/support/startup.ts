/** A region with one StatefulSet, whose controller, scheduler and kubelet advance only when a test calls `settle`. */
import { arrayAt, at, fieldsAt, numberAt, textAt } from '../../src/api/fields.ts';
import { type KubeObject, objectKey } from '../../src/api/object.ts';
import { expectedPods } from '../../src/domain/data/startup/members.ts';
import { isPlaceholder } from '../../src/domain/data/startup/placeholder.ts';
import { hasTerminated } from '../../src/domain/objects/status.ts';
import { memoryCluster } from './memory-cluster.ts';
import { anObject, aWorkload } from './objects.ts';

const excludedBy = (pod: KubeObject): readonly unknown[] =>
  arrayAt(pod, 'spec', 'affinity', 'podAntiAffinity', 'requiredDuringSchedulingIgnoredDuringExecution')
    .flatMap((term) => arrayAt(term, 'labelSelector', 'matchExpressions'))
    .flatMap((expression) => arrayAt(expression, 'values'));

export function startupRegion(replicas: number, container: object = {}) {
  const region = memoryCluster('north', {
    '': ['Pod', 'PersistentVolumeClaim', 'Event', 'Endpoints', 'ConfigMap'],
    batch: ['Job'],
    'networking.k8s.io': ['NetworkPolicy'],
  });
  const containers = [
    { name: 'db', image: 'ledger:1', volumeMounts: [{ name: 'data', mountPath: '/data' }], ...container },
  ];
  const set = aWorkload(
    'StatefulSet',
    'shop/db',
    { containers },
    { replicas, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
  );
  region.put(
    ...expectedPods(set).map(({ metadata }) =>
      anObject('PersistentVolumeClaim', `shop/data-${metadata.name}`),
    ),
  );
  const pods = () => region.all({ group: '', kind: 'Pod' });
  const running = () => pods().filter((pod) => textAt(pod, 'status', 'phase') === 'Running');
  return {
    ...region,
    set,
    pods,
    createMembers: () => region.put(...expectedPods(set)),
    runningMembers: () =>
      running()
        .filter((pod) => !isPlaceholder(pod))
        .map(({ metadata }) => metadata.name),
    /** @param start starts a Pod, and returns its address */
    async settle(start: (pod: KubeObject) => Promise<string>, isReady = true): Promise<void> {
      for (const pod of pods())
        if (numberAt(pod, 'spec', 'activeDeadlineSeconds') === 1)
          region.setStatus(objectKey(pod), { phase: 'Failed' });
      for (const pod of pods()) {
        const isExcluded = running().some(
          (other) =>
            excludedBy(other).includes(pod.metadata.name) || excludedBy(pod).includes(other.metadata.name),
        );
        if (isExcluded || hasTerminated(pod) || at(pod, 'spec', 'nodeName') !== undefined) continue;
        const status = {
          phase: 'Running',
          podIP: await start(pod),
          conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
          containerStatuses: [{ name: 'db', state: { running: {} } }],
        };
        region.put({ ...pod, spec: { ...fieldsAt(pod, 'spec'), nodeName: 'node' }, status });
      }
    },
  };
}
