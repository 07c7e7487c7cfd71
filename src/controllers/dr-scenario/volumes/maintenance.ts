/** The background job that pre-fills a scenario's volumes after each recovery point, and checks and prunes their repositories. */

import { isDeepStrictEqual } from 'node:util';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { type MissingPoint } from '../../../api/v1alpha1/dr-scenario-points.ts';
import type { Departure } from '../../../api/v1alpha1/placement.ts';
import { findCondition } from '../../../domain/base/conditions.ts';
import {
  between,
  fromRfc3339,
  type Instant,
  instant,
  millis,
  minutes,
  seconds,
  type Tick,
  tick,
} from '../../../domain/base/time.ts';
import { pruneIntervalOf } from '../../../domain/data/mover/repository.ts';
import { checkPeriodOf, dueAt } from '../../../domain/data/mover/rotation.ts';
import { comparisonIntervalOf } from '../../../domain/data/mover/volume-evidence.ts';
import { damagedKeptPoints, keptPoints, setAsidePoints } from '../../../domain/data/points/last-good-data.ts';
import { confirmedSinceCapture } from '../../../domain/data/points/point-age.ts';
import { traitsOf } from '../../../domain/data/volumes/methods.ts';
import { mayDelete } from '../../../domain/executions/deletion/may-delete.ts';
import { InvalidRulesError } from '../../../domain/graph/user-rules/compile.ts';
import { isBucket } from '../../../domain/objects/point-format/store-url.ts';
import { moves } from '../../../domain/records/journal/plan-kind.ts';
import { hasBegun, wasRolledBack } from '../../../domain/records/journal/rollback.ts';
import { type Observed, observedProblem } from '../../../domain/records/scenario/observed-problems.ts';
import { wasMovePlanned } from '../../../domain/views/overview/figures.ts';
import { type MaintenanceRequest, PointDamagedError } from '../../../replication/engine.ts';
import { InvalidTransformsError } from '../../../replication/points/transformed-point.ts';
import type { Maintained, RestoreResults } from '../../../replication/volume-requests.ts';
import { after, done, type Key, keyText } from '../../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { StoreError } from '../../../system/store/store.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import { asFailedBack, departureToRevert } from '../../departure-point.ts';
import type { Deps } from '../../deps.ts';
import type { ExecutionView } from '../../executions.ts';
import type { Now } from '../capture/gather-schedule.ts';
import type { Decision } from '../decide.ts';
import { isAwaitingFence } from '../fencing/view.ts';
import { identityOf, lacksRecoveryCluster, type ScenarioInputs } from '../inputs.ts';
import {
  type CopyDeps,
  type CopyRequest,
  type CopyResult,
  isCopyCheckDue,
  removeUsedCopies,
  syncRegionalCopy,
} from '../points/regional-copy.ts';
import { isTendingDue, type SetAsideRequest, type SetAsideResult, tendRegions } from './set-aside.ts';

// Reports that the data of deleted recovery points stays in the bucket.

export interface PruneResult {
  /** How many attempts in a row have failed. */
  readonly failures: number;
  readonly problem: string | undefined;
}

export const afterPrune = (last: PruneResult | undefined, [problem]: readonly string[]): PruneResult => ({
  failures: problem === undefined ? 0 : (last?.failures ?? 0) + 1,
  problem,
});

/** Only a successful prune clears the problem, so it outlasts a restart of the operator. */
export function pruneProblem(
  result: PruneResult | undefined,
  before: DRScenarioStatus,
): Observed | undefined {
  if (result?.failures === 0) return undefined;
  if (result === undefined || result.failures === 1) return observedProblem(before, 'PruneFailed');
  const message = `the data of deleted recovery points cannot be removed, so the bucket keeps growing: ${result.problem}`;
  return { reason: 'PruneFailed', message };
}

interface Request
  extends Omit<MaintenanceRequest, 'task' | 'isCheckDue' | 'seenSince'>,
    CopyRequest,
    SetAsideRequest {
  /** When a user last requested a capture, which also compares every pre-filled volume. */
  readonly requestedAt: number;
  /** When the volumes last matched the recovery point (RFC 3339). Each confirmation checks the pre-filled volumes too. */
  readonly asOf: string;
  readonly departure: Departure | undefined;
  readonly mayPrune: boolean;
  readonly replication: DRScenarioStatus['replication'];
  /** The bucket may be full, and only a prune makes room. */
  readonly isCaptureFailing: boolean;
  /** A PVC is unprotected until the next restore, for example because it is new. */
  readonly awaitsRestore: boolean;
  /** The recovery region has no cluster. Nothing is restored, and checks and prunes run in the source. */
  readonly noStandby: boolean;
  readonly movedAt: Instant;
  /** A failover has left the standby region, perhaps because it was taken over. It only reads until a planned move. */
  readonly isStandbySuspect: boolean;
}

export interface MaintenanceResult {
  readonly point: string;
  readonly asOf: string;
  readonly region: string;
  readonly noStandby?: boolean;
  /** The start of the latest move before the volumes were read. */
  readonly movedAt: Instant;
  readonly restores: RestoreResults;
  /** Why the last attempt had no result for any PVC. */
  readonly problem: string | undefined;
  readonly attemptedAt: Tick;
  /** When data was last restored without a problem. */
  readonly restoredAt: Tick | undefined;
  readonly pruneAt: Tick;
  /** When the last prune ended, or else the first restore. */
  readonly prunedAt: Tick;
  /** Undefined until this process has tried to prune. */
  readonly pruned?: PruneResult | undefined;
  readonly checkedAt: Tick | undefined;
  /** Why the last check of a repository failed. */
  readonly checkProblem?: string | undefined;
  readonly copy?: CopyResult | undefined;
  readonly setAside?: SetAsideResult | undefined;
  /** Whether the volumes that were set aside have had a turn since the last refresh. */
  readonly wasTended?: boolean;
  /** The last task. */
  readonly task: MaintenanceRequest['task'];
}

export type Maintenance = BackgroundJobs<Request, MaintenanceResult>;

type MaintenanceDeps = JobQueues & CopyDeps & Deps<'points' | 'mover'>;

const RETRY_DELAY = seconds(30);
/** How often to look for slices that are due. It also limits the cost of catching up. */
const CHECK_PAUSE = minutes(2);
/** Without pre-filling, one PVC is restored this often as a check. */
const CHECK_INTERVAL = minutes(24 * 60);
/** The delay after a first failure, and after the operator starts, so that one that restarts often still prunes. */
const FIRST_PRUNE_DELAY = minutes(10);
const URGENT_PRUNE_DELAY = minutes(5);
/** How long a prune that is due waits for a pause between captures. */
const MAX_PRUNE_WAIT = minutes(10);

/** @returns the latest result. One from before a move or a change of cluster is discarded, so that the volumes are read again at once. */
export function startMaintenance(
  job: Pick<Maintenance, 'start' | 'cancel'>,
  key: Key,
  inputs: ScenarioInputs,
  decision: Decision,
): MaintenanceResult | undefined {
  const request = maintenanceRequestOf(inputs, decision);
  const result = job.start(key, request);
  const isSameCluster = (result?.noStandby === true) === lacksRecoveryCluster(inputs, decision.effectiveSpec);
  if (result === undefined || (result.movedAt >= lastMoveAt(inputs) && isSameCluster)) return result;
  job.cancel(key);
  return job.start(key, request);
}

/** @returns undefined while an execution runs or the scenario is not replicated, which cancels the job */
function maintenanceRequestOf(
  inputs: ScenarioInputs,
  { effectiveSpec, capture }: Decision,
): Request | undefined {
  const { status } = inputs.parsed;
  const { recoveryPoint: point, vanished, setAside = [], placement, lastExecution } = status;
  if (effectiveSpec === undefined || capture.kind === 'held' || point === undefined) return undefined;
  // Pre-filling starts from the region's old volumes, which are in use until it is fenced.
  const noStandby = lacksRecoveryCluster(inputs, effectiveSpec);
  if (!noStandby && isAwaitingFence(status, effectiveSpec.recovery.region)) return undefined;
  // Without a bucket no method has work between captures, and a point in an earlier store is not in this one.
  if (!isBucket(effectiveSpec.replication.store) || point.store !== undefined) return undefined;
  const { offered, missing } = inputs.points;
  const listed = new Set([...offered, ...missing].map(({ name }) => name));
  const incomplete = [...damagedKeptPoints(status, offered), ...withData(missing)];
  return {
    scenario: identityOf(inputs),
    spec: effectiveSpec,
    point: point.name,
    asOf: (point.claimsWithData && confirmedSinceCapture(point)) || point.capturedAt,
    listed,
    withData: withData(offered),
    noStandby,
    mayPrune: mayDelete(point, { kind: 'Unused', incomplete }).isGranted,
    replication: status.replication,
    isCaptureFailing: findCondition(status.conditions, 'Replicated')?.reason === 'CaptureFailed',
    awaitsRestore: (status.volumes ?? []).some(
      (volume) =>
        traitsOf(volume)?.isMaintained === true && volume.restored?.region !== effectiveSpec.recovery.region,
    ),
    lastGood: setAsidePoints({ setAside }).toSorted()[0] ?? keptPoints(status)[0],
    guard: { vanished },
    judged: point.sequence ?? 0,
    setAside,
    hasMoved: placement !== undefined,
    isStandbySuspect: placement?.departure !== undefined && !wasMovePlanned(status),
    movedAt: lastMoveAt(inputs),
    rolledBackAt: latest(inputs, (one) => (wasRolledBack(one.status) ? one.status.finishedAt : undefined)),
    lastExecution,
    requestedAt: latest(inputs, (one) => (one.spec.kind === 'Capture' ? one.status.startedAt : undefined)),
    departurePoint: placement?.departure?.recoveryPoint,
    departure: departureToRevert(status),
  };
}

const withData = (points: readonly MissingPoint[]): readonly string[] =>
  points
    .filter(({ store, claimsWithData }) => store === undefined && claimsWithData !== 0)
    .map(({ name }) => name);

export function createMaintenance(deps: MaintenanceDeps): Maintenance {
  return createBackgroundJobs(deps, {
    work: (request, last, signal) =>
      work(request, last?.region === request.spec.recovery.region ? last : undefined, deps, signal),
    isNews: (before, result) => !isDeepStrictEqual(findingsIn(before), findingsIn(result)),
    // No reconcile starts the next task then.
    next: (_result, _keys, isUntold) => (isUntold === true ? after(millis(0)) : done),
  });
}

/** Omits the times of checks that have found nothing, because each new result costs a whole reconcile. */
function findingsIn({ task: _task, checkedAt, copy, ...others }: Partial<MaintenanceResult> = {}): unknown {
  return [others, others.checkProblem && checkedAt, copy && [copy.problem]];
}

async function work(
  request: Request,
  last: MaintenanceResult | undefined,
  deps: MaintenanceDeps,
  signal: AbortSignal,
): Promise<MaintenanceResult | undefined> {
  if (last === undefined) {
    await removeUsedCopies(request, deps, signal);
    return restore(request, last, deps, signal);
  }
  const { clock } = deps;
  const refresh = { endedAt: last.attemptedAt, isNext: last.wasTended === true && isBehind(last, request) };
  if (isTendingDue(request, last.setAside, refresh, clock.tick())) {
    const mayRelease = last.setAside !== undefined || request.setAside.length > 0;
    const copy = last.copy && { ...last.copy, isOutdated: mayRelease };
    const tending = { ...request, hasSuccessors: !hasFailed(last) };
    return {
      ...last,
      copy,
      wasTended: true,
      setAside: await tendRegions(tending, last.setAside, deps, signal),
    };
  }
  const task = nextTask(request, last, { tick: clock.tick(), instant: clock.now() });
  if (task === 'Restore') return restore(request, last, deps, signal);
  if (isCopyCheckDue(last.copy, clock.tick()))
    return { ...last, copy: await syncRegionalCopy(request, deps, signal) };
  if (task === undefined) return last;
  const isCheckDue = (last.pruned?.failures ?? 0) > 0;
  const result = await attempt({ ...request, task, isCheckDue }, deps, signal);
  const problems = typeof result === 'string' ? [result] : result.warnings;
  for (const problem of problems)
    deps.log.warn(
      { scenario: keyText(request.scenario), problem },
      `cannot ${task.toLowerCase()} volume data, will retry`,
    );
  if (task === 'Check') return { ...last, task, checkedAt: clock.tick(), checkProblem: problems[0] };
  const pruned = afterPrune(last.pruned, problems);
  const interval = pruneIntervalOf(request.spec.replication.volumes);
  const delay = pruned.failures === 1 ? Math.min(FIRST_PRUNE_DELAY, interval) : interval;
  return { ...last, task, pruned, prunedAt: clock.tick(), pruneAt: tick(clock.tick() + delay) };
}

/** Each run does one task, so that its result is published. Refreshes and the other tasks take turns. */
function nextTask(
  request: Request,
  last: MaintenanceResult,
  now: Now,
): MaintenanceRequest['task'] | undefined {
  const period = checkPeriodOf(request.spec.replication.volumes);
  const pause = Math.min(CHECK_PAUSE, period / 8);
  const sinceRestore = between(last.attemptedAt, now.tick);
  const isRereadDue =
    sinceRestore >= pause &&
    [...last.restores.values()].some(
      ({ rotation, seenAt = now.instant }) =>
        (rotation !== undefined && dueAt(rotation, period) <= now.instant) ||
        Math.abs(now.instant - seenAt) >= comparisonIntervalOf(period),
    );
  const isRestoreDue =
    isBehind(last, request) || isRereadDue || (hasFailed(last) && sinceRestore >= RETRY_DELAY);
  const hasRepositories = request.noStandby || last.restoredAt !== undefined || last.restores.size > 0;
  const checkAt = hasRepositories ? (last.checkedAt ?? -pause) + pause : Number.POSITIVE_INFINITY;
  const urgentAt = request.isCaptureFailing ? last.prunedAt + URGENT_PRUNE_DELAY : last.pruneAt;
  const pruneAt = request.mayPrune ? Math.min(last.pruneAt, urgentAt) : Number.POSITIVE_INFINITY;
  const wait = pruneAt <= checkAt && isCaptureNear(request, now.instant) ? MAX_PRUNE_WAIT : 0;
  const isUpkeepDue = now.tick >= Math.min(pruneAt, checkAt) + wait;
  if (isRestoreDue && !(isUpkeepDue && last.task === 'Restore')) return 'Restore';
  if (!isUpkeepDue) return undefined;
  return pruneAt <= checkAt ? 'Prune' : 'Check';
}

/** A copy would wait for a prune's lock. If the pauses between captures are short, only their first half is early enough. */
function isCaptureNear({ replication = {} }: Request, now: Instant): boolean {
  const [from = 0, to = 0] = [replication.lastFinishedAt ?? '', replication.nextAt ?? ''].map(fromRfc3339);
  return to - now <= Math.min(minutes(1), Math.max(0, to - from) / 2);
}

const isBehind = (last: MaintenanceResult, { point, asOf }: Request): boolean =>
  last.point !== point || last.asOf !== asOf;

const hasFailed = ({ problem, restores }: MaintenanceResult): boolean =>
  problem !== undefined || hasProblem(restores);

async function restore(
  request: Request,
  last: MaintenanceResult | undefined,
  deps: MaintenanceDeps,
  signal: AbortSignal,
): Promise<MaintenanceResult> {
  const { spec, point, asOf, movedAt, noStandby } = request;
  const isCheckDue =
    last?.restoredAt === undefined ||
    request.awaitsRestore ||
    hasFailed(last) ||
    between(last.restoredAt, deps.clock.tick()) >= CHECK_INTERVAL;
  const before = noStandby ? undefined : await syncRegionalCopy(request, deps, signal);
  const result = noStandby
    ? { restores: new Map() }
    : await attempt({ ...request, task: 'Restore', isCheckDue }, deps, signal);
  const copy = before && (await syncRegionalCopy(request, deps, signal));
  const restores: RestoreResults = typeof result === 'string' ? new Map() : result.restores;
  const attemptedAt = deps.clock.tick();
  return {
    point,
    asOf,
    region: spec.recovery.region,
    noStandby,
    movedAt,
    restores,
    copy,
    setAside: last?.setAside,
    problem: typeof result === 'string' ? result : undefined,
    attemptedAt,
    restoredAt: restores.size > 0 && !hasProblem(restores) ? attemptedAt : last?.restoredAt,
    task: 'Restore',
    checkedAt: last?.checkedAt,
    checkProblem: last?.checkProblem,
    pruned: last?.pruned,
    prunedAt: last?.prunedAt ?? attemptedAt,
    pruneAt:
      last?.pruneAt ??
      tick(attemptedAt + Math.min(FIRST_PRUNE_DELAY, pruneIntervalOf(spec.replication.volumes))),
  };
}

const hasProblem = (restores: RestoreResults): boolean =>
  [...restores.values()].some(({ problem }) => problem !== undefined);

const EXPECTED_ERRORS = [KubeError, StoreError, PointDamagedError, InvalidTransformsError, InvalidRulesError];

/** @returns the message of an expected error */
async function attempt(
  request: Pick<MaintenanceRequest, 'task' | 'isCheckDue'> & Request,
  deps: MaintenanceDeps,
  signal: AbortSignal,
): Promise<Maintained | string> {
  const { region } = request.spec[request.noStandby ? 'source' : 'recovery'];
  const access = deps.clusters.region(region, request.scenario);
  if (access.kind === 'unavailable') return access.message;
  const isMoved = request.task === 'Prune' && request.isStandbySuspect;
  const active = isMoved ? deps.clusters.region(request.spec.source.region, request.scenario) : undefined;
  if (active?.kind === 'unavailable') return active.message;
  const pointsOf = (spec: DRScenarioSpec) => deps.points(spec, request.scenario);
  const asRestored: MaintenanceRequest['asRestored'] = (point, opening) =>
    asFailedBack(point, request, pointsOf, opening);
  const interval = comparisonIntervalOf(checkPeriodOf(request.spec.replication.volumes));
  const seenSince = instant(Math.max(request.requestedAt, deps.clock.now() - interval));
  try {
    return await deps
      .mover(request.spec, request.scenario)
      .maintainVolumes(
        { ...request, asRestored, seenSince, pruneIn: active?.cluster },
        access.cluster,
        signal,
      );
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof Error && EXPECTED_ERRORS.some((type) => error instanceof type)) return error.message;
    throw error;
  }
}

// A move takes the pre-filled volumes, even if it does not complete, so what was seen of them before it is void.

/** @returns the start of the latest move that may have taken a pre-filled volume, or 0 without one */
export function lastMoveAt({ parsed, executions }: Pick<ScenarioInputs, 'parsed' | 'executions'>): Instant {
  const { placement, attemptedPlacement } = parsed.status;
  // A move that has ended before it started a workload leaves no placement.
  const begun = executions
    .filter(
      ({ spec, status: { steps = [] } }) =>
        moves(spec.kind) && (hasBegun(steps, 'Clear') || hasBegun(steps, 'Restore')),
    )
    .map(({ status }) => status);
  const all = [...begun, attemptedPlacement, placement?.standby === true ? undefined : placement];
  return instant(Math.max(...all.map((move) => fromRfc3339(move?.startedAt ?? '') ?? 0)));
}

/** @returns the latest of the times that `timeOf` selects, or 0 without one */
const latest = ({ executions }: ScenarioInputs, timeOf: (execution: ExecutionView) => string | undefined) =>
  instant(Math.max(0, ...executions.map((execution) => fromRfc3339(timeOf(execution)) ?? 0)));
