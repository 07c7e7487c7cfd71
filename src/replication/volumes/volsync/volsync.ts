/**
 * Copies PVCs with VolSync. This module creates the VolSync objects, and VolSync's controllers do the work. Each
 * recovery point is one sync, whose image is kept for that point.
 */

import { definedFields, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { toRfc3339 } from '../../../domain/base/time.ts';
import { buildReplicationSource, KEEP_IMAGE_LABEL } from '../../../domain/data/volumes/volsync.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { getOne, MAX_PARALLEL_REQUESTS, patchNamed } from '../../../system/kube/requests.ts';
import { SECRETS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { CONTENT, modeOf, ownerMetadataFor, SNAPSHOT } from '../kinds.ts';
import { type Copies, orRefusal, type Problems } from '../methods/method.ts';
import { retainContents, takenOf } from '../snapshot/snapshots.ts';
import { waitForSnapshots } from '../snapshot/wait-for-snapshots.ts';
import {
  APPLY,
  type Listening,
  type PvcToSync,
  prepareDestination,
  type SyncRequest,
  snapshotClassIn,
} from './destination.ts';
import { type Key, replicationSourceKey } from './kinds.ts';
import {
  type StartedSync,
  type SyncEnds,
  sourceSnapshotsOf,
  waitForSourceSnapshots,
  waitForSync,
} from './wait-for-sync.ts';

/** Sets up a destination for each PVC. `start` then triggers their syncs. @throws KubeError */
export async function prepareSyncs(claims: readonly PvcToSync[], request: SyncRequest, signal: AbortSignal) {
  const ready = await inParallel(claims, MAX_PARALLEL_REQUESTS, async (item) => ({
    ...item,
    listening: await prepareDestination(item, request, signal),
    earlierSnapshots: await sourceSnapshotsOf(replicationSourceKey(item.claim), request.source, signal),
  }));
  const problems: Problems = new Map(
    ready.flatMap(({ claim, listening }) =>
      typeof listening === 'string' ? [[objectKey(claim), listening]] : [],
    ),
  );
  const start = (starting: AbortSignal) =>
    startSyncs(ready, { ...request, since: request.clock.tick() }, starting);
  return { problems, start };
}

type Ready = PvcToSync & StartedSync & { readonly listening: Listening | string };

/** @returns a `StartedCopy` whose `finish` needs nothing from the capture's own snapshots */
async function startSyncs(ready: readonly Ready[], request: SyncRequest, signal: AbortSignal) {
  const at = request.clock.now();
  const started = await inParallel(ready, MAX_PARALLEL_REQUESTS, async (item) => ({
    ...item,
    begun: await trigger(item, request, signal),
  }));
  const running = started.filter(({ begun }) => typeof begun !== 'string');
  return {
    at,
    untilConsistent: (frozen: AbortSignal) => waitForSourceSnapshots(running, request, frozen),
    finish: async (finishing: AbortSignal): Promise<Copies> => {
      const copies = await inParallel(
        started,
        MAX_PARALLEL_REQUESTS,
        async ({ claim: pvc, reason, begun }) => {
          const claim = objectKey(pvc);
          const image = typeof begun === 'string' ? begun : await waitForSync(begun, request, finishing);
          const kept = typeof image === 'string' ? image : await keepImage(pvc, image, request, finishing);
          const common = { claim, strategy: 'VolSync', reason, instant: toRfc3339(at) } as const;
          return [claim, typeof kept === 'string' ? kept : { ...common, ...kept }] as const;
        },
      );
      return new Map(copies);
    },
  };
}

/** @returns the ends of the sync, or why it could not be started */
async function trigger(
  { claim, drivers, listening }: Ready,
  request: SyncRequest,
  signal: AbortSignal,
): Promise<SyncEnds | string> {
  if (typeof listening === 'string') return listening;
  const { point, creator, source, spec } = request;
  const { destinationKey, connection, user } = listening;
  const sourceKey = replicationSourceKey(claim);
  const metadata = ownerMetadataFor(creator, 'volsync', point);
  const keySecret = sourceKey.name;
  return orRefusal(async () => {
    const snapshotClass =
      spec.replication.volumes.snapshotClass ?? (await snapshotClassIn(source, drivers.source, spec, signal));
    const options = { user, snapshotClass };
    const input = { claim: claim.metadata.name, trigger: point, metadata, connection, keySecret, options };
    const origin = buildReplicationSource({ ...sourceKey, ...input });
    const applied = await source.apply(origin, APPLY, signal);
    const key = { namespace: destinationKey.namespace, name: connection.keySecret };
    await copyTlsKey(key, applied, request, signal);
    return { sourceKey, destinationKey };
  });
}

/** Copies the TLS key that VolSync generated in the recovery region to the source, whose end is waiting for it. */
async function copyTlsKey(
  key: Key,
  origin: KubeObject,
  { source, recovery }: SyncRequest,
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

/**
 * Retains the image that a VolSync sync produces: a VolumeSnapshot in the recovery region, kept as long as its
 * recovery point exists. PVCs are restored from its storage snapshot by handle, in any namespace, like any other
 * snapshot. The storage snapshot must therefore survive even if the VolumeSnapshot is deleted with its namespace.
 * Labels an image for the recovery point and detaches it from its ReplicationDestination. Once it is ready, sets its
 * content to Retain.
 * @param pvc the PVC in the source region
 * @returns the image's fields for the recovery point, or why it is unusable
 * @throws KubeError
 */
async function keepImage(
  pvc: KubeObject,
  { namespace, name }: Key,
  { point, creator, recovery, clock, timeout }: SyncRequest,
  signal: AbortSignal,
): Promise<Pick<PointVolume, 'image' | 'snapshot'> | string> {
  const { labels, annotations } = ownerMetadataFor(creator, 'point', point);
  const metadata = { labels: { ...labels, [KEEP_IMAGE_LABEL]: 'true' }, annotations, ownerReferences: null };
  await patchNamed(recovery, SNAPSHOT, { namespace, name }, { metadata }, signal);
  const key = objectKey(pvc);
  const read = async (readSignal: AbortSignal) => {
    const object = await getOne(recovery, SNAPSHOT, { namespace, name }, readSignal);
    return new Map(object === undefined ? [] : [[key, object] as const]);
  };
  const wait = { read, keys: [key], milestone: 'ready', since: clock.tick(), timeout, clock } as const;
  const { reached, problems } = await waitForSnapshots(wait, signal);
  const [problem, snapshot] = [problems.get(key), reached.get(key)];
  if (snapshot === undefined) return `the VolSync image is unusable: ${problem ?? 'it no longer exists'}`;
  const bound = textAt(snapshot, 'status', 'boundVolumeSnapshotContentName');
  const content = bound === undefined ? undefined : await getOne(recovery, CONTENT, { name: bound }, signal);
  const taken = content && takenOf(key, snapshot, content);
  const driver = textAt(content, 'spec', 'driver');
  if (taken === undefined || driver === undefined) return 'the VolSync image has no snapshot handle';
  await retainContents([taken], { point, creator }, recovery, signal);
  const { handle, restoreSize } = taken;
  const image = `${namespace}/${name}`;
  const snapshotFields = { driver, handle, name: image, ...definedFields({ restoreSize }) };
  return { image, snapshot: { ...snapshotFields, sourceVolumeMode: modeOf(pvc) } };
}
