/**
 * Maintains each object's readiness baseline: its best state during the last day, because the newest recovery point
 * may have been captured during the outage. An improvement always counts. A regression counts only in a Healthy
 * region, and only after it has lasted a day. An object without a baseline is assumed to have been ready.
 */
import { elapsed, fromRfc3339, type Instant, type Millis, minutes, toRfc3339 } from '../../base/time.ts';
import type { InstanceState } from '../../graph/kubevirt/instance-state.ts';
import { isRequiredSignal } from '../../graph/readiness/signals.ts';
import type { PodGroup } from '../../objects/point-format/pod-record.ts';
import type { PointObject } from '../../objects/point-format/point.ts';
import type { RunningTemplate } from './running-template.ts';
import type { UnreadyState } from './unready-state.ts';

/** The baseline fields of an object in a recovery point's manifest. */
export interface ReadinessBaseline {
  /** The object's best state. Absent if it was ready, or is unknown. */
  readonly stood?: UnreadyState | undefined;
  /** Since when the object has been worse than its baseline, in RFC 3339. */
  readonly worseSince?: string | undefined;
  /** The readiness signals that the object has reported (graph/readiness/signals.ts). */
  readonly shown?: readonly string[] | undefined;
  /** The Pod template that the object ran, if a plain copy would start a different one. */
  readonly ran?: RunningTemplate | undefined;
  /** For a Service that had ready endpoints. */
  readonly backend?: PointObject['backend'];
}

export interface ScenarioBaselines {
  /** By refKey. Objects without a known baseline are omitted. */
  readonly objects: ReadonlyMap<string, ReadinessBaseline>;
  /** Whether the region was Healthy at any check. If so, objects without a baseline were ready. */
  readonly isKnown: boolean;
  /** Whether the region was Healthy at the last check. */
  readonly wasHealthy: boolean;
  /** The instance state of VMs, by refKey. Like a baseline, it outlasts an outage or a fence. */
  readonly instances: ReadonlyMap<string, InstanceState>;
  /** The record of each object's Pods, by refKey. It outlasts them too. */
  readonly pods: ReadonlyMap<string, readonly PodGroup[]>;
  /** The digest that each object had when it was observed in this region, by refKey. */
  readonly digests: ReadonlyMap<string, string>;
}

export interface BaselineCheck {
  /** Whether the region was healthy, as far as is known, and no fence had stopped the application. */
  readonly isHealthy: boolean;
  /** The time on this operator's clock, like every time in this module. */
  readonly at: Instant;
}

/** A regression that lasts this long is treated as the object's normal state, not as an incident. */
export const BASELINE_WINDOW: Millis = minutes(24 * 60);

interface ObservedReadiness {
  /** Undefined if the object was ready. */
  readonly stood: UnreadyState | undefined;
  readonly shown: readonly string[];
  readonly ran?: RunningTemplate | undefined;
}

/**
 * @param before undefined if the object has no baseline yet
 * @returns undefined if it still has none
 */
export function nextBaseline(
  { stood, shown, ran }: ObservedReadiness,
  before: ReadinessBaseline | undefined,
  { isHealthy, at }: BaselineCheck,
): ReadinessBaseline | undefined {
  const now: ReadinessBaseline = { stood, shown, ran };
  if (before === undefined) return stood === undefined || isHealthy ? now : undefined;
  // An outage or a fence also takes away signals that no readiness rule misses.
  if (stood === undefined || rank(stood) > rank(before.stood))
    return isHealthy ? now : { ...now, shown: union(before.shown, shown) };
  // If nothing is running or the region is failing, keep the recorded template. The caller drops a retired one.
  const isRepresentative = isHealthy && stood.available !== 0;
  const known: ReadinessBaseline = {
    stood: before.stood,
    shown: union(before.shown, shown),
    ran: isRepresentative ? ran : before.ran,
  };
  // Keep the earlier message too, so that an unchanged state does not produce a new recovery point.
  if (rank(stood) === rank(before.stood) || !isHealthy) return known;
  const since = fromRfc3339(before.worseSince ?? '') ?? at;
  return elapsed(since, at) < BASELINE_WINDOW ? { ...known, worseSince: toRfc3339(since) } : now;
}

/** The optional signals of a disturbed object may describe the disturbance. */
const union = (before: readonly string[] = [], now: readonly string[]): readonly string[] => [
  ...new Set([...before, ...now.filter(isRequiredSignal)]),
];

/** A higher rank is a better state. */
const rank = (stood: UnreadyState | undefined): number =>
  stood === undefined ? Number.POSITIVE_INFINITY : (stood.available ?? 0);

/** Whether a regression has lasted long enough that an unchanged object must be evaluated again. */
export function isBaselineExpired({ worseSince }: ReadinessBaseline, now: Instant): boolean {
  const since = worseSince === undefined ? undefined : fromRfc3339(worseSince);
  return since !== undefined && elapsed(since, now) >= BASELINE_WINDOW;
}
