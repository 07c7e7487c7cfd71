/**
 * What has vanished from the source at once: a deleted namespace, a failed
 * upgrade. Captures go on all the same, and the last point that has it would soon
 * be pruned; so each new point is compared with the one before it and with the
 * fullest of the last day, as things also vanish over several captures. Pure.
 */

import { cut } from '../../api/fitted.ts';
import { type ObjectRef, parseRefKey } from '../../api/object.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { counted } from '../counted.ts';
import { firstFew } from '../first-few.ts';
import { exclusion } from '../graph/exclusion.ts';
import { chosenKinds } from '../graph/select.ts';
import type { Instant } from '../time.ts';
import { fromRfc3339, instant } from '../time.ts';
import type { PointManifest } from './point.ts';
import { isVerified } from './point-data.ts';
import { newestFirst } from './point-order.ts';
import { fullestOf } from './retention.ts';

/** What of a point is compared: much less than its manifest. */
export interface Outline {
  readonly name: string;
  /** RefKeys of the objects that the selection itself names. */
  readonly objects: ReadonlySet<string>;
  /** Whatever else the source had, as far as the manifest names it. */
  readonly others: ReadonlySet<string>;
  /** By refKey of a claim: its PersistentVolume, where it is known. */
  readonly volumes: ReadonlyMap<string, string | undefined>;
}

export interface Vanished {
  /** The point that has it. */
  readonly point: string;
  readonly message: string;
}

export function outlineOf({ name, objects, leftOut, volumes = [] }: PointManifest): Outline {
  const named = objects.filter(({ why }) => why === undefined).map(({ key }) => key);
  const supporting = objects.filter(({ why }) => why !== undefined).map(({ key }) => key);
  return {
    name,
    objects: new Set(named),
    others: new Set([...supporting, ...leftOut.map(({ key }) => key)]),
    volumes: new Map(volumes.map(({ claim, volume }) => [claim, volume?.name])),
  };
}

interface Comparable {
  readonly name: string;
  readonly sequence?: number | undefined;
  readonly capturedAt: string;
  readonly objects: number;
  readonly verifiedAt?: string | undefined;
}

/**
 * Names of the points that a new one is compared with.
 * @param accepted sequence up to which a person has said that what vanished since was meant to
 * @param asked the point of which a person has not said so yet
 */
export function comparedWith(
  points: readonly Comparable[],
  accepted: number,
  asked: string | undefined,
  now: Instant,
): readonly string[] {
  const candidates = newestFirst(
    points.filter((point) => isVerified(point) && (point.sequence ?? 0) > accepted),
  ).map((point) => ({
    name: point.name,
    objects: point.objects,
    verified: true,
    capturedAt: fromRfc3339(point.capturedAt) ?? instant(0),
  }));
  const [newest] = candidates;
  const names = [asked, fullestOf(candidates, now)?.name, newest?.name];
  return [...new Set(names.filter((name) => name !== undefined))];
}

/** Appended to `spec.keep` of the last point before a mass deletion, and recorded in `status.vanished.marker`. */
export const MISTAKE = 'deleted by mistake?';

/** @returns `keep` with the marker appended once */
export function asking(keep: string | undefined, marker: string): string {
  const own = answered(keep, marker);
  return own === undefined ? marker : `${own}; ${marker}`;
}

/** The deletion is unconfirmed for as long as `spec.keep` ends with the marker. */
export const isAsking = (keep: string | undefined, marker: string): boolean =>
  keep?.endsWith(marker) === true;

/** @returns `keep` without the marker */
export const answered = (keep: string | undefined, marker: string): string | undefined =>
  keep?.slice(0, isAsking(keep, marker) ? -`; ${marker}`.length : undefined) || undefined;

/** What has vanished, while no person has said that it was meant. */
export const openQuestion = ({ vanished }: Pick<DRScenarioStatus, 'vanished'>): string | undefined =>
  vanished?.point === undefined ? undefined : (vanished.message ?? vanished.point);

/** Fewer objects than these come and go in any application. */
const FEW = 3;
/** Of status.vanished. */
const LONGEST = 1024;
/** Named in the message. */
const NAMED = 5;

/** @returns undefined when the new point has most of what the earlier one has and the user selects still */
export function vanishedSince(
  earlier: Outline,
  now: Outline,
  { namespaces, includeKinds, excludeKinds, exclude }: DRScenarioSpec['resources'],
): Vanished | undefined {
  const selected = new Set(namespaces);
  const isExcluded = exclusion({ excludeKinds, exclude });
  const isChosen = chosenKinds({ includeKinds });
  const isWanted = (ref: ObjectRef): boolean =>
    ref.namespace !== undefined && selected.has(ref.namespace) && isChosen(ref) && !isExcluded(ref);
  const expected = [...earlier.objects].filter((key) => {
    const ref = parseRefKey(key);
    return ref !== undefined && isWanted(ref);
  });
  const isThere = (key: string): boolean => now.objects.has(key) || now.others.has(key);
  const gone = expected.filter((key) => !isThere(key));
  const claims = expected.filter((key) => earlier.volumes.has(key));
  // A StatefulSet makes a deleted claim anew, empty.
  const emptied = claims.filter((key) => isAnother(earlier.volumes.get(key), now.volumes.get(key)));
  const lostClaims = claims.filter((key) => !isThere(key) || emptied.includes(key));
  const isMuch = gone.length >= FEW && gone.length * 2 >= expected.length;
  if (!isMuch && (lostClaims.length === 0 || lostClaims.length * 2 < claims.length)) return undefined;
  const parts = [
    ...(gone.length === 0
      ? []
      : [`${gone.length} of ${counted(expected.length, 'object')} are gone: ${firstFew(gone, NAMED)}`]),
    ...(emptied.length === 0
      ? []
      : [`${counted(emptied.length, 'volume claim')} with another volume: ${firstFew(emptied, NAMED)}`]),
  ];
  const message = `of what recovery point ${earlier.name} has, ${parts.join('; ')}`;
  return { point: earlier.name, message: cut(message, LONGEST) };
}

const isAnother = (before: string | undefined, now: string | undefined): boolean =>
  before !== undefined && now !== undefined && before !== now;
