/** Compares the recovery point of a failed DR test with the last point that passed one. Pure. */
import { firstFew } from '../../base/first-few.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';

type Objects = Pick<PointManifest, 'name' | 'formatVersion' | 'objects'>;

const MAX_LISTED = 10;

/** @returns a sentence for the report, or undefined if the points cannot be compared */
export function changesSince(tested: Objects, now: Objects): string | undefined {
  // Digests of different format versions are not comparable.
  if (tested.formatVersion !== now.formatVersion) return undefined;
  const [before, after] = [digestsOf(tested), digestsOf(now)];
  const groups = {
    changed: [...after.keys()].filter((key) => before.has(key) && before.get(key) !== after.get(key)),
    new: [...after.keys()].filter((key) => !before.has(key)),
    removed: [...before.keys()].filter((key) => !after.has(key)),
  };
  const parts = Object.entries(groups)
    .filter(([, keys]) => keys.length > 0)
    .map(([change, keys]) => `${change}: ${firstFew(keys, MAX_LISTED)}`);
  const what =
    parts.length === 0 ? 'no objects changed, so check the volume data and the region' : parts.join('; ');
  return `Since ${tested.name}, which passed a DR test: ${what}.`;
}

const digestsOf = ({ objects }: Objects) => new Map(objects.map(({ key, digest }) => [key, digest]));
