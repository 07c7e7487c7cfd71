/**
 * Waits for a VolSync sync to finish, for as long as it makes progress. VolSync's status alone does not show that: a
 * destination reports SyncInProgress while it only listens, and a source while its mover is still unscheduled.
 */
import { arrayAt, numberAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { between, formatDuration, seconds, type Tick } from '../../../domain/base/time.ts';
import {
  initialSyncProgress,
  type Overdue,
  type SyncState,
  syncOverdue,
  syncState,
  updateSyncProgress,
} from '../../../domain/data/volumes/volsync.ts';
import { REPLICATION_DESTINATION, REPLICATION_SOURCE } from '../../../domain/objects/method-kinds.ts';
import { conditionOf } from '../../../domain/objects/status.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { getOne, listOf, MAX_PARALLEL_REQUESTS } from '../../../system/kube/requests.ts';
import { JOBS, PODS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { pollUntil } from '../../../system/runtime/poll.ts';
import { SNAPSHOT } from '../kinds.ts';
import { errorOf, hasReached } from '../snapshot/wait-for-snapshots.ts';
import type { SyncRequest } from './destination.ts';
import { type Key, POLL_INTERVAL, replicationSourceKey } from './kinds.ts';

/** Much shorter than the time a mover is allowed to start in. */
const MOVER_CHECK_INTERVAL = seconds(10);

/** The two ends of a requested sync. */
export interface SyncEnds {
  /** The key of the ReplicationSource. */
  readonly sourceKey: Key;
  /** The key of the ReplicationDestination. */
  readonly destinationKey: Key;
}

/** @returns the VolumeSnapshot in the recovery region, or why there is none. @throws KubeError */
export function waitForSync(
  ends: SyncEnds,
  request: SyncRequest,
  signal: AbortSignal,
): Promise<Key | string> {
  const { source, recovery, point, clock, timeout, since } = request;
  let progress = initialSyncProgress(since);
  let checkedAt: Tick | undefined;
  return pollUntil<Key | string>({ clock, interval: POLL_INTERVAL }, signal, async () => {
    const [origin, destination] = await Promise.all([
      getOne(source, REPLICATION_SOURCE, ends.sourceKey, signal),
      getOne(recovery, REPLICATION_DESTINATION, ends.destinationKey, signal),
    ]);
    const state = syncState(origin, destination, point);
    if (state.kind === 'done') return { namespace: ends.destinationKey.namespace, name: state.image };
    if (state.kind === 'failed') return state.message;
    const now = clock.tick();
    const isSending = origin !== undefined && state.moving && state.turn === 'origin';
    const isDue = isSending && (checkedAt === undefined || between(checkedAt, now) >= MOVER_CHECK_INTERVAL);
    if (isDue) checkedAt = now;
    progress = updateSyncProgress(progress, state, isDue && (await moverRuns(origin, source, signal)), now);
    const overdue = syncOverdue(progress, state, timeout, now);
    return overdue && describe(overdue, state, { ...request, ...ends, origin }, signal);
  });
}

type SyncContext = SyncRequest & SyncEnds & { readonly origin: KubeObject | undefined };

async function describe(
  overdue: Overdue,
  { turn, problem }: Extract<SyncState, { kind: 'waiting' }>,
  { sourceKey, destinationKey, origin, source, recovery }: SyncContext,
  signal: AbortSignal,
): Promise<string> {
  if (problem !== undefined) return problem;
  const [region, object] =
    turn === 'origin'
      ? [source.name, `ReplicationSource ${keyText(sourceKey)}`]
      : [recovery.name, `ReplicationDestination ${keyText(destinationKey)}`];
  if (overdue.kind === 'idle')
    return `VolSync in ${region} has not started ${object}: check that VolSync is running there`;
  const after = formatDuration(overdue.after);
  if (origin === undefined || turn === 'destination')
    return `VolSync in ${region} has not created an image of the data that ${object} received, after ${after}: check its Events and its VolumeSnapshot`;
  const why = await whyNoMover(origin, source, signal);
  return `VolSync in ${region} reports ${object} as in progress, but no mover has run for ${after}: ${why}`;
}

/** @throws KubeError */
async function moverRuns(origin: KubeObject, source: Cluster, signal: AbortSignal): Promise<boolean> {
  const jobs = await jobsOf(origin, source, signal);
  return jobs.some((job) => (numberAt(job, 'status', 'ready') ?? 0) > 0);
}

/** Returns why no mover is running, as a clause that points to what to check. @throws KubeError */
async function whyNoMover(origin: KubeObject, source: Cluster, signal: AbortSignal): Promise<string> {
  const { namespace = '' } = origin.metadata;
  for (const { metadata } of await jobsOf(origin, source, signal)) {
    const labelSelector = `batch.kubernetes.io/job-name=${metadata.name}`;
    const [pod] = await listOf(source, PODS, { namespace, labelSelector }, signal);
    if (pod !== undefined) return describePod(pod);
  }
  return 'it has no Pod; check its Events, and the VolumeSnapshot and PVC that VolSync creates for it';
}

async function jobsOf({ metadata }: KubeObject, source: Cluster, signal: AbortSignal) {
  const { namespace = '', uid } = metadata;
  const jobs = await listOf(source, JOBS, { namespace }, signal);
  return jobs.filter((job) => job.metadata.ownerReferences?.some((owner) => owner.uid === uid));
}

function describePod(pod: KubeObject): string {
  const scheduled = conditionOf(pod, 'PodScheduled');
  const [container] = arrayAt(pod, 'status', 'containerStatuses');
  const why =
    (scheduled?.status === 'False' ? scheduled.message : undefined) ??
    textAt(container, 'state', 'waiting', 'message') ??
    textAt(container, 'state', 'waiting', 'reason') ??
    'check its Events';
  return `its Pod ${pod.metadata.name} is ${textAt(pod, 'status', 'phase') ?? 'not started'}: ${why}`;
}

// Waits for the source snapshots that VolSync takes when it starts a sync. An application that hooks have frozen
// stays frozen until then, and no longer.

/** A sync that has been triggered. */
export interface StartedSync {
  readonly claim: KubeObject;
  /** Existing snapshots from earlier syncs. */
  readonly earlierSnapshots: readonly KubeObject[];
}

/** Lists the snapshots that VolSync has taken for a ReplicationSource. @throws KubeError */
export async function sourceSnapshotsOf(
  { namespace, name }: Key,
  source: Cluster,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const snapshots = await listOf(source, SNAPSHOT, { namespace }, signal);
  return snapshots.filter(({ metadata: { ownerReferences = [] } }) =>
    ownerReferences.some((owner) => owner.kind === REPLICATION_SOURCE.kind && owner.name === name),
  );
}

/** Waits until every snapshot is taken or has failed. @returns by PVC, why it was not taken. @throws KubeError */
export function waitForSourceSnapshots(
  syncs: readonly StartedSync[],
  { point, source, clock, since, timeout }: SyncRequest,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  return pollUntil({ clock, interval: POLL_INTERVAL }, signal, async () => {
    const states = await inParallel(syncs, MAX_PARALLEL_REQUESTS, async (sync) => ({
      claim: objectKey(sync.claim),
      state: await readSnapshotState(sync, point, source, signal),
    }));
    const isLate = between(since, clock.tick()) >= timeout;
    if (!isLate && states.some(({ state }) => state.kind === 'waiting')) return undefined;
    const late = ` after ${formatDuration(timeout)}`;
    const problems = states.flatMap(({ claim, state }) =>
      state.kind === 'cut'
        ? []
        : [[claim, `${state.message}${state.kind === 'waiting' ? late : ''}`] as const],
    );
    return new Map(problems);
  });
}

type SnapshotState =
  { readonly kind: 'cut' } | { readonly kind: 'waiting' | 'failed'; readonly message: string };

async function readSnapshotState(
  { claim, earlierSnapshots }: StartedSync,
  point: string,
  source: Cluster,
  signal: AbortSignal,
): Promise<SnapshotState> {
  const key = replicationSourceKey(claim);
  const [origin, snapshots] = await Promise.all([
    getOne(source, REPLICATION_SOURCE, key, signal),
    sourceSnapshotsOf(key, source, signal),
  ]);
  // The sync may already have finished and deleted its snapshot.
  if (textAt(origin, 'status', 'lastManualSync') === point) return { kind: 'cut' };
  const before = new Set(earlierSnapshots.map(({ metadata }) => metadata.uid));
  const snapshot = snapshots.find(({ metadata }) => !before.has(metadata.uid));
  if (snapshot !== undefined && hasReached(snapshot, 'cut')) return { kind: 'cut' };
  const sync = syncState(origin, undefined, point);
  if (sync.kind === 'failed') return sync;
  const error = errorOf(snapshot);
  return {
    kind: 'waiting',
    message: `VolSync has not taken a snapshot of it${error === undefined ? '' : `: ${error}`}`,
  };
}
