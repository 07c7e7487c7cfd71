/**
 * Requests all snapshots of a capture in the source region: group snapshots where possible, single ones for the rest.
 * Creating a VolumeGroupSnapshot does not guarantee that it is taken, because the CRDs and class may exist while the
 * sidecar's feature gate is off. Groups that are not taken soon are replaced by single snapshots.
 */

import { objectKey } from '../../../api/object.ts';
import { millis, seconds } from '../../../domain/base/time.ts';
import type { Log } from '../../../system/runtime/log.ts';
import type { DatabaseCapture } from '../../databases/database-capture.ts';
import { removeGroups } from '../clean/remove-snapshots.ts';
import type { DriverKnowledge } from './driver-knowledge.ts';
import { type RequestedGroup, readGroupSnapshots, requestGroupSnapshots } from './groups.ts';
import { readSnapshots, requestSnapshots, type SnapshotRequest, type SnapshotScope } from './snapshots.ts';
import { type SnapshotWait, waitForSnapshots } from './wait-for-snapshots.ts';

/** The share of the timeout for groups: more than a sidecar allows one driver call, with time left for singles. */
const GROUP_TIMEOUT_SHARE = 1 / 4;

/** The snapshots of locked databases delay the others by at most this long. */
const HEAD_START = seconds(3);

export interface RequestedSnapshots {
  readonly groups: readonly RequestedGroup[];
  /** The PVCs that are in no group. */
  readonly singles: readonly SnapshotRequest[];
}

export interface SnapshotsRequest extends SnapshotScope, Pick<SnapshotWait, 'since' | 'timeout' | 'clock'> {
  readonly wanted: readonly SnapshotRequest[];
  readonly trials: Pick<DriverKnowledge, 'supportsGroups' | 'markGroupsUnsupported' | 'lateContents'>;
  readonly log: Log;
  /** Those whose members are all wanted are requested. */
  readonly possibleGroups: readonly RequestedGroup[];
  readonly databases?: Pick<DatabaseCapture, 'isLocked' | 'unlock'>;
}

/**
 * @returns the snapshots to wait for; and by PVC, why its snapshot request was rejected
 * @throws KubeError if a region is unreachable; code `AlreadyExists` if another capture uses this recovery point name
 */
export async function requestAllSnapshots(
  request: SnapshotsRequest,
  signal: AbortSignal,
): Promise<{ readonly requested: RequestedSnapshots; readonly refused: ReadonlyMap<string, string> }> {
  const { wanted, regions, trials } = request;
  const { source } = regions;
  const due = request.possibleGroups.filter(({ members }) => members.every((one) => wanted.includes(one)));
  const groups = await requestGroupSnapshots(due, source, signal);
  const grouped = new Set(groups.flatMap(({ members }) => members));
  const singles = wanted.filter((item) => !grouped.has(item));
  const refused = await requestSingles(singles, request, signal);
  if (groups.length === 0) return { requested: { groups, singles }, refused };
  const failedGroups = await groupsNotTaken(groups, request, signal);
  if (failedGroups.length === 0) return { requested: { groups, singles }, refused };
  const members = failedGroups.flatMap((group) => group.members);
  for (const { driver } of members) trials.markGroupsUnsupported(source.name, driver);
  await removeGroups(failedGroups, source, trials.lateContents, signal);
  return {
    requested: {
      groups: groups.filter((group) => !failedGroups.includes(group)),
      singles: [...singles, ...members],
    },
    refused: new Map([...refused, ...(await requestSnapshots(members, request, signal))]),
  };
}

/** The snapshot controller limits its request rate, so each other snapshot would prolong a database's pause. */
async function requestSingles(
  singles: readonly SnapshotRequest[],
  request: SnapshotsRequest,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const { clock, databases } = request;
  const locked = singles.filter(({ claim }) => databases?.isLocked(objectKey(claim)));
  const others = singles.filter((single) => !locked.includes(single));
  const refused = await requestSnapshots(locked, request, signal);
  if (locked.length > 0 && others.length > 0) {
    const read = (readSignal: AbortSignal) => readSnapshots(locked, request, readSignal);
    const keys = locked.map(({ claim }) => objectKey(claim));
    const wait = { read, keys, isUrgent: true, since: clock.tick(), timeout: HEAD_START, clock };
    // The caller waits for the rest, and reports their problems.
    const { reached } = await waitForSnapshots({ ...wait, milestone: 'cut' }, signal);
    databases?.unlock('snapshots', (claim) => reached.has(claim));
  }
  return new Map([...refused, ...(await requestSnapshots(others, request, signal))]);
}

async function groupsNotTaken(
  groups: readonly RequestedGroup[],
  { point, regions: { source }, since, timeout, clock, log }: SnapshotsRequest,
  signal: AbortSignal,
): Promise<readonly RequestedGroup[]> {
  const read = (readSignal: AbortSignal) => readGroupSnapshots(groups, source, readSignal);
  const keys = groups.flatMap(({ members }) => members.map(({ claim }) => objectKey(claim)));
  const groupTimeout = millis(timeout * GROUP_TIMEOUT_SHARE);
  const wait = { read, keys, milestone: 'cut', since, timeout: groupTimeout, clock } as const;
  const { problems } = await waitForSnapshots(wait, signal);
  return groups.filter(({ namespace, name, members }) => {
    const problem = members.map(({ claim }) => problems.get(objectKey(claim))).find(Boolean);
    if (problem !== undefined)
      log.warn(
        { point, cluster: source.name, group: `${namespace}/${name}`, problem },
        'a group snapshot was not taken, so its PVCs are snapshotted individually; check that the CSI sidecar has the feature gate CSIVolumeGroupSnapshot',
      );
    return problem !== undefined;
  });
}
