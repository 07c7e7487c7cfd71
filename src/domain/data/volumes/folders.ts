/** Some provisioners name a volume's folder after its PVC, so two volumes can get the same one. Pure. */
import { at, fieldsAt, filterFields, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { MOVER_NAMESPACE } from '../../objects/own-names.ts';

/**
 * The labels or annotations of a PVC that may name its folder. The others stay out of the mover's namespace:
 * they can make a controller adopt the PVC, or clone another tenant's volume into it.
 */
export function folderNaming(
  entries: Readonly<Record<string, string>> | undefined,
  storageClass: KubeObject,
): Record<string, string> {
  const parameters = Object.values(fieldsAt(storageClass, 'parameters') ?? {}).join(' ');
  const references = parameters.matchAll(/pvc\.(?:metadata\.)?(?:labels|annotations)\W+([\w./-]+)/gi);
  const referenced = new Set([...references].map(([, key]) => key));
  return filterFields(entries, (key) => referenced.has(key) || /(path|dir|directory|folder)$/i.test(key));
}

/** The server, if any, and the path, with a final slash. Undefined if the volume is not known to be a folder. */
export function folderOf(volume: KubeObject): string | undefined {
  const field = (...path: string[]): string | undefined => textAt(volume, 'spec', ...path);
  const csi = (name: string): string | undefined => field('csi', 'volumeAttributes', name);
  const path =
    field('hostPath', 'path') ??
    field('local', 'path') ??
    field('nfs', 'path') ??
    csi('subdir') ??
    csi('subDir');
  // The driver expands a template when it mounts the volume.
  if (path === undefined || path.includes('${')) return undefined;
  const server = field('nfs', 'server') ?? csi('server') ?? csi('source');
  if (server === undefined && field('csi', 'driver') !== undefined) return undefined;
  return `${server ?? ''}:/${csi('share') ?? ''}/${path}/`.replaceAll(/\/+/g, '/');
}

/** The other volumes whose files would be changed by writing to this one, or by deleting it. */
export function overlappingVolumes(
  volume: KubeObject,
  volumes: readonly KubeObject[],
): readonly KubeObject[] {
  const own = folderOf(volume);
  if (own === undefined) return [];
  return volumes.filter((other) => {
    const folder = folderOf(other);
    if (folder === undefined || other.metadata.name === volume.metadata.name) return false;
    // A volume for a whole export, such as the provisioner's own, contains every folder and is no conflict.
    const overlaps =
      folder.startsWith(own) || (own.startsWith(folder) && isProvisioned(other) && isBound(other));
    return overlaps && !(own.startsWith(':') && areOnDifferentNodes(volume, other));
  });
}

export const provisionerOf = ({ metadata }: KubeObject): string | undefined =>
  metadata.annotations?.['pv.kubernetes.io/provisioned-by'];

export const isProvisioned = (volume: KubeObject): boolean => provisionerOf(volume) !== undefined;

const isBound = (volume: KubeObject): boolean => textAt(volume, 'status', 'phase') === 'Bound';

export function areOnDifferentNodes(...volumes: readonly [KubeObject, KubeObject]): boolean {
  const [a, b] = volumes.map((volume) => at(volume, 'spec', 'nodeAffinity'));
  return a !== undefined && b !== undefined && JSON.stringify(a) !== JSON.stringify(b);
}

/**
 * The volume that a staging volume must leave its folder to. Of two staging volumes the older one keeps it, so
 * that a DR test cannot make a pre-filled volume unusable.
 */
export function folderOwner(staging: KubeObject, overlapping: readonly KubeObject[]): KubeObject | undefined {
  const rank = ({ metadata }: KubeObject): string => `${metadata.creationTimestamp} ${metadata.name}`;
  return overlapping.find(
    (other) =>
      textAt(other, 'spec', 'claimRef', 'namespace') !== MOVER_NAMESPACE || rank(other) < rank(staging),
  );
}
