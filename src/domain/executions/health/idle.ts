/** Distinguishes a cluster that is scaled to zero from one that has lost its nodes. Pure. */

import type { KubeObject } from '../../../api/object.ts';
import { hasTerminated } from '../../objects/pod-phase.ts';

/** Managed clusters leave the Pods of their own add-ons pending while they have no nodes. */
const SYSTEM_NAMESPACE = /^(kube|gke|gmp|openshift)-|^antipode-data$/;

/** Marks the Pod with which Antipode asks an autoscaler for a node. */
export const NODE_REQUEST_LABEL = 'antipode.dev/node-request';

/** Whether a Pod needs a node. If such a Pod exists in a cluster without nodes, the nodes were lost. */
export const needsNode = (pod: KubeObject): boolean =>
  !SYSTEM_NAMESPACE.test(pod.metadata.namespace ?? '') &&
  !hasTerminated(pod) &&
  pod.metadata.labels?.[NODE_REQUEST_LABEL] === undefined &&
  pod.metadata.ownerReferences?.some(({ kind }) => kind === 'DaemonSet') !== true;
