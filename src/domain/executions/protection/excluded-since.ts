/**
 * Finds objects that were in the previous point but that the spec now excludes. An exclusion may match more than
 * intended, so it produces a warning, and the last points that contain the objects are kept beyond normal retention. Pure.
 */
import { counted, firstFew } from '../../base/first-few.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';

/** The previous point is kept for this many edits of the exclusions. */
const MAX_RETAINED_POINTS = 8;

export interface ExcludedSince {
  /** The names of the points that contain the now excluded objects, newest first. */
  readonly lastWith: readonly string[];
  readonly warnings: readonly string[];
}

/** @param before the point before this one */
export function excludedSince(
  before: Pick<PointManifest, 'name' | 'objects' | 'lastWith' | 'exclusionWarnings'> | undefined,
  leftOut: readonly { readonly key: string; readonly reason: string }[],
): ExcludedSince {
  const excluded = new Set(leftOut.flatMap(({ key, reason }) => (reason === 'ExcludedByUser' ? [key] : [])));
  if (before === undefined || excluded.size === 0) return { lastWith: [], warnings: [] };
  const newly = before.objects.flatMap(({ key }) => (excluded.has(key) ? [key] : []));
  const earlier = before.lastWith ?? [];
  // The warning is repeated while it applies. Otherwise the next point would differ only by its warnings.
  if (newly.length === 0) return { lastWith: earlier, warnings: before.exclusionWarnings ?? [] };
  const what = `${counted(newly.length, 'object')} that ${before.name} contains: ${firstFew(newly, 5)}`;
  const warning = `spec.resources excludes ${what}; that recovery point is retained in case this was unintended`;
  return { lastWith: [before.name, ...earlier].slice(0, MAX_RETAINED_POINTS), warnings: [warning] };
}
