/**
 * Maintains each object's readiness baseline: its best state during the last day, because the newest recovery point
 * may have been captured during the outage. An improvement always counts. A regression counts only in a Healthy
 * region, and only after it has lasted a day. An object without a baseline is assumed to have been ready.
 */

import { numberAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { truncate } from '../../../api/truncate.ts';
import { counted, firstFew } from '../../base/first-few.ts';
import { elapsed, fromRfc3339, type Instant, type Millis, minutes, toRfc3339 } from '../../base/time.ts';
import type { InstanceState } from '../../graph/kubevirt/instance-state.ts';
import { replicasOf } from '../../graph/readiness/replicas.ts';
import { isRequiredSignal } from '../../graph/readiness/signals.ts';
import { awaitObservedGeneration, ready } from '../../graph/readiness/verdict.ts';
import { readinessOf } from '../../graph/readiness.ts';
import type { Readiness, ReadinessContext } from '../../graph/types.ts';
import { readinessByRules } from '../../graph/user-rules/readiness.ts';
import { kindOf } from '../../objects/kinds.ts';
import type { PodGroup } from '../../objects/point-format/pod-record.ts';
import type { PointManifest, PointObject } from '../../objects/point-format/point.ts';

/** Why an object was not ready and, for kinds that have replicas, how many were available. */
export type UnreadyState = NonNullable<PointObject['stood']>;

/** Long enough for a controller's message, and short enough to store one for every object in a point. */
const MAX_MESSAGE = 256;

/**
 * Records the state of an object that is not ready in the source. It uses the same readiness rules as a restore, so
 * that the two states are comparable.
 * @returns undefined if the object is ready, or is a Job that is still running
 */
export function unreadyStateOf(object: KubeObject, context: ReadinessContext): UnreadyState | undefined {
  const state = readinessOf(object, context);
  if (state.kind === 'ready' || isRunning(object)) return undefined;
  const stood = { message: truncate(state.message, MAX_MESSAGE) };
  const replicas = replicasOf(object);
  if (replicas === undefined || readinessByRules(context.rules, object) !== undefined) return stood;
  const { available, wanted } = replicas;
  // During a rollout all replicas may be available, even though some run an older template.
  return available < wanted ? { ...stood, available } : undefined;
}

/** A Job's dependants rely on its effects, so a restore must wait for a Job that was running. */
function isRunning(object: KubeObject): boolean {
  const count = (field: string) => numberAt(object, 'status', field) ?? 0;
  return kindOf(object) === 'Job.batch' && count('ready') > 0 && count('failed') === 0;
}

/** The baseline fields of an object in a recovery point's manifest. */
export interface ReadinessBaseline extends Pick<PointObject, 'stood' | 'worseSince' | 'ran' | 'backend'> {
  /** The readiness signals that the object has reported (graph/readiness/signals.ts). */
  readonly shown?: readonly string[] | undefined;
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

/**
 * @param before undefined if the object has no baseline yet
 * @returns undefined if it still has none
 */
export function nextBaseline(
  { stood, shown, ran }: Pick<ReadinessBaseline, 'stood' | 'ran'> & { readonly shown: readonly string[] },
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
  const since = fromRfc3339(before.worseSince) ?? at;
  return elapsed(since, at) < BASELINE_WINDOW ? { ...known, worseSince: toRfc3339(since) } : now;
}

/** The optional signals of a disturbed object may describe the disturbance. */
const union = (before: readonly string[] = [], now: readonly string[]): readonly string[] => [
  ...new Set([...before, ...now.filter(isRequiredSignal)]),
];

/** A higher rank is a better state. */
const rank = (stood: UnreadyState | undefined): number =>
  stood === undefined ? Infinity : (stood.available ?? 0);

/** Whether a regression has lasted long enough that an unchanged object must be evaluated again. */
export function isBaselineExpired({ worseSince }: ReadinessBaseline, now: Instant): boolean {
  const since = fromRfc3339(worseSince);
  return since !== undefined && elapsed(since, now) >= BASELINE_WINDOW;
}

export interface BaselineComparison {
  readonly state: Readiness;
  /** Shown after the name of an object that only matches its baseline. */
  readonly remark?: string;
}

/**
 * Compares a restored object with its readiness baseline. Matching the source is good enough: an object that was
 * already broken is not waited for, and a workload that had two of three replicas is ready with two.
 * @param baseline undefined if the object was ready in the source, or its state is unknown
 * @param state the result of the readiness rules
 * @param object the live object, or undefined if it does not exist
 */
export function compareWithBaseline(
  baseline: UnreadyState | undefined,
  state: Readiness,
  object: KubeObject | undefined,
): BaselineComparison {
  if (baseline === undefined || object === undefined || state.kind === 'ready') return { state };
  return meetsBaseline(baseline, object)
    ? { state: ready, remark: `matches its state in the source: ${baseline.message}` }
    : { state };
}

function meetsBaseline({ available = 0 }: UnreadyState, object: KubeObject): boolean {
  if (available === 0) return true;
  const now = replicasOf(object);
  return (
    now !== undefined &&
    awaitObservedGeneration(object) === undefined &&
    now.available >= Math.min(available, now.wanted)
  );
}

const MAX_LISTED = 20;

/**
 * Builds the report warnings about objects that were not ready, or not fully rolled out, in the source.
 * @returns no warnings if all objects were ready or have no baseline
 */
export function baselineWarnings({ objects }: Pick<PointManifest, 'objects'>): readonly string[] {
  const restarted = objects.flatMap(({ key, restart }) => (restart === undefined ? [] : key));
  const ran = objects.flatMap(({ key, ran: by }) => (by === undefined ? [] : [`${key} ${by.note}.`]));
  if (restarted.length > 0)
    ran.unshift(
      `Started again, although scaled to zero or suspended just before the failover: ${firstFew(restarted, MAX_LISTED)}.`,
    );
  const unready = objects.flatMap(({ key, stood }) =>
    stood === undefined ? [] : [`${key} (${stood.message})`],
  );
  if (unready.length === 0) return ran.slice(0, MAX_LISTED);
  return [
    `${counted(unready.length, 'object')} not ready in the source either, so not waited for: ${firstFew(unready, MAX_LISTED)}. Check whether the application needs them.`,
    ...ran.slice(0, MAX_LISTED),
  ];
}
