/** Transforms a recovery point's manifest for the recovery region: renames keys and omits replaced classes. */
import type { PointManifest } from '../../objects/point-format/point.ts';

/** The `leftOut` reason for a class that a transform replaces. */
export const REPLACED_BY_TRANSFORM = 'ReplacedByTransform';

/**
 * Digests stay those of the captured objects, and the names of the source's lists and snapshots are unchanged.
 * @param renamed returns a key in the recovery region
 * @param replaced the source keys of the objects that are not restored
 */
export function transformManifest(
  captured: PointManifest,
  renamed: (key: string) => string,
  replaced: ReadonlySet<string>,
): PointManifest {
  const manifest = reduceManifest(captured, replaced, REPLACED_BY_TRANSFORM);
  const between = <Edge extends { readonly from: string; readonly to: string }>(edge: Edge): Edge => ({
    ...edge,
    from: renamed(edge.from),
    to: renamed(edge.to),
  });
  const { dangling, volumes } = manifest;
  return {
    ...manifest,
    objects: manifest.objects.map(({ key, why, ...object }) => ({
      ...object,
      key: renamed(key),
      ...(why === undefined ? {} : { why: { ...why, by: renamed(why.by) } }),
    })),
    leftOut: manifest.leftOut.map(({ key, reason }) => ({ key: renamed(key), reason })),
    ...(dangling === undefined ? {} : { dangling: dangling.map(between) }),
    units: manifest.units.map(({ id, objects }) => ({ id: renamed(id), objects: objects.map(renamed) })),
    edges: manifest.edges.map((edge) => ({ ...between(edge), because: edge.because.map(between) })),
    longestPath: manifest.longestPath.map(renamed),
    ...(volumes && { volumes: volumes.map((volume) => ({ ...volume, claim: renamed(volume.claim) })) }),
    volumesWithoutData: manifest.volumesWithoutData.map(renamed),
  };
}

/**
 * Removes objects from the manifest of a recovery point, as if they had not been captured.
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
