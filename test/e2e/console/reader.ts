/** Creates a read-only user with the RBAC permissions that the console's documentation lists for viewing. */
import type { LabCluster } from '../../../hack/lab/types.ts';
import { apply } from '../support/antipode.ts';

export const READER = 'console-reader';
const GROUP = 'rbac.authorization.k8s.io';
const KINDS = ['drscenarios', 'drexecutions', 'recoverypoints', 'regionhealths'];

/** @returns the user's kubeconfig */
export async function readerOf(objective: LabCluster): Promise<string> {
  const common = { apiVersion: `${GROUP}/v1`, metadata: { name: READER } };
  await apply(objective, [
    {
      ...common,
      kind: 'ClusterRole',
      rules: [
        { apiGroups: ['antipode.dev'], resources: KINDS, verbs: ['list', 'watch'] },
        { apiGroups: [''], resources: ['configmaps'], verbs: ['get'] },
      ],
    },
    {
      ...common,
      kind: 'ClusterRoleBinding',
      roleRef: { apiGroup: GROUP, kind: 'ClusterRole', name: READER },
      subjects: [{ apiGroup: GROUP, kind: 'User', name: READER }],
    },
  ]);
  const { certificate, key } = await objective.clientCertificate(READER, [], 3600);
  return objective.linkedKubeconfig({ clientCertificate: certificate, clientKey: key });
}
