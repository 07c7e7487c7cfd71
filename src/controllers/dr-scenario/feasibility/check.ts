/**
 * Checks with a server-side dry run whether the recovery cluster would accept the newest recovery point. Each pass
 * takes a few seconds. The check repeats when the captured content or the spec changes, and periodically. If it
 * cannot run, the result is unknown. feature.ts schedules the passes, and view.ts turns the results into status.
 */

import { fieldsAt, pick } from '../../../api/fields.ts';
import {
  between,
  type Instant,
  type Millis,
  minutes,
  seconds,
  type Tick,
} from '../../../domain/base/time.ts';
import type { Demand } from '../../../domain/executions/feasibility/capacity-demand.ts';
import type { RecoveryDryRun } from '../../../domain/executions/feasibility/feasibility.ts';
import type { OutsideCall } from '../../../domain/graph/infer/service-names.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { MissingDependency } from '../../../domain/records/scenario/feasibility-finding.ts';
import { isCertainFailure } from '../../../domain/records/scenario/feasibility-finding.ts';
import { callsOfPoint } from '../../../domain/views/region/calls.ts';
import type { DeployedRegion } from '../../../recovery/gitops/deployer-hosts.ts';
import type { Acceptances, DryRunProgress } from '../../../replication/apply-outcome.ts';
import { pointToRestore } from '../../../replication/points/point-to-restore.ts';
import { withoutFailures } from '../../../replication/points/transformed-point.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { DeadlineExceededError, withinDeadline } from '../../../system/runtime/deadline.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { readWithDeadline } from '../../background-read.ts';
import { asFailedBack } from '../../departure-point.ts';
import type { Deps } from '../../deps.ts';
import { type Answer, answerWithin } from '../../optional-read.ts';
import { missingDependencies } from '../../preflight/checks/source-region.ts';
import type { OpenedPoint } from '../../preflight/inputs.ts';
import { demandsOfPoint } from '../../preflight/recovery-capacity.ts';
import { gatherInputs, runChecks } from '../../preflight/run.ts';
import { explainFailure } from '../feature.ts';
import { scaled } from '../requeue.ts';
import {
  checkPlatform,
  countAttachments,
  type Lacking,
  type PlatformResult,
  recheckPlatform,
} from './platform.ts';
import { type FeasibilityRequest, fingerprintOf } from './request.ts';

/** The in-memory state of the check. After a restart the whole check runs again. */
export interface FeasibilityCache {
  /** The newest point that the result applies to. */
  readonly point: string;
  readonly generation: number;
  /** Whether the recovery region was fenced, which decides whose its objects are. */
  readonly isFenced?: boolean;
  /** Identifies the settings of both RegionHealths that the result depends on. */
  readonly regionSettings?: string;
  /** Identifies the point's content. Most points differ from the previous one only in their timestamp. */
  readonly fingerprint: string | undefined;
  /** Undefined when the point could not be read. */
  readonly graph: Pick<PointManifest, 'units' | 'edges'> | undefined;
  /** Dependencies that the application would be missing after a recovery. */
  readonly lacks: readonly MissingDependency[];
  /** For the plan of the region. They need only the point, so a failed dry run does not withhold them. */
  readonly footprint?:
    | {
        readonly calls: readonly OutsideCall[];
        readonly demands: readonly Demand[];
        readonly capturedAt: string;
      }
    | undefined;
  /** Undefined until the store of this generation has answered. */
  readonly store?: { readonly region: string | undefined } | undefined;
  /** Set while the source is down. It narrows the last comparison. */
  readonly lacking?: Lacking | undefined;
  /** Whether a comparison has succeeded for this spec, so that the status has its result. */
  readonly wasCompared?: boolean;
  /** Undefined while the recovery region is down. */
  readonly platform?: Answer<PlatformResult> | undefined;
  /** When `platform` was read. It is refreshed more often than the dry run, which costs a request for each object. */
  readonly comparedAt?: Tick | undefined;
  /** The last complete result. `checkedAt` is undefined until the current check has finished. */
  readonly answer: RecoveryDryRun;
  readonly checkedAt: Tick | undefined;
  /** When the last dry run ended, for the next process. */
  readonly dryRunAt?: Instant;
  /** Saves the next dry run its stand-in namespaces. */
  readonly acceptances?: Acceptances | undefined;
  readonly inProgress:
    | { readonly opened: OpenedPoint; readonly dryRun: DryRunProgress | undefined }
    | undefined;
}

export type FeasibilityCheckDeps = Deps<'clusters' | 'points' | 'restorer' | 'storeAt' | 'clock' | 'log'>;

/** Classes, quotas, policies and nodes can change without notice. */
const REFRESH_INTERVAL = minutes(10);
/** A dry run costs more than a capture, so many scenarios together repeat about one a second. */
const SHARED_REFRESH_INTERVAL = { forEach: seconds(1), longest: minutes(30) };
/** The scenario is AtRisk until a check has seen the fix. */
const REFUSED_INTERVAL = minutes(2);
/** Limits the rate of checks for content that changes constantly. */
const MIN_INTERVAL = seconds(30);
/** The delay after a failed check, even for a new point, so that an unreachable region is not queried constantly. */
const RETRY_DELAY = seconds(30);
/** How long one pass sends dry-run requests. */
const DRY_RUN_BUDGET = seconds(2);
/** How long one pass waits for the recovery cluster in total. */
const PASS_DEADLINE = seconds(10);
/** For listing the workloads and roles of both regions. */
const PLATFORM_DEADLINE = seconds(30);
/** Limits the notes on differences from the source. The report of a recovery lists all of them. */
const MAX_LISTED_NOTES = 8;

/**
 * Runs one pass if it is due, and otherwise returns `cache` itself. An error becomes a `not-rehearsed` result.
 * @throws only when `signal` aborts
 */
export async function checkFeasibility(
  request: FeasibilityRequest,
  cache: FeasibilityCache | undefined,
  deps: FeasibilityCheckDeps,
  signal: AbortSignal,
): Promise<FeasibilityCache | undefined> {
  if (!isCheckDue(cache, request, deps.clock.tick())) return cache;
  const { region } = request.spec.recovery;
  let { footprint, comparedAt, lacking } = cache ?? {};
  let { platform, store } = (cache?.generation === request.generation ? cache : undefined) ?? {};
  const wasCompared =
    platform?.kind === 'answered' || (platform !== undefined && cache?.wasCompared === true);
  try {
    const opened = await openPoint(request, cache, deps, signal);
    if (opened !== cache?.inProgress?.opened) {
      footprint = footprintOf(opened, request);
      store ??= await locateStore(request, deps, signal);
      if (request.sourceOutage === undefined) {
        platform = await comparePlatforms(checkPlatform, opened, request, deps, signal);
        lacking = undefined;
      } else {
        const answer = await comparePlatforms(recheckPlatform, opened, request, deps, signal);
        if (answer?.kind === 'answered') lacking = answer.value;
        // The outage itself failed a comparison that began before the region's verdict changed.
        if (platform?.kind === 'failed' && wasCompared) platform = undefined;
      }
      comparedAt = deps.clock.tick();
    }
    const result = await withinDeadline(deps.clock, PASS_DEADLINE, signal, (limited) =>
      runPass(request, cache, opened, deps, limited),
    );
    return { ...result, footprint, store, platform, comparedAt, lacking, wasCompared };
  } catch (error) {
    signal.throwIfAborted();
    const isTimeout = error instanceof DeadlineExceededError;
    const message = isTimeout ? `${region} did not respond in time` : explainFailure(error);
    const fields = { scenario: keyText(request.scenario), cluster: region };
    deps.log.warn({ ...fields, error: describeError(error) }, 'the feasibility check could not run');
    const { point, generation } = request;
    const known = { graph: undefined, lacks: [], ...cache, footprint, store, platform, lacking, wasCompared };
    return { ...known, point, generation, fingerprint: undefined, ...skippedResult(message, deps) };
  }
}

async function locateStore(request: FeasibilityRequest, deps: FeasibilityCheckDeps, signal: AbortSignal) {
  const bucket = deps.storeAt(request.store, request.scenario);
  const located = await answerWithin(deps.clock, PASS_DEADLINE, signal, async (s) => bucket.region?.(s));
  return located.kind === 'answered' ? { region: located.value } : undefined;
}

async function comparePlatforms<T>(
  compare: (check: Parameters<typeof checkPlatform>[0]) => Promise<T>,
  opened: OpenedPoint,
  request: FeasibilityRequest,
  deps: FeasibilityCheckDeps,
  signal: AbortSignal,
): Promise<Answer<T> | undefined> {
  const { clock, clusters } = deps;
  const target = connect(request, deps);
  if (typeof target === 'string') return undefined;
  const source = clusters.region(request.spec.source.region, request.scenario);
  if (source.kind === 'unavailable') return { kind: 'failed', problem: source.message };
  const facts = { request, clock, stored: opened.stored, restored: withoutFailures(opened) };
  return answerWithin(clock, PLATFORM_DEADLINE, signal, (limited) =>
    compare({ ...facts, source: source.cluster, recovery: target.cluster, signal: limited }),
  );
}

const footprintOf = (opened: OpenedPoint, { spec }: FeasibilityRequest): FeasibilityCache['footprint'] => ({
  calls: callsOfPoint(opened.stored, spec.resources.namespaces),
  capturedAt: opened.stored.manifest.capturedAt,
  // The rest of each Pod spec would stay in memory.
  demands: demandsOfPoint(withoutFailures(opened)).map((demand) => ({
    ...demand,
    pod: pick(fieldsAt(demand.pod), ['nodeName', 'nodeSelector', 'affinity', 'tolerations']),
  })),
});

export function isCheckDue(
  cache: FeasibilityCache | undefined,
  request: FeasibilityRequest,
  now: Tick,
  scenarios = 1,
): boolean {
  const age = cache?.checkedAt === undefined ? undefined : between(cache.checkedAt, now);
  if (cache === undefined || age === undefined) return true;
  if (cache.answer.kind === 'not-rehearsed') return age >= RETRY_DELAY;
  if (!hasSameRules(cache, request) || isComparisonDue(cache, request, now)) return true;
  const isSame = cache.point === request.point || cache.fingerprint === request.fingerprint;
  return age >= (isSame ? lifetimeOf(cache, scenarios) : MIN_INTERVAL);
}

function isComparisonDue(
  { platform, comparedAt, lacking }: FeasibilityCache,
  { sourceOutage }: FeasibilityRequest,
  now: Tick,
): boolean {
  if (comparedAt === undefined) return false;
  const age = between(comparedAt, now);
  if ((sourceOutage ?? lacking) !== undefined)
    return age >= (sourceOutage?.hasFinding === false ? REFUSED_INTERVAL : MIN_INTERVAL);
  if (platform === undefined) return false;
  return platform.kind === 'failed'
    ? age >= RETRY_DELAY
    : age >= REFUSED_INTERVAL &&
        platform.value.unserved.some(({ impact }) => impact !== 'unmanaged' && impact !== 'unknown');
}

function lifetimeOf({ answer }: FeasibilityCache, scenarios = 1): Millis {
  const findings = answer.kind === 'rehearsed' ? answer.findings : [];
  if (findings.some(({ isTemporary }) => isTemporary)) return RETRY_DELAY;
  if (findings.some(isCertainFailure)) return REFUSED_INTERVAL;
  const hasDoubt = answer.kind === 'rehearsed' && answer.doubt !== undefined;
  return scaled(SHARED_REFRESH_INTERVAL, scenarios, hasDoubt ? REFUSED_INTERVAL : REFRESH_INTERVAL);
}

const isFencedIn = ({ scenario }: FeasibilityRequest): boolean => scenario.adoption?.fenced !== undefined;

function regionSettingsOf(request: FeasibilityRequest): string {
  const { provider, recoveryProvider, recoveryCluster, autoscaling, access, managementCluster } = request;
  const settings = [provider, recoveryProvider, recoveryCluster, autoscaling, access, managementCluster];
  return JSON.stringify([...settings, request.withoutOperator]);
}

const hasSameRules = (
  { generation, isFenced = false, regionSettings }: FeasibilityCache,
  request: FeasibilityRequest,
): boolean =>
  generation === request.generation &&
  isFenced === isFencedIn(request) &&
  regionSettings === regionSettingsOf(request);

/**
 * Opens the point to check. This is outside the pass deadline, which is meant for the recovery cluster, because the
 * store may be slow.
 * @throws StoreError, ReadTimeoutError, PointDamagedError, InvalidTransformsError
 */
async function openPoint(
  request: FeasibilityRequest,
  cache: FeasibilityCache | undefined,
  { points, clock }: FeasibilityCheckDeps,
  signal: AbortSignal,
): Promise<OpenedPoint> {
  // A started check is finished even if a newer point exists, or a busy source would never get a result.
  if (cache?.inProgress !== undefined && hasSameRules(cache, request)) return cache.inProgress.opened;
  const { scenario, spec, point } = request;
  const open = async (limited: AbortSignal): Promise<OpenedPoint> => {
    const stored = await points(spec, scenario).open(point, limited);
    const wanted = pointToRestore(stored, spec.resources, spec.replication.transforms);
    return { ...(await asFailedBack(wanted, request, (other) => points(other, scenario), limited)), stored };
  };
  return readWithDeadline(`recovery point ${point}`, open, clock, signal);
}

/** @throws KubeError */
async function runPass(
  request: FeasibilityRequest,
  cache: FeasibilityCache | undefined,
  opened: OpenedPoint,
  deps: FeasibilityCheckDeps,
  signal: AbortSignal,
): Promise<FeasibilityCache> {
  const { spec, generation, scenario } = request;
  const fingerprint = fingerprintOf(opened.captured);
  const known = cache !== undefined && hasSameRules(cache, request) ? cache : undefined;
  const isFresh =
    known?.checkedAt !== undefined && between(known.checkedAt, deps.clock.tick()) < lifetimeOf(known);
  // A point whose capture this process did not observe may still have the content that was already checked.
  if (isFresh && known.fingerprint === fingerprint && known.answer.kind === 'rehearsed')
    return { ...known, point: request.point };
  const { units, edges } = opened.manifest;
  const target = connect(request, deps);
  const current = {
    generation,
    isFenced: isFencedIn(request),
    regionSettings: regionSettingsOf(request),
    point: opened.manifest.name,
    fingerprint,
    graph: { units, edges },
    lacks: cache?.lacks ?? [],
    acceptances: known?.acceptances,
    answer: cache?.answer ?? {
      kind: 'not-rehearsed' as const,
      message: 'the dry run in the recovery cluster is in progress',
    },
    checkedAt: undefined,
    inProgress: undefined,
  };
  const checkable = withoutFailures(opened);
  if (typeof target === 'string') {
    const lacks = await missingDependencies({ point: checkable, request }, signal);
    return { ...current, lacks, ...skippedResult(target, deps) };
  }
  const progress = { dryRun: known?.inProgress?.dryRun, earlier: current.acceptances };
  const gathered = await gatherInputs(
    { point: checkable, spec, scenario, region: target, clock: deps.clock, autoscaling: request.autoscaling },
    deps.restorer(spec, scenario),
    DRY_RUN_BUDGET,
    progress,
    signal,
  );
  if ('kind' in gathered) return { ...current, inProgress: { opened, dryRun: progress.dryRun } };
  const { dryRun: rehearsal, capacity } = gathered;
  const attachments = await countAttachments(checkable, target.cluster, signal);
  const { findings, notes: lacks } = await runChecks('periodic', { ...gathered, request, opened }, signal);
  const rehearsed = {
    kind: 'rehearsed' as const,
    accepted: rehearsal.accepted,
    ...(rehearsal.doubt !== undefined && { doubt: rehearsal.doubt }),
    ...(capacity.unchecked.length > 0 && { isCapacityUnchecked: true }),
    ...(capacity.hasNoNodes && { hasNoNodes: true }),
    ...(capacity.scaleUp && { needsNewNodes: true }),
    ...(attachments.size > 0 && { attachments }),
    notRehearsed: [...rehearsal.unchecked].map(([why, objects]) => ({ why, objects })),
    unchecked: [...capacity.unchecked, ...(rehearsal.notes ?? []).slice(0, MAX_LISTED_NOTES)],
    findings,
  };
  return {
    ...current,
    lacks,
    acceptances: rehearsal.acceptances,
    answer: rehearsed,
    checkedAt: deps.clock.tick(),
    dryRunAt: deps.clock.now(),
  };
}

/** @returns the recovery region, or why it cannot be reached */
function connect(
  { scenario, spec, outage }: FeasibilityRequest,
  deps: FeasibilityCheckDeps,
): DeployedRegion | string {
  if (outage !== undefined) return outage;
  const { region } = spec.recovery;
  const access = deps.clusters.region(region, scenario);
  return access.kind === 'available' ? access : `${region} cannot be reached: ${access.message}`;
}

const skippedResult = (message: string, { clock }: FeasibilityCheckDeps) =>
  ({ answer: { kind: 'not-rehearsed', message }, checkedAt: clock.tick(), inProgress: undefined }) as const;
