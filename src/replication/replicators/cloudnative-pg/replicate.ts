/** The work of a CloudNativePG replicator between moves: create or rebuild the replica, and measure its lag. */
import type { KubeObject } from '../../../api/object.ts';
import { between, millis, seconds, type Tick } from '../../../domain/base/time.ts';
import {
  exemption,
  FENCE_INSTANCES,
  isFenceExempt,
  isPair,
  isReplica,
} from '../../../domain/data/cloudnative-pg/cluster.ts';
import { isLinkable } from '../../../domain/data/cloudnative-pg/manifests.ts';
import {
  cloneAction,
  type ReplicaState,
  replicaState,
  secondPrimaryState,
  type TwoPrimaries,
} from '../../../domain/data/cloudnative-pg/replica-state.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import {
  describeDoubt,
  initializing,
  type Observed,
  type Replicator,
  type ReplicatorDeps,
  stalled,
} from '../replicator.ts';
import { type History, keepHistory } from './history.ts';
import { type Measured, measurer } from './measure.ts';
import { createReplica, maintainPair, type Pair } from './pair.ts';
import { retireCluster } from './rebuild.ts';
import { readStaging, removeStaging, replaceFromStaging, stager } from './reclone.ts';

/** The reported data loss exceeds the real one by up to this much. */
const SAMPLE_INTERVAL = millis(1000);
const MAINTENANCE_INTERVAL = seconds(30);

export function replication(pair: Pair, deps: ReplicatorDeps): Replicator['replicate'] {
  const { from, to, subject } = pair;
  const { clock } = deps;
  const measure = measurer(from, to, clock);
  const stage = stager(pair, deps);
  let maintained: { readonly at: Tick; readonly result: History } | undefined;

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
      const missing = await maintainPair({ primary, replica }, pair, signal);
      const warning = missing === undefined ? {} : outdated(missing);
      if (observed.state !== 'Replicating') return warning;
      // A failover may have interrupted a new clone there.
      await removeStaging(from, subject, signal);
      const history = await keepHistory(primary, replica, pair, clock.now(), signal);
      maintained = { at: clock.tick(), result: { ...history, ...warning } };
      return maintained.result;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      return outdated(error.message);
    }
  };

  return async (standby, signal) => {
    const staging = standby === 'InDoubt' ? undefined : await readStaging(to, subject, signal);
    const replacing = await replaceFromStaging(staging, pair, signal);
    if (replacing !== undefined) return stalled(replacing);
    let primary = await from.read(signal);
    if (primary === undefined) return stalled(`there is no ${from.title}: correct cloudNativePG.cluster`);
    if (isReplica(primary))
      return stalled(
        `${from.title} is a replica, although the application runs there. Fail over, or promote it manually`,
      );
    if (isFenceExempt(primary)) primary = await from.patch(primary, { spec: exemption(false) }, signal);
    let replica = await to.read(signal);
    if (replica === undefined) return initializing(await createReplica(primary, pair, clock.now(), signal));
    if (!isReplica(replica)) return replaceFormerPrimary({ primary, former: replica, standby }, pair, signal);
    if (!isPair(primary, replica) && !(isLinkable(primary) && isLinkable(replica)))
      return stalled(
        `${to.title} is a replica, but the Clusters do not name each other in spec.replica.self, primary and source. Correct them, or delete the replica`,
      );
    const measured = await measure(primary, replica, signal);
    const state = replicaState(measured, primary, replica);
    let observed = describeReplica(state, measured, pair);
    const action = cloneAction(state, replica, staging);
    if (action === 'RemoveStaging') await removeStaging(to, subject, signal);
    if (action === 'Clone') {
      const next =
        isLinkable(replica) && standby !== 'InDoubt'
          ? await stage({ primary, replica, staging }, signal)
          : RECLONE;
      observed = { ...observed, ...stalled(`${observed.message}. ${next}`) };
    }
    // The Pods of an adopted replica must be exempt before its region is fenced.
    if (!isFenceExempt(replica)) replica = await to.patch(replica, { spec: exemption(true) }, signal);
    return { ...observed, ...(await maintain(primary, replica, observed, signal)), again: SAMPLE_INTERVAL };
  };
}

const RECLONE = 'Delete that Cluster, and Antipode clones the primary again';

function describeReplica(state: ReplicaState, { problem, safeAsOf }: Measured, { to }: Pair): Observed {
  const notStreaming = problem ?? `${to.title} is not streaming. Check its log and its route to the primary`;
  switch (state) {
    case 'Current':
    case 'Following':
      return { state: 'Replicating', message: `replicating to ${to.region}`, safeAsOf };
    case 'Cloning':
      return initializing(`cloning the primary to ${to.region}: ${problem}`);
    case 'Behind':
      return { ...stalled(notStreaming), safeAsOf };
    case 'Unknown':
    case 'Stuck':
      return stalled(notStreaming);
    case 'Diverged':
      return stalled(`${to.title} has WAL that the primary lacks, so their histories have diverged`);
    case 'NotUpgraded':
      return stalled(`${to.title} cannot follow the primary's major upgrade`);
    case 'Foreign':
      return initializing(
        `${to.title} has another database than the primary. Save what you need from it. ${RECLONE}`,
      );
  }
}

/** @throws KubeError */
async function replaceFormerPrimary(
  both: TwoPrimaries,
  { from, to, subject }: Pair,
  signal: AbortSignal,
): Promise<Observed> {
  const { primary, former } = both;
  switch (secondPrimaryState(both, subject.epoch)) {
    case 'Superseded':
      await to.patch(former, { ...FENCE_INSTANCES, spec: exemption(false) }, signal);
      return initializing(`stopping the former primary in ${to.region}`);
    case 'Unrelated':
      return initializing(
        `${to.title} exists and is not a replica: delete it, or make it a replica of ${from.region}`,
      );
    case 'Stopped':
      return initializing(describeDoubt(subject));
    case 'InDoubt':
      return stalled(describeDoubt(subject));
    case 'Replaceable': {
      const instance = await from.instance(primary, signal);
      if (typeof instance === 'string' || !instance.isPrimary)
        return initializing(`the former primary is kept until ${from.title} accepts writes`);
      await retireCluster(former, to, subject, signal);
      return initializing(`replacing the former primary in ${to.region}; its volumes are retained`);
    }
  }
}
