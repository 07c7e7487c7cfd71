/**
 * Copies PVCs with VolSync. This module creates the VolSync objects, and VolSync's controllers do the work. Each
 * recovery point is one sync, whose image is kept for that point.
 */

import { type KubeObject, objectKey } from '../../../api/object.ts';
import { type Instant, toRfc3339 } from '../../../domain/base/time.ts';
import { buildReplicationSource } from '../../../domain/data/volumes/volsync.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { SECRETS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { ownerMetadataFor } from '../kinds.ts';
import { orRefusal } from '../methods/method.ts';
import {
  APPLY,
  type Listening,
  type PvcToSync,
  prepareDestination,
  type SyncRequest,
  snapshotClassIn,
} from './destination.ts';
import { imageVolume, keepImage } from './image.ts';
import { type Key, replicationSourceKey } from './kinds.ts';
import { sourceSnapshotsOf, waitForSourceSnapshots } from './source-snapshots.ts';
import { type SyncEnds, waitForSync } from './wait-for-sync.ts';

const CONCURRENCY = 8;

export interface ReadySyncs {
  /** By PVC, why it cannot be copied. */
  readonly problems: ReadonlyMap<string, string>;
  /** Triggers one sync for each PVC. @throws KubeError */
  start(signal: AbortSignal): Promise<Syncs>;
}

export interface Syncs {
  /** Not later than the instant of any copy. */
  readonly at: Instant;
  /** Waits until VolSync has taken its source snapshots. @returns by PVC, why it has not. @throws KubeError */
  waitForSourceSnapshots(signal: AbortSignal): Promise<ReadonlyMap<string, string>>;
  /** @returns by PVC, its copy or why there is none. @throws KubeError */
  finish(signal: AbortSignal): Promise<ReadonlyMap<string, PointVolume | string>>;
}

/** Sets up a destination for each PVC; undefined without PVCs or a reachable recovery region. @throws KubeError */
export async function prepareSyncs(
  request: SyncRequest,
  signal: AbortSignal,
): Promise<ReadySyncs | undefined> {
  const { claims, regions, clock } = request;
  const { recovery } = regions;
  if (claims.length === 0 || recovery === undefined) return undefined;
  const since = clock.tick();
  const ready = await inParallel(claims, CONCURRENCY, async (item) => ({
    ...item,
    listening: await prepareDestination(item, recovery, request, since, signal),
    earlierSnapshots: await sourceSnapshotsOf(replicationSourceKey(item.claim), regions.source, signal),
  }));
  return {
    problems: new Map(
      ready.flatMap(({ claim, listening }) =>
        typeof listening === 'string' ? [[objectKey(claim), listening]] : [],
      ),
    ),
    start: (startSignal) => startSyncs(ready, recovery, request, startSignal),
  };
}

interface Ready extends PvcToSync {
  readonly listening: Listening | string;
  readonly earlierSnapshots: readonly KubeObject[];
}

type Started = Ready & { readonly begun: SyncEnds | string };

async function startSyncs(
  ready: readonly Ready[],
  recovery: Cluster,
  request: SyncRequest,
  signal: AbortSignal,
): Promise<Syncs> {
  const { regions, clock, point } = request;
  const [at, since] = [clock.now(), clock.tick()];
  const started = await inParallel(ready, CONCURRENCY, async (item) => ({
    ...item,
    begun: await start(item, recovery, request, signal),
  }));
  const running = started.filter(({ begun }) => typeof begun !== 'string');
  return {
    at,
    waitForSourceSnapshots: (waitSignal) =>
      waitForSourceSnapshots(running, { ...request, source: regions.source, since }, waitSignal),
    finish: async (finishSignal) => {
      const finish = async ({ claim, reason, begun }: Started): Promise<PointVolume | string> => {
        if (typeof begun === 'string') return begun;
        const image = await waitForSync(begun, recovery, request, since, finishSignal);
        if (image.kind === 'failed') return image.message;
        const { creator } = request;
        const kept = { namespace: begun.destinationKey.namespace, name: image.name };
        await keepImage(kept, point, creator, recovery, finishSignal);
        const fields = await imageVolume(claim, kept, recovery, request, finishSignal);
        if (typeof fields === 'string') return fields;
        return { claim: objectKey(claim), strategy: 'VolSync', reason, instant: toRfc3339(at), ...fields };
      };
      const entryOf = async (sync: Started) => [objectKey(sync.claim), await finish(sync)] as const;
      return new Map(await inParallel(started, CONCURRENCY, entryOf));
    },
  };
}

/** @returns the ends of the sync, or why it could not be started */
async function start(
  { claim, drivers, listening }: Ready,
  recovery: Cluster,
  { point, creator, regions, spec }: SyncRequest,
  signal: AbortSignal,
): Promise<SyncEnds | string> {
  if (typeof listening === 'string') return listening;
  const { destinationKey, connection, user } = listening;
  const sourceKey = replicationSourceKey(claim);
  const metadata = ownerMetadataFor(creator, 'volsync', point);
  const keySecret = sourceKey.name;
  return orRefusal(async () => {
    const snapshotClass =
      spec.replication.volumes.snapshotClass ??
      (await snapshotClassIn(regions.source, drivers.source, spec, signal));
    const options = { user, snapshotClass };
    const input = { claim: claim.metadata.name, trigger: point, metadata, connection, keySecret, options };
    const applied = await regions.source.apply(
      buildReplicationSource({ ...sourceKey, ...input }),
      APPLY,
      signal,
    );
    const key = { namespace: destinationKey.namespace, name: connection.keySecret };
    await copyTlsKey(key, applied, recovery, regions.source, signal);
    return { sourceKey, destinationKey };
  });
}

/** Copies the TLS key that VolSync generated in the recovery region to the source, whose end is waiting for it. */
async function copyTlsKey(
  key: Key,
  origin: KubeObject,
  recovery: Cluster,
  source: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const secret = await getOne(recovery, SECRETS, key, signal);
  if (secret === undefined) return;
  const { namespace = '', name, uid = '' } = origin.metadata;
  // The Secret is garbage-collected with its ReplicationSource.
  const ownerReferences = [{ apiVersion: origin.apiVersion, kind: origin.kind, name, uid }];
  const metadata = { namespace, name, ownerReferences };
  const copy = { apiVersion: 'v1', kind: SECRETS.kind, metadata, data: secret['data'] };
  await source.apply(copy, APPLY, signal);
}
