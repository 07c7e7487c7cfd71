/** The Job controller: completions, retries, suspension, deadlines and expiry. */
import {
  type Condition,
  hasFinalizer,
  isReady,
  isTerminating,
  type Job,
  namespaceOf,
  type Pod,
  timestamp,
} from '../objects.ts';
import { type Enqueue, type Manager, refusalOf, truth } from './manager.ts';
import { claimOwned, createPod, isActive, isOwnedBy } from './owned-objects.ts';

/** Keeps a Pod until its result is counted. */
const TRACKING = 'batch.kubernetes.io/job-tracking';

const retryMillis = (failures: number): number => Math.min(10_000 * 2 ** (failures - 1), 600_000);

export function runJobs(manager: Manager): void {
  const { api, scheduler } = manager;
  /** By the Job's UID. */
  const retryAt = new Map<string, number>();

  const reconcile = (job: Job): void => {
    const {
      metadata: { uid },
      spec,
      status,
    } = job;
    const pods = claimOwned(manager, job, 'Pod');
    const uncounted = pods.filter((pod) => !isActive(pod) && hasFinalizer(pod, TRACKING));
    for (const pod of uncounted) manager.setFinalizer(pod, TRACKING, false);
    const end = status.conditions?.find(({ type }) => type === 'Complete' || type === 'Failed');
    if (end !== undefined) return expire(job, end);
    const successes = uncounted.filter((pod) => pod.status.phase === 'Succeeded').length;
    const [succeeded, failed] = [
      (status.succeeded ?? 0) + successes,
      (status.failed ?? 0) + uncounted.length - successes,
    ];
    if (uncounted.length > successes) retryAt.set(uid, scheduler.now + retryMillis(failed));
    const active = pods.filter(isActive);
    const startTime = spec.suspend ? null : (status.startTime ?? timestamp(api.now));
    const remaining =
      startTime === null
        ? Infinity
        : Date.parse(startTime) + (spec.activeDeadlineSeconds ?? Infinity) * 1000 - api.now;
    const outcome = outcomeOf(job, succeeded, failed + restartsOf(active), remaining);
    const wanted =
      outcome || spec.suspend ? 0 : Math.min(spec.parallelism, (spec.completions ?? Infinity) - succeeded);
    const pause = (retryAt.get(uid) ?? 0) - scheduler.now;
    const refusal = refusalOf(() => {
      if (isTerminating(job)) return;
      for (const pod of active.splice(wanted)) api.remove(manager.setFinalizer(pod, TRACKING, false));
      if (pause > 0) return enqueue(job, pause);
      while (active.length < wanted)
        active.push(createPod(manager, job, { metadata: { finalizers: [TRACKING] } }));
    });
    const suspension = {
      type: 'Suspended',
      status: truth(spec.suspend),
      reason: spec.suspend ? 'JobSuspended' : 'JobResumed',
    };
    const conditions = [
      ...(spec.suspend || status.conditions ? [suspension] : []),
      ...(outcome
        ? [
            { ...outcome, type: outcome.type === 'Complete' ? 'SuccessCriteriaMet' : 'FailureTarget' },
            outcome,
          ]
        : []),
    ];
    manager.setStatus(job, {
      startTime,
      active: active.length || null,
      ready: active.filter(isReady).length,
      succeeded: succeeded || null,
      failed: failed || null,
      completionTime: outcome?.type === 'Complete' ? timestamp(api.now) : null,
      conditions: conditions.length > 0 ? manager.conditions(status.conditions, conditions) : null,
    });
    if (outcome === undefined && remaining < Infinity) enqueue(job, remaining);
    if (refusal === undefined) return;
    manager.warn(job, 'FailedCreate', `Error creating: ${refusal.message}`);
    throw refusal;
  };

  const expire = (job: Job, { lastTransitionTime = '' }: Condition): void => {
    if (job.spec.ttlSecondsAfterFinished === undefined || isTerminating(job)) return;
    const remaining = Date.parse(lastTransitionTime) + job.spec.ttlSecondsAfterFinished * 1000 - api.now;
    if (remaining > 0) enqueue(job, remaining);
    else api.remove(job, { propagationPolicy: 'Foreground' });
  };

  const enqueue: Enqueue = manager.control('Job', reconcile, 'Pod');
  const releaseOrphan = manager.queue((pod) => {
    if (!api.all('Job', namespaceOf(pod)).some((job) => isOwnedBy(pod, job)))
      manager.setFinalizer(pod, TRACKING, false);
  });
  manager.on('Pod', ({ object }) => hasFinalizer(object, TRACKING) && releaseOrphan(object));
  manager.on('Job', ({ object, isGone }) => {
    if (isGone) for (const pod of api.all('Pod', namespaceOf(object))) releaseOrphan(pod);
  });
}

const restartsOf = (pods: readonly Pod[]): number =>
  pods
    .flatMap(({ status }) => status.containerStatuses ?? [])
    .reduce((sum, { restartCount }) => sum + restartCount, 0);

function outcomeOf(
  { spec }: Job,
  succeeded: number,
  failures: number,
  remainingMillis: number,
): Condition | undefined {
  const ended = (type: string, reason: string, message: string): Condition => ({
    type,
    status: 'True',
    reason,
    message,
  });
  if (failures > spec.backoffLimit)
    return ended('Failed', 'BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  if (succeeded >= (spec.completions ?? 1))
    return ended('Complete', 'CompletionsReached', 'Reached expected number of succeeded pods');
  return remainingMillis > 0
    ? undefined
    : ended('Failed', 'DeadlineExceeded', 'Job was active longer than specified deadline');
}
