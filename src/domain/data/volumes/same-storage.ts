/** Finds PVCs that see the same files in the source. Each is copied alone, so a recovery separates them. Pure. */
import { fieldsAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { firstFew } from '../../base/first-few.ts';
import type { PointManifest, PointVolume } from '../../objects/point-format/point.ts';
import { describeFinding, type Finding } from '../../records/scenario/feasibility-finding.ts';
import { areOnDifferentNodes, folderOf, isProvisioned } from './folders.ts';
import { isCopied, storageOf } from './storage.ts';

const MAX_LISTED_PVCS = 10;

const locationOf = (volume: KubeObject) => ({
  volume,
  folder: folderOf(volume),
  id: storageOf(fieldsAt(volume, 'spec'))?.id,
});
type Location = ReturnType<typeof locationOf>;

function contains(outer: Location, inner: Location): boolean {
  if (outer.folder !== undefined && inner.folder !== undefined)
    return (
      inner.folder.startsWith(outer.folder) &&
      !(outer.folder.startsWith(':') && areOnDifferentNodes(outer.volume, inner.volume))
    );
  // A provisioner may tell its volumes apart by an attribute that the ID does not include.
  return (
    outer.id !== undefined &&
    outer.id === inner.id &&
    !(isProvisioned(outer.volume) && isProvisioned(inner.volume))
  );
}

/**
 * An excluded PVC belongs to no group, because its user expects it to start empty.
 * @param volumeOf gives the PersistentVolume for a PVC's refKey
 * @returns the refKeys of each group that a recovery would separate
 */
export function pvcsSharingFiles(
  pvcs: readonly Pick<PointVolume, 'claim' | 'strategy'>[],
  volumeOf: (claim: string) => KubeObject | undefined,
): string[][] {
  const located = pvcs.flatMap((pvc) => {
    const volume = volumeOf(pvc.claim);
    return volume === undefined || pvc.strategy === 'Exclude' ? [] : [{ ...pvc, ...locationOf(volume) }];
  });
  const rest = new Set(located.toSorted((a, b) => (a.folder ?? '').length - (b.folder ?? '').length));
  const groups: string[][] = [];
  for (const outer of rest) {
    const group = [...rest].filter((other) => other === outer || contains(outer, other));
    for (const member of group) rest.delete(member);
    if (group.length > 1 && group.some(isCopied)) groups.push(group.map(({ claim }) => claim));
  }
  return groups;
}

export const separationFindings = (groups: PointManifest['sharingFiles'] = []): Finding[] =>
  groups.map(([object = '', ...others]) => ({
    object,
    reason: 'SeparatesSharedFiles',
    message: `it shares files with ${firstFew(others, MAX_LISTED_PVCS)}, but each is restored as a separate volume`,
    remedy:
      'mount one PVC instead or, if both regions reach the storage, list it in spec.replication.volumes.sharedStorage',
    mayStart: true,
  }));

export const separationWarnings = (groups: string[][]): string[] =>
  separationFindings(groups).map(describeFinding);
