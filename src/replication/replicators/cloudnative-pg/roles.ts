/** Demotes and promotes CloudNativePG Clusters. Each result is confirmed by PostgreSQL, not by the Cluster's spec. */
import { at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { FENCE_EXEMPT_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { elapsed, seconds } from '../../../domain/base/time.ts';
import {
  areInstancesFenced,
  demotedAt,
  demotionPatch,
  describePhase,
  epochOf,
  exemption,
  FENCE_INSTANCES,
  freshDemotionToken,
  isFenceExempt,
  isPair,
  isReplica,
  isSwitching,
  promotionPatch,
} from '../../../domain/data/cloudnative-pg/cluster.ts';
import type { InstanceStatus } from '../../../domain/data/cloudnative-pg/following.ts';
import { type Restart, restartOf } from '../../../domain/data/cloudnative-pg/restarts.ts';
import { conditionOf } from '../../../domain/objects/status.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { DeadlineExceededError, withinDeadline } from '../../../system/runtime/deadline.ts';
import { failed, finished, type Progress, type Promotion, waiting } from '../replicator.ts';
import type { Pair } from './pair.ts';
import type { Site } from './site.ts';

/** Exempts the primary from the coming fence, because the demotion token is read from its running Pod. @throws KubeError */
export async function prepareDemotion({ from, to }: Pair, signal: AbortSignal): Promise<Progress> {
  const [primary, replica] = await Promise.all([from.read(signal), to.read(signal)]);
  if (
    primary === undefined ||
    replica === undefined ||
    isReplica(primary) ||
    !isReplica(replica) ||
    !isPair(primary, replica)
  )
    return failed(`${from.title} has no replica in ${to.region}. See the ReplicatorsReady condition`);
  if (at(replica, 'spec', 'replica', 'minApplyDelay') !== undefined)
    return failed(
      `${to.title} has spec.replica.minApplyDelay, which CloudNativePG does not allow in a switchover: remove it`,
    );
  const instance = await to.instance(replica, signal);
  // Admission found the replica ready, and the application still serves.
  if (typeof instance === 'string') return waiting(`${to.title}: ${instance}`);
  if (!isFenceExempt(primary)) await from.patch(primary, { spec: exemption(true) }, signal);
  return (await havePodsExemption(from, true, signal))
    ? finished(`${from.title} keeps running until it is demoted`)
    : waiting(`waiting for CloudNativePG to label the Pods of ${from.title}`);
}

const havePodsExemption = async (site: Site, isExempt: boolean, signal: AbortSignal): Promise<boolean> =>
  (await site.list(PODS, signal))
    .filter(({ metadata }) => metadata.labels?.['cnpg.io/podRole'] === 'instance')
    .every(({ metadata }) => (metadata.labels?.[FENCE_EXEMPT_LABEL] === 'true') === isExempt);

/** Longer than a promotion that was already under way takes to show. */
const PROMOTION_TIME = seconds(20);

const laterMove = ({ title }: Site): Progress => failed(`a later move has changed the role of ${title}`);

/** @throws KubeError */
export async function demote(
  { from, subject }: Pair,
  isRollback: boolean,
  signal: AbortSignal,
): Promise<Progress> {
  const { clock } = from;
  const cluster = await from.read(signal);
  if (cluster === undefined) return failed(`there is no ${from.title}`);
  if (epochOf(cluster) > subject.epoch) return laterMove(from);
  if (!isReplica(cluster)) {
    await from.patch(cluster, demotionPatch(cluster, subject.epoch, clock.now()), signal);
    return waiting(`shutting down the primary in ${from.region}`);
  }
  const isOurs = epochOf(cluster) === subject.epoch;
  if (!isOurs)
    return isRollback
      ? finished(`it was not promoted in ${from.region}`)
      : failed(`${from.title} was demoted outside Antipode`);
  const token = freshDemotionToken(cluster);
  if (token !== undefined) return finished(`${from.title} has shut down cleanly and is a replica`, token);
  // A promotion that was withdrawn before it took effect yields no token.
  if (
    isRollback &&
    !isSwitching(cluster) &&
    elapsed(demotedAt(cluster) ?? clock.now(), clock.now()) > PROMOTION_TIME
  ) {
    const instance = await from.instance(cluster, signal);
    if (typeof instance !== 'string' && !instance.isPrimary)
      return finished(`it was not promoted in ${from.region}`);
  }
  return waiting(`waiting for the demotion token of ${from.title}`);
}

/**
 * The Cluster stays exempt from the fence, which would otherwise stop its Pods. Anything unusual is left to `promote`.
 * @throws KubeError
 */
export async function startPromotion({ to, subject }: Pair, signal: AbortSignal): Promise<Progress> {
  const cluster = await to.read(signal);
  if (cluster === undefined || !isReplica(cluster)) return finished(`${to.title} is not a replica`);
  if (epochOf(cluster) > subject.epoch) return laterMove(to);
  const instance = await to.instance(cluster, signal);
  if (isSwitching(cluster) || typeof instance === 'string' || instance.isPrimary)
    return finished(`${to.title} cannot be promoted yet`);
  await to.patch(cluster, promotionPatch(cluster, subject.epoch, { isExempt: true }), signal);
  return finished(`requested the promotion of ${to.title}`);
}

/** CloudNativePG's own evidence, for when a NetworkPolicy keeps the API server from the instance. */
const isSettledReplica = (cluster: KubeObject): boolean =>
  conditionOf(cluster, 'Ready')?.status === 'True' &&
  (demotedAt(cluster) === undefined || freshDemotionToken(cluster) !== undefined);

/** @throws KubeError */
export async function promote(
  { from, to, subject }: Pair,
  { from: state, token }: Promotion,
  signal: AbortSignal,
): Promise<Progress> {
  const cluster = await to.read(signal);
  if (cluster === undefined) return failed(`there is no replica: ${to.title} does not exist`);
  if (epochOf(cluster) > subject.epoch) return laterMove(to);
  const instance = await to.instance(cluster, signal);
  if (isReplica(cluster)) {
    // CloudNativePG accepts no role change during a demotion, and a demotion that has not started must not be overtaken.
    if (isSwitching(cluster) || (typeof instance !== 'string' && instance.isPrimary))
      return waiting(`${to.title} is still being demoted`);
    if (typeof instance === 'string' && !(state === 'Lost' && isSettledReplica(cluster)))
      return waiting(`${to.title}: ${instance}`);
    if (state === 'Running' && !(await stopPrimary(from, signal)))
      return waiting(`stopping the primary in ${from.region}`);
    // A planned move keeps the exemption from the fence until it has ended, because a rollback needs the Pods.
    const patch = promotionPatch(cluster, subject.epoch, { token, isExempt: token !== undefined });
    await to.patch(cluster, patch, signal);
    return waiting(`promoting ${to.title}`);
  }
  if (at(cluster, 'spec', 'replica') === undefined)
    return failed(`${to.title} is not a replica, so it lacks the data of ${from.region}`);
  if (areInstancesFenced(cluster))
    return failed(
      `${to.title} is a former primary that has not been rebuilt, so it lacks the data of ${from.region}`,
    );
  if (token === undefined && isFenceExempt(cluster))
    await to.patch(cluster, { spec: exemption(false) }, signal);
  if (typeof instance === 'string') return waiting(`${to.title}: ${instance}`);
  const isAccepted = token === undefined || textAt(cluster, 'status', 'lastPromotionToken') === token;
  if (!instance.isPrimary || !isAccepted) return waiting(`promoting ${to.title}: ${describePhase(cluster)}`);
  if (token === undefined && !(await havePodsExemption(to, false, signal)))
    return waiting(`waiting for CloudNativePG to label the Pods of ${to.title}`);
  return afterRestart(to, cluster, instance, `${to.title} accepts writes`, signal);
}

/** Longer than the instance manager takes from its checkpoint until it has reloaded the settings. */
const RELOAD_TIME = seconds(2);

/**
 * Finishes a promotion once no restart is imminent. See domain/data/cloudnative-pg/restarts.ts.
 * @param cluster as the caller has just read it, like `instance`
 * @param result the message once it has finished
 * @throws KubeError
 */
export async function afterRestart(
  site: Site,
  cluster: KubeObject,
  instance: InstanceStatus,
  result: string,
  signal: AbortSignal,
): Promise<Progress> {
  let restart = restartOf(cluster, instance, site.clock.now());
  if (restart === 'None') {
    await site.clock.sleep(RELOAD_TIME, signal);
    restart = await readRestart(site, signal);
  }
  if (restart === 'Imminent')
    return waiting(`waiting for CloudNativePG to restart the promoted ${site.title}`);
  return finished(restart === 'Deferred' ? `${result}. CloudNativePG has yet to restart it` : result);
}

/** An instance that does not answer is taken to be restarting. @throws KubeError */
async function readRestart(site: Site, signal: AbortSignal): Promise<Restart> {
  const cluster = await site.read(signal);
  if (cluster === undefined) return 'Imminent';
  const instance = await site.instance(cluster, signal);
  return typeof instance === 'string' ? 'Imminent' : restartOf(cluster, instance, site.clock.now());
}

const FENCING_DEADLINE = seconds(2);

/** Stops a primary that is still running, which then sends its remaining WAL. @returns false while it runs */
async function stopPrimary(site: Site, signal: AbortSignal): Promise<boolean> {
  try {
    return await withinDeadline(site.clock, FENCING_DEADLINE, signal, async (bounded) => {
      const cluster = await site.read(bounded);
      if (cluster === undefined) return true;
      if (areInstancesFenced(cluster)) return typeof (await site.instance(cluster, bounded)) === 'string';
      await site.patch(cluster, FENCE_INSTANCES, bounded);
      return false;
    });
  } catch (error) {
    // A failover does not depend on its source, which is fenced when it returns.
    if (error instanceof DeadlineExceededError || (error instanceof KubeError && error.code !== 'Conflict'))
      return true;
    throw error;
  }
}
