/** Removes the data of deleted recovery points from a scenario's repositories. */
import { between, seconds, toRfc3339 } from '../../../../domain/base/time.ts';
import { explainFailure, podState } from '../../../../domain/data/mover/pod.ts';
import {
  REPOSITORIES,
  REPOSITORY_MARKERS,
  repositoryPrefix,
  snapshotKey,
} from '../../../../domain/data/mover/repository.ts';
import type { UnusedFiles } from '../../../../domain/data/mover/task.ts';
import type { Permit } from '../../../../domain/executions/deletion/may-delete.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import { getOne } from '../../../../system/kube/requests.ts';
import { PODS } from '../../../../system/kube/resource-types.ts';
import type { Store } from '../../../../system/store/store.ts';
import { knownVersions, readHealth, repositoriesIn, snapshotsIn } from '../../../points/repositories.ts';
import { type MaintainContext, orRefusal } from '../../methods/method.ts';
import type { MoverAccess } from '../access.ts';
import { moverId, moverMarks, moverSelector, uniqueName } from '../marks.ts';
import { admitted, backgroundLimits, runPod } from '../pods.ts';
import { withCleanup } from '../remove.ts';
import { diagnose, updateHealth } from './health.ts';
import { giveUpRemoved } from './removed-snapshots.ts';
import { exclusively, lockKey, mayHoldLock, pruneHost } from './repository-lock.ts';

/** The task must fit into a Secret. A later run gets the rest. */
const MAX_SNAPSHOTS = 10_000;
/** After this, a Pod that has not started gives way to a copy. */
const START_GRACE = seconds(20);
/** How often one run deletes files in a full bucket and tries again. */
const MAX_ROUNDS = 4;

/** @returns why some repositories were not pruned. @throws KubeError, StoreError */
export async function pruneRepositories(
  access: MoverAccess,
  context: MaintainContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { mover } = access;
  const problems: string[] = [];
  const prefix = repositoryPrefix(context.creator.owner);
  for (const repository of await repositoriesIn(mover.store, prefix, signal)) {
    const problem = await admitted(access, { kind: 'Upkeep' }, signal, () =>
      exclusively(mover, repository, signal, () =>
        orRefusal(() => pruneOne(repository, access, context, signal)),
      ),
    );
    if (problem !== undefined) problems.push(`repository ${repository}: ${problem}`);
  }
  return problems;
}

async function pruneOne(
  repository: string,
  access: MoverAccess,
  context: MaintainContext,
  signal: AbortSignal,
  round = 0,
): Promise<string | undefined> {
  const { creator, manifest, spec, mayForget, isCheckDue } = context;
  const { mover, region } = access;
  const { damage, repairedAt, bytes } = await readHealth(mover.store, repository, signal);
  if (damage !== undefined) return undefined;
  // A copy may have removed its lock while this region was unreachable.
  if (await mayHoldLock('backup', { creator, repository }, context.region, signal))
    return `an earlier repair still runs in ${context.region.name}, and pruning waits for it`;
  if (!(await giveUpRemoved(mover.store, repository, { repairedAt, now: mover.clock.now() }, signal)))
    return undefined;
  const snapshots = (await snapshotsIn(mover.store, repository, signal)).slice(0, MAX_SNAPSHOTS);
  const asOf = mover.clock.now();
  // Read after the listing, so that it has the point of every listed snapshot that is still needed.
  const verdict = await mayForget(signal);
  if (!verdict.isGranted) return verdict.because;
  const job = {
    pod: {
      name: uniqueName(mover, moverId(creator, repository)),
      marks: moverMarks(creator, 'prune', manifest.name, repository),
      hostname: pruneHost(mover, creator, region),
    },
    repository,
    operation: {
      kind: 'Forget',
      snapshots,
      keep: verdict.subject.except,
      owner: creator.owner.uid,
      asOf,
      measure: bytes === undefined || isCheckDue || round > 0,
    } as const,
    ...backgroundLimits(access, spec.replication.volumes),
  };
  const selector = moverSelector(creator, 'prune', repository);
  const since = mover.clock.tick();
  const guard = async (guarding: AbortSignal): Promise<string | undefined> => {
    if (between(since, mover.clock.tick()) < START_GRACE) return undefined;
    if (!mover.slots.isAwaited(lockKey(mover, repository))) return undefined;
    const pod = await getOne(region, PODS, { namespace: MOVER_NAMESPACE, name: job.pod.name }, guarding);
    const isStarting = pod !== undefined && podState(pod).kind === 'starting';
    return isStarting ? 'it had not started, and a copy was waiting' : undefined;
  };
  const result = await withCleanup(access, selector, signal, () => runPod(access, job, { guard }, signal));
  if (result.kind === 'Failed' && result.unused !== undefined && round < MAX_ROUNDS) {
    // The Pod may have run for long, and a point may have gone missing meanwhile.
    const still = await mayForget(signal);
    if (!still.isGranted) return still.because;
    const unused = still.for(result.unused);
    const obstacle = await makeRoom(mover.store, { repository, before: snapshots }, unused, signal);
    if (obstacle === undefined) return pruneOne(repository, access, context, signal, round + 1);
    return `the bucket is full (${result.detail}), and ${obstacle}. Raise its quota, or delete other objects`;
  }
  const work = { repository, startedAt: asOf };
  if (result.kind === 'Failed')
    return explainFailure(await diagnose(result, work, mover, signal), region.name);
  const measured = { measuredAt: toRfc3339(mover.clock.now()), lostPack: undefined };
  if (result.kind === 'Pruned' && result.bytes !== undefined)
    await updateHealth(mover, repository, { ...measured, bytes: result.bytes }, signal);
  mover.log.info({ repository, ...result }, 'pruned a repository');
  if (result.kind === 'Pruned' && result.remaining === 0)
    await mover.store.remove(`${REPOSITORY_MARKERS}${repository}`, signal);
  return undefined;
}

/**
 * Frees space in a full bucket, where restic cannot write the lock and the index that come before its deletions.
 * Call it with the repository's lock, and prune again afterwards, because the index still lists the deleted packs.
 * @param before the snapshots that existed before the Pod that found the files
 * @returns why this made no room. @throws StoreError
 */
export async function makeRoom(
  store: Store,
  { repository, before }: { readonly repository: string; readonly before: readonly string[] },
  { subject: { snapshots, packs } }: Permit<UnusedFiles>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const folder = `${REPOSITORIES}${repository}/`;
  // In this order, a copy by another operator shows as a lock or as a snapshot.
  const locks = await store.list(`${folder}locks/`, signal);
  const current = await snapshotsIn(store, repository, signal);
  if (locks.length > 0 || current.some((id) => !before.includes(id)))
    return 'another mover is using the repository, so nothing was deleted';
  for (const id of current)
    if (snapshots.some((start) => id.startsWith(start)))
      await store.remove(snapshotKey(repository, id), signal);
  if ((await knownVersions(store, snapshotKey(repository, ''), signal)).some((one) => one.isDeleteMarker))
    return 'it keeps deleted objects as versions, so deleting recovery points frees no space until their locks end and a lifecycle rule expires them';
  for (const start of packs) {
    const [key, other] = await store.list(`${folder}data/${start.slice(0, 2)}/${start}`, signal);
    if (key !== undefined && other === undefined) await store.remove(key, signal);
  }
  return packs.length === 0
    ? 'what is left in this repository is needed, or shares its files with data that is'
    : undefined;
}
