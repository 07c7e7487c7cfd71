/** Waiting movers in the source region. Each has read-only aliases of some volumes, beside the Pods that use them. */

import { arrayAt, numberAt, textAt } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import type { VolumesSpec } from '../../../../api/v1alpha1/dr-scenario-volumes.ts';
import { seconds } from '../../../../domain/base/time.ts';
import { isCopiedAsBlocks } from '../../../../domain/data/mover/block-copy.ts';
import { isSmallCopy } from '../../../../domain/data/mover/daily-read.ts';
import { podToFollow } from '../../../../domain/data/mover/source-node.ts';
import { failure, type MoverResult, type MoverTask } from '../../../../domain/data/mover/task.ts';
import {
  longestWait,
  NO_TASK,
  type Occasion,
  placementBeside,
  podGroups,
  type ReadVolume,
} from '../../../../domain/data/mover/waiting.ts';
import { podsUsingPvc } from '../../../../domain/data/volumes/pvc-users.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../../system/kube/cluster.ts';
import { listOf, MAX_PARALLEL_REQUESTS } from '../../../../system/kube/requests.ts';
import { PODS, PVCS } from '../../../../system/kube/resource-types.ts';
import { orAborted, waitAtMost } from '../../../../system/runtime/deadline.ts';
import { inParallel } from '../../../../system/runtime/parallel.ts';
import type { PointOwner } from '../../kinds.ts';
import type { Reader } from '../../waiting-movers.ts';
import { type MoverAccess, type MoverDeps, moverAccess } from '../access.ts';
import { moverId, moverMarks, moverSelector, uniqueName } from '../marks.ts';
import { publishProgress, REPORT_EVERY, startWithTask, type Watching } from '../pods.ts';
import { removeMoverObjects } from '../remove.ts';
import { createAlias } from '../source-volumes.ts';
import { type Duty, isNodeClosed, WaitingMover, waitWith } from '../waiting-mover.ts';

export interface Place {
  readonly mover: MoverDeps | undefined;
  readonly region: Cluster;
  readonly creator: PointOwner;
}

interface Source {
  readonly claim: KubeObject;
  readonly volume: KubeObject | undefined;
  readonly users: readonly KubeObject[];
}

/** A volume that is about to be read without a snapshot. */
export interface Candidate extends Source {
  /** A first copy can take hours, and needs a Pod that is not evicted. */
  readonly last: ResticCopy | undefined;
  readonly isLocked: boolean;
}

/** Its volumes are attached and mounted on the node already. */
const START_TIMEOUT = seconds(20);

const readersOf = (place: Place): readonly Reader[] =>
  (place.mover?.waiting?.of(place) ?? []).filter((entry) => entry.kind === 'Reader');

const isSame = (a: KubeObject, b: KubeObject | undefined): boolean => a.metadata.uid === b?.metadata.uid;

/** A restarted container mounts its volumes again, and may then see another disk than the reader. */
const restartsOf = (pod: KubeObject): string =>
  arrayAt(pod, 'status', 'containerStatuses')
    .map((status) => numberAt(status, 'restartCount'))
    .join();

/** Once the Pod that it started beside is gone, the volume may be needed elsewhere, or have changed there. */
const isBeside = ({ isForMove }: Reader, { user }: ReadVolume, users: readonly KubeObject[]): boolean =>
  users.length === 0
    ? isForMove
    : users.some((one) => isSame(user, one) && restartsOf(user) === restartsOf(one));

const serves = (reader: Reader, held: ReadVolume, { volume, users }: Source): boolean =>
  isSame(held.volume, volume) && isBeside(reader, held, users);

export const readerFor = (source: Source, place: Place): Reader | undefined =>
  readersOf(place).find((reader) => reader.volumes.some((held) => serves(reader, held, source)));

/** Ends those that have any other volume. */
export function endReaders(place: Place, except: readonly Source[] = []): void {
  for (const reader of readersOf(place))
    if (!reader.volumes.every((held) => except.some((one) => serves(reader, held, one)))) reader.pod.end();
}

/** Leaves the scenario with running readers for those candidates that may have one. @throws KubeError, StoreError */
export async function keepReaders(
  candidates: readonly Candidate[],
  occasion: Occasion,
  place: Place & { readonly volumes: VolumesSpec | undefined },
  signal: AbortSignal,
): Promise<void> {
  const wanted =
    longestWait(occasion) === undefined
      ? []
      : candidates.filter(
          ({ claim, users }) => users.length > 0 && !isCopiedAsBlocks(claim, place.volumes ?? {}),
        );
  endReaders(place, wanted);
  const waiting = place.mover?.waiting;
  if (waiting === undefined || wanted.length === 0) return;
  const access = await moverAccess(place.mover, place.region, place.volumes, signal);
  if (typeof access === 'string') return;
  const unserved = wanted.filter((one) => readerFor(one, place) === undefined);
  const volumes = await inParallel(unserved, MAX_PARALLEL_REQUESTS, (one) =>
    asReadVolume(one, occasion, access, signal),
  );
  for (const [first, ...others] of podGroups(volumes.filter((one) => one !== undefined)))
    if (first !== undefined && waiting.hasRoom(place, occasion, access.settings.maxPods))
      waiting.add(place, newReader(first, others, access, place.creator));
  await orAborted(Promise.all(readersOf(place).map(({ pod }) => pod.started)), signal);
  for (const reader of readersOf(place)) {
    const [first] = reader.volumes;
    const isNew = volumes.includes(first);
    const wait = first && (isNew ? first.wait : await waitWith(first.volume, occasion, access, signal));
    const isForMove = occasion.kind === 'Move';
    if (wait === undefined) reader.pod.end();
    // A capture prolongs the wait only with a task, because it may be cancelled before it sends one.
    else if (isForMove || reader.isForMove) reader.pod.keepFor(wait);
    reader.isForMove = isForMove;
  }
}

async function asReadVolume(
  { claim, volume, users, last, isLocked }: Candidate,
  occasion: Occasion,
  access: MoverAccess,
  signal: AbortSignal,
): Promise<ReadVolume | undefined> {
  const { user } = podToFollow(claim, users, false);
  if (volume === undefined || last === undefined || user === undefined) return undefined;
  if (textAt(user, 'status', 'phase') !== 'Running' || user.metadata.deletionTimestamp !== undefined)
    return undefined;
  const wait = await waitWith(volume, occasion, access, signal);
  if (wait === undefined || (await isNodeClosed(textAt(user, 'spec', 'nodeName'), access, signal)))
    return undefined;
  const mayShare = !isLocked && last.sample !== undefined && isSmallCopy(last.bytes, last.sample.files);
  return { claim, volume, user, wait, mayShare };
}

function newReader(
  first: ReadVolume,
  others: readonly ReadVolume[],
  access: MoverAccess,
  creator: PointOwner,
): Reader {
  const { mover, region, settings } = access;
  const { namespace = '' } = first.claim.metadata;
  const volumes = [first, ...others];
  const id = uniqueName(mover, `reader-${namespace}`);
  const [name, marks] = [moverId(creator, id), moverMarks(creator, 'reader', 'any', id)];
  const aliasName = (index: number): string => `${name}-${index}`;
  const duty: Duty = {
    startTimeout: START_TIMEOUT,
    start: async (signal) => {
      for (const [index, { volume }] of volumes.entries())
        await createAlias(volume, { region, name: aliasName(index), marks }, mover.clock, signal);
      const pod = {
        name,
        marks,
        ...placementBeside(first),
        volume: { claim: aliasName(0), readOnly: true, isSourceReadOnly: true },
        moreClaims: others.map((_, index) => aliasName(index + 1)),
        waiting: settings.waiting,
      };
      return startWithTask(access, pod, NO_TASK, signal);
    },
    isIrreplaceable: () => reader.isForMove && reader.ahead.size > 0,
    isInTheWay: async (signal) => {
      const pods = await listOf(region, PODS, { namespace }, signal);
      if (volumes.some((held) => !isBeside(reader, held, podsUsingPvc(held.claim.metadata.name, pods))))
        return true;
      // Otherwise a PVC cannot go before its Pod.
      if (!reader.isForMove) return false;
      const claims = await listOf(region, PVCS, { namespace }, signal);
      return volumes.some(({ claim }) => !claims.some((one) => isSame(claim, one)));
    },
    // An interrupted copy harms nothing.
    remove: (_mayBeWorking, signal) =>
      removeMoverObjects(region, moverSelector(creator, 'reader', id), signal),
  };
  const reader: Reader = {
    kind: 'Reader',
    pod: new WaitingMover(access, duty, first.wait),
    volumes,
    isForMove: false,
    lastTaskId: 0,
    decoded: new Map(),
    confirmed: new Set(),
    ahead: new Map(),
  };
  return reader;
}

interface Copy extends Required<Pick<Watching, 'guard' | 'reporting'>> {
  readonly volume: KubeObject;
  readonly task: MoverTask;
}

/** Like `runPod`. @returns undefined if the reader has ended, so that the copy needs a Pod. @throws KubeError */
export async function runInReader(
  reader: Reader,
  { volume, task, reporting, guard }: Copy,
  access: MoverAccess,
  signal: AbortSignal,
): Promise<MoverResult | undefined> {
  const [{ mover }, { pod, volumes }] = [access, reader];
  reader.lastTaskId += 1;
  const taskId = reader.lastTaskId;
  const sent = pod.send(
    { ...task, taskId, volumeIndex: volumes.findIndex((held) => isSame(held.volume, volume)) },
    access,
  );
  if (sent === undefined) return undefined;
  try {
    for (;;) {
      await waitAtMost(mover.clock, REPORT_EVERY, sent.answered, signal);
      // Read first, so that the guard is asked after the end of the copy.
      const [{ result }, { hasEnded }] = [sent, pod];
      const objection = await guard?.(signal);
      if (objection !== undefined) return failure('Interrupted', objection);
      // Any application may preempt it, which is no reason for a capture to fail.
      if (result?.kind === 'Failed' && result.reason === 'Interrupted') return undefined;
      if (result !== undefined || hasEnded) return result;
      publishProgress(sent.progress, mover, reporting);
    }
  } finally {
    mover.transfers.end(reporting.scenario, reporting.transfer);
    // Only deleting the Pod stops a copy.
    if (sent.result === undefined) pod.end();
    else pod.collect(taskId);
  }
}
