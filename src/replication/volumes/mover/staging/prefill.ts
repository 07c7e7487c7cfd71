/** Keeps the staging volumes of a scenario at its newest recovery point: between captures, and in a planned move. */
import type { KubeObject } from '../../../../api/object.ts';
import { between, fromRfc3339, laterBy, millis, rpoOf, seconds } from '../../../../domain/base/time.ts';
import { whyUnmountable } from '../../../../domain/data/mover/disk-format.ts';
import { explainFailure } from '../../../../domain/data/mover/pod.ts';
import { earlierRepositories } from '../../../../domain/data/mover/repository.ts';
import { checkPeriodOf } from '../../../../domain/data/mover/rotation.ts';
import { lastGoodPointIn } from '../../../../domain/data/mover/set-aside.ts';
import { failure } from '../../../../domain/data/mover/task.ts';
import { evidenceOf, type VolumeEvidence } from '../../../../domain/data/mover/volume-evidence.ts';
import { type Guard, keptPoints, lastGoodPoint } from '../../../../domain/data/points/last-good-data.ts';
import { driverOf } from '../../../../domain/data/volumes/drivers.ts';
import { hasSpare } from '../../../../domain/data/volumes/requested-strategy.ts';
import { MOVER_NAMESPACE } from '../../../../domain/objects/own-names.ts';
import type { PointVolume } from '../../../../domain/objects/point-format/point.ts';
import type { Keyring } from '../../../../domain/objects/point-format/recovery-key.ts';
import { listOf, MAX_PARALLEL_REQUESTS } from '../../../../system/kube/requests.ts';
import { PVCS } from '../../../../system/kube/resource-types.ts';
import { sharedReads } from '../../../../system/kube/shared-read.ts';
import { inParallel } from '../../../../system/runtime/parallel.ts';
import type { ComparisonRequest } from '../../../engine.ts';
import { missingSnapshot, readHealth } from '../../../points/repositories.ts';
import type { RestoreResult, RestoreResults, StagingProgress } from '../../../volume-requests.ts';
import { ASIDE_LABEL, hasVolume, isOwnInAnyStore, MOVER_LABEL, selectorOf } from '../../kinds.ts';
import { type MaintainContext, orRefusal } from '../../methods/method.ts';
import { volumeOfClaim } from '../../persistent-volumes.ts';
import { workloadIn } from '../../place/workloads.ts';
import type { MoverAccess, MoverDeps } from '../access.ts';
import { moverId } from '../marks.ts';
import { admitted, PodWatch, pauseAfter, REPORT_EVERY } from '../pods.ts';
import { advance, type Outcome, withStagingLock } from './advance.ts';
import { retire, selectorFor } from './set-aside.ts';
import { stagedClaims, stagingKey, stagingSelector, withChosenVolume } from './staging.ts';
import type { Staging } from './staging-request.ts';

/** A Pod that was evicted or killed is no reason to call the data unprotected. */
const ATTEMPTS = 2;

/** Each step lists the region's PersistentVolumes, and a Pod has no progress to report while its disk attaches. */
const PAUSE_DURING_START = seconds(10);

/**
 * With `prefill: false`, only the smallest PVC is restored, as a check, and its volume is deleted again.
 * @throws KubeError, StoreError, PointDamagedError
 */
export async function prefill(
  volumes: readonly PointVolume[],
  access: MoverAccess,
  context: MaintainContext,
  signal: AbortSignal,
): Promise<RestoreResults> {
  const { creator, spec, isCheckDue, guard, seenSince, rolledBackAt } = context;
  const { region, mover } = access;
  const keepsVolumes = spec.replication.volumes.mover?.prefill !== false;
  const smallest = volumes.toSorted((a, b) => (a.restic?.bytes ?? 0) - (b.restic?.bytes ?? 0)).slice(0, 1);
  const wanted = keepsVolumes ? volumes : smallest.filter(() => isCheckDue);
  const superseded = keepsVolumes ? wanted.flatMap((volume) => beforeRotations(volume, access.keyring)) : [];
  await removeUnwanted([...wanted, ...superseded], access, context, signal);
  if (wanted.length === 0) return new Map();
  const point = await context.open(signal);
  const results = await Promise.all(
    point.manifest.volumes?.flatMap(({ claim: key, restic }) => {
      const source = wanted.find((volume) => volume.restic?.repository === restic?.repository);
      const claim = point.object(key);
      if (restic === undefined || source === undefined || claim === undefined) return [];
      const staging = {
        mover,
        creator,
        region,
        point,
        claim,
        restic,
        volumes: spec.replication.volumes,
        purpose: 'Refresh',
        rpo: hasSpare(source.claim, spec.replication.volumes) ? undefined : rpoOf(spec),
        copiedAt: fromRfc3339(source.instant ?? point.manifest.capturedAt),
        rolledBackAt,
        placements: sharedReads<string | undefined>(mover.clock),
        reread: {
          since: mover.clock.now(),
          period: checkPeriodOf(spec.replication.volumes),
          seenSince,
          hasFiles: restic.blocks === undefined,
        },
        lastGood: keepsVolumes ? lastGoodPoint(guard, source.claim) : keptPoints(guard).at(-1),
      } as const;
      const deadline = laterBy(fromRfc3339(source.instant ?? '') ?? mover.clock.now(), rpoOf(spec));
      return withChosenVolume(staging, hasSpare(source.claim, staging.volumes), signal)
        .then((chosen) => withRelatedLoss(chosen, guard, signal))
        .then(async (chosen) => [source, await refresh(chosen, access, deadline, signal)] as const);
    }) ?? [],
  );
  // An earlier key's volume stays until its successor is complete, unless that may need its space.
  const unfilled = await Promise.all(
    results.map(async ([{ claim, restic }, result]) => {
      if (typeof result !== 'string' || restic === undefined) return [];
      const staged = await stagedClaims(region, stagingSelector({ creator, restic }), signal);
      return staged.every(hasVolume) ? superseded.filter((one) => one.claim === claim) : [];
    }),
  );
  if (superseded.length > 0) await removeUnwanted([...wanted, ...unfilled.flat()], access, context, signal);
  if (keepsVolumes)
    return new Map(
      results.map(([{ claim, carriedFrom, instant }, result]) => [
        claim,
        { ...resultOf(result), isPrefilled: true, asOf: carriedFrom && instant },
      ]),
    );
  await removeUnwanted([], access, context, signal);
  return new Map(
    results.flatMap(([, result]) =>
      volumes.map(({ claim }) => [claim, { problem: resultOf(result).problem, isPrefilled: false }]),
    ),
  );
}

/** Each key has its own repository, and with it its own staging volume. */
const beforeRotations = ({ restic, ...volume }: PointVolume, { keys }: Keyring): readonly PointVolume[] =>
  restic === undefined
    ? []
    : earlierRepositories(restic.repository, keys).map((repository) => ({
        ...volume,
        restic: { ...restic, repository },
      }));

const resultOf = (result: VolumeEvidence | string): Omit<RestoreResult, 'isPrefilled'> =>
  typeof result === 'string'
    ? { problem: result }
    : { problem: undefined, rotation: result.rotation, seenAt: result.seenAt };

/** A failover to the last good point also needs the other PVCs, so theirs are kept too if the store has lost them. */
async function withRelatedLoss(staging: Staging, guard: Guard, signal: AbortSignal): Promise<Staging> {
  const { mover, region, restic } = staging;
  const lastGood = staging.lastGood ?? keptPoints(guard)[0];
  if (lastGood === undefined) return staging;
  const [staged] = await stagedClaims(region, stagingSelector(staging), signal);
  const held = staged && evidenceOf(staged, mover.clock.now()).equal;
  const isLost =
    held !== undefined &&
    (await missingSnapshot(mover.store, { ...held, repository: restic.repository }, signal)) !== undefined;
  return isLost ? { ...staging, lastGood, isOnlyCopy: true } : staging;
}

const explainDamage = (damage: string, { region }: Staging): string =>
  explainFailure(failure('RepositoryDamaged', damage), region.name);

/** @returns what has been read from it, or the cause and the fix if it does not hold the snapshot or cannot be mounted */
async function refresh(
  staging: Staging,
  access: MoverAccess,
  deadline: number,
  signal: AbortSignal,
): Promise<VolumeEvidence | string> {
  const { mover, region } = staging;
  // The volume may be the last intact copy, so it is left alone until the repair.
  const { damage } = await readHealth(mover.store, staging.restic.repository, signal, 'followUp');
  if (damage !== undefined) return explainDamage(damage, staging);
  const staged = (await stagedClaims(region, stagingSelector(staging), signal)).at(-1);
  const volume = staged && (await volumeOfClaim(staged, region, signal));
  const demand = {
    kind: volume === undefined ? 'First' : 'Incremental',
    pod: workloadIn(staging.point, staging.claim).constraints[0] ?? {},
    volume,
    driver: volume && driverOf(volume),
    deadline,
  } as const;
  using watch = new PodWatch(region, mover.clock);
  return await admitted(access, demand, signal, () =>
    orRefusal(async () => {
      const since = mover.clock.tick();
      for (let failures = 0, backoff = 0; ;) {
        const state = await withStagingLock(staging, signal, () => advance(staging, signal));
        if (state.kind === 'filled') {
          const evidence = evidenceOf(state.staged, mover.clock.now());
          return whyUnmountable(staging.restic.blocks?.fileSystem, evidence.equal?.disk) ?? evidence;
        }
        if (state.kind === 'failed' && (state.isDamaged === true || (failures += 1) >= ATTEMPTS))
          return state.message;
        const age = between(since, mover.clock.tick());
        const isQueued = state.kind === 'waiting' && state.isQueued;
        backoff = isQueued ? Math.min(seconds(1) + 1.5 * backoff, PAUSE_DURING_START) : 0;
        if (state.kind === 'waiting' && state.awaitedPod !== undefined) {
          const limit = state.isProgressing === true ? REPORT_EVERY : PAUSE_DURING_START;
          await watch.pause(state.awaitedPod, { age, limit }, signal);
        } else await mover.clock.sleep(millis(Math.max(pauseAfter(age), backoff)), signal);
      }
    }),
  );
}

/** Removes the staging volumes of PVCs that were deleted, excluded, or moved to another method or store. */
async function removeUnwanted(
  wanted: readonly PointVolume[],
  { mover, region }: MoverAccess,
  { creator, spec, guard }: MaintainContext,
  signal: AbortSignal,
): Promise<void> {
  const ids = new Set(
    wanted.flatMap(({ claim, restic }) =>
      restic === undefined
        ? []
        : [false, hasSpare(claim, spec.replication.volumes)].map((isSpare) =>
            moverId(creator, stagingKey({ restic, isSpare })),
          ),
    ),
  );
  const labelSelector = selectorOf(creator, 'staging');
  const isUnwanted = (object: KubeObject): boolean =>
    isOwnInAnyStore(object, creator) &&
    object.metadata.labels?.[ASIDE_LABEL] === undefined &&
    !ids.has(object.metadata.labels?.[MOVER_LABEL] ?? '');
  const claims = await listOf(region, PVCS, { namespace: MOVER_NAMESPACE, labelSelector }, signal);
  const place = { mover, creator, region };
  for (const selector of new Set(claims.filter(isUnwanted).map((claim) => selectorFor(claim, place))))
    await retire(selector, keptPoints(guard), place, signal);
}

/**
 * Compares the pre-filled volumes with a point during a planned move, and repairs what differs.
 * See Mover.compareVolumes. @throws KubeError, StoreError
 */
export async function comparePrefilled(
  { since, guard, isDryRun = false, ...request }: ComparisonRequest & Pick<Staging, 'creator' | 'region'>,
  mover: MoverDeps,
  signal: AbortSignal,
): Promise<StagingProgress | undefined> {
  const { point } = request;
  const copies = point.manifest.volumes ?? [];
  const states = await inParallel(copies, MAX_PARALLEL_REQUESTS, async ({ claim: key, restic }) => {
    const claim = point.object(key);
    if (restic === undefined || claim === undefined) return [];
    const reread = since === undefined ? undefined : { since };
    const lastGood = lastGoodPointIn(guard, restic.repository);
    const wanted = { ...request, mover, claim, restic, lastGood, reread, isPlannedMove: true };
    const state = await compareOne({ ...wanted, purpose: 'Compare' }, isDryRun, signal);
    return state?.kind !== 'waiting' && state?.kind !== 'failed'
      ? []
      : [{ ...state, message: `comparing the pre-filled volume of ${key}: ${state.message}` }];
  });
  const open = states.flat();
  return (
    open.find((state) => state.kind === 'failed') ??
    open.find((state) => state.kind === 'waiting' && state.isProgressing === true) ??
    open[0]
  );
}

async function compareOne(
  wanted: Staging,
  isDryRun: boolean,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  // The final copy would repair it while the application is down.
  const { damage } = await readHealth(wanted.mover.store, wanted.restic.repository, signal);
  if (damage !== undefined)
    return { kind: 'failed', message: explainDamage(damage, wanted), isDamaged: true };
  if (isDryRun) return undefined;
  const staging = await withChosenVolume(wanted, false, signal);
  return withStagingLock(staging, signal, () => advance(staging, signal));
}
