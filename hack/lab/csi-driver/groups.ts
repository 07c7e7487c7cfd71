/** The CSI handlers for volume group snapshots. */
import { z } from 'zod';
import type { Deps, Handlers } from './deps.ts';
import { CsiError } from './errors.ts';
import { isReady } from './faults.ts';
import { pointInTimeCopy } from './point-in-time-copy.ts';
import { withSpace } from './pools.ts';
import { snapshotMessage, timestamp } from './snapshots.ts';
import { type Group, idOf, type Volume } from './state.ts';
import { volumeOf } from './volumes.ts';

const createSchema = z.object({ name: z.string().min(1), source_volume_ids: z.array(z.string()).min(1) });
const groupIdSchema = z.object({ group_snapshot_id: z.string() });

export function groupHandlers(deps: Deps): Handlers {
  const { groups, snapshots } = deps.backend;
  return {
    GroupControllerGetCapabilities: async () => ({
      capabilities: [{ rpc: { type: 'CREATE_DELETE_GET_VOLUME_GROUP_SNAPSHOT' } }],
    }),
    CreateVolumeGroupSnapshot: async (request) => {
      const { name, source_volume_ids: volumeIds } = createSchema.parse(request);
      const id = idOf('group', name);
      return deps.withLock(id, async () => {
        const existing = groups.get(id);
        if (existing !== undefined) return groupResponse(deps, existing);
        const sources = volumeIds.map((volumeId) => volumeOf(deps, volumeId));
        return groupResponse(
          deps,
          await withSpace(deps, sources, () => takeGroupSnapshot(deps, id, sources)),
        );
      });
    },
    GetVolumeGroupSnapshot: async (request) => {
      const { group_snapshot_id: id } = groupIdSchema.parse(request);
      const group = groups.get(id);
      if (group === undefined) throw new CsiError('NOT_FOUND', `there is no group snapshot ${id}`);
      return groupResponse(deps, group);
    },
    DeleteVolumeGroupSnapshot: async (request) => {
      const { group_snapshot_id: id } = groupIdSchema.parse(request);
      return deps.withLock(id, async () => {
        for (const snapshotId of groups.get(id)?.snapshotIds ?? []) snapshots.remove(snapshotId);
        groups.remove(id);
        return {};
      });
    },
  };
}

/** Snapshots all volumes at one instant. The group record is written last and marks the attempt as complete. */
async function takeGroupSnapshot(deps: Deps, id: string, sourceVolumes: readonly Volume[]): Promise<Group> {
  const { groups, snapshots, volumes } = deps.backend;
  const taken = pointInTimeCopy(
    sourceVolumes.map((volume) => volumes.data(volume.id)),
    deps.now,
  );
  try {
    const members = sourceVolumes.map((volume) => ({
      id: idOf('snap', `${id}/${volume.id}`),
      volumeId: volume.id,
      sizeBytes: volume.sizeBytes,
      zone: volume.zone,
      cutAt: taken.at,
      groupId: id,
    }));
    for (const [index, member] of members.entries()) {
      snapshots.remove(member.id);
      await snapshots.publish(member, (data) => taken.copy(index, data));
    }
    const group = { id, snapshotIds: members.map((member) => member.id), cutAt: taken.at };
    await groups.publish(group, async () => undefined);
    return group;
  } finally {
    taken.close();
  }
}

/** Member snapshots that no longer exist are omitted from the response. */
function groupResponse(deps: Deps, group: Group): object {
  const members = group.snapshotIds.flatMap((id) => deps.backend.snapshots.get(id) ?? []);
  return {
    group_snapshot: {
      group_snapshot_id: group.id,
      snapshots: members.map((snapshot) => snapshotMessage(deps, snapshot)),
      creation_time: timestamp(group.cutAt),
      ready_to_use: isReady(deps.faults(), group.cutAt, deps.now()),
    },
  };
}
