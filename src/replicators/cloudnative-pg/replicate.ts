/** The work of a CloudNativePG replicator between moves: create or rebuild the replica, and measure its lag. */
import type { KubeObject } from '../../api/object.ts';
import { STAGED_BY_ANNOTATION } from '../../domain/cloudnative-pg/clones.ts';
import {
  areInstancesFenced,
  epochOf,
  exemption,
  FENCE_INSTANCES,
  isFenceExempt,
  isPair,
  isReplica,
  majorVersionOf,
  readsArchive,
} from '../../domain/cloudnative-pg/cluster.ts';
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
    const replacing = await replaceFromStaging(staging, pair, deps, signal);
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
    if (!isReplica(replica))
      return replaceFormerPrimary({ primary, former: replica, standby }, pair, deps, signal);
    if (!isPair(primary, replica) && !(isLinkable(primary) && isLinkable(replica)))
      return stalled(
        `${to.title} is a replica, but the Clusters do not name each other in spec.replica.self, primary and source. Correct them, or delete the replica`,
      );
    const measured = await measure(primary, replica, signal);
    const { needsClone, ...found } = assess(measured, primary, replica, pair);
    let observed: Observed = found;
    const isStaging =
      staging !== undefined && replica.metadata.annotations?.[STAGED_BY_ANNOTATION] !== staging.metadata.uid;
    if (measured.kind === 'Streaming' && measured.safeAsOf !== undefined) {
      if (staging !== undefined) await removeStaging(to, subject, signal);
    } else if (needsClone === true || (isStaging && found.state !== 'Initializing')) {
      const next =
        isLinkable(replica) && standby !== 'InDoubt'
          ? await stage({ primary, replica, staging }, signal)
          : RECLONE;
      observed = { ...found, ...stalled(`${found.message}. ${next}`) };
    }
    // The Pods of an adopted replica must be exempt before its region is fenced.
    if (!isFenceExempt(replica)) replica = await to.patch(replica, { spec: exemption(true) }, signal);
    return { ...observed, ...(await maintain(primary, replica, observed, signal)), again: SAMPLE_INTERVAL };
  };
}

const RECLONE = 'Delete that Cluster, and Antipode clones the primary again';

function assess(
  { kind, problem, safeAsOf }: Measured,
  primary: KubeObject,
  replica: KubeObject,
  { to }: Pair,
): Observed & { readonly needsClone?: true } {
  const replicating = { state: 'Replicating', message: `replicating to ${to.region}`, safeAsOf } as const;
  const notStreaming = problem ?? `${to.title} is not streaming. Check its log and its route to the primary`;
  switch (kind) {
    case 'Streaming':
      return replicating;
    case 'Cloning':
      return initializing(`cloning the primary to ${to.region}: ${problem}`);
    case 'Unknown':
      return stalled(problem);
    case 'Behind':
      // An adopted pair may replicate through its archives alone.
      return problem === undefined && !isLinkable(replica) && readsArchive(replica)
        ? replicating
        : { ...stalled(notStreaming), safeAsOf };
    case 'Stuck':
      return { ...stalled(notStreaming), needsClone: true };
    case 'Diverged':
      return {
        ...stalled(`${to.title} has WAL that the primary lacks, so their histories have diverged`),
        needsClone: true,
      };
    case 'Foreign':
      // Without an upgrade, the primary may have been emptied by mistake, and the replica may be the only copy.
      return (majorVersionOf(primary) ?? 0) > (majorVersionOf(replica) ?? Number.POSITIVE_INFINITY)
        ? { ...stalled(`${to.title} cannot follow the primary's major upgrade`), needsClone: true }
        : initializing(
            `${to.title} has another database than the primary. Save what you need from it. ${RECLONE}`,
          );
  }
}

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
