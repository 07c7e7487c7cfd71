/** Keeps Jobs, CronJob runs and loads of a first backup that have finished in the source from running again in the target. */

import { at, fieldsAt, numberAt } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { isOurs, PARKED_ANNOTATION } from '../../api/ownership.ts';
import { toRfc3339 } from '../../domain/base/time.ts';
import { loadedStatus } from '../../domain/data/operators/first-backup.ts';
import { mayAdopt } from '../../domain/graph/gitops/adoption.ts';
import { isFinished } from '../../domain/graph/selection/omitted-objects.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { isKubeError, KubeError } from '../../system/kube/errors.ts';
import { retryOnConflict } from '../../system/kube/requests.ts';
import { JOBS } from '../../system/kube/resource-types.ts';
import { withSecondAttempt } from '../../system/request-outcome.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { OpenPoint } from '../engine.ts';
import { applyStatus } from './apply-status.ts';
import type { DecisionContext } from './decide-in-target.ts';
import { prepare } from './prepare.ts';

const PARALLEL = 4;

/**
 * Kubernetes makes up for the last run that a CronJob missed while it was suspended, but that run was the source's.
 * Like a newly created CronJob, a resumed one therefore starts with its next scheduled time.
 * @throws KubeError
 */
export async function skipMissedRuns(
  cluster: Cluster,
  existing: KubeObject,
  wanted: KubeObject,
  signal: AbortSignal,
): Promise<void> {
  const isResumed = at(existing, 'spec', 'suspend') === true && at(wanted, 'spec', 'suspend') !== true;
  if (kindOf(existing) !== 'CronJob.batch' || !isResumed) return;
  const now = await cluster.time(signal);
  if (now === undefined)
    throw new KubeError(
      'Malformed',
      `${cluster.name} does not report its time, so the missed runs of ${objectKey(existing)} cannot be skipped`,
      { cluster: cluster.name },
    );
  await applyStatus(cluster, existing, { lastScheduleTime: toRfc3339(now) }, signal);
}

/** See domain/data/operators/first-backup.ts. Idempotent. @throws KubeError */
export async function skipFirstBackup(
  cluster: Cluster,
  { manifest }: OpenPoint,
  { captured, found }: { readonly captured: KubeObject; readonly found: KubeObject },
  signal: AbortSignal,
): Promise<void> {
  const type = loadedStatus(captured, found, manifest) && (await cluster.typeFor(found, signal));
  const write = async (live: KubeObject): Promise<unknown> => {
    const status = loadedStatus(captured, live, manifest);
    return status && applyStatus(cluster, live, status, signal, live.metadata.resourceVersion);
  };
  if (type !== undefined) await retryOnConflict(cluster, type, found, write, signal);
}

/**
 * Creates the point's finished Jobs with their final status, so that a deployer does not run them again and Pods
 * that wait for them can start. Idempotent.
 * @returns a note for each Job that the target refuses. That never blocks a recovery.
 * @throws KubeError if the target is unavailable
 */
export async function restoreFinishedJobs(
  { cluster, point, scenario }: DecisionContext,
  namespaces: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const jobs = (point.manifest.finishedJobs ?? []).filter(({ metadata }) =>
    namespaces.includes(metadata.namespace ?? ''),
  );
  const notes = await inParallel(jobs, PARALLEL, async (job) => {
    const restore = () => restoreFinished({ cluster, point, scenario }, job, signal);
    const problem = await withSecondAttempt(restore, signal).catch((error: unknown) => {
      // `Unavailable` is how the API server reports an admission webhook that has no backend yet.
      if (!isKubeError(error, 'Forbidden', 'Invalid', 'NotFound', 'Unavailable')) throw error;
      return error.message;
    });
    return problem === undefined
      ? []
      : [`${objectKey(job)} has finished in the source, but may run again in ${cluster.name}: ${problem}`];
  });
  return notes.flat();
}

/** @returns why the Job was left unfinished. @throws KubeError */
async function restoreFinished(
  { cluster, point, scenario }: DecisionContext,
  job: KubeObject,
  signal: AbortSignal,
): Promise<string | undefined> {
  const existing = await cluster.get(JOBS, job.metadata, signal);
  const unparked = { annotations: { [PARKED_ANNOTATION]: null } };
  const setSuspended = (suspend: boolean): Promise<KubeObject> =>
    cluster.mergePatch(JOBS, job.metadata, { metadata: unparked, spec: { suspend } }, signal);
  if (existing === undefined) {
    const { object } = prepare(job, [], scenario, point.manifest);
    await cluster.create({ ...object, spec: { ...fieldsAt(object, 'spec'), suspend: true } }, signal);
  } else {
    if (isFinished(existing)) return undefined;
    const isOwn =
      isOurs(existing, scenario) ||
      (scenario.adoption !== undefined && mayAdopt(job, existing, scenario.adoption));
    if (!isOwn || (numberAt(existing, 'status', 'active') ?? 0) > 0)
      return 'an unfinished Job with this name exists there';
    await setSuspended(true);
  }
  await applyStatus(cluster, job, job['status'], signal);
  await setSuspended(false);
  return undefined;
}
