/** Built-in resource types and Antipode's own. They need no discovery request, which matters for a region that has just returned. */
import type { ResourceType } from './cluster.ts';

const VERBS = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'];
const RBAC = 'rbac.authorization.k8s.io';
const ADMISSION = 'admissionregistration.k8s.io';

const namespaced = (group: string, kind: string, resource = `${kind.toLowerCase()}s`): ResourceType => ({
  group,
  version: 'v1',
  kind,
  resource,
  namespaced: true,
  verbs: VERBS,
});

const clusterScoped = (group: string, kind: string, resource?: string): ResourceType => ({
  ...namespaced(group, kind, resource),
  namespaced: false,
});

/** Spelled out, so that naming a kind does not load its schema. */
const OWN = { group: 'antipode.dev', version: 'v1alpha1' };
export const EXECUTIONS = { ...namespaced('', 'DRExecution'), ...OWN };
export const POLICIES = { ...namespaced('', 'DRPolicy', 'drpolicies'), ...OWN };
export const RECOVERY_POINTS = { ...namespaced('', 'RecoveryPoint'), ...OWN };
export const REGIONS = { ...clusterScoped('', 'RegionHealth'), ...OWN };
export const SCENARIOS = { ...namespaced('', 'DRScenario'), ...OWN };

export const CONFIG_MAPS = namespaced('', 'ConfigMap');
export const EVENTS = namespaced('', 'Event');
export const LIMIT_RANGES = namespaced('', 'LimitRange');
export const NAMESPACES = clusterScoped('', 'Namespace');
export const NODES = clusterScoped('', 'Node');
export const PERSISTENT_VOLUMES = clusterScoped('', 'PersistentVolume');
export const PODS = namespaced('', 'Pod');
export const POD_TEMPLATES = namespaced('', 'PodTemplate');
export const PVCS = namespaced('', 'PersistentVolumeClaim');
export const RESOURCE_QUOTAS = namespaced('', 'ResourceQuota');
export const SECRETS = namespaced('', 'Secret');
export const SERVICE_ACCOUNTS = namespaced('', 'ServiceAccount');
export const SERVICES = namespaced('', 'Service');
export const DEPLOYMENTS = namespaced('apps', 'Deployment');
export const DAEMON_SETS = namespaced('apps', 'DaemonSet');
export const STATEFUL_SETS = namespaced('apps', 'StatefulSet');
export const CRON_JOBS = namespaced('batch', 'CronJob');
export const JOBS = namespaced('batch', 'Job');
export const INGRESSES = namespaced('networking.k8s.io', 'Ingress', 'ingresses');
export const NETWORK_POLICIES = namespaced('networking.k8s.io', 'NetworkPolicy', 'networkpolicies');
export const GATEWAYS = namespaced('gateway.networking.k8s.io', 'Gateway');
export const STORAGE_CLASSES = clusterScoped('storage.k8s.io', 'StorageClass', 'storageclasses');
export const ROLE_BINDINGS = namespaced(RBAC, 'RoleBinding');
export const CLUSTER_ROLES = clusterScoped(RBAC, 'ClusterRole');
export const CLUSTER_ROLE_BINDINGS = clusterScoped(RBAC, 'ClusterRoleBinding');
export const LEASES = namespaced('coordination.k8s.io', 'Lease');
export const CRDS = clusterScoped('apiextensions.k8s.io', 'CustomResourceDefinition');
/** KubeVirt's aggregated API, which serves only subresources such as `start` and `freeze`. */
export const VM_ACTIONS = namespaced('subresources.kubevirt.io', 'VirtualMachine');
export const VMI_ACTIONS = namespaced('subresources.kubevirt.io', 'VirtualMachineInstance');
export const ADMISSION_POLICIES = clusterScoped(
  ADMISSION,
  'ValidatingAdmissionPolicy',
  'validatingadmissionpolicies',
);
export const ADMISSION_POLICY_BINDINGS = clusterScoped(ADMISSION, 'ValidatingAdmissionPolicyBinding');
export const MUTATING_WEBHOOKS = clusterScoped(ADMISSION, 'MutatingWebhookConfiguration');
export const VALIDATING_WEBHOOKS = clusterScoped(ADMISSION, 'ValidatingWebhookConfiguration');
export const POD_CONTROLLERS = [
  namespaced('apps', 'ReplicaSet'),
  STATEFUL_SETS,
  DAEMON_SETS,
  namespaced('', 'ReplicationController'),
];

/** The name in RBAC rules and in Velero's files, such as `deployments.apps`. */
export const qualifiedResource = ({ group, resource }: Pick<ResourceType, 'group' | 'resource'>): string =>
  group === '' ? resource : `${resource}.${group}`;
