/** Removes expired recovery points and leftovers. Backups that Velero knows are deleted through Velero. */

import type { Clock } from '../../domain/base/time.ts';
import { type Permit } from '../../domain/executions/deletion/may-delete.ts';
import type { Cluster, ScenarioClusters } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { StoreError } from '../../system/store/store.ts';
import type { Pruned, PruneRequest } from '../kept-points.ts';
import type { ManifestCache } from '../points/list.ts';
import { missingPoints } from '../points/missing.ts';
import { mayRemove, type Owner } from '../points/ownership-marker.ts';
import { collectHalfWritten } from '../points/points.ts';
import { pruneSurveyed } from '../points/prune.ts';
import { surveyWithHolds } from '../points/retention-holds.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import {
  type CleanDeps,
  removeOldWaves,
  removeOrphans,
  removePoint,
  removeStaleBackupCopies,
} from './clean.ts';
import { VeleroProblem } from './problem.ts';

export interface PruneDeps extends CleanDeps {
  readonly clusters: Pick<ScenarioClusters, 'region'>;
  readonly clock: Clock;
  readonly busy: ReadonlySet<string>;
  readonly manifests: ManifestCache;
  readonly objective?: string | undefined;
}

/** See Engine.prune. @throws StoreError */
export async function prune(
  deps: PruneDeps,
  scenario: ScenarioIdentity,
  request: PruneRequest,
  signal: AbortSignal,
): Promise<Pruned> {
  const { store, log, clock, objective } = deps;
  const owner = { ...scenario, objective };
  const source = sourceOf(deps, scenario);
  const listed = new Set(request.listed.map(({ name }) => name));
  const isNeeded = (name: string) => deps.busy.has(name) || listed.has(name);
  if (source !== undefined) await collect(deps, owner, source, isNeeded, signal);
  const survey = await surveyWithHolds(deps, scenario, signal);
  // A manifest without its archive is useless: deleting a backup through Velero also deletes its volume data.
  const archived = request.listed.filter(({ name }) => survey.damaged.every((point) => point.name !== name));
  const missing = await missingPoints(archived, survey, scenario, store, signal);
  const remove = (permit: Permit<string>) => removePoint(permit, scenario, source, deps, signal);
  return pruneSurveyed(survey, owner, request, { log, now: clock.now(), remove, missing }, signal);
}

/** Returns the source cluster, or undefined while it is unavailable. */
function sourceOf({ clusters, settings }: PruneDeps, scenario: ScenarioIdentity): Cluster | undefined {
  const access = clusters.region(settings.sourceRegion, scenario);
  return access.kind === 'available' ? access.cluster : undefined;
}

/** See Engine.remove. @throws StoreError */
export async function removeOne(
  deps: PruneDeps,
  scenario: ScenarioIdentity,
  permit: Permit<string>,
  signal: AbortSignal,
): Promise<boolean> {
  if (!(await mayRemove(deps.store, permit.subject, { ...scenario, objective: deps.objective }, signal)))
    return false;
  await removePoint(permit, scenario, sourceOf(deps, scenario), deps, signal);
  return true;
}

/** Needs the source cluster: without it, files that Velero is still writing cannot be told from leftovers. */
async function collect(
  deps: PruneDeps,
  scenario: Owner,
  source: Cluster,
  isNeeded: (name: string) => boolean,
  signal: AbortSignal,
): Promise<void> {
  const { store, clock, log } = deps;
  const problem = await orProblem(async () => {
    const known = await removeOrphans(scenario, source, isNeeded, deps, signal);
    const isKept = (name: string) => known.has(name) || isNeeded(name);
    const { removed, problems } = await collectHalfWritten(store, scenario, isKept, clock.now(), signal);
    if (removed.length > 0)
      log.info({ backups: removed, store: store.location }, 'removed unpublished backups');
    for (const message of problems)
      log.warn({ problem: message }, 'failed to clean up after captures, will retry later');
  }, signal);
  if (problem !== undefined) log.warn({ problem }, 'failed to clean up after captures, will retry later');
}

/** See Engine.collectGarbage. In the source, Velero deletes everything with the backup when {@link prune} asks. */
export async function collectGarbage(
  deps: PruneDeps,
  scenario: ScenarioIdentity,
  region: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (region.name !== deps.settings.recoveryRegion) return undefined;
  return orProblem(async () => {
    await removeOldWaves(scenario, region, deps.busy, deps, signal);
    await removeStaleBackupCopies(scenario, region, deps, signal);
  }, signal);
}

/** @returns the message of an expected error. Other errors are rethrown. */
async function orProblem(work: () => Promise<void>, signal: AbortSignal): Promise<string | undefined> {
  try {
    await work();
    return undefined;
  } catch (error) {
    const isExpected =
      error instanceof KubeError || error instanceof VeleroProblem || error instanceof StoreError;
    if (!isExpected || signal.aborted) throw error;
    return error.message;
  }
}
