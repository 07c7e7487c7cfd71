/** Transforms a recovery point's manifest for the recovery region: renames keys and omits replaced classes. */
import type { PointManifest } from '../../objects/point-format/point.ts';
import { reduceManifest } from './reduce-manifest.ts';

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
    ...(volumes === undefined
      ? {}
      : { volumes: volumes.map((volume) => ({ ...volume, claim: renamed(volume.claim) })) }),
    volumesWithoutData: manifest.volumesWithoutData.map(renamed),
  };
}
