/**
 * Chooses the user that VolSync's movers run as. An unprivileged mover can read only the files that its user can,
 * which for a database directory is usually none, so movers run as the application's user.
 */
import { arrayAt, type Fields, fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';

/** Annotation on a namespace whose movers run as root. */
export const PRIVILEGED_MOVERS = 'volsync.backube/privileged-movers';

export const hasPrivilegedMovers = (namespace: KubeObject | undefined): boolean =>
  namespace?.metadata.annotations?.[PRIVILEGED_MOVERS]?.toLowerCase() === 'true';

/** The fields of a Pod's security context that determine file access. */
const FILE_ACCESS_FIELDS = [
  'runAsUser',
  'runAsGroup',
  'fsGroup',
  'fsGroupChangePolicy',
  'supplementalGroups',
  'seLinuxOptions',
];

/**
 * Returns the security context of the Pods that use a PVC.
 * @param pvcName the name of the PVC
 * @param pods the Pods in its namespace
 * @returns undefined if no Pod specifies one; the user may then come from the image
 */
export function moverSecurityContextFor(pvcName: string, pods: readonly KubeObject[]): Fields | undefined {
  const consumers = pods
    .filter((pod) => volumesOf(pvcName, pod).length > 0)
    .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  for (const pod of consumers) {
    // OpenShift assigns each namespace a UID range, for movers and other Pods alike, and rejects other UIDs.
    if (pod.metadata.annotations?.['openshift.io/scc'] !== undefined) return undefined;
    const context = contextOf(pvcName, pod);
    if (context['runAsUser'] !== undefined || context['fsGroup'] !== undefined) return context;
  }
  return undefined;
}

/** Returns the names of the Pod's volumes that refer to the PVC. */
const volumesOf = (pvcName: string, pod: KubeObject): readonly (string | undefined)[] =>
  arrayAt(pod, 'spec', 'volumes')
    .filter((volume) => textAt(volume, 'persistentVolumeClaim', 'claimName') === pvcName)
    .map((volume) => textAt(volume, 'name'));

/** The security context of the container that mounts the PVC overrides the Pod's. */
function contextOf(pvcName: string, pod: KubeObject): Fields {
  const volumes = volumesOf(pvcName, pod);
  const container = arrayAt(pod, 'spec', 'containers').find((candidate) =>
    arrayAt(candidate, 'volumeMounts').some((mount) => volumes.includes(textAt(mount, 'name'))),
  );
  const merged = { ...fieldsAt(pod, 'spec', 'securityContext'), ...fieldsAt(container, 'securityContext') };
  return Object.fromEntries(Object.entries(merged).filter(([field]) => FILE_ACCESS_FIELDS.includes(field)));
}
