/** What is otherwise in a recovery point that could not be proven than in the last one that was. Pure. */
import { firstFew } from '../first-few.ts';
import type { PointManifest } from '../protection/point.ts';

type Objects = Pick<PointManifest, 'name' | 'formatVersion' | 'objects'>;

const NAMED = 10;

/** @returns a sentence for people; undefined when nothing can be told */
export function changesSince(proven: Objects, now: Objects): string | undefined {
  // Digests of two formats say nothing of each other.
  if (proven.formatVersion !== now.formatVersion) return undefined;
  const [before, after] = [proven, now].map(
    ({ objects }) => new Map(objects.map(({ key, digest }) => [key, digest])),
  );
  if (before === undefined || after === undefined) return undefined;
  const keys = [...after.keys()];
  const parts = [
    told(
      'changed',
      keys.filter((key) => before.has(key) && before.get(key) !== after.get(key)),
    ),
    told(
      'new',
      keys.filter((key) => !before.has(key)),
    ),
    told(
      'gone',
      [...before.keys()].filter((key) => !after.has(key)),
    ),
  ].filter((part) => part !== undefined);
  const what =
    parts.length === 0 ? 'its objects are the same, so look at data and at the region' : parts.join('; ');
  return `Since ${proven.name}, which was proven: ${what}.`;
}

const told = (what: string, keys: readonly string[]): string | undefined =>
  keys.length === 0 ? undefined : `${what}: ${firstFew(keys, NAMED)}`;
