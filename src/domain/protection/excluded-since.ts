/**
 * What a new point leaves out because the spec excludes it by now, while the point
 * before had it: an exclusion may match more than its author meant. It is told, and
 * the last points that have it outlive the usual retention. Pure.
 */
import { counted } from '../counted.ts';
import { firstFew } from '../first-few.ts';
import { exclusionWarningsOf } from '../stored-text.ts';
import type { PointManifest } from './point.ts';

/** Of so many edits of the exclusions the point before is kept. */
const MOST_KEPT = 8;

export interface ExcludedSince {
  /** Names of the points that have what is excluded by now, newest first. */
  readonly lastWith: readonly string[];
  readonly warnings: readonly string[];
}

/** @param before the point before this one */
export function excludedSince(
  before: Pick<PointManifest, 'name' | 'objects' | 'lastWith' | 'warnings' | 'exclusionWarnings'> | undefined,
  leftOut: readonly { readonly key: string; readonly reason: string }[],
): ExcludedSince {
  const excluded = new Set(leftOut.flatMap(({ key, reason }) => (reason === 'ExcludedByUser' ? [key] : [])));
  if (before === undefined || excluded.size === 0) return { lastWith: [], warnings: [] };
  const newly = before.objects.flatMap(({ key }) => (excluded.has(key) ? [key] : []));
  const earlier = before.lastWith ?? [];
  // The warning is repeated while it applies. Otherwise the next point would differ only by its warnings.
  if (newly.length === 0) return { lastWith: earlier, warnings: exclusionWarningsOf(before) };
  const what = `${counted(newly.length, 'object')} that ${before.name} has: ${firstFew(newly, 5)}`;
  return {
    lastWith: [before.name, ...earlier].slice(0, MOST_KEPT),
    warnings: [`spec.resources excludes ${what}; that point is kept, in case this was not meant`],
  };
}
