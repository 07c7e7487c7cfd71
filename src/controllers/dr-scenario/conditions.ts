/** What each condition of a scenario says, one function a condition. Pure. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { type ConditionUpdate, findCondition } from '../../domain/conditions.ts';
import { counted } from '../../domain/counted.ts';
import { firstFew } from '../../domain/first-few.ts';
import type { ClaimsOfPoint } from '../../domain/protection/data-at-risk.ts';
import { describeStore } from '../../domain/protection/point-store.ts';
import { rpoState } from '../../domain/protection/schedule.ts';
import { formatDuration, type Millis, millis, parseDuration } from '../../domain/time.ts';
import type { CaptureOutcome } from './capture/outcome.ts';
import { type Decision, refusalIn } from './decide.ts';
import type { Look, Seen } from './preview/preview.ts';
import type { ScenarioWorld } from './world.ts';

const condition = (
  type: string,
  status: ConditionUpdate['status'],
  reason: DRScenarioReason,
  message: string,
): ConditionUpdate => ({ type, status, reason, message });

/** Limit of the schema. What is longer is cut; a circle of many objects is, and what follows it is not to be lost. */
const MAX_MESSAGE = 4096;

/** Undefined when the last word stands: that of a capture which refused the spec. */
export function acceptedCondition(
  decision: Decision,
  capture: CaptureOutcome | undefined,
  { generation, status }: Pick<ScenarioWorld['parsed'], 'generation' | 'status'>,
): ConditionUpdate | undefined {
  const { acceptance, inForce, acceptedGeneration, candidate } = decision;
  const isOlder = inForce !== undefined && acceptedGeneration !== generation;
  const kept = inForce === undefined ? '' : `; generation ${acceptedGeneration ?? '?'} stays in force`;
  const refuse = (reason: DRScenarioReason, message: string, end = kept) =>
    condition('Accepted', 'False', reason, `${message.slice(0, MAX_MESSAGE - end.length)}${end}`);
  if (acceptance.kind === 'rejected') return refuse(acceptance.reason, acceptance.message);
  const judged = capture?.judged?.generation === generation ? capture.judged : undefined;
  // What is selected may yet come, where nothing better is in force.
  const isRefused = judged?.refused !== undefined && (isOlder || judged.refused.reason !== 'NothingSelected');
  if (isRefused) return refuse(judged.refused.reason, judged.refused.message, isOlder ? kept : '');
  if (judged === undefined && refusalIn(status.conditions ?? [], generation) !== undefined) return undefined;
  if (candidate !== undefined) {
    const message = `generation ${acceptedGeneration ?? '?'} is in force; generation ${generation} is tried with the next capture`;
    return {
      ...condition('Accepted', 'True', 'SpecAccepted', message),
      observedGeneration: acceptedGeneration,
    };
  }
  return condition('Accepted', 'True', 'SpecAccepted', 'the spec is in force');
}

/** Not while the active region is not known. */
export const isFailedOver = ({ activeRegion }: Decision, { source }: DRScenarioSpec): boolean =>
  activeRegion !== undefined && activeRegion !== source.region;

/** @param whyNone why no point counts, when that can be said better than that there is none */
export function protectedCondition(
  decision: Decision,
  spec: DRScenarioSpec,
  point: PointStatus | undefined,
  age: Millis | undefined,
  whyNone: string | undefined,
): ConditionUpdate {
  if (isFailedOver(decision, spec)) {
    const message = `the workload runs in ${decision.activeRegion} and is not protected there`;
    return condition('Protected', 'False', 'FailedOver', message);
  }
  const rpo = parseDuration(spec.objectives.rpo) ?? millis(0);
  const state = rpoState(age, rpo);
  if (point === undefined || state === 'none') {
    return condition(
      'Protected',
      'False',
      'NoRecoveryPoint',
      whyNone ?? 'no recovery point has been captured and verified yet',
    );
  }
  if (state === 'ahead') {
    const message = `the instant of the newest verified recovery point, ${point.name}, is ahead of the operator's clock, so its age is not known until the next capture: synchronise the clocks of the operator's nodes`;
    return condition('Protected', 'Unknown', 'RecoveryPointAhead', message);
  }
  const where = inFormerStore(point, spec);
  return state === 'held'
    ? condition(
        'Protected',
        'True',
        'RecoveryPointVerified',
        `${point.name} holds ${point.objects} objects${where}`,
      )
    : condition(
        'Protected',
        'False',
        'RecoveryPointTooOld',
        `the newest verified recovery point, ${point.name}, is older than the RPO of ${formatDuration(rpo)}${where}`,
      );
}

const inFormerStore = ({ store }: PointStatus, { replication }: DRScenarioSpec): string =>
  store === undefined
    ? ''
    : `; it is in ${describeStore(store)}, the store of before, since no point in ${describeStore(replication.store)} has been verified yet: see the condition Replicated`;

function wouldBe({ resources }: DRScenarioSpec, looked: Seen | undefined): string {
  if (looked === undefined) return 'the source is being looked at';
  const { length } = looked.record.objects;
  return resources.namespaces.length === 0
    ? `there are ${counted(length, 'namespace')} to choose from`
    : `${counted(length, 'object')} would be`;
}

/** Undefined when this run says nothing new about replication. */
export function replicatedCondition(
  decision: Decision,
  spec: DRScenarioSpec,
  capture: CaptureOutcome | undefined,
  looked: Look['found'] | undefined,
): ConditionUpdate | undefined {
  if (capture?.kind === 'succeeded') {
    const { manifest } = capture.point;
    const message = `${counted(manifest.objects.length, 'object')} in ${counted(manifest.units.length, 'unit')} captured and verified`;
    return condition('Replicated', 'True', 'CaptureSucceeded', message);
  }
  if (capture?.kind === 'unchanged') {
    const { objects, units } = capture.point.manifest;
    const message = `${counted(objects.length, 'object')} in ${counted(units.length, 'unit')} captured and verified; nothing has changed since`;
    return condition('Replicated', 'True', 'CaptureSucceeded', message);
  }
  if (capture?.kind === 'failed') return condition('Replicated', 'False', capture.reason, capture.message);
  if (looked?.kind === 'failed') return condition('Replicated', 'False', looked.reason, looked.message);
  if (decision.capture.kind === 'held' && decision.capture.reason === 'Suspended') {
    const message = `nothing is copied, because spec.suspend is true; ${wouldBe(spec, looked)}`;
    return condition('Replicated', 'Unknown', 'Suspended', message);
  }
  if (decision.capture.kind === 'held') {
    return condition('Replicated', 'Unknown', decision.capture.reason, decision.capture.message);
  }
  return undefined;
}

/** @param elsewhere why points that were verified do not count for the recovery region; undefined when that is not so */
export function volumesCondition(
  capture: CaptureOutcome | undefined,
  elsewhere: string | undefined,
  ofStatus: ClaimsOfPoint | undefined,
  { conditions = [] }: DRScenarioStatus,
): ConditionUpdate | undefined {
  if (elsewhere !== undefined)
    return condition('VolumeDataProtected', 'False', 'VolumeDataNotCopied', elsewhere);
  if (capture?.kind !== 'succeeded') {
    // Restores succeed and fail between captures too.
    const reason = findCondition(conditions, 'VolumeDataProtected')?.reason;
    const isAllCopied = reason !== undefined && reason !== 'NoVolumes' && reason !== 'VolumeDataNotCopied';
    return isAllCopied && ofStatus !== undefined && ofStatus.copied > 0
      ? copiedCondition(ofStatus)
      : undefined;
  }
  const { volumesWithoutData: claims, volumes = [] } = capture.point.manifest;
  if (claims.length === 0 && volumes.length === 0)
    return condition('VolumeDataProtected', 'True', 'NoVolumes', 'there are no volume claims');
  if (claims.length === 0) return ofStatus && copiedCondition(ofStatus);
  const reasons = new Map(volumes.map(({ claim, reason }) => [claim, reason]));
  const texts = claims.map((claim) => (reasons.has(claim) ? `${claim} (${reasons.get(claim)})` : claim));
  return condition(
    'VolumeDataProtected',
    'False',
    'VolumeDataNotCopied',
    `${firstFew(texts, 10)}: the claim is restored, the data in it is not; replicate it by other means`,
  );
}

function copiedCondition({ copied, unprotected }: ClaimsOfPoint): ConditionUpdate {
  const [worst] = unprotected;
  if (worst === undefined) {
    const message = `the data of ${counted(copied, 'volume claim')} is in the point, and the recovery region can read it`;
    return condition('VolumeDataProtected', 'True', 'VolumeDataCopied', message);
  }
  const alike = unprotected.filter(({ message }) => message === worst.message).map(({ claim }) => claim);
  const others = unprotected.length - alike.length;
  const more = others === 0 ? '' : `. ${others} more are not protected either; see kubectl dr status`;
  return condition(
    'VolumeDataProtected',
    'False',
    worst.reason,
    `PVC ${firstFew(alike, 10)}: ${worst.message}${more}`,
  );
}

export function failoverCondition({ failover }: Decision): ConditionUpdate {
  switch (failover.kind) {
    case 'manual':
      return condition('AutomaticFailover', 'False', 'ManualMode', 'failover.mode is Manual');
    case 'armed':
      return condition(
        'AutomaticFailover',
        'True',
        'Armed',
        'a failure of the source region starts a failover',
      );
    case 'withheld':
      return condition('AutomaticFailover', 'False', 'Withheld', failover.message);
    case 'start':
      return started(failover.name, 'Pending', undefined);
    case 'started':
      return started(failover.name, failover.phase, failover.message);
    case 'denied':
      return condition(
        'AutomaticFailover',
        'False',
        'FailoverDenied',
        `${failover.rule}: ${failover.message}`,
      );
  }
}

/** With what an execution waits for, or why it was refused; what it is doing otherwise is its own to say. */
function started(name: string, phase: string, message: string | undefined): ConditionUpdate {
  const isTold = message !== undefined && (phase === 'Pending' || phase === 'Refused');
  const text = `DRExecution ${name} is ${phase}${isTold ? `: ${message}` : ''}`;
  return phase === 'Refused'
    ? condition('AutomaticFailover', 'False', 'FailoverDenied', text)
    : condition('AutomaticFailover', 'True', 'FailoverStarted', text);
}
