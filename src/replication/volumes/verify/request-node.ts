/** Makes the autoscaler of a cluster without nodes add one, because a sample restore has no Pod that would. */

import type { Millis } from '../../../domain/base/time.ts';
import { NODE_REQUEST_LABEL } from '../../../domain/executions/health/nodes.ts';
import { CHECK_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { createIfAbsent } from '../../../system/kube/create-if-absent.ts';

/** The Pod only has to be scheduled, so it does not matter whether the region can pull this. */
const IMAGE = 'registry.k8s.io/pause:3.10';

/** Creates a Job that occupies a node, and that Kubernetes deletes after `duration`. @throws KubeError */
export function requestNode(duration: Millis, cluster: Cluster, signal: AbortSignal): Promise<void> {
  const container = {
    name: 'pause',
    image: IMAGE,
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '16Mi' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const template = {
    metadata: { labels: { [NODE_REQUEST_LABEL]: 'true' } },
    spec: {
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [container],
    },
  };
  const job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { namespace: CHECK_NAMESPACE, name: 'antipode-node-request' },
    spec: { activeDeadlineSeconds: Math.ceil(duration / 1000), ttlSecondsAfterFinished: 0, template },
  };
  return createIfAbsent(job, cluster, signal);
}
