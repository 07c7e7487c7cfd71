/**
 * Finds the nodes of a fenced region that may still run the application. A Pod that is force-deleted from a lost node
 * disappears from the API server, but keeps running until its kubelet is back. Pure.
 */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { fromRfc3339, type Instant } from '../../base/time.ts';
import { conditionOf } from '../../objects/status.ts';

/** With this taint an administrator declares that the machine is powered off. */
export const OUT_OF_SERVICE_TAINT = 'node.kubernetes.io/out-of-service';

/** @param fencedAt a node that was lost after this time had already stopped the Pods */
export function nodesLostBefore(nodes: readonly KubeObject[], fencedAt: Instant): readonly string[] {
  return nodes
    .filter((node) => {
      const ready = conditionOf(node, 'Ready');
      const lostAt = fromRfc3339(ready?.lastTransitionTime) ?? fencedAt;
      const isOff = arrayAt(node.spec, 'taints').some((one) => textAt(one, 'key') === OUT_OF_SERVICE_TAINT);
      return ready?.status === 'Unknown' && lostAt <= fencedAt && !isOff;
    })
    .map(({ metadata }) => metadata.name);
}

/** Whether there are Pods, and no kubelet is left to stop any of them. */
export const areOnLostNodes = (pods: readonly KubeObject[], lost: readonly string[]): boolean =>
  pods.length > 0 && pods.every((pod) => lost.includes(textAt(pod, 'spec', 'nodeName') ?? ''));
