/**
 * Decides what a scenario needs now: which spec is in effect, which region is active, whether to capture, and whether
 * to start an automatic failover. Pure.
 */

import type { Condition } from '../../api/v1alpha1/common.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import {
  decideFailover,
  type FailoverDecision,
} from '../../domain/executions/failover-queue/automatic-failover.ts';
import { lastMove, type Move } from '../../domain/executions/last-move.ts';
import {
  captureAfterRestore,
  nextCapture,
  publishingCapture,
  repairCapture,
  soonestCapture,
} from '../../domain/executions/protection/capture-schedule.ts';
import type { PastCaptures } from '../../domain/executions/protection/past-captures.ts';
import {
  type Acceptance,
  accept,
  needsTrial,
  SPEC_REJECTION_REASONS,
} from '../../domain/executions/protection/validate-spec.ts';
import { explainDataElsewhere, needsRepair } from '../../domain/executions/protection/verified-points.ts';
import { recordsKeyOf } from '../../domain/graph/dns/desired.ts';
import { accessProblem } from '../../domain/records/access/spec.ts';
import { isHalfRestored } from '../../domain/records/journal/restore-frame.ts';
import { ownershipDenial } from '../../domain/records/scenario/ownership-states.ts';
import { oriented } from '../../domain/records/scenario/reverse-replication.ts';
import { type ExecutionView, isFailingOver } from '../executions.ts';
import { type CaptureDecision, type Now, scheduleNextCapture } from './capture/gather-schedule.ts';
import type { SpecCheck } from './capture/outcome.ts';
import { failoverFacts } from './failover/automatic.ts';
import { type DivertedRecord, divertedRecordsOf } from './failover/diverted-dns.ts';
import { isFencedIn } from './fencing/view.ts';
import { accessContextOf, type ScenarioInputs } from './inputs.ts';

export interface Decision {
  readonly acceptance: Acceptance;
  /** The accepted spec as written. Until a spec has been accepted this is undefined and the scenario is idle. */
  readonly accepted: DRScenarioSpec | undefined;
  /** The accepted spec with source and recovery in the current direction of replication. */
  readonly effectiveSpec: DRScenarioSpec | undefined;
  readonly acceptedGeneration: number | undefined;
  /** An edited spec that a capture has yet to validate. An earlier spec stays in effect meanwhile. */
  readonly candidate: DRScenarioSpec | undefined;
  /** Also undefined while DNS records point to another region and no failover is known. */
  readonly activeRegion: string | undefined;
  /** DNS records that point away from the source although no failover has succeeded. */
  readonly divertedRecords: readonly DivertedRecord[];
  readonly running: ExecutionView | undefined;
  readonly capture: CaptureDecision;
  readonly failover: FailoverDecision;
}

/** @param specCheck the result of the last capture's attempt to use a spec */
export function decide(
  inputs: ScenarioInputs,
  history: PastCaptures,
  now: Now,
  specCheck?: SpecCheck,
): Decision {
  const { parsed } = inputs;
  const acceptance = checkAcceptance(inputs);
  const { acceptedSpec, acceptedGeneration, conditions = [] } = parsed.status;
  const settled = { acceptance, candidate: undefined };
  if (acceptance.kind !== 'accepted' || parsed.kind !== 'valid')
    return decideWithSpec(acceptedSpec, acceptedGeneration, settled, inputs, history, now);
  const { spec, generation } = parsed;
  const adopt = () => decideWithSpec(spec, generation, settled, inputs, history, now);
  const isValidated = specCheck?.generation === generation && specCheck.refused === undefined;
  if (isValidated || acceptedSpec === undefined || acceptedGeneration === generation) return adopt();
  if (spec.suspend || !needsTrial(acceptedSpec, spec)) return adopt();
  const base = { acceptance, candidate: oriented(spec, parsed.status.placement) };
  const isRefused = findRefusal(conditions, generation) !== undefined;
  const tried = decideWithSpec(acceptedSpec, acceptedGeneration, base, inputs, history, now, !isRefused);
  // While captures are blocked, none can validate the edit. Accept it, so that the user's change takes effect.
  const { capture } = tried;
  return !isRefused && capture.kind === 'held' && capture.reason !== 'ExecutionRunning' ? adopt() : tried;
}

/** The condition with which a capture refused this generation. It is kept until the spec or the source changes. */
export function findRefusal(conditions: readonly Condition[], generation: number): Condition | undefined {
  const accepted = findCondition(conditions, 'Accepted');
  const isForGeneration = accepted?.status === 'False' && accepted.observedGeneration === generation;
  return isForGeneration && [...SPEC_REJECTION_REASONS].some((reason) => reason === accepted.reason)
    ? accepted
    : undefined;
}

function decideWithSpec(
  accepted: DRScenarioSpec | undefined,
  acceptedGeneration: number | undefined,
  acceptanceResult: Pick<Decision, 'acceptance' | 'candidate'>,
  inputs: ScenarioInputs,
  history: PastCaptures,
  now: Now,
  isUntried = false,
): Decision {
  const { placement } = inputs.parsed.status;
  const effectiveSpec = accepted && oriented(accepted, placement);
  const base = { ...acceptanceResult, accepted, effectiveSpec, acceptedGeneration };
  if (effectiveSpec === undefined) {
    return {
      ...base,
      activeRegion: undefined,
      divertedRecords: [],
      running: undefined,
      capture: held('InvalidSpec', 'no spec has been accepted yet'),
      failover: { kind: 'manual' },
    };
  }
  const move = lastMove(inputs.executions, inputs.object.metadata.uid, placement);
  const elsewhere = divertedRecordsOf(inputs, effectiveSpec);
  const known = activeRegionOf(inputs, effectiveSpec, move, elsewhere);
  const isDecided = known !== undefined && known !== effectiveSpec.source.region && move?.isWhole !== false;
  const divertedRecords = isDecided ? [] : elsewhere;
  const activeRegion = known ?? (divertedRecords.length === 0 ? effectiveSpec.source.region : undefined);
  const running = inputs.executions.find(isFailingOver);
  // After a change of recovery region, that region has no volume data until the next capture.
  const hasNoRecoveryData =
    explainDataElsewhere(inputs.points.offered, effectiveSpec.recovery.region) !== undefined;
  const { recoveryPoint, unsettledRestore } = inputs.parsed.status;
  const published = history.last?.dnsRecords;
  const routine =
    published === undefined || published === recordsKeyOf(effectiveSpec) ? nextCapture : publishingCapture;
  const usual = needsRepair(inputs.points.offered, recoveryPoint) ? repairCapture : routine;
  const afterRestore = unsettledRestore && captureAfterRestore(unsettledRestore.obstacle !== undefined);
  const plan = afterRestore ?? (isUntried || hasNoRecoveryData ? soonestCapture : usual);
  return {
    ...base,
    activeRegion,
    divertedRecords,
    running,
    capture:
      captureBlocker(inputs, effectiveSpec, activeRegion, divertedRecords, running) ??
      scheduleNextCapture(inputs, effectiveSpec, history, now, plan),
    failover: decideFailover(failoverFacts(inputs, effectiveSpec, activeRegion, now.instant)),
  };
}

export function checkAcceptance(inputs: ScenarioInputs): Acceptance {
  const { parsed, regions, objectiveRegion } = inputs;
  if (parsed.kind === 'invalid') return { kind: 'rejected', reason: 'InvalidSpec', message: parsed.message };
  const { placement } = parsed.status;
  const [noStore, denied] = [inputs.storeProblem, accessDenial(inputs, parsed.spec)];
  return accept(parsed.spec, { ...inputs.accessPolicy, regions, objectiveRegion, placement }, [
    ...(noStore === undefined ? [] : [{ reason: 'NoStore', message: noStore } as const]),
    ...(denied === undefined ? [] : [{ reason: 'AccessDenied', message: denied } as const]),
  ]);
}

/** Why the regions' current access rules deny this spec, if they do. */
export const accessDenial = (inputs: ScenarioInputs, spec: DRScenarioSpec): string | undefined =>
  accessProblem(spec, {
    ...accessContextOf(inputs),
    source: inputs.regions.get(spec.source.region)?.access,
    recovery: inputs.regions.get(spec.recovery.region)?.access,
  });

/**
 * The target of the last failover that brought up the user-facing workloads, or else the region in the status. After a
 * partial failover, an administrator may have switched the DNS records back to the source.
 */
function activeRegionOf(
  { parsed: { status } }: ScenarioInputs,
  { source, dns }: DRScenarioSpec,
  move: Move | undefined,
  away: readonly DivertedRecord[],
): string | undefined {
  const isSwitchedBack = move?.isWhole === false && dns.records.length > 0 && away.length === 0;
  return isSwitchedBack ? source.region : (move?.region ?? status.activeRegion);
}

const held = (reason: DRScenarioReason, message: string): CaptureDecision => ({
  kind: 'held',
  reason,
  message,
});

/** Why captures are blocked, or undefined if they are allowed. */
function captureBlocker(
  inputs: ScenarioInputs,
  spec: DRScenarioSpec,
  activeRegion: string | undefined,
  away: readonly DivertedRecord[],
  running: ExecutionView | undefined,
): CaptureDecision | undefined {
  const busy = running ?? inputs.executions.find(isHalfRestored);
  if (busy !== undefined) return held('ExecutionRunning', `execution ${busy.name} is running`);
  const denied = accessDenial(inputs, spec);
  if (denied !== undefined) return held('AccessDenied', denied);
  if (spec.suspend) return held('Suspended', 'spec.suspend is true');
  const { status } = inputs.parsed;
  const notOwner = ownershipDenial(status, 'captures');
  if (notOwner !== undefined) return held('NotOwner', notOwner);
  if (away.length > 0)
    return held(
      'NamesElsewhere',
      'captures are paused because DNS records point away from the source region. See the DNSReady condition',
    );
  const { region } = spec.source;
  if (activeRegion !== region)
    return held('FailedOver', `the workload has failed over to ${activeRegion} and is not protected there`);
  if (inputs.regions.get(region)?.verdict === 'Failed')
    return held('SourceFailed', `region ${region} has failed`);
  // A first capture would also publish DNS records for the region that the application may have left.
  if (inputs.doubt?.isRecorded === true && status.replication?.lastFinishedAt === undefined)
    return held('ActiveRegionUnconfirmed', inputs.doubt.message);
  if (isFencedIn(status, region)) return held('GateClosed', `${region} is fenced. See the Fenced condition`);
  return undefined;
}

/** False while the active region is unknown. */
export const isFailedOver = (
  { activeRegion }: Pick<Decision, 'activeRegion'>,
  { source }: DRScenarioSpec,
): boolean => activeRegion !== undefined && activeRegion !== source.region;
