/** Removes objects from the manifest of a recovery point, as if they had not been captured. */
import type { PointManifest } from '../../objects/point-format/point.ts';

/**
 * @param removed the objects' keys in the manifest
 * @param reason recorded in `leftOut`
 */
export function reduceManifest(
  manifest: PointManifest,
  removed: ReadonlySet<string>,
  reason: string,
): PointManifest {
  if (removed.size === 0) return manifest;
  const isKept = (key: string): boolean => !removed.has(key);
  const units = manifest.units
    .map(({ id, objects }) => ({ id, objects: objects.filter(isKept) }))
    .filter(({ objects }) => objects.length > 0);
  const ids = new Set(units.map(({ id }) => id));
  const { dangling, volumes } = manifest;
  return {
    ...manifest,
    objects: manifest.objects.filter(({ key }) => isKept(key)),
    leftOut: [...manifest.leftOut, ...[...removed].map((key) => ({ key, reason }))],
    ...(dangling === undefined ? {} : { dangling: dangling.filter(({ from }) => isKept(from)) }),
    units,
    edges: manifest.edges.flatMap(({ from, to, because }) => {
      const reasons = because.filter((edge) => isKept(edge.from) && isKept(edge.to));
      const isMoot = reasons.length === 0 && because.length > 0;
      return ids.has(from) && ids.has(to) && !isMoot ? [{ from, to, because: reasons }] : [];
    }),
    longestPath: manifest.longestPath.filter((id) => ids.has(id)),
    ...(volumes === undefined ? {} : { volumes: volumes.filter(({ claim }) => isKept(claim)) }),
    volumesWithoutData: manifest.volumesWithoutData.filter(isKept),
  };
}
