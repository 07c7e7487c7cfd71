/** Distinguishes a cluster that is scaled to zero from one that has lost its nodes. Pure. */

import type { KubeObject } from '../../api/object.ts';
import { hasTerminated } from '../pod-phase.ts';

/** Managed clusters leave the Pods of their own add-ons pending while they have no nodes. */
const SYSTEM_NAMESPACE = /^(kube|gke|gmp|openshift)-|^antipode-data$/;

/** Whether a Pod needs a node. If such a Pod exists in a cluster without nodes, the nodes were lost. */
export const needsNode = (pod: KubeObject): boolean =>
  !SYSTEM_NAMESPACE.test(pod.metadata.namespace ?? '') &&
  !hasTerminated(pod) &&
  pod.metadata.ownerReferences?.some(({ kind }) => kind === 'DaemonSet') !== true;
