/** The mover's part of a capture: which PVCs are read when, from what, and how consistent that makes them. */

import { fieldsAt } from '../../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../../api/object.ts';
import type { Consistency } from '../../../../api/v1alpha1/dr-scenario-volumes.ts';
import {
  fromRfc3339,
  type Instant,
  instant,
  laterBy,
  millis,
  rpoOf,
  toRfc3339,
} from '../../../../domain/base/time.ts';
import { bytesOf, type MoverDemand } from '../../../../domain/data/mover/admission.ts';
import { isCopiedAsBlocks } from '../../../../domain/data/mover/block-copy.ts';
import { podToFollow } from '../../../../domain/data/mover/source-node.ts';
import { longestWait, type Occasion } from '../../../../domain/data/mover/waiting.ts';
import { driverOf } from '../../../../domain/data/volumes/drivers.ts';
import { hasHookBeforeCapture } from '../../../../domain/data/volumes/pvc-users.ts';
import { requestedExclusions } from '../../../../domain/data/volumes/requested-strategy.ts';
import { nodeConstraints } from '../../../../domain/data/volumes/scheduling.ts';
import { snapshotFor } from '../../../../domain/data/volumes/strategy.ts';
import type { PointVolume, ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import { keyText } from '../../../../system/kube/controller/reconciler.ts';
import { getOne } from '../../../../system/kube/requests.ts';
import { inParallel } from '../../../../system/runtime/parallel.ts';
import { parseBandwidth } from '../../../../system/store/rate-limit.ts';
import type { CopyParts, OnlinePart } from '../../../databases/online-backup.ts';
import { hasCaptureHooks } from '../../../hooks/hook-order.ts';
import { removeVolumeSnapshots } from '../../clean/remove-snapshots.ts';
import { SNAPSHOT } from '../../kinds.ts';
import {
  type Assignment,
  type Copies,
  type CopyContext,
  orRefusal,
  type PreparedCopy,
  problemsIn,
  type Snapshots,
} from '../../methods/method.ts';
import type { TakenSnapshot } from '../../snapshot/snapshots.ts';
import { moverAccess } from '../access.ts';
import { removeAbandonedClones } from '../cleanup.ts';
import { repositoryFor } from '../marks.ts';
import { admitted, bandwidthShare } from '../pods.ts';
import { currentRepository, whyNotWritable } from '../repository/current-repository.ts';
import { asDevice, cloneClassOf } from '../source-volumes.ts';
import { untilUnmounted } from '../unmounted.ts';
import { type Backup, type BackupRequest, backUp, type EarlierCopy } from './backup.ts';
import { endReaders, keepReaders } from './waiting-reader.ts';

/** @throws KubeError, StoreError */
export async function prepareCopies(
  claims: readonly Assignment[],
  context: CopyContext,
  signal: AbortSignal,
): Promise<PreparedCopy> {
  const { clock, online, spec } = context;
  const direct = claims.filter(({ choice }) => snapshotFor(choice) === undefined);
  // A pass before the hooks and locks keeps them short.
  const quiesced = direct.filter((one) => isHeld(one, context));
  const firstPassAt = clock.now();
  const copier =
    (pass: Pass, copying: AbortSignal): CopyParts =>
    (parts) => {
      const due = quiesced.filter((one) => parts.has(keyOf(one)));
      return copyAll(due, { ...pass, parts }, context, copying);
    };
  const keys = quiesced.map(keyOf);
  const hooked = quiesced
    .filter(({ surveyed }) => hasHookBeforeCapture(surveyed.users, spec.replication.hooks))
    .map(keyOf);
  const firstPass = await online.firstPass(keys, hooked, copier({ at: firstPassAt }, signal), signal);
  return {
    problems: new Map([...problemsIn(firstPass), ...(await untilUnmounted(claims, context, signal))]),
    start: async () => {
      const at = clock.now();
      const instants = direct.map(({ surveyed }) => fromRfc3339(surveyed.reused?.instant ?? '') ?? at);
      if (keys.some((key) => online.hasBase(key))) instants.push(firstPassAt);
      let secondPass: Copies = new Map();
      return {
        at: direct.length === 0 ? undefined : instant(Math.min(...instants)),
        untilConsistent: async (frozen) => {
          const copied = keys.filter((key) => typeof firstPass.get(key) !== 'string');
          secondPass = await online.lastPass(copied, copier({ at, firstPass }, frozen), frozen);
          return problemsIn(secondPass);
        },
        finish: async (assigned, snapshots, finishing) => {
          const rest = assigned.filter(({ surveyed }) => !secondPass.has(objectKey(surveyed.claim)));
          const unreleased = new Set(assigned);
          // The clones that are still waiting may need a snapshot's space. A group can only be deleted as a whole.
          const onCopied: Pass['onCopied'] = async (one, copy) => {
            const taken = snapshots.taken.get(keyOf(one));
            if (taken === undefined || taken.group !== undefined || !isSpentAtOnce(one, context)) return;
            await removeSpentSnapshots([one], copy, snapshots, context, finishing);
            unreleased.delete(one);
          };
          const copies = new Map([
            ...secondPass,
            ...(await copyAll(rest, { at, snapshots, onCopied }, context, finishing)),
          ]);
          await removeSpentSnapshots([...unreleased], copies, snapshots, context, finishing);
          if (context.regions.isSourceFenced === true || occasionOf(context).kind === 'Lock')
            endReaders(placeOf(context));
          return copies;
        },
      };
    },
  };
}

const placeOf = ({ mover, creator, regions }: CopyContext) => ({ mover, creator, region: regions.source });

/** Without a snapshot, hooks and locks must hold for the whole copy. */
const isHeld = (one: Assignment, { locked }: CopyContext): boolean =>
  one.surveyed.isQuiesced || locked?.has(keyOf(one)) === true;

function occasionOf({ spec }: CopyContext): Occasion {
  const copies = { kind: 'Copies', rpo: rpoOf(spec) } as const;
  return longestWait(copies) === undefined ? { kind: 'Lock' } : copies;
}

/** Starts the readers of all rounds, so that no Pod starts under a lock. See `ReplicationMethod.standBy`. */
export async function arrangeReaders(
  claims: readonly Assignment[],
  context: CopyContext,
  signal: AbortSignal,
): Promise<void> {
  const [{ spec, regions, previous = [], isPrepared = false }, occasion] = [context, occasionOf(context)];
  const copies = new Map(previous.map(({ claim, restic }) => [claim, restic]));
  const candidates = claims
    .filter(({ choice }) => snapshotFor(choice) === undefined)
    .map((one) => {
      const [last, isLocked] = [copies.get(keyOf(one)), isHeld(one, context)];
      return { ...one.surveyed, last, isLocked, isFirst: last === undefined && !(isLocked && isPrepared) };
    });
  if (regions.isSourceFenced === true) return endReaders(placeOf(context), candidates);
  if (isPrepared && !candidates.some(({ isLocked }) => isLocked)) return;
  const wanted = candidates.filter(({ isLocked }) => isLocked || occasion.kind === 'Copies');
  await keepReaders(wanted, occasion, { ...placeOf(context), volumes: spec.replication.volumes }, signal);
}

const keyOf = ({ surveyed }: Assignment): string => objectKey(surveyed.claim);

/** Other snapshots are the base of the next copy, so the earlier one stays until the whole capture has ended. */
const isSpentAtOnce = ({ surveyed: { claim, properties } }: Assignment, { spec }: CopyContext): boolean =>
  !properties.keepSnapshot && !isCopiedAsBlocks(claim, spec.replication.volumes);

interface Pass {
  /** No later than the start of any copy without a snapshot. */
  readonly at: Instant;
  readonly snapshots?: Snapshots;
  /** Set for the pass during which the application is frozen. */
  readonly firstPass?: Copies;
  readonly onCopied?: ((claim: Assignment, copies: Copies) => Promise<void>) | undefined;
  /** The repository of the first attempt took no more data. */
  readonly hasMoved?: boolean;
  readonly parts?: ReadonlyMap<string, OnlinePart>;
}

const REPAIRED = 'its repository was damaged, and this copy has replaced the damaged data';

async function copyAll(
  claims: readonly Assignment[],
  pass: Pass,
  context: CopyContext,
  signal: AbortSignal,
): Promise<Copies> {
  if (claims.length === 0) return new Map();
  const { mover, regions, spec, online } = context;
  const access = await moverAccess(mover, regions.source, spec.replication.volumes, signal);
  if (typeof access === 'string') return new Map(claims.map((one) => [keyOf(one), access]));
  // Garbage collection follows recovery points, and there are none while every clone is cancelled.
  if (claims.some(({ choice }) => snapshotFor(choice) !== undefined))
    await removeAbandonedClones(access.region, signal);
  const { maxPods } = access.settings;
  // A frozen or stopped application, or the space of a log or local copy, must not wait for other scenarios.
  const isUrgent = pass.firstPass !== undefined || regions.isSourceFenced === true;
  const mayPause = hasCaptureHooks(spec.replication.hooks) || online.pausesWrites(pass.parts);
  const isUnlimited = regions.isSourceFenced === true || (isUrgent && mayPause);
  const scenarioLimit = parseBandwidth(spec.replication.schedule.maxBandwidth ?? '');
  const limits = [bandwidthShare(access), scenarioLimit && scenarioLimit / Math.min(claims.length, maxPods)];
  const known = limits.filter((limit) => limit !== undefined);
  const bytesPerSecond = isUnlimited || known.length === 0 ? undefined : Math.min(...known);
  // The last copy of a planned move must lose nothing, so it trusts no timestamp.
  const isFullRead =
    regions.isSourceFenced === true && spec.replication.volumes.mover?.fullReadOnMove !== false;
  /** @param repairs the damage that the first attempt has found */
  const copy = async (assignment: Assignment, repairs?: string): Promise<PointVolume | string> => {
    const { claim, volume, users, isQuiesced, properties, reused } = assignment.surveyed;
    if (reused !== undefined) return { ...reused, reason: assignment.choice.reason };
    if (volume === undefined) return 'its PersistentVolume is gone';
    const part = pass.parts?.get(keyOf(assignment));
    const before = context.previous?.find((one) => one.claim === keyOf(assignment))?.restic?.repository;
    const repository =
      part?.overlay?.base.repository ??
      (await currentRepository(repositoryFor(context.creator, claim, volume), before, access, signal));
    const isBlockCopy = isCopiedAsBlocks(claim, spec.replication.volumes);
    const last = earlierCopy(repository, part?.overlay === undefined ? pass : { at: pass.at }, context);
    const earlier = (last?.restic.blocks !== undefined) === isBlockCopy ? last : undefined;
    const [wanted, taken] = [snapshotFor(assignment.choice), pass.snapshots?.taken.get(keyOf(assignment))];
    const clone = wanted &&
      taken && {
        ...wanted,
        claim: isBlockCopy ? asDevice(claim) : claim,
        properties,
        taken,
        all: [...(pass.snapshots?.taken.values() ?? [])],
      };

    const deadline = laterBy(earlier?.instant ?? pass.at, rpoOf(spec));
    const lastNode = lastNodeOf(volume, context);
    const requested = requestedExclusions(keyText(claim.metadata), spec.replication.volumes);
    const exclude = [...new Set([...requested, ...properties.serverFolders])];
    // A frozen application's first pass was read back, and a planned move reads its final copy in the target.
    const isReadElsewhere = isUrgent && clone === undefined;
    const secondCopy = (isReadElsewhere ? undefined : regions.secondCopyOf?.(keyOf(assignment))) ?? 'Present';
    let damage: string | undefined;
    const request = {
      ...part,
      claim,
      volume,
      users,
      isQuiesced,
      repository,
      exclude,
      clone,
      isBlockCopy,
      parent: earlier,
      isFullRead,
      // A frozen or stopped application does not wait for a digest.
      mayReuse: pass.parts === undefined && !isUrgent,
      lastNode,
      bytesPerSecond,
      secondCopy,
      onDamage: (detail: string) => {
        damage = detail;
      },
    };
    const timeout = millis(
      Math.min(context.timeout, context.limits?.get(keyOf(assignment)) ?? context.timeout),
    );
    const run = () =>
      admitted(access, { ...demandOf(request, isUrgent), deadline }, signal, () =>
        orRefusal(() => backUp(request, access, { ...context, timeout }, signal)),
      );
    const ownSlot = { key: `urgent ${access.region.name} ${context.point}`, limit: maxPods, deadline };
    const backup = await (isUrgent ? access.mover.slots.run(ownSlot, signal, run) : run());
    // The next capture would repair it from another snapshot, which may no longer have the files.
    if (damage !== undefined && secondCopy !== 'Present' && repairs === undefined)
      return copy(assignment, damage);
    if (typeof backup === 'string') {
      // An overlay belongs in the repository of its base. Any other copy starts again in the one that is current now.
      const mayMove = part?.overlay === undefined && pass.hasMoved !== true;
      if (!mayMove || (await whyNotWritable(repository, access.mover, signal)) === undefined) return backup;
      const moved = { ...pass, onCopied: undefined, hasMoved: true };
      const again = await copyAll([assignment], moved, context, signal);
      return again.get(keyOf(assignment)) ?? backup;
    }
    if (backup.sqlite !== undefined) part?.onSqlite?.(backup.sqlite);
    const described = describe(assignment, backup, clone?.taken, pass, context);
    return repairs === undefined ? described : { ...described, reason: `${REPAIRED}; ${described.reason}` };
  };
  // Every copy has cleaned up before an error of one is thrown.
  const entries = await inParallel(claims, claims.length, async (one) => {
    const entry = [keyOf(one), await copy(one)] as const;
    await pass.onCopied?.(one, new Map([entry]));
    return entry;
  });
  return new Map(entries);
}

function demandOf({ claim, volume, users, clone, parent }: BackupRequest, isUrgent: boolean): MoverDemand {
  const usual = parent === undefined ? 'First' : 'Incremental';
  const kind = isUrgent ? 'Urgent' : usual;
  const pod = fieldsAt(podToFollow(claim, users, false).user, 'spec');
  // Beside its application, a volume is attached already.
  if (clone === undefined && pod !== undefined) return { kind, pod };
  return {
    kind,
    pod: nodeConstraints(pod),
    volume,
    driver: driverOf(volume),
    clone: clone && {
      storageClass: cloneClassOf(clone),
      bytes: bytesOf(volume),
      isThick: clone.properties.thickSnapshots,
    },
  };
}

const lastNodeOf = ({ metadata }: KubeObject, { previous = [] }: CopyContext): string | undefined =>
  previous.flatMap(({ restic }) => restic?.readOn ?? []).find(({ volume }) => volume === metadata.uid)?.node;

function earlierCopy(repository: string, { firstPass }: Pass, context: CopyContext): EarlierCopy | undefined {
  const candidates = [...(firstPass?.values() ?? []), ...(context.previous ?? [])].filter(
    (volume) => typeof volume !== 'string',
  );
  const last = candidates.find((volume) => volume.restic?.repository === repository);
  const { restic, reused, instant: time = '' } = last ?? {};
  const readAt = fromRfc3339(reused?.readAt ?? time);
  return restic === undefined || readAt === undefined ? undefined : { restic, instant: readAt };
}

function describe(
  { surveyed, choice }: Assignment,
  { restic, wasInUse }: Backup,
  taken: TakenSnapshot | undefined,
  pass: Pass,
  { point: own }: CopyContext,
): PointVolume {
  const consistency = (): Consistency => {
    if (taken !== undefined) return surveyed.isQuiesced ? 'Application' : 'Crash';
    if (!wasInUse) return 'Stopped';
    if (surveyed.facts.isSnapshotView === true) return 'Crash';
    return pass.firstPass !== undefined && surveyed.isQuiesced ? 'Application' : 'None';
  };
  // A group is deleted as a whole, so one that another method needs stays with its recovery point.
  const isRemovable = taken !== undefined && pass.snapshots?.isInKeptGroup(taken) !== true;
  const [readAt, point = own] = [toRfc3339(taken?.cutAt ?? pass.at), restic.origin?.point];
  return {
    claim: objectKey(surveyed.claim),
    strategy: 'Mover',
    reason: describeMethod(choice.reason, restic),
    instant: readAt,
    ...(point !== own && { reused: { point, readAt } }),
    consistency: consistency(),
    restic: isRemovable ? { ...restic, sourceSnapshot: taken.name } : restic,
  };
}

function describeMethod(reason: string, { blocks }: ResticCopy): string {
  if (blocks === undefined) return reason;
  const how =
    blocks.untracked === undefined
      ? 'with changed block tracking'
      : `all of which were read, because ${blocks.untracked}`;
  const cost =
    blocks.isDense === true
      ? '; nearly its whole capacity is stored, because it is full or its free space does not read as zeros, as on encrypted storage'
      : '';
  return `as blocks, ${how}${cost}; ${reason}`;
}

/** Tracking needs the earlier snapshot, and some snapshots are incremental only while one exists. Those stay until the next is copied. */
async function removeSpentSnapshots(
  claims: readonly Assignment[],
  copies: Copies,
  { taken, isInKeptGroup }: Snapshots,
  { previous = [], regions, trials }: CopyContext,
  signal: AbortSignal,
): Promise<void> {
  const earlier = new Map(previous.map(({ claim, restic }) => [claim, restic?.sourceSnapshot]));
  const spent = claims.flatMap(({ surveyed: { claim, properties, reused } }) => {
    const [key, { namespace = '' }] = [objectKey(claim), claim.metadata];
    const [current, copy] = [taken.get(key), copies.get(key)];
    const isBase = typeof copy === 'object' && copy.restic?.blocks?.base !== undefined;
    return [
      typeof copy === 'object' && reused === undefined ? earlier.get(key) : undefined,
      current === undefined || isBase || properties.keepSnapshot || isInKeptGroup(current)
        ? undefined
        : current.name,
    ].flatMap((name) => (name === undefined ? [] : [{ namespace, name }]));
  });
  const found = await Promise.all(spent.map((key) => getOne(regions.source, SNAPSHOT, key, signal)));
  const snapshots = found.filter((snapshot) => snapshot !== undefined);
  if (snapshots.length > 0)
    await removeVolumeSnapshots(snapshots, regions.source, trials.lateContents, signal);
}
