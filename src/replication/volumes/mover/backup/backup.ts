/** Copies one PVC into its repository with a mover Pod in the source region. */

import { isDeepStrictEqual } from 'node:util';
import { textAt } from '../../../../api/fields.ts';
import { objectKey } from '../../../../api/object.ts';
import { isWithin } from '../../../../domain/base/paths.ts';
import { between, fromRfc3339, type Instant, minutes, toRfc3339 } from '../../../../domain/base/time.ts';
import { withOverlay } from '../../../../domain/data/databases/online-backup.ts';
import { trackingPeriodOf, wasNeverCompared } from '../../../../domain/data/mover/block-copy.ts';
import { afterSweep, dueSweep } from '../../../../domain/data/mover/daily-read.ts';
import { explainFailure, type PodRequest } from '../../../../domain/data/mover/pod.ts';
import { keyOfRepository, snapshotKey, snapshotsOf } from '../../../../domain/data/mover/repository.ts';
import type { SecondCopy } from '../../../../domain/data/mover/repository-health.ts';
import { isReadWriteMany, isUnpinnedHostPath } from '../../../../domain/data/mover/source-node.ts';
import type {
  BackupOperation,
  MoverFailure,
  MoverResult,
  MoverTask,
  SqliteOutcome,
} from '../../../../domain/data/mover/task.ts';
import { contentIdOf } from '../../../../domain/data/mover/volume-evidence.ts';
import { firstSnapshotTimeoutOf } from '../../../../domain/data/volumes/snapshots.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import type { OnlinePart } from '../../../databases/online-backup.ts';
import { markRepository } from '../../../points/repositories.ts';
import type { CopyContext } from '../../methods/method.ts';
import type { MoverAccess } from '../access.ts';
import { cloneName, moverId, moverMarks, moverSelector, uniqueName } from '../marks.ts';
import { type Reporting, runPod, taskOf } from '../pods.ts';
import { withCleanup } from '../remove.ts';
import { readBackIfDue } from '../repository/check.ts';
import { whyNotWritable } from '../repository/current-repository.ts';
import { isDamage } from '../repository/health.ts';
import { withHealing } from '../repository/removed-snapshots.ts';
import { abandonedLocks, exclusively, repairHost } from '../repository/repository-lock.ts';
import { retagSnapshot, type Survey, surveyRepository } from '../repository/survey.ts';
import {
  createAlias,
  createClone,
  isCloning,
  whyNotCloneable,
  whyNotTheClone,
  whyViewIsOrphaned,
} from '../source-volumes.ts';
import { type BlockPlan, blockOperation, planBlocks, recordBlocks } from './block-backup.ts';
import { type Placement, placementOf, type VolumeInUse } from './placement.ts';
import { readerFor, runInReader } from './waiting-reader.ts';

export interface EarlierCopy {
  readonly restic: ResticCopy;
  readonly instant: Instant;
}

export interface BackupRequest extends OnlinePart, VolumeInUse {
  readonly repository: string;
  readonly exclude: readonly string[];
  readonly isBlockCopy: boolean;
  /** The previous copy of the same kind. */
  readonly parent: EarlierCopy | undefined;
  /** Neither timestamps nor tracking are trusted. */
  readonly isFullRead: boolean;
  /** If nothing has changed, the parent's snapshot may serve again. */
  readonly mayReuse?: boolean;
  readonly bytesPerSecond: number | undefined;
  /** Unless it is `Present`, the data that is read may be the last good copy. */
  readonly secondCopy: SecondCopy;
  /** Called if the copy fails because it has found its repository damaged. */
  readonly onDamage?: (detail: string) => void;
}

type BackupContext = Omit<CopyContext, 'online'>;

export interface Backup {
  readonly restic: ResticCopy;
  /** A Pod used the PVC at the start, or began to while the volume itself was read. */
  readonly wasInUse: boolean;
  readonly sqlite?: SqliteOutcome | undefined;
}

/** The kernel updates the mtime of a mapped file again after writeback (30 s); the rest allows for clock skew. */
const MMAP_WINDOW = minutes(2);
/** Retention keeps the point that made a snapshot for as long as the newest point uses it. */
const REUSE_FOR = minutes(60);
/** With fewer files, a whole copy takes about as long as starting restic for an overlay of busy folders. */
const BUSY = { minFiles: 20_000, share: 1 / 20 };

/** @returns the copy, or the cause and the fix. @throws KubeError, StoreError */
export function backUp(
  request: BackupRequest,
  access: MoverAccess,
  context: BackupContext,
  signal: AbortSignal,
): Promise<Backup | string> {
  const { mover, region, keyring } = access;
  const { repository, parent, volume, overlay } = request;
  const base = request.logged?.base;
  const selector = moverSelector(context.creator, 'backup', repository);
  return exclusively(mover, repository, signal, async () => {
    if (base !== undefined && base.repository !== repository) return 'its base is in another repository';
    const refusal = await whyNotWritable(repository, mover, signal);
    if (refusal !== undefined) return refusal;
    let wasInUse = request.users.length > 0;
    const onUse = (): string | undefined => {
      wasInUse = true;
      // The mover would keep any other volume from the Pod's node, and a planned move must lose nothing.
      return isReadWriteMany(request.claim) && context.regions.isSourceFenced !== true
        ? undefined
        : 'a Pod began to use the PVC';
    };
    const placement = await placementOf(request, region, onUse, signal);
    if (typeof placement === 'string') return placement;
    const node = isUnpinnedHostPath(volume) ? textAt(placement.scheduling, 'nodeName') : undefined;
    await markRepository(mover.store, repository, signal);
    const plan = request.isBlockCopy ? await planBlocks(request, access, signal) : undefined;
    const [startedAt, since] = [mover.clock.now(), mover.clock.tick()];
    const waiting = readerFor(request, { ...access, creator: context.creator });
    const survey: Survey =
      overlay === undefined && parent !== undefined
        ? await surveyRepository({ repository, last: parent.restic, waiting }, access, signal)
        : {};
    const tagging = { ...survey, store: mover.store, point: context.point };
    const { busy, retagged } = await planBusy(request, tagging, startedAt, signal);
    const kept = retagged?.id;
    const prepared = { ...request, ...survey, busy, kept, startedAt, plan, placement, access, context };
    const copy = async (wanted?: BackupOperation['integrity']) => {
      const integrity = wanted === 'Check' && survey.state !== undefined ? undefined : wanted;
      const attempt = { ...prepared, integrity };
      return (
        (await runIfWaiting(attempt, signal)) ??
        withCleanup(access, selector, signal, () => run(attempt, signal))
      );
    };
    const result = await withHealing(mover, repository, signal, copy, overlay === undefined);
    const isKept = typeof result === 'object' && result.kind === 'BackedUp' && result.snapshot === kept;
    if (isKept) await retagged?.save();
    if (typeof result === 'string') return result;
    // Deleting its file is all that `restic forget` does, and needs no exclusive lock this way.
    for (const snapshot of 'discard' in result ? (result.discard ?? []) : [])
      await mover.store.remove(snapshotKey(repository, snapshot), signal);
    const explain = (problem: MoverFailure): string => {
      if (isDamage(problem)) request.onDamage?.(problem.detail);
      return explainFailure(problem, region.name);
    };
    if (result.kind === 'Failed') return explain(result);
    if (result.kind !== 'BackedUp') return `the mover answered ${result.kind} to a backup`;
    const { snapshot, root, bytes, bytesUploaded } = result;
    const millis = Math.round(between(since, mover.clock.tick()));
    if (overlay !== undefined) return { restic: withOverlay(overlay, result, millis), wasInUse };
    // The copy may have created the repository, which gets its cheap key before the first download.
    if (parent === undefined) await surveyRepository({ repository }, access, signal);
    const isReused = snapshot === parent?.restic.snapshot;
    const copied = {
      ...request,
      isReused,
      isFromSnapshot: request.clone !== undefined,
      volume: volume.metadata.uid,
      bytes: base?.bytes ?? bytes,
      wasRepaired: result.wasRepaired === true,
    };
    const damage = await readBackIfDue(copied, access, context, signal);
    if (damage !== undefined) return explain(damage);
    if (base !== undefined) {
      const own = await retagSnapshot(base, tagging, signal);
      if (own === undefined) return 'the snapshot of its base cannot be read';
      await own.save();
      const replay = base.replay && { ...base.replay, bytes: request.logged?.bytes ?? 0 };
      // It keeps the duration of its base, because the schedule must leave time for a new one.
      const changed = { snapshot: own.id, sameAs: contentIdOf(base), replay, bytesUploaded };
      return { restic: { ...base, ...changed }, wasInUse };
    }
    const period = plan && trackingPeriodOf(context.spec.replication.volumes);
    const { fullRead, ...pass } =
      result.wasFullRead || parent === undefined || wasNeverCompared(parent.restic.blocks)
        ? { fullReadAt: toRfc3339(startedAt), fullRead: { millis, bytes } }
        : {
            ...afterSweep(parent.restic, result.sweptTo, startedAt, period),
            fullRead: parent.restic.fullRead,
          };
    const isSame =
      result.isUnchanged === true &&
      (parent === undefined || snapshotsOf(parent.restic).length === 1) &&
      isDeepStrictEqual(root, parent?.restic.root);
    if (isReused && survey.state !== undefined) waiting?.confirmed.add(survey.state);
    const { digest } = result;
    const earlier = result.overlay && (isKept || isReused) ? parent?.restic : undefined;
    const at = earlier?.origin?.at ?? toRfc3339(startedAt);
    const origin = isReused
      ? parent.restic.origin
      : digest !== undefined && { digest, point: context.point, at };
    // Any copy may be a whole one, so the schedule must leave time for that.
    const took = Math.max(millis, earlier?.millis ?? 0);
    const restic = {
      repository,
      snapshot,
      ...(result.overlay && { overlay: result.overlay }),
      ...(result.unloggedDigest && { replay: { digest: result.unloggedDigest, since: startedAt, bytes: 0 } }),
      ...(origin && { origin }),
      ...(isSame && parent && { sameAs: contentIdOf(parent.restic) }),
      key: keyOfRepository(repository, keyring).id,
      ...(plan === undefined
        ? { root }
        : { blocks: await recordBlocks(plan, { result, pass, startedAt }, request, mover, signal) }),
      ...(parent !== undefined && !request.isFullRead && result.wasRepaired !== true && { millis: took }),
      bytes,
      bytesUploaded,
      ...(result.sample && { sample: result.sample }),
      ...pass,
      ...(fullRead && { fullRead }),
      ...(request.exclude.length > 0 && { excludedPaths: [...request.exclude] }),
      ...(node !== undefined && { readOn: { volume: volume.metadata.uid ?? '', node } }),
    };
    return { restic, wasInUse, sqlite: result.sqlite };
  });
}

interface Attempt extends BackupRequest, Pick<BackupOperation, 'integrity' | 'busy'>, Survey {
  readonly kept?: string | undefined;
  readonly startedAt: Instant;
  readonly plan: BlockPlan | undefined;
  readonly placement: Placement;
  readonly access: MoverAccess;
  readonly context: BackupContext;
}

async function commonFields({ integrity, repository, locks, access, context }: Attempt, signal: AbortSignal) {
  const { mover, region } = access;
  const { creator, point, regions, spec } = context;
  const holders =
    regions.recovery === undefined
      ? { reachable: [region], lost: spec.recovery.region }
      : { reachable: [region, regions.recovery] };
  return {
    ...(integrity && { integrity }),
    point,
    owner: creator.owner.uid,
    ...(await abandonedLocks(mover, { creator, repository, locks }, holders, signal)),
  };
}

const reportingOf = ({ claim, access, context }: Attempt): Reporting => ({
  scenario: context.creator.owner,
  transfer: { claim: objectKey(claim), operation: 'Backup', region: access.region.name },
});

/** @returns undefined unless a waiting mover has made the attempt */
async function runIfWaiting(request: Attempt, signal: AbortSignal): Promise<MoverResult | undefined> {
  const { volume, repository, clone, plan, integrity, placement, access, context } = request;
  const reader = readerFor(request, { ...access, creator: context.creator });
  // A repair needs an empty cache, and a host name by which its locks are recognised.
  if (reader === undefined || clone !== undefined || plan !== undefined || integrity === 'Repair')
    return undefined;
  const operation = {
    ...(await commonFields(request, signal)),
    ...fileOperation({ ...request, readAhead: reader.ahead.get(repository)?.parent }, request.startedAt),
  };
  const task = await taskOf(access, { ...request, operation, timeout: context.timeout }, signal);
  const copy = { volume, repository, task, guard: placement.guard, reporting: reportingOf(request) };
  return runInReader(reader, copy, access, signal);
}

async function run(request: Attempt, signal: AbortSignal): Promise<MoverResult | string> {
  const { volume, repository, clone, bytesPerSecond, plan, startedAt, access } = request;
  const { mover, region } = access;
  const { creator, point, timeout, spec } = request.context;
  const { guard, ...placement } = request.placement;
  const name = (clone === undefined ? uniqueName : cloneName)(mover, moverId(creator, repository));
  const marks = moverMarks(creator, 'backup', point, repository);
  if (clone === undefined) await createAlias(volume, { region, name, marks }, mover.clock, signal);
  else {
    const obstacle = await whyNotCloneable(clone, { region, name, marks }, signal);
    if (obstacle !== undefined) return obstacle;
    const occupied = await createClone(clone, { region, name, marks }, signal);
    if (occupied !== undefined) return `${occupied.cause}: ${occupied.remedy}`;
  }
  const operation: MoverTask['operation'] = {
    ...(await commonFields(request, signal)),
    ...(plan === undefined
      ? fileOperation(request, startedAt)
      : blockOperation(plan, name, startedAt, trackingPeriodOf(spec.replication.volumes))),
  };
  // A repair takes exclusive locks, which must not outlive its Pod.
  const host = request.integrity === 'Repair' && { hostname: repairHost(mover, creator, region) };

  const isSourceReadOnly = plan !== undefined || clone === undefined || clone.properties.clone === 'ReadOnly';
  const pod: PodRequest = {
    name,
    marks,
    use: plan === undefined ? 'Mount' : 'Device',
    trackingAudience: typeof plan?.service === 'object' ? plan.service.audience : undefined,
    volume: { claim: name, readOnly: true, isSourceReadOnly },
    ...placement,
    ...host,
  };
  const watching = {
    reporting: reportingOf(request),
    filling: clone && {
      limit: firstSnapshotTimeoutOf(spec.replication.volumes),
      isInProgress: (checkSignal: AbortSignal) => isCloning(clone, { region, name }, checkSignal),
    },
    guard:
      clone === undefined
        ? guard
        : async (guardSignal: AbortSignal) =>
            (await whyNotTheClone({ region, name }, guardSignal)) ??
            whyViewIsOrphaned(clone, volume, region, guardSignal),
  };
  return runPod(access, { pod, repository, operation, timeout, bytesPerSecond }, watching, signal);
}

type FileRequest = OnlinePart &
  Pick<Attempt, 'busy' | 'kept'> &
  Pick<Attempt, 'parent' | 'exclude' | 'clone' | 'isFullRead' | 'mayReuse' | 'isStored' | 'integrity'> & {
    readonly readAhead?: BackupOperation['parent'];
  };

export function fileOperation(request: FileRequest, now: Instant) {
  const { parent, exclude, omit = [], sqlite, overlay, clone, logged } = request;
  if (overlay === undefined)
    return {
      kind: 'Backup' as const,
      parent: parentOf(request, now),
      previous: request.kept ?? parent?.restic.snapshot,
      busy: request.busy,
      reuse: reuseOf(request, now),
      from: request.from,
      exclude: [...exclude, ...omit],
      omit: [...omit],
      logged: logged && {
        paths: [...logged.paths],
        base: logged.base && {
          snapshot: logged.base.snapshot,
          digest: logged.base.replay?.digest ?? '',
          files: logged.base.sample?.files,
        },
      },
      hasNewInodes: clone?.properties.clone === 'FileCopy',
      sqlite: sqlite && {
        ...sqlite,
        paths: sqlite.paths.filter((path) => !isWithin(path, exclude)),
      },
    };
  return {
    ...overlay,
    kind: 'BackupOverlay' as const,
    base: overlay.base.snapshot,
    omitted: overlay.omitted && [...overlay.omitted, ...exclude],
    parent: parent && {
      snapshot: (parent.restic.overlay ?? parent.restic).snapshot,
      rereadSince: parent.instant - MMAP_WINDOW,
    },
  };
}

/** `retagged` is this point's own snapshot of the parent's tree. The overlay's tag names it, so its ID comes first. */
async function planBusy(
  { mayReuse, parent, clone }: BackupRequest,
  tagging: Parameters<typeof retagSnapshot>[1],
  now: Instant,
  signal: AbortSignal,
): Promise<Pick<Attempt, 'busy'> & { readonly retagged?: Awaited<ReturnType<typeof retagSnapshot>> }> {
  const [last, files = 0] = [parent?.restic, parent?.restic.sample?.files];
  // Every file of a clone with new inodes counts as changed.
  if (mayReuse !== true || files < BUSY.minFiles || clone?.properties.clone === 'FileCopy') return {};
  const busy = { limit: files * BUSY.share };
  if (last?.overlay?.isBusy !== true || !isRecent(parent, now)) return { busy };
  const retagged = await retagSnapshot(last, tagging, signal);
  const reused = retagged && { last: { snapshot: last.snapshot, overlay: last.overlay } };
  return { retagged, busy: { ...busy, ...reused } };
}

const isRecent = (copy: EarlierCopy | undefined, now: Instant): boolean =>
  Math.abs(now - (fromRfc3339(copy?.restic.origin?.at ?? '') ?? 0)) < REUSE_FOR;

function reuseOf({ mayReuse, parent, isStored, integrity, kept }: FileRequest, now: Instant) {
  // A pre-filled volume would take the same snapshot with another overlay for the one that it has.
  const digest = parent?.restic.overlay && kept === undefined ? undefined : parent?.restic.origin?.digest;
  const isUsable = integrity !== 'Repair' && isRecent(parent, now);
  return mayReuse === true ? { ...(isUsable && { digest, isStored }) } : undefined;
}

function parentOf({ parent, isFullRead, readAhead }: FileRequest, now: Instant): BackupOperation['parent'] {
  if (isFullRead) return readAhead;
  if (parent === undefined) return undefined;
  const [{ snapshot, replay }, sweep] = [parent.restic, dueSweep(parent.restic, now)];
  return sweep && { snapshot, rereadSince: (replay?.since ?? parent.instant) - MMAP_WINDOW, sweep };
}
