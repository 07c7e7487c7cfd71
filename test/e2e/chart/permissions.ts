/** The RBAC permissions that each of the chart's ServiceAccounts must and must not have. */
import { expect } from 'vitest';
import { LabCommandError } from '../../../hack/lab/errors.ts';
import type { LabCluster } from '../../../hack/lab/types.ts';
import { RELEASE } from './helm.ts';

/** `verb resource[.group][/subresource] [namespace]`. Without a namespace, the action is cluster-wide. */
type Action = string;

export interface Permissions {
  readonly allowed: readonly Action[];
  readonly denied: readonly Action[];
}

export const operatorPermissions: Permissions = {
  allowed: [
    'watch regionhealths.antipode.dev',
    'list drscenarios.antipode.dev',
    'create drscenarios.antipode.dev',
    'patch drpolicies.antipode.dev/status',
    'create drexecutions.antipode.dev',
    'delete drexecutions.antipode.dev',
    // Needed for the fencing finalizer.
    'patch drscenarios.antipode.dev',
    'patch drexecutions.antipode.dev',
    'create recoverypoints.antipode.dev',
    'patch recoverypoints.antipode.dev',
    'delete recoverypoints.antipode.dev',
    'patch recoverypoints.antipode.dev/status',
    'get namespaces',
    'patch regionhealths.antipode.dev/status',
    'patch drscenarios.antipode.dev/status',
    'patch drexecutions.antipode.dev/status',
    `watch secrets ${RELEASE}`,
    `create secrets ${RELEASE}`,
    `patch configmaps ${RELEASE}`,
    `create leases.coordination.k8s.io ${RELEASE}`,
    `update leases.coordination.k8s.io ${RELEASE}`,
    'create events',
    'patch events',
    'list services',
    'create services default',
    'patch services default',
    'get configmaps default',
    'create configmaps default',
    'patch configmaps default',
    'list nodes',
  ],
  denied: [
    'list namespaces',
    'list secrets',
    'get secrets default',
    'patch regionhealths.antipode.dev',
    'patch drpolicies.antipode.dev',
    'delete drscenarios.antipode.dev',
    'update leases.coordination.k8s.io default',
    'delete services default',
    'list configmaps',
    'delete configmaps default',
    'create pods default',
    'patch deployments.apps default',
    'create clusterroles.rbac.authorization.k8s.io',
  ],
};

/** The read access that source and recovery regions both need. */
const reading: readonly Action[] = [
  'list nodes',
  'watch nodes',
  'list secrets',
  'get secrets shop',
  'get configmaps shop',
  'list deployments.apps',
  'get statefulsets.apps shop',
  'get clusterroles.rbac.authorization.k8s.io',
  'get customresourcedefinitions.apiextensions.k8s.io',
  'get storageclasses.storage.k8s.io',
  'list widgets.shop.example.com',
  'watch widgets.shop.example.com',
];

/** Permissions that only the wildcard in `recovery.customGroups` or another value grants. */
const indirectWrites: readonly Action[] = [
  'get pods/exec shop',
  'create pods/exec shop',
  'get pods/proxy shop',
  'get services/proxy shop',
  'get nodes/proxy',
  'create serviceaccounts/token shop',
  'impersonate users',
];

const removingSnapshots: readonly Action[] = [
  'delete volumesnapshots.snapshot.storage.k8s.io shop',
  'delete volumesnapshotcontents.snapshot.storage.k8s.io',
  'delete volumegroupsnapshots.groupsnapshot.storage.k8s.io shop',
  'delete volumegroupsnapshotcontents.groupsnapshot.storage.k8s.io',
];

const restoring: readonly Action[] = [
  ...reading,
  ...removingSnapshots,
  'create volumesnapshots.snapshot.storage.k8s.io shop',
  'create volumegroupsnapshots.groupsnapshot.storage.k8s.io shop',
  'create namespaces',
  'delete namespaces',
  'create secrets shop',
  'patch secrets shop',
  'create persistentvolumeclaims shop',
  'create deployments.apps shop',
  'patch deployments.apps/scale shop',
  'create ingresses.networking.k8s.io shop',
  'create customresourcedefinitions.apiextensions.k8s.io',
  'get widgets.shop.example.com shop',
  'create widgets.shop.example.com shop',
  'create roles.rbac.authorization.k8s.io shop',
  'create clusterroles.rbac.authorization.k8s.io',
  'escalate clusterroles.rbac.authorization.k8s.io',
  'bind roles.rbac.authorization.k8s.io shop',
  'update deployments.apps/finalizers shop',
  'update widgets.shop.example.com/finalizers shop',
];

const destroying: readonly Action[] = [
  'delete pods shop',
  'delete secrets shop',
  'deletecollection deployments.apps shop',
  'delete persistentvolumeclaims shop',
  'delete persistentvolumes',
  'delete widgets.shop.example.com shop',
  'update deployments.apps shop',
  'delete volumesnapshotclasses.snapshot.storage.k8s.io',
  'impersonate users',
];

/** Either region with the chart's defaults. */
export const regionPermissions: Permissions = {
  allowed: [
    ...restoring,
    'delete pods shop',
    'delete persistentvolumeclaims shop',
    'update validatingadmissionpolicies.admissionregistration.k8s.io',
    'create pods/exec shop',
    'update virtualmachineinstances.subresources.kubevirt.io/freeze shop',
    'update services/proxy shop',
    'create pods/attach antipode-data',
  ],
  denied: ['deletecollection deployments.apps shop', 'update deployments.apps shop', 'impersonate users'],
};

/** Turns off everything that a region can withhold. */
export const WITHHELD = ['bothWays', 'mover.enabled', 'hooks.enabled', 'recovery.tests'].map(
  (value) => `${value}=false`,
);

export const withheldPermissions: Permissions = { allowed: restoring, denied: destroying };

/** Likewise, with `recovery.customGroups` set. */
export const narrowRecoveryPermissions: Permissions = {
  allowed: restoring,
  denied: [
    ...destroying,
    ...indirectWrites,
    'create nodes',
    'patch nodes',
    'create gadgets.other.example.com shop',
  ],
};

/** RBAC changes take a moment to reach the API server's cache. */
const POLL_OPTIONS = { timeout: 60_000, interval: 200 };

/** Fails with a list of the actions (`may …`, `may not …`) for which the API server disagrees with `permissions`. */
export async function expectPermissions(
  cluster: LabCluster,
  account: string,
  permissions: Permissions,
  accountNamespace: string = RELEASE,
): Promise<void> {
  await expect
    .poll(() => findMismatches(cluster, `${accountNamespace}:${account}`, permissions), POLL_OPTIONS)
    .toEqual([]);
}

async function findMismatches(
  cluster: LabCluster,
  account: string,
  { allowed, denied }: Permissions,
): Promise<readonly string[]> {
  const actions = [...allowed, ...denied];
  const input = actions.map((action) => JSON.stringify(reviewOf(account, action))).join('\n---\n');
  const answer = ['create', '-o', 'jsonpath={.status.allowed}{"\\n"}', '-f', '-'];
  const answers = (await cluster.kubectl(answer, { input })).trim().split('\n');
  if (answers.length !== actions.length)
    throw new Error(`${actions.length} access reviews, but the results are: ${answers.join()}`);
  return actions.flatMap((action, index) => {
    const may = answers[index] === 'true';
    if (may === index < allowed.length) return [];
    return [may ? `may ${action}` : `may not ${action}`];
  });
}

/** @param account `namespace:name` */
function reviewOf(account: string, action: Action): object {
  const [verb = '', typed = '', namespace = ''] = action.split(' ');
  const [dotted = '', subresource = ''] = typed.split('/');
  const [resource = '', ...group] = dotted.split('.');
  return {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    spec: {
      user: `system:serviceaccount:${account}`,
      resourceAttributes: { verb, resource, subresource, group: group.join('.'), namespace },
    },
  };
}

/** Runs `kubectl auth can-i` as the ServiceAccount. */
export async function canI(
  cluster: LabCluster,
  account: string,
  question: readonly string[],
): Promise<string> {
  const as = `--as=system:serviceaccount:${RELEASE}:${account}`;
  try {
    return (await cluster.kubectl(['auth', 'can-i', ...question, as])).trim();
  } catch (error) {
    if (error instanceof LabCommandError && error.stdout.trim() !== '') return error.stdout.trim();
    throw error;
  }
}
