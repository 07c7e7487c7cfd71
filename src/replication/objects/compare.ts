/**
 * Compares a recovery point with the current source. The source keeps changing, so a difference counts as an error
 * only if the source object cannot have changed since the capture. Messages name fields but never their values,
 * which may come from a Secret. Pure.
 */
import { arrayAt, isFields, textAt } from '../../api/fields.ts';
import { type KubeObject, parseRefKey, refKey } from '../../api/object.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { elapsed, fromRfc3339, type Instant, type Millis, minutes } from '../../domain/base/time.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import { compareVersions } from '../../system/kube/resource-version.ts';
import { canonicalJson, objectDigest } from './digest.ts';

/** The current source objects, collected in the same way as for the capture. */
export interface SourceObjects {
  readonly included: ReadonlyMap<string, { readonly object: KubeObject }>;
  /** The keys that the selection matches directly. */
  readonly chosen: ReadonlySet<string>;
}

export interface Comparison {
  readonly differences: readonly string[];
  readonly compared: number;
  readonly changedSince: number;
}

/**
 * If resource versions are inconclusive, an object counts as older than the point only if its last write is older by
 * this margin. The write is timed by the source's clock and the point by ours. A newer object that was missed will be
 * in the next point anyway.
 */
const CLOCK_TOLERANCE: Millis = minutes(1);

/**
 * An object with an unchanged resourceVersion must have an unchanged digest. Objects that were modified or deleted
 * since the capture are only counted.
 * @param fields the differing fields by refKey, where known
 */
export function compare(
  manifest: PointManifest,
  now: SourceObjects,
  fields: ReadonlyMap<string, readonly string[]> = new Map(),
): Comparison {
  const differences: string[] = [];
  let changedSince = 0;
  for (const { key, resourceVersion, digest } of manifest.objects) {
    const live = now.included.get(key)?.object;
    if (live === undefined || live.metadata.resourceVersion !== resourceVersion) changedSince += 1;
    else if (objectDigest(live, manifest.formatVersion) !== digest) {
      const listed = firstFew(fields.get(key) ?? [], MAX_LISTED_FIELDS);
      differences.push(
        `${key} differs from the source although it has not changed there${listed && `: ${listed}`}`,
      );
    }
  }
  const settled = new Set([...manifest.objects, ...manifest.leftOut].map(({ key }) => key));
  const capturedAt = fromRfc3339(manifest.capturedAt);
  for (const key of now.chosen) {
    const live = now.included.get(key)?.object;
    if (settled.has(key) || live === undefined || capturedAt === undefined) continue;
    if (wasListed(manifest, key, live) ?? isOlder(live, capturedAt))
      differences.push(`${key} existed in the source but is missing from the recovery point`);
    else changedSince += 1;
  }
  return { differences, compared: manifest.objects.length, changedSince };
}

export const MAX_LISTED_FIELDS = 5;

/** Returns the deepest paths at which two values differ, sorted. */
export function differingFields(a: unknown, b: unknown, path = ''): readonly string[] {
  if ((a === undefined) === (b === undefined) && canonicalJson(a) === canonicalJson(b)) return [];
  const isArrays = Array.isArray(a) && Array.isArray(b) && a.length === b.length;
  if (!isArrays && !(isFields(a) && isFields(b))) return [path === '' ? '(entire object)' : path];
  const [left, right] = [new Map(Object.entries(a)), new Map(Object.entries(b))];
  return [...new Set([...left.keys(), ...right.keys()])].toSorted().flatMap((name) => {
    const step = isArrays ? `[${name}]` : path === '' ? name : `.${name}`;
    return differingFields(left.get(name), right.get(name), `${path}${step}`);
  });
}

/**
 * Whether the object already existed in its current form when its kind was listed, that is, whether its resource
 * version is no newer than the list's. This needs no clock, so it takes precedence over timestamps.
 * @returns undefined if the versions are inconclusive
 */
function wasListed(manifest: PointManifest, key: string, { metadata }: KubeObject): boolean | undefined {
  const ref = parseRefKey(key);
  if (ref?.namespace === undefined) return undefined;
  const kind = refKey({ group: ref.group, kind: ref.kind, name: ref.namespace });
  const listed = manifest.resourceVersions[kind];
  if (listed === undefined || metadata.resourceVersion === undefined) return undefined;
  const order = compareVersions(metadata.resourceVersion, listed);
  return order === undefined ? undefined : order <= 0;
}

/** Whether the object's creation and all its non-status writes precede `moment` by more than the clock tolerance. */
function isOlder(object: KubeObject, moment: Instant): boolean {
  const writes = arrayAt(object, 'metadata', 'managedFields')
    .filter((entry) => textAt(entry, 'subresource') !== 'status')
    .map((entry) => textAt(entry, 'time'));
  const dates = [object.metadata.creationTimestamp, ...writes].flatMap((text) => fromRfc3339(text) ?? []);
  return dates.length > 0 && dates.every((date) => elapsed(date, moment) > CLOCK_TOLERANCE);
}
