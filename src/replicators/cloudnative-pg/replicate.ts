/** The work of a CloudNativePG replicator between moves: create or rebuild the replica, and measure its lag. */
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import {
  areInstancesFenced,
  describePhase,
  epochOf,
  exemption,
  FENCE_INSTANCES,
  isFenceExempt,
  isPair,
  isReplica,
  readsArchive,
} from '../../domain/cloudnative-pg/cluster.ts';
import {
  hasSameHistory,
  measureLag,
  parseLsn,
  positionOf,
  type Sample,
} from '../../domain/cloudnative-pg/lag.ts';
import { isLinkable } from '../../domain/cloudnative-pg/manifests.ts';
import { between, millis, seconds, type Tick } from '../../domain/time.ts';
import { KubeError } from '../../kube/errors.ts';
import {
  describeDoubt,
  initializing,
  type Observed,
  type Replicator,
  type ReplicatorDeps,
  type Standby,
  stalled,
} from '../replicator.ts';
import { type History, keepHistory } from './history.ts';
import { createReplica, maintainPair, type Pair } from './pair.ts';
import { retireCluster } from './rebuild.ts';

/** The reported data loss exceeds the real one by up to this much. */
const SAMPLE_INTERVAL = millis(1000);
const MAINTENANCE_INTERVAL = seconds(30);

export function replication(pair: Pair, deps: ReplicatorDeps): Replicator['replicate'] {
  const { from, to } = pair;
  const { clock } = deps;
  let samples: readonly Sample[] = [];
  let maintained: { readonly at: Tick; readonly result: History } | undefined;

  const measure = async (
    primary: KubeObject,
    replica: KubeObject,
    signal: AbortSignal,
  ): Promise<Observed> => {
    const at = clock.now();
    const ahead = await from.instance(primary, signal);
    const lsn = typeof ahead !== 'string' && ahead.isPrimary ? parseLsn(ahead.currentLsn) : undefined;
    if (lsn !== undefined) samples = [...samples, { at, lsn }];
    const behind = await to.instance(replica, signal);
    if (typeof behind === 'string') {
      const isNew = (textAt(replica, 'status', 'currentPrimary') ?? '') === '';
      return isNew
        ? initializing(`cloning the primary to ${to.region}: ${describePhase(replica)}`)
        : stalled(`${to.title}: ${behind}`);
    }
    if (typeof ahead === 'string') return stalled(`${from.title}: ${ahead}`);
    if (behind.systemID !== ahead.systemID)
      return initializing(`${to.title} has another database than the primary. ${RECLONE}`);
    if (behind.isPrimary || lsn === undefined) return stalled('the Clusters are still changing their roles');
    const position = positionOf(behind);
    // The primary has usually just moved on since it was asked.
    const since = position > lsn ? await from.instance(primary, signal) : ahead;
    if (typeof since === 'string') return stalled(`${from.title}: ${since}`);
    if (position > (parseLsn(since.currentLsn) ?? lsn)) {
      samples = [];
      return stalled(
        `${to.title} has WAL that the primary lacks, so their histories have diverged. Save what you need from it. ${RECLONE}`,
      );
    }
    const isFollowing = hasSameHistory(ahead, behind);
    const { safeAsOf, pending } = measureLag(samples, isFollowing ? position : -1n);
    samples = pending;
    if (
      behind.isWalReceiverActive === true ||
      safeAsOf !== undefined ||
      (isFollowing && readsArchive(replica))
    )
      return { state: 'Replicating', message: `replicating to ${to.region}`, safeAsOf };
    return stalled(
      `${to.title} is not streaming. Check its route to the primary. If its log says that WAL has been removed, or that the timelines have forked: ${RECLONE}`,
    );
  };

  const maintain = async (
    primary: KubeObject,
    replica: KubeObject,
    observed: Observed,
    signal: AbortSignal,
  ): Promise<History> => {
    if (maintained !== undefined && between(maintained.at, clock.tick()) < MAINTENANCE_INTERVAL)
      return maintained.result;
    const outdated = (message: string): History => ({ warning: { reason: 'ReplicaOutdated', message } });
    try {
      const missing = await maintainPair(primary, replica, pair, signal);
      if (missing !== undefined) return outdated(missing);
      if (observed.state !== 'Replicating') return {};
      maintained = {
        at: clock.tick(),
        result: await keepHistory(primary, replica, pair, clock.now(), signal),
      };
      return maintained.result;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      return outdated(error.message);
    }
  };

  return async (standby, signal) => {
    let primary = await from.read(signal);
    if (primary === undefined) return stalled(`there is no ${from.title}: correct cloudNativePG.cluster`);
    if (isReplica(primary))
      return stalled(
        `${from.title} is a replica, although the application runs there. Fail over, or promote it manually`,
      );
    if (isFenceExempt(primary)) primary = await from.patch(primary, { spec: exemption(false) }, signal);
    let replica = await to.read(signal);
    if (replica === undefined) return initializing(await createReplica(primary, pair, clock.now(), signal));
    if (!isReplica(replica))
      return replaceFormerPrimary({ primary, former: replica, standby }, pair, deps, signal);
    if (!isPair(primary, replica) && !(isLinkable(primary) && isLinkable(replica)))
      return stalled(
        `${to.title} is a replica, but the Clusters do not name each other in spec.replica.self, primary and source. Correct them, or delete the replica`,
      );
    const observed = await measure(primary, replica, signal);
    // The Pods of an adopted replica must be exempt before its region is fenced.
    if (!isFenceExempt(replica)) replica = await to.patch(replica, { spec: exemption(true) }, signal);
    return { ...observed, ...(await maintain(primary, replica, observed, signal)), again: SAMPLE_INTERVAL };
  };
}

const RECLONE = 'Delete that Cluster, and Antipode clones the primary again';

interface TwoPrimaries {
  readonly primary: KubeObject;
  readonly former: KubeObject;
  readonly standby: Standby;
}

/** @throws KubeError */
async function replaceFormerPrimary(
  { primary, former, standby }: TwoPrimaries,
  { from, to, subject }: Pair,
  deps: ReplicatorDeps,
  signal: AbortSignal,
): Promise<Observed> {
  const isSuperseded = epochOf(former) < epochOf(primary);
  if (isSuperseded && !areInstancesFenced(former)) {
    await to.patch(former, { ...FENCE_INSTANCES, spec: exemption(false) }, signal);
    return initializing(`stopping the former primary in ${to.region}`);
  }
  if (standby === 'Unused' && !isSuperseded)
    return initializing(
      `${to.title} exists and is not a replica: delete it, or make it a replica of ${from.region}`,
    );
  if (standby !== 'Fenced' || epochOf(former) >= subject.epoch)
    return (isSuperseded ? initializing : stalled)(describeDoubt(subject));
  const instance = await from.instance(primary, signal);
  if (typeof instance === 'string' || !instance.isPrimary)
    return initializing(`the former primary is kept until ${from.title} accepts writes`);
  await retireCluster(former, to, subject, deps, signal);
  return initializing(`replacing the former primary in ${to.region}; its volumes are retained`);
}
