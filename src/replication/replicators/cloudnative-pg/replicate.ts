/** The work of a CloudNativePG replicator between moves: create or rebuild the replica, and measure its lag. */

import { arrayAt, at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { counted } from '../../../domain/base/first-few.ts';
import {
  between,
  type Instant,
  instant,
  millis,
  minutes,
  parseDuration,
  seconds,
  type Tick,
  toRfc3339,
} from '../../../domain/base/time.ts';
import {
  clonedFromStaging,
  STAGED_BY_ANNOTATION,
  stagingClone,
} from '../../../domain/data/cloudnative-pg/clones.ts';
import {
  epochOf,
  exemption,
  FENCE_INSTANCES,
  hasInstance,
  isFenceExempt,
  isPair,
  isReplica,
} from '../../../domain/data/cloudnative-pg/cluster.ts';
import { hasArchive, isLinkable } from '../../../domain/data/cloudnative-pg/manifests.ts';
import {
  cloneAction,
  type Measurement,
  type ReplicaState,
  replicaState,
  secondPrimaryState,
  type TwoPrimaries,
} from '../../../domain/data/cloudnative-pg/replica-state.ts';
import { mayDelete } from '../../../domain/executions/deletion/may-delete.ts';
import { conditionOf } from '../../../domain/objects/status.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createIfAbsent, listOf, removeExactly, removeOne } from '../../../system/kube/requests.ts';
import { JOBS, PERSISTENT_VOLUMES, PVCS } from '../../../system/kube/resource-types.ts';
import { stamp } from '../../points/layout.ts';
import { snapshotClassFor } from '../../volumes/choose/snapshot-class.ts';
import { SNAPSHOT, SNAPSHOT_API, SNAPSHOT_CLASS, volumeNameOf } from '../../volumes/kinds.ts';
import {
  describeDoubt,
  initializing,
  type Observed,
  type Replicator,
  type ReplicatorDeps,
  type Subject,
  stalled,
} from '../replicator.ts';
import { createReplica, maintainPair, newReplica, type Pair, withVersionOf } from './pair.ts';
import { describeLeftover, manifestText, parseManifest, retireCluster } from './rebuild.ts';
import { CNPG_CLUSTERS, measurer, type Site } from './site.ts';

type History = Pick<Observed, 'history' | 'warning'>;

const noHistory = (cause: string): History => ({
  warning: {
    reason: 'NoHistory',
    message: `a mistake such as DROP TABLE cannot be undone, because ${cause}. Fix that, configure a WAL archive, or set cloudNativePG.history.keep to 0`,
  },
});

/**
 * Keeps earlier states of a database as snapshots of its replica's volume, because a replica repeats every mistake.
 * @throws KubeError
 */
async function keepHistory(
  primary: KubeObject,
  replica: KubeObject,
  { from, to, settings, subject }: Pair,
  now: Instant,
  signal: AbortSignal,
): Promise<History> {
  for (const [cluster, { title }] of [
    [primary, from],
    [replica, to],
  ] as const) {
    const archiving = conditionOf(cluster, 'ContinuousArchiving');
    if (hasArchive(cluster) && archiving?.status === 'False')
      return {
        warning: {
          reason: 'NoHistory',
          message: `${title} cannot archive its WAL, which fills its disk (${archiving.message}). Check its object store`,
        },
      };
  }
  if (hasArchive(primary) || hasArchive(replica)) return { history: 'the WAL archive' };
  const { every = '', keep = 24 } = settings.history ?? {};
  if (keep === 0) return {};
  if (at(replica, 'spec', 'walStorage') !== undefined || arrayAt(replica, 'spec', 'tablespaces').length > 0)
    return noHistory('snapshots of its several volumes would not be consistent');
  const { namespace } = to;
  const pvcName = textAt(replica, 'status', 'currentPrimary') ?? '';
  const volumeName = volumeNameOf(await to.api().get(PVCS, { namespace, name: pvcName }, signal));
  const volume =
    volumeName === undefined
      ? undefined
      : await to.api().get(PERSISTENT_VOLUMES, { name: volumeName }, signal);
  const driver = textAt(volume, 'spec', 'csi', 'driver');
  if (driver === undefined) return noHistory(`its storage in ${to.region} has no CSI snapshots`);
  const { recoverySnapshotClass } = subject.spec.replication.volumes;
  const classes = await listOf(to.api(), SNAPSHOT_CLASS, {}, signal);
  const snapshotClass = snapshotClassFor(driver, recoverySnapshotClass, classes, to.region);
  if (snapshotClass.kind === 'missing') return noHistory(snapshotClass.message);
  // One name for each period makes this idempotent.
  const period = parseDuration(every) ?? minutes(60);
  const name = `${to.name}-${stamp(toRfc3339(instant(now - (now % period))))}`;
  const labels = { [REPLICATOR_LABEL]: subject.name, 'cnpg.io/pvcRole': 'PG_DATA' };
  const labelSelector = `${REPLICATOR_LABEL}=${subject.name}`;
  const snapshots = await listOf(to.api(), SNAPSHOT, { namespace, labelSelector }, signal);
  if (!snapshots.some((snapshot) => snapshot.metadata.name === name)) {
    const spec = {
      volumeSnapshotClassName: snapshotClass.name,
      source: { persistentVolumeClaimName: pvcName },
    };
    const metadata = { namespace, name, labels };
    await createIfAbsent({ apiVersion: SNAPSHOT_API, kind: SNAPSHOT.kind, metadata, spec }, to.api(), signal);
  }
  const newestFirst = snapshots.toSorted((a, b) => b.metadata.name.localeCompare(a.metadata.name));
  const kept = newestFirst.filter((snapshot) => at(snapshot, 'status', 'readyToUse') === true).slice(0, keep);
  const oldest = kept.length < keep ? '' : (kept.at(-1)?.metadata.name ?? '');
  const expired = snapshots.filter(({ metadata }) => metadata.name < oldest);
  const verdict = mayDelete(expired, { kind: 'Superseded', guard: subject.guard ?? {} });
  for (const snapshot of verdict.isGranted ? verdict.subject : [])
    await removeOne(to.api(), snapshot, signal);
  const error = textAt(newestFirst[0], 'status', 'error', 'message');
  return {
    ...(kept.length > 0 && {
      history: `${counted(kept.length, 'VolumeSnapshot')} in namespace ${namespace} of ${to.region}`,
    }),
    ...(error !== undefined &&
      at(newestFirst[0], 'status', 'readyToUse') !== true &&
      noHistory(`its newest snapshot failed (${error})`)),
  };
}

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

  return async (overwritable, signal) => {
    const staging = overwritable === 'InDoubt' ? undefined : await readStaging(to, subject, signal);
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
    if (!isReplica(replica))
      return replaceFormerPrimary({ primary, former: replica, overwritable }, pair, signal);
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
        isLinkable(replica) && overwritable !== 'InDoubt'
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

function describeReplica(state: ReplicaState, { problem, safeAsOf }: Measurement, { to }: Pair): Observed {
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

// Replaces a replica that can no longer follow its primary. A Cluster cannot be renamed, so there are two copies:
//
//     primary ──clone──▶ staging Cluster     the old replica can still be promoted
//     staging ──clone──▶ new replica         within the region, so a failover can finish it
//
// The manifest of the new replica is recorded on the staging Cluster before the old replica is retired.

const REPLACEMENT_ANNOTATION = 'antipode.dev/replacement';

/** A Cluster of that name that Antipode has not created is ignored. @throws KubeError */
export async function readStaging(
  site: Site,
  { name }: Subject,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const staging = await site.staging().read(signal);
  return staging?.metadata.labels?.[REPLICATOR_LABEL] === name ? staging : undefined;
}

/** Call it only while the site's own Cluster is known to be current. @throws KubeError */
async function removeStaging(site: Site, subject: Subject, signal: AbortSignal): Promise<void> {
  const staging = await readStaging(site, subject, signal);
  if (staging !== undefined) await removeExactly(site.api(), CNPG_CLUSTERS, staging, signal);
}

/** CloudNativePG does not repeat a clone whose Job has run out of attempts. */
const hasCloneFailed = async (cluster: KubeObject, site: Site, signal: AbortSignal): Promise<boolean> =>
  !hasInstance(cluster) &&
  (await site.list(JOBS, signal)).some((job) => conditionOf(job, 'Failed')?.status === 'True');

interface Clusters {
  readonly primary: KubeObject;
  readonly replica: KubeObject;
  readonly staging: KubeObject | undefined;
}

/** Returns the step that advances the first copy, which resolves to its progress and throws KubeError. */
function stager(
  pair: Pair,
  deps: ReplicatorDeps,
): (clusters: Clusters, signal: AbortSignal) => Promise<string> {
  const site = pair.to.staging();
  const measure = measurer(pair.from, site, deps.clock);
  const cloning = `Antipode is cloning the primary into ${site.title}, and keeps the old replica until that is current`;
  return async ({ primary, replica, staging }, signal) => {
    const base = withVersionOf(primary, replica, pair);
    if (typeof base === 'string') return base;
    const wanted = newReplica(base, pair, deps.clock.now());
    if (staging === undefined) {
      const leftover = await describeLeftover(site, signal);
      if (leftover !== undefined) return `A new clone is ${leftover}`;
      await createIfAbsent(stagingClone(wanted, site.name, pair.subject.name), site.api(), signal);
      return cloning;
    }
    const { kind, safeAsOf } = await measure(primary, staging, signal);
    const isSpent = replica.metadata.annotations?.[STAGED_BY_ANNOTATION] === staging.metadata.uid;
    const isBroken =
      ['Stuck', 'Diverged', 'Foreign'].includes(kind) || (await hasCloneFailed(staging, site, signal));
    if (isBroken || (isSpent && kind !== 'Unknown'))
      await removeExactly(site.api(), CNPG_CLUSTERS, staging, signal);
    else if (kind === 'Streaming' && safeAsOf !== undefined) {
      const annotations = { [REPLACEMENT_ANNOTATION]: manifestText(clonedFromStaging(wanted, staging)) };
      await site.patch(staging, { metadata: { annotations } }, signal);
    }
    return cloning;
  };
}

/**
 * Advances the second copy, which needs nothing from the primary's region.
 * @returns its progress, or undefined if none is under way
 * @throws KubeError
 */
export async function replaceFromStaging(
  staging: KubeObject | undefined,
  { to, subject }: Pair,
  signal: AbortSignal,
): Promise<string | undefined> {
  const wanted = parseManifest(textAt(staging, 'metadata', 'annotations', REPLACEMENT_ANNOTATION), to);
  if (staging === undefined || wanted === undefined) return undefined;
  const copying = `copying ${to.staging().title} into the new replica`;
  const cluster = await to.read(signal);
  if (cluster === undefined) {
    const leftover = await describeLeftover(to, signal);
    if (leftover === undefined) await createIfAbsent(wanted, to.api(), signal);
    return leftover ?? copying;
  }
  if (cluster.metadata.annotations?.[STAGED_BY_ANNOTATION] === staging.metadata.uid) {
    if (await hasCloneFailed(cluster, to, signal))
      await removeExactly(to.api(), CNPG_CLUSTERS, cluster, signal);
    return hasInstance(cluster) ? undefined : copying;
  }
  // A Cluster without spec.replica is the empty one that a deployer has created in the gap.
  const wasPromoted = at(cluster, 'spec', 'replica') !== undefined && !isReplica(cluster);
  if (wasPromoted || epochOf(cluster) > epochOf(wanted)) return undefined;
  await retireCluster(cluster, to, subject, signal);
  return `replacing ${to.title} with its new clone; its volumes are retained`;
}
