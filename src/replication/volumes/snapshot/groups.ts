/**
 * Snapshots several PVCs at one instant, if the source has a VolumeGroupSnapshotClass and the user's labels select
 * exactly those PVCs. All other PVCs get single snapshots.
 */

import { textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { boundedName } from '../../../api/ownership.ts';
import { alike } from '../../../domain/base/alike.ts';
import { groupLabels } from '../../../domain/data/volumes/snapshots.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import {
  apiVersionFor,
  getOne,
  isServedNow,
  listOf,
  MAX_PARALLEL_REQUESTS,
  patchNamed,
} from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { classesOf } from '../choose/snapshot-class.ts';
import { GROUP, GROUP_CLASS, GROUP_CONTENT, SNAPSHOT, selectorOf, snapshotMetadata } from '../kinds.ts';
import type { DriverKnowledge } from './driver-knowledge.ts';
import { isRefusal, type SnapshotRequest, type SnapshotScope, type TakenSnapshot } from './snapshots.ts';

const NAME_LIMIT = 63;

export interface RequestedGroup {
  readonly namespace: string;
  /** Name of the VolumeGroupSnapshot. */
  readonly name: string;
  readonly members: readonly SnapshotRequest[];
  readonly object: KubeObject;
}

/** A group is deleted as a whole, so it is temporary only if all its members are. */
const areMoverInput = (members: readonly SnapshotRequest[]): boolean =>
  members.every(({ isMoverInput }) => isMoverInput);

/** The members' snapshots do not inherit the labels of their group. */
export function withGroupPurpose(
  taken: Iterable<TakenSnapshot>,
  groups: readonly RequestedGroup[],
): readonly TakenSnapshot[] {
  const inputs = new Set(
    groups.flatMap(({ members }) =>
      areMoverInput(members) ? members.map(({ claim }) => objectKey(claim)) : [],
    ),
  );
  return [...taken].map((one) => (inputs.has(one.claim) ? { ...one, isMoverInput: true } : one));
}

/**
 * Creates a VolumeGroupSnapshot for each possible group. The caller snapshots the remaining PVCs individually.
 * @throws KubeError if a region is unreachable; code `AlreadyExists` if another capture uses this recovery point name
 */
export async function requestGroupSnapshots(
  possible: readonly RequestedGroup[],
  source: Cluster,
  signal: AbortSignal,
): Promise<readonly RequestedGroup[]> {
  const created = await inParallel(possible, MAX_PARALLEL_REQUESTS, async (group) => {
    try {
      await source.create(group.object, signal);
      return [group];
    } catch (error) {
      if (!isRefusal(error)) throw error;
      // The request was forbidden or invalid. Single snapshots are just as good, except that their times differ.
      return [];
    }
  });
  return created.flat();
}

/** Only reads. @throws KubeError */
export async function possibleGroups(
  wanted: readonly SnapshotRequest[],
  context: GroupContext,
  signal: AbortSignal,
): Promise<readonly RequestedGroup[]> {
  const { source, recovery } = context.regions;
  const classes = await listOf(source, GROUP_CLASS, {}, signal);
  if (classes.length === 0) return [];
  // A group member can be restored only in a cluster that serves the group snapshot API.
  if (recovery !== undefined && !(await isServedNow(recovery, GROUP_CONTENT, signal))) return [];
  const candidates = alike(
    wanted.filter(({ driver }) => context.trials.supportsGroups(source.name, driver)),
    ({ claim, driver }) => [claim.metadata.namespace, driver],
  );
  const possible = await inParallel(candidates, MAX_PARALLEL_REQUESTS, (members) =>
    possibleGroup(members, classes, context, signal),
  );
  return possible.filter((group) => group !== undefined);
}

export interface GroupContext extends SnapshotScope {
  readonly trials: Pick<DriverKnowledge, 'supportsGroups'>;
}

async function possibleGroup(
  members: readonly [SnapshotRequest, ...SnapshotRequest[]],
  classes: readonly KubeObject[],
  { point, creator, regions: { source } }: GroupContext,
  signal: AbortSignal,
): Promise<RequestedGroup | undefined> {
  const [first] = members;
  const groupClass = classesOf(first.driver, classes).standard;
  const namespace = first.claim.metadata.namespace;
  if (groupClass === undefined || namespace === undefined || members.length < 2) return undefined;
  const keys = new Set(members.map(({ claim }) => objectKey(claim)));
  // Use the current PVCs, because their labels may have changed since they were selected.
  const pvcs = await listOf(source, PVCS, { namespace }, signal);
  const { current = [], others = [] } = Object.groupBy(pvcs, (pvc) =>
    keys.has(objectKey(pvc)) ? 'current' : 'others',
  );
  const labels = current.length === members.length ? groupLabels(current, others) : undefined;
  const apiVersion = await apiVersionFor(source, GROUP, signal);
  if (labels === undefined || apiVersion === undefined) return undefined;
  const labelSelector = selectorOf(creator, 'point');
  const earlier = await listOf(source, GROUP, { namespace, labelSelector }, signal);
  if (earlier.some((group) => isStuck(group, groupClass))) return undefined;
  const name = boundedName(`${point}-${first.driver}`, NAME_LIMIT);
  const object = {
    apiVersion,
    kind: GROUP.kind,
    metadata: { namespace, name, ...snapshotMetadata(creator, point, areMoverInput(members)) },
    spec: { volumeGroupSnapshotClassName: groupClass, source: { selector: { matchLabels: labels } } },
  };
  return { namespace, name, members, object };
}

/**
 * Whether an earlier group was deleted before it was taken and is stuck terminating. If no sidecar handles groups,
 * their finalizers are never removed, and every new request would leave another one. They disappear once a sidecar
 * handles them, and then groups are requested again.
 */
const isStuck = (group: KubeObject, groupClass: string): boolean =>
  group.metadata.deletionTimestamp !== undefined &&
  textAt(group, 'status', 'creationTime') === undefined &&
  textAt(group, 'spec', 'volumeGroupSnapshotClassName') === groupClass;

/**
 * Returns the members' VolumeSnapshots by PVC. Until they exist, any error of the group is reported for each member.
 * @throws KubeError
 */
export async function readGroupSnapshots(
  groups: readonly RequestedGroup[],
  source: Cluster,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, KubeObject>> {
  const snapshots = new Map<string, KubeObject>();
  await inParallel(groups, MAX_PARALLEL_REQUESTS, async ({ namespace, name, members }) => {
    const ours = await membersOf({ namespace, name }, source, signal);
    const group = ours.length === 0 ? await getOne(source, GROUP, { namespace, name }, signal) : undefined;
    const message = textAt(group, 'status', 'error', 'message');
    const failed = group && message !== undefined ? { ...group, status: { error: { message } } } : undefined;
    for (const { claim } of members) {
      const isOfPvc = (object: KubeObject): boolean =>
        textAt(object, 'spec', 'source', 'persistentVolumeClaimName') === claim.metadata.name;
      const snapshot = failed ?? ours.find(isOfPvc);
      if (snapshot !== undefined) snapshots.set(objectKey(claim), snapshot);
    }
  });
  return snapshots;
}

/** Lists the VolumeSnapshots that the controller has created for a VolumeGroupSnapshot. @throws KubeError */
export async function membersOf(
  { namespace, name }: { readonly namespace: string; readonly name: string },
  source: Cluster,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const all = await listOf(source, SNAPSHOT, { namespace }, signal);
  return all.filter((object) => textAt(object, 'status', 'volumeGroupSnapshotName') === name);
}

/** Labels the VolumeGroupSnapshotContents as ours and sets their policy to Retain. @throws KubeError */
export async function protectGroups(
  groups: readonly RequestedGroup[],
  { point, creator, regions: { source } }: SnapshotScope,
  signal: AbortSignal,
): Promise<void> {
  await inParallel(groups, MAX_PARALLEL_REQUESTS, async ({ namespace, name, members }) => {
    const metadata = snapshotMetadata(creator, point, areMoverInput(members));
    const patch = { metadata, spec: { deletionPolicy: 'Retain' } };
    const group = await getOne(source, GROUP, { namespace, name }, signal);
    const content = textAt(group, 'status', 'boundVolumeGroupSnapshotContentName');
    if (content !== undefined) await patchNamed(source, GROUP_CONTENT, { name: content }, patch, signal);
  });
}
