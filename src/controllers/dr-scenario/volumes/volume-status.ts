/** status.volumes: how each PVC is copied, and the evidence that the recovery region can restore it. Pure. */
import { definedFields, textAt } from '../../../api/fields.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  MAX_LISTED_PATHS,
  MAX_VOLUME_STATUSES,
  type PrefillStatus,
  type ReadBackStatus,
  type VolumeStatus,
} from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import {
  instant as asInstant,
  fromRfc3339,
  type Instant,
  instant,
  type Millis,
  toRfc3339,
} from '../../../domain/base/time.ts';
import { databaseStatus } from '../../../domain/data/databases/guarantee.ts';
import { checkPeriodOf, dueAt, isOverdue, type Rotation } from '../../../domain/data/mover/rotation.ts';
import { isRecentlySeen } from '../../../domain/data/mover/volume-evidence.ts';
import { isRestoredByVelero, traitsOf } from '../../../domain/data/volumes/methods.ts';
import { isCopied } from '../../../domain/data/volumes/storage.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { ExecutionView } from '../../executions.ts';
import type { SourceView } from '../preview/preview.ts';
import type { InspectedCopy } from './inspection.ts';
import type { MaintenanceResult } from './maintenance.ts';

export interface VolumeObservations {
  /** From a capture that just succeeded, or a preview. */
  readonly source: SourceView | undefined;
  /** Keys of the PVCs for which its verification restored a sample. Undefined without a capture. */
  readonly sampled: readonly string[] | undefined;
  /** From a capture that published no point, by key of the PVC. */
  readonly copyErrors?: ReadonlyMap<string, string> | undefined;
  readonly maintenance: MaintenanceResult | undefined;
  /** The copies in the newest recovery point, once it has been inspected. */
  readonly inspected?: readonly InspectedCopy[] | undefined;
  readonly executions: readonly ExecutionView[];
  /** The start of the latest move that may have taken a pre-filled volume. */
  readonly movedAt: Instant;
  /** The recovery region has no cluster, so nothing that an earlier one held or restored counts. */
  readonly noStandby?: boolean | undefined;
}

export function volumeStatuses(
  before: readonly VolumeStatus[] | undefined,
  observations: VolumeObservations,
  spec: DRScenarioSpec | undefined,
  now: Instant,
): VolumeStatus[] | undefined {
  const earlier = new Map(before?.map((volume) => [volume.claim, volume]));
  const region = spec?.recovery.region ?? '';
  const wasTested = observations.executions.some((execution) => hasRestoredData(execution, region));
  return (observations.source === undefined ? before : describeAll(observations.source))?.map((listed) => {
    const { restored: _, prefill: __, ...volume } = listed;
    const known = earlier.get(volume.claim);
    const isSame = known?.strategy === volume.strategy && isCopied(volume);
    // After a move, the volume that was pre-filled is the one in use.
    const isSameTarget = isSame && (known.restored?.region ?? region) === region;
    const prefill = prefillOf(
      volume,
      isSameTarget ? unlessTaken(known.prefill, observations.movedAt) : undefined,
      observations.maintenance,
      spec,
    );
    const result =
      observations.maintenance?.region === region
        ? observations.maintenance.restores.get(volume.claim)
        : undefined;
    const isRestored =
      observations.sampled?.includes(volume.claim) === true ||
      (result !== undefined && result.problem === undefined && traitsOf(volume)?.isMaintained === true) ||
      (wasTested && isRestoredByVelero(volume));
    const fresh = isRestored ? { region, at: toRfc3339(now) } : undefined;
    const restored = isSame && known.restored?.region === region ? known.restored : fresh;
    const checks = volume.repository !== undefined && checksOf(volume, known, observations, spec, now);
    const copyError = volume.instant && observations.copyErrors?.get(volume.claim);
    return {
      ...volume,
      ...(copyError && { copyError }),
      ...(restored && !observations.noStandby && { restored }),
      ...(prefill && !observations.noStandby && { prefill: unlessExpired(prefill, now) }),
      ...checks,
    };
  });
}

function checksOf(
  volume: VolumeStatus,
  before: VolumeStatus | undefined,
  observations: VolumeObservations,
  spec: DRScenarioSpec | undefined,
  now: Instant,
): Pick<VolumeStatus, 'readBack' | 'repositoryBytes' | 'measuredAt'> {
  const known = before?.repository === volume.repository ? before : undefined;
  const inspected = observations.inspected?.find(({ snapshot }) => snapshot === volume.snapshot);
  const { restores, checkProblem } = observations.maintenance ?? {};
  const { volumes } = spec?.replication ?? {};
  // A refresh that fails has its own report, and the checks of the repository continue meanwhile.
  const refresh = restores?.get(volume.claim);
  const readBack = readBackOf({
    known: known?.readBack,
    isNewCopy: known?.snapshot !== volume.snapshot,
    inspected,
    prefilled:
      volumes?.mover?.prefill === false || observations.noStandby || refresh?.problem !== undefined
        ? undefined
        : (refresh?.rotation ?? 'unknown'),
    checkProblem,
    period: checkPeriodOf(volumes),
    now,
  });
  const { bytes = known?.repositoryBytes, measuredAt = known?.measuredAt } = inspected?.health ?? {};
  return { readBack, repositoryBytes: bytes, measuredAt };
}

/** With the velero engine all PVCs have one method, so any restored PVC is evidence for it. */
const hasRestoredData = ({ status }: ExecutionView, region: string): boolean =>
  status.plan?.recoveryRegion === region &&
  (status.report?.claims ?? []).some(({ state, lost }) => state === 'HasData' && lost !== undefined) &&
  status.report?.claims?.every(({ state }) => state === 'HasData' || state === 'Empty') === true;

function prefillOf(
  volume: VolumeStatus,
  known: PrefillStatus | undefined,
  maintenance: MaintenanceResult | undefined,
  spec: DRScenarioSpec | undefined,
): PrefillStatus | undefined {
  if (traitsOf(volume)?.isMaintained !== true) return undefined;
  if (maintenance === undefined || maintenance.region !== spec?.recovery.region) return known;
  const result = maintenance.restores.get(volume.claim);
  const message = maintenance.problem ?? result?.problem;
  if (message !== undefined) return { state: 'Failed', message };
  if (result?.isPrefilled !== true) return undefined;
  const seen = result.seenAt !== undefined && { seenAt: toRfc3339(asInstant(result.seenAt)) };
  return { state: 'Ready', asOf: result.asOf ?? maintenance.asOf, ...seen };
}

function unlessTaken(prefill: PrefillStatus | undefined, movedAt: Instant): PrefillStatus | undefined {
  const seenAt = fromRfc3339(prefill?.seenAt ?? prefill?.asOf ?? '') ?? 0;
  return prefill?.state === 'Ready' && seenAt < movedAt ? undefined : prefill;
}

function unlessExpired(prefill: PrefillStatus, now: Instant): PrefillStatus {
  const { seenAt } = prefill;
  if (seenAt === undefined || isRecentlySeen(fromRfc3339(seenAt), now)) return prefill;
  const message = `its pre-filled volume has not been read since ${seenAt}. Check that the recovery region runs mover Pods of the operator's version, or raise its chart value mover.maxPods`;
  return { state: 'Failed', seenAt, message };
}

/** Lists PVCs without a copy first, because the list is truncated. */
function describeAll({ volumes, record: { volumesWithoutData } }: SourceView): readonly VolumeStatus[] {
  const missing = new Set(volumesWithoutData);
  const rank = ({ claim, consistency, copyError, onPurpose }: PointVolume): number =>
    (missing.has(claim) && onPurpose !== true) || copyError !== undefined
      ? 0
      : consistency === 'None'
        ? 1
        : 2;
  return volumes
    .toSorted((a, b) => rank(a) - rank(b))
    .slice(0, MAX_VOLUME_STATUSES)
    .map((volume) => describe(volume, missing.has(volume.claim)));
}

function describe(volume: PointVolume, isMissing: boolean): VolumeStatus {
  const { claim, strategy, reason, instant: asOf, restic } = volume;
  const { preparedBy, pausedMillis, snapshotMillis, slowSnapshots } = volume;
  const database = databaseStatus(volume);
  const isCaptured = isCopied(volume) && (asOf !== undefined || volume.volume !== undefined);
  const usesSnapshot = isCaptured && (restic === undefined || restic.sourceSnapshot !== undefined);
  const snapshotDriver = usesSnapshot ? textAt(volume.volume?.spec, 'csi', 'driver') : undefined;
  return {
    claim,
    strategy,
    reason,
    ...(strategy === 'Exclude' && !isMissing && { hasData: false }),
    ...definedFields({ instant: asOf, preparedBy, pausedMillis, database, snapshotDriver, snapshotMillis }),
    ...definedFields({ slowSnapshots: slowSnapshots?.message, snapshotLocation: volume.snapshot?.location }),
    ...(slowSnapshots?.isEnding && { isLeavingSnapshots: true }),
    ...(volume.carriedFrom !== undefined && { copyError: volume.copyError }),
    ...((isCaptured || volume.consistency === 'None') && { consistency: volume.consistency ?? 'Crash' }),
    ...(restic && {
      ...(restic.excludedPaths && { excludedPaths: restic.excludedPaths.slice(0, MAX_LISTED_PATHS) }),
      ...(restic.blocks && { blocks: restic.blocks.untracked === undefined ? 'Tracked' : 'Compared' }),
      ...(restic.millis !== undefined && { copyMillis: restic.millis }),
      ...(restic.replay && { replayBytes: restic.replay.bytes }),
      bytes: restic.bytes,
      bytesUploaded: restic.bytesUploaded,
      ...(restic.fullRead && { fullRead: restic.fullRead }),
      repository: restic.repository,
      snapshot: restic.snapshot,
    }),
  };
}

export interface ReadBackFacts {
  /** The status so far, which applies until the jobs have a result for the current copy. */
  readonly known: ReadBackStatus | undefined;
  readonly isNewCopy: boolean;
  readonly inspected: Pick<InspectedCopy, 'health' | 'damage'> | undefined;
  /** Of the pre-filled volume. `unknown` if it should exist and has not been refreshed. */
  readonly prefilled: Rotation | 'unknown' | undefined;
  /** Why the last check did not run. */
  readonly checkProblem: string | undefined;
  readonly period: Millis;
  readonly now: Instant;
}

/**
 * status.volumes[].readBack: when a PVC's stored data was last read, and whether that evidence still holds.
 */
export function readBackOf(facts: ReadBackFacts): ReadBackStatus | undefined {
  const { known, isNewCopy, inspected, checkProblem, period, now } = facts;
  const times = timesOf(facts);
  // A copy into a repository that is known to be damaged succeeds only after a repair.
  const knownDamage = known?.problem === 'Damaged' && !isNewCopy ? known.message : undefined;
  const damage = inspected === undefined ? knownDamage : inspected.damage;
  if (damage !== undefined) return { ...times, problem: 'Damaged', message: damage };
  const due = fromRfc3339(times.nextAt ?? '');
  if (due === undefined) return undefined;
  if (!isOverdue(due, period, now)) return times;
  const cause =
    checkProblem ??
    "Check that the recovery region runs mover Pods of the operator's version, or raise mover.checkPeriod";
  return {
    ...times,
    problem: 'Overdue',
    message: `a check of its stored data has been due since ${times.nextAt}. ${cause}`,
  };
}

function timesOf(facts: ReadBackFacts): Pick<ReadBackStatus, 'at' | 'nextAt'> {
  const { known, inspected, prefilled, period } = facts;
  const repository = inspected?.health.rotation;
  if (repository === undefined || prefilled === 'unknown') return { at: known?.at, nextAt: known?.nextAt };
  const rotations = prefilled === undefined ? [repository] : [repository, prefilled];
  const earliest = (times: readonly number[]): string => toRfc3339(instant(Math.min(...times)));
  const read = rotations.flatMap(({ readAt }) => readAt ?? []);
  return {
    at: read.length === rotations.length ? earliest(read) : undefined,
    nextAt: earliest(rotations.map((state) => dueAt(state, period))),
  };
}
