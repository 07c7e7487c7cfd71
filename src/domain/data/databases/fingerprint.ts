/**
 * A fingerprint lists a database's tables, queues or other items with their sizes. The application runs while it is
 * taken, in the source and in a DR test, so the comparison looks for missing data instead of equality. Pure.
 */

import { matchesWildcard } from '../../base/wildcard.ts';
import type { PointDatabase } from '../../objects/point-format/point.ts';
import type { ScriptInput } from './profiles.ts';

export type Fingerprint = NonNullable<PointDatabase['fingerprint']>;

const MAX_ITEMS = 200;
const MAX_NAME = 200;
/** A running application may well empty a smaller item, such as a table of locks or jobs. */
const SIGNIFICANT_SIZE = 10;

/** Other lines are ignored, because clients also print notices. */
export function parseFingerprint(
  lines: readonly string[],
  { profile, hasNoShell }: Pick<ScriptInput, 'profile' | 'hasNoShell'>,
): Fingerprint {
  const format = hasNoShell
    ? /^\W*(?<name>\w+)\W+(?<size>\d{1,20})\W*$/
    : /^\s*(?<size>\d{1,20})\s(?<name>.+)/;
  return lines.flatMap((line) => {
    const { name, size } = format.exec(line)?.groups ?? {};
    if (name === undefined || (hasNoShell && !profile.withoutShell?.fields.includes(name))) return [];
    return [{ name: name.slice(0, MAX_NAME), size: Number(size) }];
  });
}

const sizesIn = (fingerprint: Fingerprint) => new Map(fingerprint.map(({ name, size }) => [name, size]));

/** Returns the items that a copy between the two fingerprints must have. If there are many: the first and the largest. */
export function commonItems(before: Fingerprint, after: Fingerprint): Fingerprint {
  const later = sizesIn(after);
  const items = [...sizesIn(before)].flatMap(([name, size]) =>
    later.has(name) ? [{ name, size: Math.min(size, later.get(name) ?? 0) }] : [],
  );
  return [...items.slice(0, 1), ...items.slice(1).toSorted((a, b) => b.size - a.size)].slice(0, MAX_ITEMS);
}

export const withoutIgnored = (fingerprint: Fingerprint, ignore: readonly string[] = []): Fingerprint =>
  fingerprint.filter(({ name }) => !ignore.some((pattern) => matchesWildcard(pattern, name)));

/** Describes each item that is missing or has less than half its size. Small items count only if all have shrunk. */
export function missingData(source: Fingerprint, restored: Fingerprint): readonly string[] {
  const sizes = sizesIn(restored);
  const filled = source.filter(({ size }) => size > 0);
  const shrunk = filled.filter(({ name, size }) => (sizes.get(name) ?? 0) < size / 2);
  return source.flatMap((item) => {
    const { name, size } = item;
    if (!sizes.has(name)) return [`"${name}" is missing`];
    const isLost = shrunk.includes(item) && (size >= SIGNIFICANT_SIZE || shrunk.length === filled.length);
    return isLost ? [`"${name}" has size ${sizes.get(name)} instead of ${size}`] : [];
  });
}
