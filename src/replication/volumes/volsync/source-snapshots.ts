/**
 * Waits for the source snapshots that VolSync takes when it starts a sync. An application that hooks have frozen
 * stays frozen until then, and no longer.
 */

import { textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import {
  between,
  type Clock,
  formatDuration,
  type Millis,
  millis,
  type Tick,
} from '../../../domain/base/time.ts';
import { syncState } from '../../../domain/data/volumes/volsync.ts';
import { REPLICATION_SOURCE } from '../../../domain/objects/method-kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne, listOf } from '../../../system/kube/requests.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { pollUntil } from '../../../system/runtime/poll.ts';
import { SNAPSHOT } from '../kinds.ts';
import { errorOf, hasReached } from '../snapshot/wait-for-snapshots.ts';
import { type Key, replicationSourceKey } from './kinds.ts';

const CONCURRENCY = 8;
const POLL_INTERVAL = millis(500);

export interface SourceSnapshotWait {
  /** The trigger of the syncs. */
  readonly point: string;
  readonly source: Cluster;
  readonly clock: Pick<Clock, 'tick' | 'sleep'>;
  readonly since: Tick;
  readonly timeout: Millis;
}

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
  { point, source, clock, since, timeout }: SourceSnapshotWait,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  return pollUntil({ clock, interval: POLL_INTERVAL }, signal, async () => {
    const states = await inParallel(syncs, CONCURRENCY, async (sync) => ({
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
  | { readonly kind: 'cut' }
  | { readonly kind: 'waiting'; readonly message: string }
  | { readonly kind: 'failed'; readonly message: string };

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
