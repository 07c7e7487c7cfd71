/** VolSync: each sync ends with a CSI snapshot in the recovery region, which is restored like any other. */

import { objectKey } from '../../../api/object.ts';
import { REPLICATION_DESTINATION, REPLICATION_SOURCE } from '../../../domain/objects/method-kinds.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { type KindName, listOf, removeOne } from '../../../system/kube/requests.ts';
import { tryEach } from '../clean/remove-snapshots.ts';
import { pointOf, selectorOf } from '../kinds.ts';
import type { PvcToSync } from '../volsync/destination.ts';
import { prepareSyncs } from '../volsync/volsync.ts';
import {
  type Assignment,
  type CleanContext,
  type Copies,
  finishingWith,
  type ReplicationMethod,
} from './method.ts';
import { snapshotHandleMethod } from './snapshot-handle.ts';

export const volSyncMethod: ReplicationMethod = {
  ...snapshotHandleMethod,
  prepare: async (claims, context, signal) => {
    const { spec, regions, clock } = context;
    const { source, recovery } = regions;
    if (claims.length === 0 || recovery === undefined) {
      const unreachable = `${spec.recovery.region} cannot be reached, so VolSync cannot copy the PVC there`;
      const problems = new Map(claims.map(({ surveyed }) => [objectKey(surveyed.claim), unreachable]));
      return { ...finishingWith(async (assigned) => copiesOf(assigned, new Map())), problems };
    }
    const request = { ...context, source, recovery, since: clock.tick() };
    const { problems, start } = await prepareSyncs(claims.map(toSyncTarget), request, signal);
    return {
      problems,
      start: async (starting) => {
        const syncs = await start(starting);
        return {
          ...syncs,
          finish: async (assigned, _, ending) => copiesOf(assigned, await syncs.finish(ending)),
        };
      },
    };
  },
  clean: (context, region, signal) =>
    tryEach(
      [REPLICATION_SOURCE, REPLICATION_DESTINATION].map(
        (kind) => () => removeEnds(kind, context, region, signal),
      ),
      signal,
    ),
};

function toSyncTarget({ surveyed: { claim, facts }, choice }: Assignment): PvcToSync {
  const { volume, recoveryClass } = facts;
  const source = volume.kind === 'csi' ? volume.driver : undefined;
  return { claim, reason: choice.reason, drivers: { source, recovery: recoveryClass?.driver } };
}

/** VolSync takes its own snapshot, so it cannot take over a PVC in the middle of a capture. */
const copiesOf = (claims: readonly Assignment[], synced: Copies): Copies =>
  new Map(
    claims.map(({ surveyed: { claim, isQuiesced }, choice }): [string, PointVolume | string] => {
      const key = objectKey(claim);
      const copy = synced.get(key) ?? `${choice.reason}; this method applies from the next capture`;
      return [key, typeof copy !== 'string' && isQuiesced ? { ...copy, consistency: 'Application' } : copy];
    }),
  );

/** Both ends are marked with the newest recovery point that they were used for. */
async function removeEnds(
  kind: KindName,
  { creator, isNeeded }: CleanContext,
  region: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const labelSelector = selectorOf(creator, 'volsync');
  for (const object of await listOf(region, kind, { labelSelector }, signal)) {
    const point = pointOf(object, creator);
    if (point !== undefined && !(await isNeeded(point, object))) await removeOne(region, object, signal);
  }
}
