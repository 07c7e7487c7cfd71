/**
 * Prepares the final copy of a planned move while the application runs: it starts the readers, and has them read every
 * file of a large volume. If that fails, the final copy does. docs/design/storage-format.md explains why no write is missed.
 */

import { type KubeObject, objectKey, parseRefKey } from '../../../../api/object.ts';
import { between, minutes, seconds } from '../../../../domain/base/time.ts';
import { isReadAhead } from '../../../../domain/data/mover/daily-read.ts';
import { podsUsingPvc } from '../../../../domain/data/volumes/pvc-users.ts';
import { snapshotTimeoutOf } from '../../../../domain/data/volumes/snapshots.ts';
import { getOne, listOf } from '../../../../system/kube/requests.ts';
import { PODS, PVCS } from '../../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../../system/request-outcome.ts';
import type { MoveStart } from '../../../volume-requests.ts';
import { volumeOfClaim } from '../../persistent-volumes.ts';
import type { ReadAhead } from '../../waiting-movers.ts';
import { type MoverAccess, moverAccess } from '../access.ts';
import { repositoryFor } from '../marks.ts';
import { bandwidthShare, taskOf } from '../pods.ts';
import { currentRepository, whyNotWritable } from '../repository/current-repository.ts';
import { exclusively } from '../repository/repository-lock.ts';
import { type Candidate, keepReaders, type Place, readerFor, runInReader } from './waiting-reader.ts';

/** Captures wait for the repository, so a read ends when its move has not asked for this long. */
const ABANDONED = seconds(60);
/** The application has this long to stop. */
const KEEP_READER = minutes(5);
/** Timestamps lag behind the clock, and a write takes time after it has set them. */
const MARGIN = seconds(10);

/** See Mover.startMovers. @throws KubeError, StoreError */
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
    candidates.push({ claim, volume, users: podsUsingPvc(name, neighbours), last, isLocked: false });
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
  const repository = await currentRepository(
    repositoryFor(request.creator, claim, volume),
    last.repository,
    access,
    asking,
  );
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
    const pods = await outcomeOf(
      listOf(region, PODS, { namespace: claim.metadata.namespace ?? '' }, signal),
      signal,
    );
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
  const task = taskOf(access, { repository, operation, timeout, bytesPerSecond: bandwidthShare(access) });
  const transfer = { claim: objectKey(claim), operation: 'Backup', region: region.name } as const;
  const run = async (): Promise<void> => {
    const refusal = await whyNotWritable(repository, mover, signal);
    if (refusal !== undefined) return warn(refusal);
    const result = await runInReader(
      reader,
      { volume, task, reporting: { scenario: owner, transfer }, guard },
      access,
      signal,
    );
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
