/**
 * Looks after the volumes that were set aside. If the store has lost the data of one, it is uploaded again, so that a
 * Restore works in any region. They are deleted once every loss is confirmed, and a successor or the store has data.
 */

import type { KubeObject } from '../../../../api/object.ts';
import { truncate } from '../../../../api/truncate.ts';
import type { SetAsideVolume } from '../../../../api/v1alpha1/dr-scenario-volumes.ts';
import { explainFailure } from '../../../../domain/data/mover/pod.ts';
import { snapshotKey, snapshotsOf } from '../../../../domain/data/mover/repository.ts';
import { heldContent } from '../../../../domain/data/mover/set-aside.ts';
import { type BackupOperation, type MoverResult } from '../../../../domain/data/mover/task.ts';
import { evidenceOf, namesOfContent } from '../../../../domain/data/mover/volume-evidence.ts';
import { keptPoints } from '../../../../domain/data/points/last-good-data.ts';
import { tolerationsFor } from '../../../../domain/data/volumes/scheduling.ts';
import { mayDelete } from '../../../../domain/executions/deletion/may-delete.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import { getOne, listOf, patchOne, removeOne } from '../../../../system/kube/requests.ts';
import { NODES, PODS, PVCS } from '../../../../system/kube/resource-types.ts';
import { publishedPoint } from '../../../points/points.ts';
import { readHealth, snapshotsIn } from '../../../points/repositories.ts';
import type { Tending } from '../../../volume-requests.ts';
import { ASIDE_LABEL, hasVolume, selectorOf } from '../../kinds.ts';
import { orRefusal } from '../../methods/method.ts';
import { volumeOfClaim } from '../../persistent-volumes.ts';
import { type MoverAccess, moverAccess, settingsIn } from '../access.ts';
import { removeStaging } from '../cleanup.ts';
import { asideOwner, moverMarks, moverSelector } from '../marks.ts';
import { backgroundLimits, runPod } from '../pods.ts';
import { withCleanup } from '../remove.ts';
import { whyNotWritable } from '../repository/current-repository.ts';
import { withHealing } from '../repository/removed-snapshots.ts';
import { abandonedLocks, exclusively, pruneHost } from '../repository/repository-lock.ts';
import { selectorFor } from './set-aside.ts';
import { handOversIn, stagedClaims } from './staging.ts';
import type { Staging } from './staging-request.ts';
import { serverFoldersOf } from './start-fill.ts';

type Context = Tending & Pick<Staging, 'mover' | 'creator'>;

/** The copy in a recovery point that has the same data as a volume. */
interface Origin {
  readonly point: string;
  readonly claim: string;
  readonly restic: ResticCopy;
}

/** `LOST/NEW`: the lost snapshot, and the one that was uploaded in its place. */
const UPLOADED_ANNOTATION = 'antipode.dev/uploaded-as';
const MESSAGE_LIMIT = 500;

/** @returns the volumes that remain. @throws KubeError, StoreError */
export async function tendSetAside(context: Context, signal: AbortSignal): Promise<SetAsideVolume[]> {
  const { region, creator, guard } = context;
  if ((await settingsIn(region, signal)) === undefined) return [];
  const selector = `${selectorOf(creator, 'staging')},${ASIDE_LABEL}`;
  const found = await Promise.all([
    stagedClaims(region, selector, signal),
    handOversIn(region, selector, signal),
  ]);
  const remaining: SetAsideVolume[] = [];
  for (const journal of found.flat()) {
    // A recreated scenario may not know the loss for which its predecessor kept the volume.
    const isOwn = journal.metadata.labels?.[ASIDE_LABEL] === asideOwner(creator);
    const isReleased =
      isOwn &&
      mayDelete(journal, { kind: 'Superseded', guard }).isGranted &&
      (await context.isGuardCurrent());
    // A move that failed may have set it aside, and its successor may need its storage.
    const kept = isReleased && context.hasSuccessors ? undefined : await keep(journal, context, signal);
    if (kept === undefined || (isReleased && kept.state === 'InStore' && !(await isFilling(context, signal))))
      await removeStaging(region, selectorFor(journal, context), signal);
    else remaining.push(kept);
  }
  return remaining;
}

/** Whether a successor has its storage, but not its data yet. */
async function isFilling({ region, creator }: Context, signal: AbortSignal): Promise<boolean> {
  const usual = await stagedClaims(region, `${selectorOf(creator, 'staging')},!${ASIDE_LABEL}`, signal);
  return usual.some((staged) => hasVolume(staged) && heldContent(staged) === undefined);
}

async function keep(journal: KubeObject, context: Context, signal: AbortSignal): Promise<SetAsideVolume> {
  const { region, mover, mayUpload } = context;
  const { name, annotations = {} } = journal.metadata;
  const volume = journal.kind === PVCS.kind ? `PVC ${MOVER_NAMESPACE}/${name}` : `PersistentVolume ${name}`;
  const origin = await originOf(journal, context, signal);
  const entry = { region: region.name, volume, claim: origin?.claim, point: origin?.point };
  if (origin === undefined) return { ...entry, state: 'OnlyCopy' };
  const onlyCopy = (why: string): SetAsideVolume => ({
    ...entry,
    state: 'OnlyCopy',
    message: truncate(why, MESSAGE_LIMIT),
  });
  const { repository, snapshot, blocks } = origin.restic;
  const { damage, isLost } = await readHealth(mover.store, repository, signal);
  const stored = await snapshotsIn(mover.store, repository, signal);
  const isStored =
    snapshotsOf(origin.restic).every((id) => stored.includes(id)) ||
    stored.some((id) => annotations[UPLOADED_ANNOTATION] === `${snapshot}/${id}`);
  if (damage === undefined && isStored) return { ...entry, state: 'InStore' };
  const fingerprint = evidenceOf(journal, mover.clock.now()).equal?.fingerprint;
  if (isLost === true) return onlyCopy('its repository can no longer be opened');
  if (blocks !== undefined) return onlyCopy('it is a block copy');
  if (fingerprint === undefined) return onlyCopy('it has no fingerprint to check its files against');
  if (!mayUpload) return { ...entry, state: 'Uploading' };
  const problem = await orRefusal(() => upload({ ...origin, staged: journal, fingerprint }, context, signal));
  return problem === undefined ? { ...entry, state: 'InStore' } : onlyCopy(problem);
}

async function originOf(
  journal: KubeObject,
  { mover, guard }: Context,
  signal: AbortSignal,
): Promise<Origin | undefined> {
  const filledFrom = evidenceOf(journal, mover.clock.now()).equal?.point;
  const content = heldContent(journal) ?? '';
  for (const point of new Set(keptPoints(guard).concat(filledFrom ?? []))) {
    const published = await publishedPoint(mover.store, point, signal);
    for (const { claim, restic } of published?.manifest.volumes ?? [])
      if (restic !== undefined && namesOfContent(restic).includes(content)) return { point, claim, restic };
  }
  return undefined;
}

interface Upload extends Origin {
  readonly staged: KubeObject;
  readonly fingerprint: string;
}

/** @returns why it failed */
async function upload(request: Upload, context: Context, signal: AbortSignal): Promise<string | undefined> {
  const { mover, creator, region, volumes } = context;
  const { repository, snapshot } = request.restic;
  const access = await moverAccess(mover, region, volumes, signal);
  if (typeof access === 'string') return access;
  const leftOver = await getOne(region, PODS, request.staged.metadata, signal);
  if (leftOver !== undefined) {
    await removeOne(region, leftOver, signal);
    return 'an earlier mover Pod still has it. It is retried';
  }
  const selector = moverSelector(creator, 'prune', repository);
  const copy = (integrity: BackupOperation['integrity']) =>
    withCleanup(access, selector, signal, () => runUpload(request, integrity, access, context, signal));
  const write = async () =>
    (await whyNotWritable(repository, mover, signal)) ?? withHealing(mover, repository, signal, copy);
  const result = await exclusively(mover, repository, signal, write);
  if (typeof result === 'string') return result;
  const discard = (id: string): Promise<unknown> => mover.store.remove(snapshotKey(repository, id), signal);
  for (const id of 'discard' in result ? (result.discard ?? []) : []) await discard(id);
  if (result.kind === 'Failed') return explainFailure(result, region.name);
  if (result.kind !== 'BackedUp') return 'its files have changed since it was filled';
  const annotations = { [UPLOADED_ANNOTATION]: `${snapshot}/${result.snapshot}` };
  await patchOne(region, request.staged, { metadata: { annotations } }, signal);
  return undefined;
}

/** The Pod is marked as a prune, because a repair takes the same locks. Its name makes a hand-over wait for it. */
async function runUpload(
  { staged, fingerprint, point, claim, restic: { repository, snapshot } }: Upload,
  integrity: BackupOperation['integrity'],
  access: MoverAccess,
  context: Context,
  signal: AbortSignal,
): Promise<MoverResult> {
  const { mover, creator, region, volumes } = context;
  const { name } = staged.metadata;
  const volume = await volumeOfClaim(staged, region, signal);
  const pod = {
    name,
    marks: moverMarks(creator, 'prune', point, repository),
    hostname: pruneHost(mover, creator, region),
    volume: { claim: name, readOnly: true },
    scheduling: { tolerations: volume && tolerationsFor(volume, await listOf(region, NODES, {}, signal)) },
  };
  const operation: BackupOperation = {
    kind: 'Backup',
    integrity,
    point,
    owner: creator.owner.uid,
    exclude: await serverFoldersOf(staged, context, signal),
    ...(await abandonedLocks(mover, { creator, repository }, { reachable: [region] }, signal)),
    replaces: { snapshot, fingerprint },
  };
  const job = { pod, repository, operation, ...backgroundLimits(access, volumes) };
  const transfer = { claim, operation: 'Backup', region: region.name } as const;
  return runPod(access, job, { reporting: { scenario: creator.owner, transfer } }, signal);
}
