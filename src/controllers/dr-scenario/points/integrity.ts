/**
 * Reads stored recovery points back in the background, so that damage is found before a failover needs them. It also
 * runs while the source is down. Each run checks one point.
 */

import { isDeepStrictEqual } from 'node:util';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { between, type Millis, millis, minutes, type Tick } from '../../../domain/base/time.ts';
import { specToRead, wasVerified } from '../../../domain/data/points/point-data.ts';
import { newestFirst } from '../../../domain/data/points/point-order.ts';
import { PointDamagedError } from '../../../replication/engine.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import type { Points } from '../../../replication/services.ts';
import type { Principal } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { StoreError } from '../../../system/store/store.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import { ReadTimeoutError, readWithDeadline } from '../../background-read.ts';
import type { Deps } from '../../deps.ts';
import type { Decision } from '../decide.ts';
import { identityOf, pointSlot, type ScenarioInputs } from '../inputs.ts';
import { scaled } from '../requeue.ts';

export interface IntegrityRequest {
  readonly scenario: ScenarioIdentity;
  /** The verified points, newest first, each with the spec that names its store. */
  readonly points: readonly (Pick<PointStatus, 'name' | 'digest'> & { readonly spec: DRScenarioSpec })[];
  /** The last refused execution. It may have found damage, so the point that it asked for is read at once. */
  readonly refusal?: { readonly id: string; readonly point: string } | undefined;
}

/** Points are identified by digest, because a later point may reuse a name. */
export interface IntegrityResult {
  /** Describes the damage of each damaged point. */
  readonly damaged: ReadonlyMap<string, string>;
  readonly checkedAt: ReadonlyMap<string, Tick>;
  /** The points whose last check could not run. */
  readonly unread?: ReadonlySet<string>;
  /** The ID of the refusal whose point was last read. */
  readonly refusal?: string | undefined;
}

export interface IntegrityDeps extends JobQueues, Deps<'clock' | 'log'> {
  readonly points: (spec: DRScenarioSpec, principal: Principal) => Pick<Points, 'check'>;
}

/** Limits the downloads of one scenario, also after a restart, when every point is due. */
const RUN_INTERVAL = minutes(1);
const SHARED_RUN_INTERVAL = { forEach: millis(200), longest: minutes(5) };
/** The newest point is the one that a failover restores. */
const NEWEST_INTERVAL = minutes(10);
const OLDER_INTERVAL = minutes(24 * 60);

/** @returns undefined while a move needs the store's bandwidth */
export function integrityRequestOf(
  inputs: ScenarioInputs,
  { effectiveSpec, running }: Decision,
): IntegrityRequest | undefined {
  if (effectiveSpec === undefined || running !== undefined) return undefined;
  const { acceptedSpec } = inputs.parsed.status;
  const points = newestFirst(inputs.points.offered.filter(wasVerified)).map((point) => ({
    name: point.name,
    digest: point.digest,
    spec: specToRead(point, acceptedSpec, effectiveSpec),
  }));
  const refusal = inputs.executions
    .filter(({ status }) => status.phase === 'Refused')
    .map(({ name, spec, status }) => ({
      id: `${status.finishedAt ?? ''} ${name}`,
      point: spec.recoveryPoint,
    }))
    .toSorted((a, b) => a.id.localeCompare(b.id))
    .at(-1);
  return { scenario: identityOf(inputs), points, refusal };
}

export function createIntegrityChecks(
  deps: IntegrityDeps,
): BackgroundJobs<IntegrityRequest, IntegrityResult> {
  return createBackgroundJobs(deps, {
    cache: {
      clock: deps.clock,
      inputKey: ({ scenario, refusal }) => `${scenario.uid} ${refusal?.id}`,
      refreshAfter: (_, scenarios) => scaled(SHARED_RUN_INTERVAL, scenarios, RUN_INTERVAL),
    },
    slot: ({ points }) => pointSlot(points[0]?.spec),
    isNews: (before, result) => !isDeepStrictEqual(before?.damaged ?? new Map(), result?.damaged),
    // The first run only starts the interval: a process that has just started has more urgent work.
    work: async (request, last, signal) =>
      last === undefined
        ? { damaged: new Map(), checkedAt: new Map() }
        : checkNextPoint(request, last, deps, signal),
  });
}

async function checkNextPoint(
  { scenario, points, refusal }: IntegrityRequest,
  last: IntegrityResult,
  deps: IntegrityDeps,
  signal: AbortSignal,
): Promise<IntegrityResult> {
  const { clock, log } = deps;
  const now = clock.tick();
  const isDue = (digest: string, interval: Millis): boolean => {
    const at = last.checkedAt.get(digest);
    return at === undefined || between(at, now) >= interval;
  };
  const [newest, ...older] = points;
  // With a short RPO, the newest point is always new. Its capture has just verified it.
  const isNewestDue =
    newest !== undefined && last.checkedAt.has(newest.digest) && isDue(newest.digest, NEWEST_INTERVAL);
  const unread = new Set(points.map(({ digest }) => digest).filter((digest) => last.unread?.has(digest)));
  // Retries come last, or a point that cannot be read would keep all others waiting.
  const retry = points.find(
    ({ digest }) => unread.has(digest) && (digest === newest?.digest || isDue(digest, NEWEST_INTERVAL)),
  );
  const suspect =
    refusal === undefined || refusal.id === last.refusal
      ? undefined
      : (points.find(({ name }) => name === refusal.point) ?? newest);
  const point =
    suspect ??
    (isNewestDue ? newest : (older.findLast(({ digest }) => isDue(digest, OLDER_INTERVAL)) ?? retry));
  const isListed = ([digest]: readonly [string, unknown]): boolean =>
    points.some((listed) => listed.digest === digest);
  const damaged = new Map([...last.damaged].filter(isListed));
  const checkedAt = new Map([...last.checkedAt].filter(isListed));
  if (newest !== undefined && !checkedAt.has(newest.digest)) checkedAt.set(newest.digest, now);
  if (point === undefined) return { damaged, checkedAt, unread, refusal: refusal?.id };
  unread.delete(point.digest);
  const { name, digest, spec } = point;
  const fields = { scenario: keyText(scenario), point: name };
  try {
    const check = (bounded: AbortSignal) => deps.points(spec, scenario).check(name, digest, bounded);
    await readWithDeadline(`recovery point ${name}`, check, clock, signal);
  } catch (error) {
    signal.throwIfAborted();
    const isUnreadable = error instanceof StoreError || error instanceof ReadTimeoutError;
    if (!isUnreadable && !(error instanceof PointDamagedError)) throw error;
    log.warn({ ...fields, problem: error.message }, 'a stored recovery point failed its integrity check');
    if (error instanceof PointDamagedError) damaged.set(digest, error.message);
    else unread.add(digest);
  }
  return { damaged, checkedAt: checkedAt.set(digest, now), unread, refusal: refusal?.id };
}
