/** Finds PVCs that see the same files in the source. Each is copied alone, so a recovery separates them. Pure. */
import { fieldsAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { firstFew } from '../../base/first-few.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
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

/** @param volumeOf gives the PersistentVolume for a PVC's refKey */
export function sameStorageWarnings(
  pvcs: readonly Pick<PointVolume, 'claim' | 'strategy'>[],
  volumeOf: (claim: string) => KubeObject | undefined,
): readonly string[] {
  const located = pvcs.flatMap((pvc) => {
    const volume = volumeOf(pvc.claim);
    return volume === undefined ? [] : [{ ...pvc, ...locationOf(volume) }];
  });
  const rest = new Set(located.toSorted((a, b) => (a.folder ?? '').length - (b.folder ?? '').length));
  const warnings: string[] = [];
  for (const outer of rest) {
    const group = [...rest].filter((other) => other === outer || contains(outer, other));
    for (const member of group) rest.delete(member);
    if (group.length === 1 || !group.some(isCopied)) continue;
    const names = group.map(({ claim }) => claim);
    warnings.push(
      `${firstFew(names, MAX_LISTED_PVCS)} share files in the source, but are restored as separate volumes. If both regions reach their storage, list it in spec.replication.volumes.sharedStorage`,
    );
  }
  return warnings;
}
