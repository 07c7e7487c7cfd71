/** Builds the conditions of a scenario, with one function per condition. Pure. */

import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import type { ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { type ConditionUpdate, findCondition } from '../../domain/base/conditions.ts';
import { counted, firstFew } from '../../domain/base/first-few.ts';
import { elapsed, formatDuration, rpoOf } from '../../domain/base/time.ts';
import { currentAsOf } from '../../domain/data/points/point-age.ts';
import { describeStore, inStoreOf } from '../../domain/data/points/point-data.ts';
import { describeLagging } from '../../domain/data/replicators/lag.ts';
import { copyErrorsOf } from '../../domain/data/volumes/carry-forward.ts';
import type { PvcDataSummary } from '../../domain/data/volumes/data-at-risk.ts';
import { byReason } from '../../domain/data/volumes/unprotected.ts';
import type { Doubt } from '../../domain/executions/fencing/recorded-moves.ts';
import { rpoState } from '../../domain/executions/protection/capture-schedule.ts';
import {
  explainDataElsewhere,
  explainUnverifiedPoints,
} from '../../domain/executions/protection/verified-points.ts';
import { isBucket } from '../../domain/objects/point-format/store-url.ts';
import type { Observed } from '../../domain/records/scenario/observed-problems.ts';
import type { CaptureOutcome } from './capture/outcome.ts';
import { condition } from './condition.ts';
import { accessDenial, type Decision, findRefusal, isFailedOver } from './decide.ts';
import type { StatusFacts } from './feature.ts';
import type { ScenarioInputs } from './inputs.ts';
import type { SourceView } from './preview/preview.ts';

/** The schema's limit. A long message, such as a large cycle, is truncated so that the text after it still fits. */
const MAX_MESSAGE_LENGTH = 4096;

/** @returns undefined to keep the current condition, which an earlier capture set when it refused the spec */
export function acceptedCondition({ inputs, decision, capture }: StatusFacts): ConditionUpdate | undefined {
  const { generation, status } = inputs.parsed;
  const { acceptance, effectiveSpec, acceptedGeneration, candidate } = decision;
  const isOlder = effectiveSpec !== undefined && acceptedGeneration !== generation;
  const fallbackNote =
    effectiveSpec === undefined ? '' : `; generation ${acceptedGeneration ?? '?'} remains in effect`;
  const refuse = (reason: DRScenarioReason, message: string, end = fallbackNote) =>
    condition('Accepted', 'False', reason, `${message.slice(0, MAX_MESSAGE_LENGTH - end.length)}${end}`);
  if (acceptance.kind === 'rejected') return refuse(acceptance.reason, acceptance.message);
  const specCheck = capture?.specCheck?.generation === generation ? capture.specCheck : undefined;
  // With no earlier spec to fall back on, accept an empty selection: the objects may be created later.
  const isRefused =
    specCheck?.refused !== undefined && (isOlder || specCheck.refused.reason !== 'NothingSelected');
  if (isRefused)
    return refuse(specCheck.refused.reason, specCheck.refused.message, isOlder ? fallbackNote : '');
  if (specCheck === undefined && findRefusal(status.conditions ?? [], generation) !== undefined)
    return undefined;
  if (candidate !== undefined) {
    const message = `generation ${acceptedGeneration ?? '?'} is in effect; generation ${generation} will be validated by the next capture`;
    return {
      ...condition('Accepted', 'True', 'SpecAccepted', message),
      observedGeneration: acceptedGeneration,
    };
  }
  return condition('Accepted', 'True', 'SpecAccepted', 'the spec is in effect');
}

export function protectedCondition(
  facts: StatusFacts,
  spec: DRScenarioSpec,
  replicators: readonly ReplicatorStatus[],
  keyProblem: string | undefined,
): ConditionUpdate {
  const { decision, recoveryPoint: point, points, now } = facts;
  const unprotected = (reason: DRScenarioReason, message: string) =>
    condition('Protected', 'False', reason, message);
  if (isFailedOver(decision, spec))
    return unprotected(
      'FailedOver',
      `the workload runs in ${decision.activeRegion} and is not protected there`,
    );
  const rpo = rpoOf(spec);
  const current = point && currentAsOf(point);
  const state = rpoState(current === undefined ? undefined : elapsed(current, now), rpo);
  if (point === undefined || state === 'none') {
    const whyNone = explainDataElsewhere(points, spec.recovery.region) ?? noPointReason(facts, spec);
    return unprotected('NoRecoveryPoint', whyNone ?? 'no recovery point has been captured and verified yet');
  }
  if (keyProblem !== undefined) return unprotected('RecoveryKeyMissing', keyProblem);
  // The installation's former bucket is no longer open to every scenario.
  const denied =
    point.store && isBucket(point.store)
      ? accessDenial(facts.inputs, inStoreOf(spec, point.store))
      : undefined;
  if (denied !== undefined)
    return unprotected('AccessDenied', `${point.name} cannot be read in the previous store: ${denied}`);
  if (state === 'ahead') {
    const message = `the timestamp of the newest verified recovery point, ${point.name}, is ahead of the operator's clock, so its age is unknown until the next capture. Synchronise the clocks of the operator's nodes`;
    return condition('Protected', 'Unknown', 'RecoveryPointAhead', message);
  }
  const lagging = describeLagging(replicators, rpo, now);
  if (state === 'held' && lagging !== undefined)
    return unprotected('ReplicatorLagging', `${lagging}. See the ReplicatorsReady condition`);
  const where = inFormerStore(point, spec);
  const holds = `${point.name} holds ${point.objects} objects${where}`;
  if (state === 'held') return condition('Protected', 'True', 'RecoveryPointVerified', holds);
  const message = `the newest verified recovery point, ${point.name}, is older than the RPO of ${formatDuration(rpo)}${where}`;
  return unprotected('RecoveryPointTooOld', message);
}

function noPointReason(
  { points, discovered }: StatusFacts,
  { recovery }: DRScenarioSpec,
): string | undefined {
  const problem = points.length === 0 ? discovered?.problem : undefined;
  return problem === undefined
    ? explainUnverifiedPoints(points, recovery.region)
    : `no recovery point has been captured and verified yet, and the store could not be searched for existing ones: ${problem}`;
}

/** A recovery point protects nothing if it is a copy of a region that the application has left. */
export const unlessInDoubt = (protection: ConditionUpdate, doubt: Doubt | undefined): ConditionUpdate =>
  protection.status === 'True' && doubt !== undefined
    ? condition('Protected', 'Unknown', 'ActiveRegionUnconfirmed', doubt.message)
    : protection;

/** A current recovery point protects nothing without a cluster to restore it in, and is not a fault either. */
export const unlessOnlyBackedUp = (
  protection: ConditionUpdate,
  lacksRecoveryCluster: boolean,
): ConditionUpdate =>
  protection.status === 'True' && lacksRecoveryCluster ? { ...protection, type: 'BackedUp' } : protection;

const inFormerStore = ({ store }: PointStatus, { replication }: DRScenarioSpec): string =>
  store === undefined
    ? ''
    : `; it is in the previous store, ${describeStore(store)}, because no point in ${describeStore(replication.store)} has been verified yet. See the Replicated condition`;

function describePreview({ resources }: DRScenarioSpec, preview: SourceView | undefined): string {
  if (preview === undefined) return 'a preview of the source is in progress';
  const { length } = preview.record.objects;
  return resources.namespaces.length === 0
    ? `there are ${counted(length, 'namespace')} to choose from`
    : `${counted(length, 'object')} would be replicated`;
}

/** @returns undefined to keep the current condition */
export function replicatedCondition(facts: StatusFacts, spec: DRScenarioSpec): ConditionUpdate | undefined {
  const { inputs, decision, capture, preview } = facts;
  const caveat = capture?.encryptionProblem === undefined ? '' : `. Warning: ${capture.encryptionProblem}`;
  if (capture?.kind === 'failed') return condition('Replicated', 'False', capture.reason, capture.message);
  if (capture !== undefined) {
    const { manifest } = capture.point;
    const errors = capture.kind === 'succeeded' ? copyErrorsOf(manifest) : [];
    if (errors.length > 0) {
      const message = `everything was captured except ${firstFew(errors, 5, '; ')}`;
      return condition('Replicated', 'False', 'CaptureFailed', message);
    }
    const since = capture.kind === 'unchanged' ? '; nothing has changed since' : '';
    const message = `${counted(manifest.objects.length, 'object')} in ${counted(manifest.units.length, 'unit')} captured and verified`;
    return condition('Replicated', 'True', 'CaptureSucceeded', message + since + caveat);
  }
  if (preview?.kind === 'failed') return condition('Replicated', 'False', preview.reason, preview.message);
  if (decision.capture.kind === 'held' && decision.capture.reason === 'Suspended') {
    const message = `replication is suspended because spec.suspend is true; ${describePreview(spec, preview)}`;
    return condition('Replicated', 'Unknown', 'Suspended', message);
  }
  if (decision.capture.kind === 'held')
    return condition('Replicated', 'Unknown', decision.capture.reason, decision.capture.message);
  // The reason stays until the next result, because it still explains the age of the recovery point.
  const { status, reason } = findCondition(inputs.parsed.status.conditions, 'Replicated') ?? {};
  const message = 'captures have resumed, and the next one has not finished yet';
  return status === 'Unknown' && reason !== undefined
    ? { type: 'Replicated', status, reason, message }
    : undefined;
}

/** @returns undefined unless both clusters are in one provider region */
export function regionsCondition(
  { regions }: ScenarioInputs,
  spec: DRScenarioSpec,
): ConditionUpdate | undefined {
  const [source, recovery] = [spec.source, spec.recovery].map(({ region }) => regions.get(region));
  if (source === undefined || source.providerRegion !== recovery?.providerRegion || recovery.isAbsent)
    return undefined;
  const message = `${spec.source.region} and ${spec.recovery.region} are both in ${source.providerRegion}. That protects against the loss of a cluster, but not of the region: you would have to run antipode recover with a new cluster, from a bucket in another region`;
  return condition('RegionsIndependent', 'False', 'SameProviderRegion', message);
}

/** @returns undefined unless the operator runs in one of the scenario's regions */
export function operatorProblem(
  { regions, objectiveRegion }: ScenarioInputs,
  { accepted, activeRegion }: Decision,
): Observed | undefined {
  const region = [accepted?.source.region, accepted?.recovery.region].find(
    (name) =>
      name !== undefined &&
      objectiveRegion !== undefined &&
      regions.get(name)?.providerRegion === objectiveRegion,
  );
  if (region === undefined) return undefined;
  const role = region === accepted?.source.region ? 'source' : 'recovery';
  const cost =
    activeRegion === region
      ? `the application runs there too. If ${region} fails, nothing fails over automatically: you would have to run antipode recover`
      : `an outage there stops replication, monitoring and DNS updates, and a network partition looks like a failure of the other region`;
  return {
    reason: role === 'source' ? 'OperatorInSourceRegion' : 'OperatorInRecoveryRegion',
    message: `the operator runs in the ${role} region ${region}, and ${cost}. A third region avoids this`,
  };
}

/** @param elsewhere set if the verified points have their volume data in another region than the recovery region */
export function volumesCondition(
  capture: CaptureOutcome | undefined,
  elsewhere: string | undefined,
  pvcs: PvcDataSummary | undefined,
  { conditions = [] }: DRScenarioStatus,
): ConditionUpdate | undefined {
  if (elsewhere !== undefined)
    return condition('VolumeDataProtected', 'False', 'VolumeDataNotCopied', elsewhere);
  if (capture?.kind !== 'succeeded') {
    // Restores succeed and fail between captures too.
    const reason = findCondition(conditions, 'VolumeDataProtected')?.reason;
    const isAllCopied = reason !== undefined && reason !== 'NoVolumes' && reason !== 'VolumeDataNotCopied';
    return isAllCopied && pvcs !== undefined && pvcs.copied > 0 ? copiedCondition(pvcs) : undefined;
  }
  const { volumesWithoutData: uncopied, volumes = [] } = capture.point.manifest;
  if (uncopied.length === 0 && volumes.length === 0)
    return condition('VolumeDataProtected', 'True', 'NoVolumes', 'there are no PVCs');
  if (uncopied.length === 0) return pvcs && copiedCondition(pvcs);
  const reasons = new Map(volumes.map(({ claim, reason }) => [claim, reason]));
  const texts = uncopied.map((claim) => (reasons.has(claim) ? `${claim} (${reasons.get(claim)})` : claim));
  const message = `${firstFew(texts, 10)}: volume data is not replicated, so a recovery restores the PVC empty. Replicate the data by other means`;
  return condition('VolumeDataProtected', 'False', 'VolumeDataNotCopied', message);
}

function copiedCondition({ copied, unprotected, hasRecoveryCluster }: PvcDataSummary): ConditionUpdate {
  const [worst] = byReason(unprotected);
  if (worst === undefined) {
    const message = `the data of ${counted(copied, 'PVC')} is in the recovery point${hasRecoveryCluster ? ', and the recovery region can read it' : ''}`;
    return condition('VolumeDataProtected', 'True', 'VolumeDataCopied', message);
  }
  const others = new Set(unprotected.map(({ claim }) => claim)).size - worst.pvcs.length;
  const more = others === 0 ? '' : `. ${others} more are not protected either; see the Ready condition`;
  return condition('VolumeDataProtected', 'False', worst.kind, `${worst.message}${more}`);
}

const automatic = (status: ConditionUpdate['status'], reason: DRScenarioReason, message: string) =>
  condition('AutomaticFailover', status, reason, message);

export function failoverCondition({ failover }: Decision, keyProblem?: string): ConditionUpdate {
  switch (failover.kind) {
    case 'manual':
      return automatic('False', 'ManualMode', 'failover.mode is Manual');
    case 'armed':
      if (keyProblem !== undefined) return automatic('False', 'Withheld', keyProblem);
      return automatic('True', 'Armed', 'a failover starts automatically if the source region fails');
    case 'withheld':
      return automatic('False', 'Withheld', failover.message);
    case 'start':
      return startedCondition(failover.name, 'Pending', undefined);
    case 'started':
      return startedCondition(failover.name, failover.phase, failover.message);
    case 'denied':
      return automatic('False', 'FailoverDenied', `${failover.rule}: ${failover.message}`);
  }
}

/** Includes why the execution is waiting or was refused. Its own status reports any other progress. */
function startedCondition(name: string, phase: string, message: string | undefined): ConditionUpdate {
  const includesMessage = message !== undefined && (phase === 'Pending' || phase === 'Refused');
  const text = `DRExecution ${name} is ${phase}${includesMessage ? `: ${message}` : ''}`;
  return phase === 'Refused'
    ? automatic('False', 'FailoverDenied', text)
    : automatic(phase === 'Failed' ? 'False' : 'True', 'FailoverStarted', text);
}
