/** Gathers the evidence for the data loss of an execution, and writes and reads that loss in its report. Pure. */
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { ReplicatorResult } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import type { PvcState } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { fromRfc3339, type Instant, millis } from '../../base/time.ts';
import { currentAsOf } from '../../data/points/point-age.ts';
import { oldestDataOf } from '../../data/volumes/carry-forward.ts';
import { isCopied } from '../../data/volumes/storage.ts';
import { emptyVolumeCount, isLossGrowing, isLossless } from '../../objects/point-format/stored-text.ts';
import { isMove, kindOf } from '../../records/journal/plan-kind.ts';
import { hasSucceeded, sourceStop } from '../../records/journal/rollback.ts';
import { subjectOf } from '../../records/journal/step-kinds.ts';
import { writesEndOf } from '../health/observed-outage.ts';
import { missingVolumes, storedCopies } from '../protection/copies.ts';
import {
  type Copies,
  describeLoss,
  type Loss,
  lossOf,
  millisOf,
  NOTHING,
  totalOf,
  UNKNOWN,
  type Writes,
} from '../protection/loss.ts';
import type { ReportFacts } from './report-facts.ts';

/** If the final capture trusted the sizes and times of files: the time of the point before it. */
export const uncertainSince = (steps: readonly StepStatus[]): Instant[] =>
  steps.flatMap(({ kind, token = '' }) => (kind === 'Capture' ? (fromRfc3339(token) ?? []) : []));

/** Whether the restored point was captured after the source's Pods had stopped. */
export const hasFinalCapture = (steps: readonly StepStatus[]): boolean =>
  hasSucceeded(steps, 'Close') && hasSucceeded(steps, 'Capture');

/** A DR test and a Restore count up to their start. */
export function writesOf({ plan, steps, source, startedAt, now }: ReportFacts): Writes {
  if (!isMove(plan)) return { endedAt: startedAt, now };
  const region = source ?? { verdict: plan.sourceVerdict ?? 'Unknown' };
  const declaredAt = fromRfc3339(plan.lostAt ?? plan.verdictAt) ?? startedAt;
  const stop = sourceStop(steps);
  // A fence agent that answers shows that the region was running, whatever the operator had observed.
  const wasRunning =
    (stop?.kind ?? steps.find((one) => one.kind === 'SelfFence' && one.appliedAt)?.kind) === 'SelfFence';
  const observed = wasRunning ? undefined : writesEndOf(region, now, declaredAt);
  return { endedAt: observed ?? fromRfc3339(stop?.finishedAt), now, isLeft: true };
}

/** The objects and volumes that were restored. @param states the state of each PVC afterwards */
export function restoredCopies(facts: ReportFacts, states: readonly PvcState[]): Copies {
  const { plan, manifest, steps, claims, volumes } = facts;
  const point = currentAsOf({ capturedAt: plan.pointCapturedAt, confirmedAt: plan.pointConfirmedAt });
  const { asOf, missing } = storedCopies(manifest, point, volumes, pvcsWithoutData(facts, states));
  const older = [
    manifest && oldestDataOf(manifest),
    ...[...(claims?.values() ?? [])].map((state) => (state.kind === 'proven' ? state.asOf : undefined)),
  ]
    .flatMap((time) => fromRfc3339(time) ?? [])
    .concat(uncertainSince(steps));
  // A Restore loses nothing. Its figure is the age of what it restored.
  if (kindOf(plan) === 'Restore') return { asOf: [point, ...older] };
  const untested = missingVolumes([], [], plan.drill?.data?.lostVolumes);
  return { asOf: hasFinalCapture(steps) ? older : [...asOf, ...older], missing: untested ?? missing };
}

/** A volume that a PVC already had in the target lacks the source's writes, unless both regions share it. */
function pvcsWithoutData({ manifest, claims }: ReportFacts, states: readonly PvcState[]): string[] {
  const copied = new Set(manifest?.volumes?.filter(isCopied).map(({ claim }) => claim));
  const seenEmpty = [...(claims ?? [])].flatMap(([claim, { kind }]) => (kind === 'empty' ? claim : []));
  const unrestored = states.flatMap(({ claim, state }) =>
    copied.has(claim) && (state === 'Empty' || state === 'Wrong') ? claim : [],
  );
  return [...(manifest?.volumesWithoutData ?? seenEmpty), ...unrestored].filter((claim) => {
    const state = claims?.get(claim);
    return state?.kind !== 'kept' || !state.isShared;
  });
}

type LossFields = Pick<
  NonNullable<DRExecutionStatus['report']>,
  'lost' | 'lossless' | 'achievedRpoMillis' | 'emptyVolumes' | 'lossIsGrowing'
>;

export function lossFields(loss: Loss): LossFields {
  const achievedRpoMillis = millisOf(loss);
  return {
    ...(achievedRpoMillis !== undefined && { achievedRpoMillis }),
    lossless: loss.kind === 'Nothing',
    emptyVolumes: loss.kind === 'Everything' ? loss.count : 0,
    lossIsGrowing: loss.kind === 'Duration' && loss.isGrowing === true,
    lost: describeLoss(loss),
  };
}

/** Earlier releases stored a duration beside the number of lost volumes. */
export function reportedLoss({ lost = '', ...fields }: Partial<LossFields>): Loss {
  const report = { lost, ...fields };
  const count = emptyVolumeCount(report);
  if (count > 0) return { kind: 'Everything', count, names: [] };
  if (isLossless(report)) return NOTHING;
  if (report.achievedRpoMillis === undefined) return UNKNOWN;
  return {
    kind: 'Duration',
    millis: millis(Math.max(0, report.achievedRpoMillis)),
    isGrowing: isLossGrowing(report),
  };
}

export function replicatorResultsOf(
  { plan, steps }: ReportFacts,
  writes: Writes,
): { readonly replicators: ReplicatorResult[]; readonly loss: Loss } {
  // A demotion ends when the replica has every write.
  const drained = steps
    .filter(({ kind, phase }) => kind === 'Demote' && phase === 'Succeeded')
    .map(subjectOf);
  const losses = (plan.replicators ?? []).map((replicator) => {
    const asOf = drained.includes(replicator.name) ? [] : [fromRfc3339(replicator.safeAsOf)];
    return { ...replicator, loss: lossOf({ asOf }, writes) };
  });
  const replicators = losses.map(({ name, method, estimated, loss }) => {
    const lostMillis = millisOf(loss);
    const prefix = estimated === true && (lostMillis ?? 0) > 0 ? 'about ' : '';
    const lost = `${prefix}${describeLoss(loss)}`;
    return { name, method, lost, ...(lostMillis !== undefined && { lostMillis }) };
  });
  return { replicators, loss: totalOf(losses.map(({ loss }) => loss)) };
}

export function replicatorWarnings(
  results: readonly ReplicatorResult[],
  steps: readonly StepStatus[],
): readonly string[] {
  const unpromoted = steps.filter(({ kind, phase }) => kind === 'Promote' && phase !== 'Succeeded');
  return [
    ...unpromoted.map((step) => `Replicator ${subjectOf(step)} was not promoted: ${step.message}.`),
    ...results
      .filter(({ lostMillis }) => lostMillis === undefined)
      .map(
        ({ name }) =>
          `The data loss of replicator ${name} is unknown, because its lag was. Compare its data with the source.`,
      ),
  ];
}
