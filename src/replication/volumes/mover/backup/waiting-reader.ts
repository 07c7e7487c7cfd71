/**
 * Waiting movers in the source region. Each has read-only aliases of some volumes, beside the Pods that use them. A
 * planned move has them read ahead while the application still runs.
 */
import { arrayAt, numberAt, textAt } from '../../../../api/fields.ts';
import { isPresent, type KubeObject, objectKey, parseRefKey } from '../../../../api/object.ts';
import type { VolumesSpec } from '../../../../api/v1alpha1/dr-scenario-volumes.ts';
import { between, minutes, seconds } from '../../../../domain/base/time.ts';
import { isCopiedAsBlocks } from '../../../../domain/data/mover/block-copy.ts';
import { isReadAhead, isSmallCopy } from '../../../../domain/data/mover/daily-read.ts';
import { podToFollow } from '../../../../domain/data/mover/source-node.ts';
import { failure, type MoverResult, type MoverTask } from '../../../../domain/data/mover/task.ts';
import {
  NO_TASK,
  type Occasion,
  placementBeside,
  podGroups,
  type ReadVolume,
} from '../../../../domain/data/mover/waiting.ts';
import { podsUsingPvc } from '../../../../domain/data/volumes/pvc-users.ts';
import { snapshotTimeoutOf } from '../../../../domain/data/volumes/snapshots.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import { getOne, listOf, MAX_PARALLEL_REQUESTS } from '../../../../system/kube/requests.ts';
import { PODS, PVCS } from '../../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../../system/request-outcome.ts';
import { orAborted, waitAtMost } from '../../../../system/runtime/deadline.ts';
import { inParallel } from '../../../../system/runtime/parallel.ts';
import type { MoveStart } from '../../../volume-requests.ts';
import type { SurveyedPvc } from '../../choose/facts.ts';
import type { PointOwner } from '../../kinds.ts';
import { volumeOfClaim } from '../../persistent-volumes.ts';
import type { ReadAhead, Reader } from '../../waiting-movers.ts';
import { type MoverAccess, moverAccess } from '../access.ts';
import { followMover } from '../credentials.ts';
import { moverId, moverMarks, moverSelector, repositoryFor, uniqueName } from '../marks.ts';
import {
  bandwidthShare,
  publishProgress,
  REPORT_EVERY,
  startWithTask,
  taskOf,
  type Watching,
} from '../pods.ts';
import { removeMoverObjects } from '../remove.ts';
import { currentRepository, whyNotWritable } from '../repository/current-repository.ts';
import { exclusively } from '../repository/repository-lock.ts';
import { createAlias } from '../source-volumes.ts';
import { type Duty, isNodeClosed, WaitingMover, waitWith } from '../waiting-mover.ts';

interface Place extends Pick<MoverAccess, 'mover' | 'region'> {
  readonly creator: PointOwner;
}

type Source = Pick<SurveyedPvc, 'claim' | 'volume' | 'users'>;

/** A volume that is about to be read without a snapshot. */
interface Candidate extends Source {
  readonly last: ResticCopy | undefined;
  /** A first copy can take hours, and needs a Pod that is not evicted. */
  readonly isFirst: boolean;
  readonly isLocked: boolean;
}

/** Its volumes are attached and mounted on the node already. */
const START_TIMEOUT = seconds(20);

const readersOf = (place: Place): readonly Reader[] =>
  (place.mover.waiting?.of(place) ?? []).filter((entry) => entry.kind === 'Reader');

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
  const wanted = candidates.filter(
    ({ claim, users }) => users.length > 0 && !isCopiedAsBlocks(claim, place.volumes ?? {}),
  );
  endReaders(place, wanted);
  const waiting = place.mover.waiting;
  if (waiting === undefined || wanted.length === 0) return;
  const access = await moverAccess(place.mover, place.region, place.volumes, signal);
  if (typeof access === 'string') return;
  const unserved = wanted.filter((one) => readerFor(one, place) === undefined);
  const volumes = await inParallel(unserved, MAX_PARALLEL_REQUESTS, (one) =>
    asReadVolume(one, occasion, access, signal),
  );
  for (const [first, ...others] of podGroups(volumes.filter((one) => one !== undefined)))
    if (first !== undefined && waiting.hasRoom(place, occasion, access.settings.maxPods))
      waiting.add(place, newReader(first, others, { ...access, creator: place.creator }));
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
  { claim, volume, users, last, isFirst, isLocked }: Candidate,
  occasion: Occasion,
  access: MoverAccess,
  signal: AbortSignal,
): Promise<ReadVolume | undefined> {
  const { user } = podToFollow(claim, users, false);
  if (volume === undefined || isFirst || user === undefined) return undefined;
  if (textAt(user, 'status', 'phase') !== 'Running' || user.metadata.deletionTimestamp !== undefined)
    return undefined;
  const wait = await waitWith(volume, occasion, access, signal);
  if (wait === undefined || (await isNodeClosed(textAt(user, 'spec', 'nodeName'), access, signal)))
    return undefined;
  const mayShare = !isLocked && last?.sample !== undefined && isSmallCopy(last.bytes, last.sample.files);
  return { claim, volume, user, wait, mayShare };
}

function newReader(first: ReadVolume, others: readonly ReadVolume[], access: MoverAccess & Place): Reader {
  const { mover, region, settings, creator } = access;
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
    watch: (onLeave, signal) => {
      for (const user of new Map(volumes.map((one) => [one.user.metadata.uid, one.user])).values()) {
        const onChange = (): void => {
          const pod = informer.get(user.metadata);
          const isLeaving = !isPresent(pod) || !isSame(user, pod);
          if (isLeaving && !reader.isForMove && informer.position() !== undefined) onLeave();
        };
        const only = { namespace, fieldSelector: `metadata.name=${user.metadata.name}` };
        const informer = region.informer(PODS, { ...only, onChange, onList: onChange }, signal);
      }
    },
    isShared: others.length > 0,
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
  readonly repository: string;
  readonly task: MoverTask;
}

/** Like `runPod`. @returns undefined if the reader has ended, so that the copy needs a Pod. @throws KubeError */
export async function runInReader(
  reader: Reader,
  { volume, repository, task, reporting, guard }: Copy,
  access: MoverAccess,
  signal: AbortSignal,
): Promise<MoverResult | undefined> {
  const [{ mover }, { pod, volumes }] = [access, reader];
  reader.lastTaskId += 1;
  const taskId = reader.lastTaskId;
  const volumeIndex = volumes.findIndex((held) => isSame(held.volume, volume));
  const sent = pod.send({ ...task, taskId, volumeIndex }, access);
  if (sent === undefined) return undefined;
  const sessions = [[repository, 'Add', taskId]] as const;
  const following = { startTimeout: START_TIMEOUT, hasTask: true, sessions };
  try {
    for (const since = mover.clock.tick(); ;) {
      await waitAtMost(mover.clock, REPORT_EVERY, sent.answered, signal);
      // Read first, so that the guard is asked after the end of the copy.
      const [{ result }, { hasEnded }] = [sent, pod];
      const objection = await guard?.(signal);
      if (objection !== undefined) return failure('Interrupted', objection);
      // Any application may preempt it, which is no reason for a capture to fail.
      if (result?.kind === 'Failed' && result.reason === 'Interrupted') return undefined;
      if (result !== undefined || hasEnded) return result;
      publishProgress(sent.progress, mover, reporting);
      const age = between(since, mover.clock.tick());
      if (pod.object !== undefined) await followMover(pod.object, access, { ...following, age }, signal);
    }
  } finally {
    mover.transfers.end(reporting.scenario, reporting.transfer);
    // Only deleting the Pod stops a copy.
    if (sent.result === undefined) pod.end();
    else pod.collect(taskId);
  }
}

/** Captures wait for the repository, so a read ends when its move has not asked for this long. */
const ABANDONED = seconds(60);
/** The application has this long to stop. */
const KEEP_READER = minutes(5);
/** Timestamps lag behind the clock, and a write takes time after it has set them. */
const MARGIN = seconds(10);

/**
 * Prepares the final copy of a planned move while the application runs: it starts the readers, and has them read every
 * file of a large volume. If that fails, the final copy does. docs/design/storage-format.md explains why no write is missed.
 * See Mover.startMovers. @throws KubeError, StoreError
 */
export async function startReadersForMove(request: MoveStart & Place, signal: AbortSignal): Promise<boolean> {
  const { region } = request;
  const pods = new Map<string, readonly KubeObject[]>();
  const candidates: Candidate[] = [];
  for (const { claim: key, restic: last } of request.copies) {
    const { namespace = '', name = '' } = parseRefKey(key) ?? {};
    const claim = last && (await getOne(region, PVCS, { namespace, name }, signal));
    if (claim === undefined) continue;
    const neighbours = pods.get(namespace) ?? (await listOf(region, PODS, { namespace }, signal));
    pods.set(namespace, neighbours);
    const volume = await volumeOfClaim(claim, region, signal);
    const users = podsUsingPvc(name, neighbours);
    candidates.push({ claim, volume, users, last, isFirst: false, isLocked: false });
  }
  await keepReaders(candidates, { kind: 'Move' }, request, signal);
  const access = await moverAccess(request.mover, region, request.volumes, signal);
  if (typeof access === 'string' || request.volumes?.mover?.fullReadOnMove === false) return true;
  let isReady = true;
  for (const one of candidates) if (await isReadingAhead(one, request, access, signal)) isReady = false;
  return isReady;
}

/** Starts the read, once for each move. It outlasts this call. */
async function isReadingAhead(
  source: Candidate,
  request: MoveStart & Place,
  access: MoverAccess,
  asking: AbortSignal,
): Promise<boolean> {
  const [{ claim, volume, last }, reader] = [source, readerFor(source, request)];
  if (!reader || !volume || !last || !isReadAhead(last)) return false;
  const [{ excludedPaths: exclude }, { owner }] = [last, request.creator];
  const name = repositoryFor(request.creator, claim, volume);
  const repository = await currentRepository(name, last.repository, access, asking);
  const [{ mover, region, settings }, { clock, slots, log }] = [access, access.mover];
  // A reader that has replaced the first one has no entry, and gets no second attempt.
  if (request.readAhead.has(repository)) {
    const known = reader.ahead.get(repository);
    if (known !== undefined) known.askedAt = clock.tick();
    reader.pod.keepFor(KEEP_READER);
    return known !== undefined && known.isOver !== true;
  }
  const read: ReadAhead = { askedAt: clock.tick() };
  request.readAhead.add(repository);
  reader.ahead.set(repository, read);
  const guard = async (signal: AbortSignal): Promise<string | undefined> => {
    if (between(read.askedAt, clock.tick()) > ABANDONED) return 'its move has stopped';
    const { namespace = '' } = claim.metadata;
    const pods = await outcomeOf(listOf(region, PODS, { namespace }, signal), signal);
    const users = pods.kind === 'done' ? podsUsingPvc(claim.metadata.name, pods.value) : source.users;
    return readerFor({ ...source, users }, request) === reader ? undefined : 'its Pod was replaced';
  };
  const operation = {
    kind: 'Backup' as const,
    point: 'read-ahead',
    owner: owner.uid,
    flush: true,
    exclude,
    endedHosts: [],
  };
  const [timeout, { signal }] = [snapshotTimeoutOf(request.volumes), new AbortController()];
  const job = { repository, operation, timeout, bytesPerSecond: bandwidthShare(access) };
  const transfer = { claim: objectKey(claim), operation: 'Backup', region: region.name } as const;
  const run = async (): Promise<void> => {
    const refusal = await whyNotWritable(repository, mover, signal);
    if (refusal !== undefined) return warn(refusal);
    const [task, reporting] = [await taskOf(access, job, signal), { scenario: owner, transfer }];
    const result = await runInReader(reader, { volume, repository, task, reporting, guard }, access, signal);
    if (result?.kind === 'BackedUp' && result.flushedAt !== undefined)
      read.parent = { snapshot: result.snapshot, rereadSince: result.flushedAt - MARGIN };
    else warn(result?.kind === 'Failed' ? result.detail : 'its mover has ended or is too old');
  };
  const warn = (cause: unknown): void =>
    log.warn({ repository, cause: String(cause) }, 'cannot read ahead of a move, so its downtime is longer');
  void slots
    .run({ key: `ahead ${region.name}`, limit: settings.maxPods }, signal, () =>
      exclusively(mover, repository, signal, run),
    )
    .catch(warn)
    .finally(() => (read.isOver = true));
  return true;
}
