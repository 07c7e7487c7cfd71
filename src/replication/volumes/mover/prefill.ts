/** Keeps the staging volumes of a scenario at its newest recovery point, between captures. */
import type { KubeObject } from '../../../api/object.ts';
import { MOVER_NAMESPACE } from '../../../domain/mover/settings.ts';
import type { PointVolume } from '../../../domain/protection/point.ts';
import {
  between,
  elapsed,
  fromRfc3339,
  laterBy,
  millis,
  minutes,
  parseDuration,
} from '../../../domain/time.ts';
import { listOf, PVC, pointOf, selectorOf } from '../kinds.ts';
import { type MaintainContext, orRefusal, type RestoreResults } from '../methods/method.ts';
import type { MoverAccess } from './access.ts';
import { type FillState, fillStep, withStagingLock } from './fill.ts';
import { abandon, HANDOVER_ANNOTATION, handOversIn, removeStaging } from './hand-over.ts';
import { MOVER_LABEL, moverId } from './marks.ts';
import { pauseAfter } from './pods.ts';
import { removeMoverObjects } from './remove.ts';
import { type Staging, stagedClaims, stagingSelector } from './staging.ts';

/** An execution needs seconds for a hand-over. One that is older was abandoned. */
const ABANDONED_AFTER = minutes(10);
/** A Pod that was evicted or killed is no reason to call the data unprotected. */
const ATTEMPTS = 2;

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
  const { maker, spec, isCheckDue } = context;
  const { region, mover } = access;
  const keepsVolumes = spec.replication.volumes.mover?.prefill !== false;
  const smallest = volumes.toSorted((a, b) => (a.restic?.bytes ?? 0) - (b.restic?.bytes ?? 0)).slice(0, 1);
  const wanted = keepsVolumes ? volumes : smallest.filter(() => isCheckDue);
  await removeUnwanted(wanted, access, context, signal);
  if (wanted.length === 0) return new Map();
  const point = await context.open(signal);
  const results = await Promise.all(
    point.manifest.volumes?.flatMap(({ claim: key, restic }) => {
      const source = wanted.find((volume) => volume.restic?.repository === restic?.repository);
      const claim = point.object(key);
      if (restic === undefined || source === undefined || claim === undefined) return [];
      const staging = {
        mover,
        maker,
        region,
        point,
        claim,
        restic,
        volumes: spec.replication.volumes,
        operation: 'Prefill',
      } as const;
      const deadline = laterBy(
        fromRfc3339(source.instant ?? '') ?? mover.clock.now(),
        parseDuration(spec.objectives.rpo) ?? millis(0),
      );
      return refresh(staging, access, deadline, signal).then((problem) => [source.claim, problem] as const);
    }) ?? [],
  );
  if (keepsVolumes)
    return new Map(results.map(([claim, problem]) => [claim, { problem, isPrefilled: true }]));
  await removeStaging(region, selectorOf(maker, 'staging'), signal);
  return new Map(
    results.flatMap(([, problem]) => volumes.map(({ claim }) => [claim, { problem, isPrefilled: false }])),
  );
}

/** @returns the cause and the fix if the volume does not hold the snapshot */
async function refresh(
  staging: Staging,
  { settings }: MoverAccess,
  deadline: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { mover, region } = staging;
  const isFirst = (await stagedClaims(region, stagingSelector(staging), signal)).length === 0;
  const limit = isFirst ? Math.max(1, settings.maxPods - 1) : settings.maxPods;
  return mover.slots.run({ key: `region ${region.name}`, limit, deadline }, signal, () =>
    orRefusal(async () => {
      const since = mover.clock.tick();
      for (let failures = 0; ; ) {
        const state = await withStagingLock(staging, signal, () => stepUnlessHandedOver(staging, signal));
        if (state.kind === 'filled') return undefined;
        if (state.kind === 'failed' && (failures += 1) >= ATTEMPTS) return state.message;
        await mover.clock.sleep(pauseAfter(between(since, mover.clock.tick())), signal);
      }
    }),
  );
}

async function stepUnlessHandedOver(staging: Staging, signal: AbortSignal): Promise<FillState> {
  const { mover, region } = staging;
  for (const volume of await handOversIn(region, stagingSelector(staging), signal)) {
    const startedAt = fromRfc3339(volume.metadata.annotations?.[HANDOVER_ANNOTATION] ?? '');
    if (startedAt !== undefined && elapsed(startedAt, mover.clock.now()) < ABANDONED_AFTER)
      return {
        kind: 'failed',
        message: 'a DRExecution has taken its pre-filled volume. Another one is filled within 10 minutes',
      };
    await abandon(volume, region, signal);
  }
  return fillStep(staging, signal);
}

/** Removes the staging volumes of PVCs that were deleted, excluded or moved to another method. */
async function removeUnwanted(
  wanted: readonly PointVolume[],
  { region }: MoverAccess,
  { maker }: MaintainContext,
  signal: AbortSignal,
): Promise<void> {
  const ids = new Set(
    wanted.flatMap(({ restic }) => (restic === undefined ? [] : moverId(maker, restic.repository))),
  );
  const labelSelector = selectorOf(maker, 'staging');
  const isUnwanted = (object: KubeObject): boolean =>
    pointOf(object, maker) !== undefined && !ids.has(object.metadata.labels?.[MOVER_LABEL] ?? '');
  const claims = await listOf(region, PVC, { namespace: MOVER_NAMESPACE, labelSelector }, signal);
  if (claims.some(isUnwanted)) await removeMoverObjects(region, labelSelector, signal, isUnwanted);
}
