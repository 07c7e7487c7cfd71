/** The fence reconciler: the background job that schedules fence checks. One run is in reconcile-fences.ts. */
import { isDeepStrictEqual } from 'node:util';
import { between, type Millis, millis, minutes, seconds, type Tick } from '../../../domain/base/time.ts';
import { fenceSlot, stageAfter } from '../../../domain/executions/fencing/check-order.ts';
import { isChanging } from '../../../domain/executions/fencing/state.ts';
import { readFence } from '../../../recovery/fencing/fence.ts';
import { createFenceIndex } from '../../../recovery/fencing/fence-index.ts';
import type { FollowFences } from '../../../recovery/fencing/fence-watch.ts';
import { fenceName } from '../../../recovery/fencing/policy.ts';
import { createPermissionCheck } from '../../../recovery/fencing/rbac.ts';
import { type DeployerHost, inManagementCluster } from '../../../recovery/gitops/deployer-hosts.ts';
import { resumeDeployers } from '../../../recovery/gitops/suspend.ts';
import { after, type Key, keyText } from '../../../system/kube/controller/reconciler.ts';
import { createSlots, type SlotRequest } from '../../../system/runtime/slots.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import { routineInterval, scaled } from '../requeue.ts';
import type { ReachabilityPoller } from './reachability-poller.ts';
import type { FencingDeps } from './read-fences.ts';
import { reconcileFences } from './reconcile-fences.ts';
import type { FencingRequest, FencingResult } from './request.ts';

export interface Resumption {
  /** Identifies the move and the state of its fence. */
  readonly id: string;
  readonly failedAt?: Tick;
}

const RESUME_TIMEOUT = seconds(5);
const RESUME_RETRY_DELAY = seconds(30);

/**
 * Resumes deployers in management clusters between moves. Neither a move nor a fence waits for such a cluster, so this
 * is retried until it responds.
 */
export async function resumeInManagementClusters(
  { scenario, spec, regions, targetPlacement }: FencingRequest,
  { placement, state, fences }: FencingResult,
  last: Resumption | undefined,
  { clusters, clock, log }: FencingDeps,
  signal: AbortSignal,
): Promise<Resumption | undefined> {
  const hasMoved = (placement ?? targetPlacement) !== undefined;
  if (spec.gitOps?.suspend === false || !hasMoved || isChanging(state)) return last;
  const fenced = fences.find((fence) => fence.state === 'Closed' && fence.region === placement?.left?.region);
  const accesses = regions.map(({ region }) => ({ region, access: clusters.region(region, scenario) }));
  const id = [
    placement?.epoch,
    targetPlacement?.epoch,
    fenced?.region,
    ...accesses.map(({ access }) => access.kind),
  ].join();
  const isRetryDue =
    last?.failedAt !== undefined && between(last.failedAt, clock.tick()) >= RESUME_RETRY_DELAY;
  if (last?.id === id && !isRetryDue) return last;
  const problems = await Promise.all(
    accesses.map(async ({ region, access }) => {
      if (access.kind === 'unavailable') return undefined;
      const until = region === fenced?.region ? 'ApplicationLeaves' : 'ExecutionEnds';
      const resume = (host: DeployerHost, bounded: AbortSignal) =>
        resumeDeployers(scenario, host, until, bounded);
      return (await inManagementCluster(access, { clock, time: RESUME_TIMEOUT }, signal, resume)).problem;
    }),
  );
  const error = problems.find((problem) => problem !== undefined);
  if (error === undefined) return { id };
  if (last?.id !== id) log.warn({ scenario: keyText(scenario), error }, 'cannot resume deployers; retrying');
  return { id, failedAt: clock.tick() };
}

interface FenceReconcilerDeps
  extends Omit<FencingDeps, 'rights' | 'readFence' | 'fencesIn' | 'surveys' | 'returned'>,
    JobQueues {
  readonly poller: Omit<ReachabilityPoller, 'reconcile'>;
  readonly follow: FollowFences;
}

interface LastRun {
  readonly request: FencingRequest;
  readonly access: string;
  readonly at: Tick;
  readonly copyCheckedAt: Tick;
  readonly resumed: Resumption | undefined;
}

/** The interval while a region is being fenced or unfenced. */
const TRANSITION_INTERVAL = seconds(1);
/** The retry delay for the stages after fencing, which read the whole application. */
const RETRY_DELAY = seconds(5);
const IDLE_INTERVAL = seconds(20);
/** Confirming the fences of a moved application takes a dozen requests, so many of them do it less often. */
const FENCED_INTERVAL = { forEach: millis(600), longest: minutes(2) };
/** Each check for a second copy lists Pods, so all scenarios together make about three a second. */
const COPY_INTERVAL = { forEach: millis(300), longest: minutes(10) };
const UNLIMITED: SlotRequest = { key: '', limit: Number.POSITIVE_INFINITY };
/** Longer than reading the fences takes. The rest of a run can take much longer, and must not delay a failover. */
const START_TIMEOUT = seconds(10);
/** Periodic checks of applications that have never moved share a list of fences for this long. */
const MAX_INDEX_AGE = seconds(5);

function unreachableRegion(result: FencingResult | undefined): string | undefined {
  const kind = result?.state?.kind;
  if (kind === 'PreviousUnreachable' || kind === 'ChangesUnlisted') return result?.placement?.left?.region;
  return result?.placement?.earlier?.find(
    (side) => !result.fences.some(({ region }) => region === side.region),
  )?.region;
}

const isBehind = ({ whereabouts, placement, others }: Partial<FencingResult> = {}): boolean =>
  (whereabouts?.doubt ?? placement?.dnsOutdated ?? others?.obstacle ?? others?.problem) !== undefined;

function intervalAfter(result: FencingResult | undefined, scenarios: number, moved: number): Millis {
  if (result?.others?.isPending === true) return TRANSITION_INTERVAL;
  const isFencingEarlier = result?.fences.some(
    ({ region, state: fence }) => fence === 'Closing' && region !== result.placement?.left?.region,
  );
  const fenced = result?.state?.kind === 'Fenced' ? scaled(FENCED_INTERVAL, moved) : 0;
  const idle = millis(
    Math.max(IDLE_INTERVAL, result?.placement === undefined ? routineInterval(scenarios) : fenced),
  );
  if (!isChanging(result?.state) && isFencingEarlier !== true) return isBehind(result) ? RETRY_DELAY : idle;
  return result?.hasFailed === true && result.placement?.closedAt !== undefined
    ? RETRY_DELAY
    : TRANSITION_INTERVAL;
}

const hasNeverMoved = (request: FencingRequest, result: FencingResult | undefined): boolean =>
  (request.placement ?? request.targetPlacement ?? result?.placement) === undefined;

export function createFenceReconciler(jobDeps: FenceReconcilerDeps) {
  const { clock, clusters, poller, follow, queue } = jobDeps;
  const index = createFenceIndex(clock);
  const direct: FencingDeps = {
    ...jobDeps,
    rights: createPermissionCheck(clock),
    surveys: createSlots(),
    returned: undefined,
    readFence,
    fencesIn: (cluster, namespaces, signal) => index.labelsIn(cluster, namespaces, MAX_INDEX_AGE, signal),
  };
  const indexed = (isPeriodic: boolean): FencingDeps => ({
    ...direct,
    readFence: (place, signal) => index.read(place, isPeriodic ? MAX_INDEX_AGE : millis(0), signal),
  });
  const lastRuns = new Map<string, LastRun>();
  const moved = new Set<string>();
  /** The scenarios with a fence that has changed since their last run began. */
  const changed = new Set<string>();
  const watchFences = ({ scenario }: FencingRequest, { placement, fences, spared }: FencingResult): void => {
    const left = fences.find(({ region }) => region === placement?.left?.region && placement.closedAt);
    const access = left && clusters.region(left.region, scenario);
    follow(keyText(scenario), access?.kind === 'available' ? [access.cluster] : [], (fence) => {
      // Any other fence may be that of a controller's last user, or of its first.
      if (fence !== fenceName(scenario) && spared === undefined) return;
      changed.add(keyText(scenario));
      queue.add(keyText(scenario));
    });
  };
  const intervalOf = (result: FencingResult | undefined) => intervalAfter(result, lastRuns.size, moved.size);
  const firstAskedAt = new Map<string, Tick>();
  /** Whether this process has yet to read the scenario's fences. It becomes false after a few seconds in any case. */
  const isStarting = (key: Key): boolean => {
    const since = firstAskedAt.getOrInsertComputed(keyText(key), () => clock.tick());
    return !lastRuns.has(keyText(key)) && between(since, clock.tick()) < START_TIMEOUT;
  };
  const accessOf = ({ scenario, regions }: FencingRequest) =>
    regions.map(({ region }) => clusters.region(region, scenario).kind).join();
  /** Whether the last run processed this exact request, with the kubeconfigs that are available now. */
  const hasChecked = (request: FencingRequest): boolean => {
    const last = lastRuns.get(keyText(request.scenario));
    return last?.access === accessOf(request) && isDeepStrictEqual(last.request, request);
  };
  const isDue = (request: FencingRequest, before: FencingResult | undefined): boolean => {
    const name = keyText(request.scenario);
    const last = lastRuns.get(name);
    if (last === undefined || changed.has(name) || !hasChecked(request)) return true;
    if (unreachableRegion(before) !== undefined && !poller.isWaiting(name)) return true;
    if (between(last.at, clock.tick()) < intervalOf(before)) return false;
    // The poller still notices when the lost region returns.
    return before?.state?.kind !== 'PreviousUnreachable' || !jobDeps.isGroupBusy(request.scenario);
  };
  const slot = (request: FencingRequest, before: FencingResult | undefined): SlotRequest => {
    if (before?.placement?.left === undefined) return UNLIMITED;
    const name = keyText(request.scenario);
    const stage = stageAfter(before.state, before.placement);
    // It would hold its slot until its reads time out.
    const isUnreachable =
      stage === 'deny' ? poller.isWaiting(name) : before.fences.length < request.regions.length;
    const hasNewTarget =
      (request.placement?.epoch ?? 0) > before.placement.epoch ||
      request.requestedRegion !== lastRuns.get(name)?.request.requestedRegion;
    return isUnreachable || hasNewTarget
      ? UNLIMITED
      : fenceSlot(before.placement.left.region, stage, clock.tick());
  };
  const jobs = createBackgroundJobs<FencingRequest, FencingResult>(jobDeps, {
    slot,
    isDue,
    work: async (request, before, signal) => {
      if (!isDue(request, before)) return before;
      const name = keyText(request.scenario);
      const [last, at, access] = [lastRuns.get(name), clock.tick(), accessOf(request)];
      const wasChecked = hasChecked(request);
      changed.delete(name);
      const deps = hasNeverMoved(request, before) ? indexed(wasChecked) : direct;
      const returned = poller.returnSignal(name);
      const isRoutine = wasChecked && hasNeverMoved(request, before) && !isBehind(before);
      const copyAge = between(last?.copyCheckedAt ?? at, at);
      const skipsCopyCheck = isRoutine && copyAge < scaled(COPY_INTERVAL, lastRuns.size);
      const result = await reconcileFences(request, before, { ...deps, returned, skipsCopyCheck }, signal);
      const resumed = await resumeInManagementClusters(request, result, last?.resumed, deps, signal);
      signal.throwIfAborted();
      const copyCheckedAt = last && skipsCopyCheck ? last.copyCheckedAt : at;
      lastRuns.set(name, { request, access, at, copyCheckedAt, resumed });
      if (result.placement !== undefined) moved.add(name);
      poller.waitFor(name, unreachableRegion(result));
      watchFences(request, result);
      // A scenario may be waiting for its request to be checked, even if the result is the same.
      return wasChecked && isDeepStrictEqual(result, before) ? before : result;
    },
    next: (result) => after(millis(intervalOf(result) / 2)),
  });
  const cancel = (key: Key): void => {
    const name = keyText(key);
    for (const known of [lastRuns, moved, changed, firstAskedAt]) known.delete(name);
    follow(name, []);
    poller.waitFor(name, undefined);
    jobs.cancel(key);
  };
  const start: typeof jobs.start = (key, request) => {
    // Discard the state of an earlier scenario with the same name.
    const known = lastRuns.get(keyText(key))?.request.scenario.uid;
    if (request !== undefined && known !== undefined && known !== request.scenario.uid) cancel(key);
    return jobs.start(key, request);
  };
  return { ...jobs, start, cancel, hasChecked, isStarting };
}
