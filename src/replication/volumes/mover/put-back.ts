/** Runs the mover Pod that puts files back into a live volume, on the application's node. The Pod holds the state. */

import { textAt } from '../../../api/fields.ts';
import { objectKey } from '../../../api/object.ts';
import { explainFailure, startOfTask } from '../../../domain/data/mover/pod.ts';
import {
  earlierRepositories,
  otherRepositories,
  REPOSITORIES,
} from '../../../domain/data/mover/repository.ts';
import { isReadWriteMany } from '../../../domain/data/mover/source-node.ts';
import type { Connection, FailureReason } from '../../../domain/data/mover/task.ts';
import { snapshotTimeoutOf } from '../../../domain/data/volumes/snapshots.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { listOf } from '../../../system/kube/requests.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { exists, markRepository, readHealth, repositoriesIn } from '../../points/repositories.ts';
import type { PutBackRequest } from '../../volume-requests.ts';
import { LIVE_LABEL, MOVER_LABEL, type PointOwner, REPOSITORY_ANNOTATION } from '../kinds.ts';
import { volumeOfClaim } from '../persistent-volumes.ts';
import { whyNotStarted } from '../task-pods.ts';
import { type MoverAccess, type MoverDeps, moverAccess } from './access.ts';
import { placementOf } from './backup/placement.ts';
import { connectionFor, followMover } from './credentials.ts';
import { moverId, moverMarks, moverSelector, uniqueName } from './marks.ts';
import { backgroundLimits, runPod, startPod } from './pods.ts';
import { removeMoverObjects, withCleanup } from './remove.ts';
import { currentRepository } from './repository/current-repository.ts';
import { diagnose } from './repository/health.ts';
import { exclusively, lockKey } from './repository/repository-lock.ts';
import { createAlias } from './source-volumes.ts';

/** `creator` stands for the restore, and `copier` for its scenario. */
type Request = PutBackRequest & { readonly mover: MoverDeps } & Record<'creator' | 'copier', PointOwner>;

const RETRIED: readonly FailureReason[] = ['Interrupted', 'Locked', 'Stalled', 'ResticFailed'];

/** It has the form of a repository's name, and is the same for all executions. */
const runKey = ({ claim: { metadata } }: Request): string =>
  `put-back/${metadata.namespace}.${metadata.name}`;

/** The repositories that the task reads. An undo cannot know which ones the attempts of its restore have used. */
async function sourcesOf(request: Request, keeper: string, { keyring }: MoverAccess, signal: AbortSignal) {
  const { mover, creator, operation, restic } = request;
  if (!('undo' in operation.source)) return { source: restic.repository, earlier: [] };
  const all = await repositoriesIn(mover.store, keeper.slice(0, keeper.indexOf('/') + 1), signal);
  const earlier: (readonly [repository: string, use: 'Read', session: string])[] = [];
  for (const one of otherRepositories(keeper, all, keyring.keys))
    if ((await readHealth(mover.store, one, signal, 'step')).isLost !== true)
      earlier.push([one, 'Read', moverId(creator, one)]);
  return { source: keeper, earlier };
}

/** Does the next step. @throws KubeError, StoreError */
export async function putBack(request: Request, signal: AbortSignal): Promise<Observation> {
  const { mover, creator, region, claim, users, restic, volumes, operation } = request;
  const access = await moverAccess(mover, region, volumes, signal);
  if (typeof access === 'string') return { kind: 'blocked', message: access };
  // After a key rotation, nothing is written to the repositories of older points.
  const current = await currentRepository({ ...restic, isNamedAfterPvc: false }, undefined, access, signal);
  const labelSelector = moverSelector(creator, 'staging', runKey(request));
  const [pod] = await listOf(region, PODS, { namespace: MOVER_NAMESPACE, labelSelector }, signal);
  // The key may have been rotated since the Pod got its task. The region must not choose any other repository.
  const noted = pod?.metadata.annotations?.[REPOSITORY_ANNOTATION];
  const keeper = earlierRepositories(current, access.keyring.keys).find((one) => one === noted) ?? current;
  const { source, earlier } = await sourcesOf(request, keeper, access, signal);
  const sessions = [[source, 'Read'] as const, [keeper, 'Add', 'keeper'] as const, ...earlier];
  const task = { startTimeout: snapshotTimeoutOf(volumes), sessions };
  const run = pod && (await followMover(pod, access, task, signal));
  const nodes = users.map((user) => textAt(user, 'spec', 'nodeName'));
  const node = textAt(pod, 'spec', 'nodeName');
  // It would keep the volume from following the application.
  const isInTheWay =
    node !== undefined && nodes.length > 0 && !nodes.includes(node) && !isReadWriteMany(claim);
  if (run?.kind === 'PodRunning' && !isInTheWay)
    return { kind: 'waiting', message: `${objectKey(run.pod)} is copying`, isProgressing: true };
  if ((run?.kind === 'PodStarting' || run?.kind === 'PodOverdue') && !isInTheWay)
    return { kind: 'waiting', message: await whyNotStarted(run.pod, region, signal) };
  await removeMoverObjects(region, labelSelector, signal);
  if (run?.kind !== 'PodEnded') return start(request, current, access, signal);
  const { result } = run;
  if (result.kind === 'Failed') {
    const copy = 'undo' in operation.source ? {} : { copy: operation.source };
    const work = { ...copy, repository: keeper, startedAt: startOfTask(run.pod) ?? mover.clock.now() };
    // The result does not name the damaged one of several repositories.
    const cause = sessions.every(([one]) => one === keeper)
      ? await diagnose(result, work, mover, signal)
      : result;
    const message = explainFailure(cause, region.name);
    return { kind: RETRIED.includes(cause.reason) ? 'blocked' : 'failed', message };
  }
  const hasChanged = result.kind === 'PutBack' && result.hasChanged;
  const message = hasChanged ? 'the replaced files are kept for 30 days' : 'no file differed';
  return { kind: 'done', message };
}

async function start(
  request: Request,
  keeper: string,
  access: MoverAccess,
  signal: AbortSignal,
): Promise<Observation> {
  const { mover, creator, region, claim, users, restic, operation } = request;
  const id = moverId(creator, runKey(request));
  // Two movers would share the work folder, and that of a cancelled restore may still be stopping.
  const others = { namespace: MOVER_NAMESPACE, labelSelector: `${MOVER_LABEL}=${id}` };
  const [other] = await listOf(region, PODS, others, signal);
  if (other !== undefined) return { kind: 'waiting', message: `waiting for ${objectKey(other)} to stop` };
  await markRepository(mover.store, keeper, signal);
  // After a key rotation, no copy may have created it yet.
  if (!(await exists(mover.store, `${REPOSITORIES}${keeper}/config`, signal)))
    return create(request, keeper, access, signal);
  const volume = await volumeOfClaim(claim, region, signal);
  if (volume === undefined) return { kind: 'failed', message: 'its PersistentVolume is gone' };
  const inUse = { claim, volume, users, isQuiesced: false, clone: undefined, lastNode: restic.readOn?.node };
  const placement = await placementOf(inUse, region, () => undefined, signal);
  if (typeof placement === 'string') return { kind: 'failed', message: placement };
  const [name, toKeeper] = [uniqueName(mover, id), await connectionFor(access, keeper, 'Add', signal)];
  // The cleanup of a restore removes the objects with this purpose, however it ends.
  const { labels, annotations: own } = moverMarks(creator, 'staging', request.point, runKey(request));
  const annotations = { ...own, [REPOSITORY_ANNOTATION]: keeper };
  const marks = { labels: { ...labels, [LIVE_LABEL]: 'true' }, annotations };
  await createAlias(volume, { region, name, marks }, mover.clock, signal);
  // SELinux nodes relabel a writable volume, and a container with a random level can only use files without categories.
  const seLinuxLevel = placement.seLinuxLevel ?? 's0';
  const { source, earlier: sessions } = await sourcesOf(request, keeper, access, signal);
  const earlier: Record<string, Connection> = {};
  for (const [one, use, session] of sessions)
    earlier[session] = await connectionFor(access, one, use, signal);
  const job = {
    pod: { ...placement, name, marks, seLinuxLevel, volume: { claim: name, readOnly: false } },
    repository: source,
    operation: { ...operation, kind: 'PutBack' as const, keeper: toKeeper, earlier },
    timeout: snapshotTimeoutOf(request.volumes),
    bytesPerSecond: undefined,
  };
  await startPod(access, job, signal);
  return { kind: 'waiting', message: 'starting a mover Pod' };
}

/**
 * Two concurrent `restic init` would leave two master keys. So this Pod runs with the repository's lock, and has the
 * marks of a copy, so that the first copy after a restart of the operator removes it.
 */
async function create(
  { mover, copier, region, point, volumes }: Request,
  repository: string,
  access: MoverAccess,
  signal: AbortSignal,
): Promise<Observation> {
  const waiting = { kind: 'waiting', message: `creating repository ${repository}` } as const;
  // A first copy creates it too, and may then hold the lock for hours.
  if (mover.slots.isTaken(lockKey(mover, repository))) return waiting;
  const [name, startedAt] = [uniqueName(mover, moverId(copier, repository)), mover.clock.now()];
  const pod = { name, marks: moverMarks(copier, 'backup', point, repository) };
  const job = { pod, repository, operation: { kind: 'Init' } as const, ...backgroundLimits(access, volumes) };
  const selector = moverSelector(copier, 'backup', repository);
  const run = () => withCleanup(access, selector, signal, () => runPod(access, job, {}, signal));
  const result = await exclusively(mover, repository, signal, run);
  if (result.kind !== 'Failed') return waiting;
  const cause = await diagnose(result, { repository, startedAt }, mover, signal);
  return { kind: 'blocked', message: explainFailure(cause, region.name) };
}
