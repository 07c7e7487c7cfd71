/**
 * Suspends and resumes deployers. Each scenario records its suspension in a label on the deployer, so Antipode resumes
 * only what it has suspended, and only when no other scenario still needs that.
 */

import type { KubeObject } from '../../api/object.ts';
import { SUSPENSION_LABEL_PREFIX, scenarioLabel } from '../../api/ownership.ts';
import { type Clock, seconds } from '../../domain/base/time.ts';
import {
  applicationSetOf,
  DEPLOYER_GROUPS,
  deploysTo,
  HOOK_FINALIZER,
  hasHadPods,
  isSuspended,
  resumeCommand,
  resumption,
  suspension,
} from '../../domain/graph/gitops/deployers.ts';
import { describeTracker, trackerOf } from '../../domain/graph/gitops/tracking.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listIn, removeExactly, removeFinalizers } from '../../system/kube/requests.ts';
import { JOBS } from '../../system/kube/resource-types.ts';
import type { DeployerHost } from './deployer-hosts.ts';
import type { FoundDeployer } from './find-deployers.ts';

export const suspensionLabel = (scenario: ScenarioName | string): string =>
  `${SUSPENSION_LABEL_PREFIX}${scenarioLabel(scenario)}`;

/** The label's value: the suspension lasts until the execution ends, or until the application leaves the region. */
type Until = 'ExecutionEnds' | 'ApplicationLeaves';

export const suspensionsOf = ({ metadata }: KubeObject): readonly string[] =>
  Object.keys(metadata.labels ?? {}).filter((key) => key.startsWith(SUSPENSION_LABEL_PREFIX));

export const isSuspendedByUser = (deployer: KubeObject): boolean =>
  isSuspended(deployer) && suspensionsOf(deployer).length === 0;

/** An ApplicationSet watches its Applications, and resets them within this time unless it is busy. */
const RESET_TIME = seconds(2);

/**
 * Idempotent. A deployer that a user has suspended is left alone.
 * @returns what went wrong if the suspension did not last, as the rest of a sentence about the deployer
 * @throws KubeError
 */
export async function suspendDeployer(
  scenario: ScenarioName,
  { host: { cluster }, type, object, undoes }: FoundDeployer,
  clock: Clock,
  signal: AbortSignal,
): Promise<string | undefined> {
  const label = suspensionLabel(scenario);
  if (isSuspendedByUser(object)) return undefined;
  // An earlier attempt may already have overwritten the fields that showed the interference.
  const isHeld =
    (undoes !== undefined && undoes.endsWithSuspension !== true) ||
    (isSuspended(object) && isHeldBy(object, label));
  const until: Until = isHeld ? 'ApplicationLeaves' : 'ExecutionEnds';
  const { annotations, body } = suspension(object, clock.now());
  const metadata = { labels: { [label]: until }, annotations };
  await cluster.mergePatch(type, object.metadata, { metadata, ...body }, signal);
  const owner = applicationSetOf(object);
  if (owner === undefined) return undefined;
  await clock.sleep(RESET_TIME, signal);
  const after = await cluster.get(type, object.metadata, signal);
  if (after === undefined || (isSuspended(after) && suspensionsOf(after).includes(label))) return undefined;
  return isSuspended(after)
    ? `will not be resumed automatically, because the ApplicationSet ${owner} removed the label ${label}. To resume it, run: ${resumeCommand(after)}`
    : `was not suspended and may undo the move: the ApplicationSet ${owner} ended the suspension. Check its spec.preservedFields`;
}

export const isHeldBy = ({ metadata }: KubeObject, label: string): boolean =>
  metadata.labels?.[label] === ('ApplicationLeaves' satisfies Until);

/** Ends the suspensions that last no longer than `until`. @returns the deployers that the scenario keeps suspended. @throws KubeError */
export async function resumeDeployers(
  scenario: ScenarioName,
  host: DeployerHost,
  until: Until,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const label = suspensionLabel(scenario);
  const held: KubeObject[] = [];
  for (const deployer of await labelledDeployers(label, host, signal))
    if (until === 'ExecutionEnds' && isHeldBy(deployer.object, label)) held.push(deployer.object);
    else await endSuspensions(host.cluster, deployer, [label], signal);
  return held;
}

/** Removes these labels, and resumes the deployer if no other suspension remains. @throws KubeError */
export async function endSuspensions(
  cluster: Cluster,
  { type, object }: Pick<FoundDeployer, 'type' | 'object'>,
  ended: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { annotations, body } = suspensionsOf(object).length === ended.length ? resumption(object) : {};
  const labels = Object.fromEntries(ended.map((label) => [label, null]));
  const metadata = { resourceVersion: object.metadata.resourceVersion, labels, annotations };
  await cluster.mergePatch(type, object.metadata, { metadata, ...body }, signal);
}

/** Transfers the suspensions of the scenario with the label `holder`, which can no longer end them. @throws KubeError */
export async function inheritSuspensions(
  scenario: ScenarioName,
  holder: string,
  host: DeployerHost,
  signal: AbortSignal,
): Promise<void> {
  const label = suspensionLabel(holder);
  for (const { type, object } of await labelledDeployers(label, host, signal)) {
    const labels = { [label]: null, [suspensionLabel(scenario)]: object.metadata.labels?.[label] };
    await host.cluster.mergePatch(type, object.metadata, { metadata: { labels } }, signal);
  }
}

async function labelledDeployers(labelSelector: string, host: DeployerHost, signal: AbortSignal) {
  const found: Pick<FoundDeployer, 'type' | 'object'>[] = [];
  for (const [kind, group] of Object.entries(DEPLOYER_GROUPS)) {
    const type = await host.cluster.typeFor({ group, kind }, signal);
    if (type === undefined) continue;
    for (const object of (await host.cluster.list(type, { labelSelector }, signal)).items)
      if (deploysTo(object, host)) found.push({ type, object });
  }
  return found;
}

/**
 * Cleans up after the Argo CD syncs that a suspension has cancelled. Hook Jobs lose their finalizer, and those that never
 * had a Pod are deleted: they would run an earlier release's hook on the restored data, or block the next sync. Idempotent.
 * @param titles of the suspended Applications
 * @throws KubeError
 */
export async function releaseHooks(
  cluster: Cluster,
  namespaces: readonly string[],
  titles: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (titles.length === 0) return;
  for (const job of await listIn(cluster, JOBS, { namespaces }, signal)) {
    const tracker = trackerOf(job);
    const isCancelled = tracker !== undefined && titles.includes(describeTracker(tracker));
    if (!isCancelled || !job.metadata.finalizers?.includes(HOOK_FINALIZER)) continue;
    // The finalizer goes last, because a retry finds the Job by it.
    if (!hasHadPods(job)) await removeExactly(cluster, JOBS, job, signal);
    await removeFinalizers(cluster, JOBS, job, (one) => one === HOOK_FINALIZER, signal);
  }
}
