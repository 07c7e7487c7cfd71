/** The kinds that gates deal with, known without discovery: a region that has just come back is closed first and explored later. */
import type { KubeObject } from '../api/object.ts';
import type { Side } from '../api/v1alpha1/placement.ts';
import type { Cluster, ResourceType } from '../kube/cluster.ts';
import { inParallel } from '../kube/parallel.ts';

/** Requests under way at once. */
export const AT_ONCE = 8;

const typeOf = (
  group: string,
  kind: string,
  resource = `${kind.toLowerCase()}s`,
  namespaced = true,
): ResourceType => ({
  group,
  version: 'v1',
  kind,
  resource,
  namespaced,
  verbs: [],
});

const ADMISSION = 'admissionregistration.k8s.io';
export const POLICIES = typeOf(ADMISSION, 'ValidatingAdmissionPolicy', 'validatingadmissionpolicies', false);
export const BINDINGS = typeOf(
  ADMISSION,
  'ValidatingAdmissionPolicyBinding',
  'validatingadmissionpolicybindings',
  false,
);
export const MUTATING = typeOf(
  ADMISSION,
  'MutatingWebhookConfiguration',
  'mutatingwebhookconfigurations',
  false,
);
export const VALIDATING = typeOf(
  ADMISSION,
  'ValidatingWebhookConfiguration',
  'validatingwebhookconfigurations',
  false,
);
export const SERVICES = typeOf('', 'Service');
export const VOLUMES = typeOf('', 'PersistentVolume', 'persistentvolumes', false);
export const CLAIMS = typeOf('', 'PersistentVolumeClaim');
export const PODS = typeOf('', 'Pod');
export const POD_TEMPLATES = typeOf('', 'PodTemplate');
export const JOBS = typeOf('batch', 'Job');
export const POD_CONTROLLERS = [
  typeOf('apps', 'ReplicaSet'),
  typeOf('apps', 'StatefulSet'),
  typeOf('apps', 'DaemonSet'),
  typeOf('', 'ReplicationController'),
];

/** All in the namespaces of a side, whosever they are. @throws KubeError */
export async function listIn(
  cluster: Cluster,
  type: ResourceType,
  { namespaces }: Pick<Side, 'namespaces'>,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const lists = await inParallel(namespaces, AT_ONCE, (namespace) =>
    cluster.list(type, { namespace }, signal),
  );
  return lists.flatMap(({ items }) => items);
}

/** This very object, and no later one of its name: an operator that was deposed may be late. @throws KubeError */
export const removeExactly = (
  cluster: Cluster,
  type: ResourceType,
  { metadata }: KubeObject,
  signal: AbortSignal,
): Promise<boolean> =>
  cluster.remove(type, metadata, signal, metadata.uid === undefined ? {} : { uid: metadata.uid });
