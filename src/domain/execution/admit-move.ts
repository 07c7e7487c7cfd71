/**
 * Admission rules for moves in either direction, in addition to those in admit.ts. A duplicate request must not move
 * the application back, and a planned move starts only if it cannot lose data. Pure.
 */

import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { emptyVolumes } from '../protection/data-at-risk.ts';
import { describeUnconfirmedDeletion } from '../protection/unconfirmed-deletion.ts';
import { describeUnreadyReplica } from '../replicators/admit.ts';
import {
  type Admission,
  type AdmissionFacts,
  admit,
  checkAccepted,
  checkNotBusy,
  type Refusal,
  refuse,
  type ScenarioFacts,
} from './admit.ts';
import { describeSlowCapture } from './move-downtime.ts';
import { isPlannedMove } from './move-kinds.ts';

export function admitMove(facts: AdmissionFacts): Admission {
  const accepted = checkAccepted(facts);
  if (accepted.kind === 'refused' || facts.automatic) return admit(facts);
  const { scenario, spec } = accepted;
  const refusal = checkNotBusy(facts) ?? checkDirection(facts, scenario, spec);
  if (refusal !== undefined || !isPlannedMove(facts.spec.kind)) return refusal ?? admit(facts);
  const admission = checkPlanned(facts, scenario, spec) ?? admit(facts);
  const needsFirstPoint = admission.kind === 'refused' && admission.rule === 'NoVerifiedRecoveryPoint';
  return needsFirstPoint ? { ...admission, isTemporary: true } : admission;
}

function checkDirection(
  { spec: { kind, from, scenario: name }, source }: AdmissionFacts,
  { activeRegion, isReversed = false, hasRun, unfinished }: ScenarioFacts,
  spec: DRScenarioSpec,
): Refusal | undefined {
  const [sourceRegion, targetRegion] = [spec.source.region, spec.recovery.region];
  const runs = `${name} runs in ${activeRegion ?? sourceRegion}`;
  if (hasRun === true)
    return refuse(
      'AlreadyRun',
      `a DRExecution with this name has already moved ${name}: use a new name to move it again`,
    );
  if (from !== undefined && from !== sourceRegion && from !== activeRegion)
    return refuse('RunsElsewhere', `spec.from is ${from}, but ${runs}`);
  const isInPrimary = isReversed === (activeRegion === targetRegion);
  if (kind === 'Failback')
    return isInPrimary ? refuse('RunsElsewhere', `${runs}, which is already its primary region`) : undefined;
  const isIntentional =
    from !== undefined || (kind === 'Failover' && (source.verdict === 'Failed' || unfinished !== undefined));
  if (!isReversed || isIntentional || isInPrimary) return undefined;
  return refuse(
    'AlreadyFailedOver',
    `${name} already runs in ${activeRegion ?? sourceRegion}. Start a Failback to return to ${targetRegion} without data loss, or set spec.from to ${sourceRegion} to confirm the ${kind}`,
  );
}

function checkPlanned(
  { spec: { scenario: name }, source }: AdmissionFacts,
  { activeRegion, moveObstacle, vanished, atRisk, replicators, lastCaptureMillis, volumes }: ScenarioFacts,
  spec: DRScenarioSpec,
): Refusal | undefined {
  const isReplicated = activeRegion === spec.source.region;
  if (isReplicated && source.verdict === 'Failed')
    return refuse(
      'NotClosable',
      `${spec.source.region} is Failed, so a final capture is not possible: start a Failover instead`,
    );
  if (moveObstacle !== undefined) return { kind: 'refused', ...moveObstacle };
  if (!isReplicated)
    return {
      ...refuse(
        'LastMoveUnsettled',
        `${name} is not yet protected in its active region: check its Fenced and Protected conditions`,
      ),
      ...(spec.failover.reprotect !== 'Manual' && { isTemporary: true }),
    };
  if (vanished !== undefined) return refuse('MuchVanished', describeUnconfirmedDeletion(vanished));
  const unready = describeUnreadyReplica(spec, replicators);
  if (unready !== undefined) return refuse('ReplicaNotReady', unready);
  const slow = describeSlowCapture(spec, lastCaptureMillis, volumes);
  if (slow !== undefined) return refuse('CaptureTooSlow', slow);
  const empty = emptyVolumes(atRisk, spec);
  return empty === undefined ? undefined : refuse('VolumeDataMissing', empty);
}
