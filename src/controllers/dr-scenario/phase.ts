/** Derives a scenario's phase and summary conditions from the verdict on the rest of its status. Pure. */
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { Instant } from '../../domain/base/time.ts';
import { type Gap, protectionGaps } from '../../domain/protection/verdict.ts';
import { scenarioSummary, withSummary } from '../../domain/scenario/summary-conditions.ts';
import { type Decision, isFailedOver } from './decide.ts';
import type { ScenarioInputs } from './inputs.ts';

export const gapsIn = (
  status: DRScenarioStatus,
  { regions }: ScenarioInputs,
  { effectiveSpec: spec }: Decision,
  now: Instant,
): readonly Gap[] =>
  spec === undefined
    ? []
    : protectionGaps({
        spec,
        status,
        source: regions.get(spec.source.region),
        recovery: regions.get(spec.recovery.region),
        now,
      });

export function withVerdict(
  status: DRScenarioStatus,
  inputs: ScenarioInputs,
  decision: Decision,
  now: Instant,
): DRScenarioStatus {
  // Deployers wait for the Ready condition, so a wrong estimate would block them for good.
  const gaps = gapsIn(status, inputs, decision, now).filter(({ isEstimate }) => isEstimate !== true);
  const phase = phaseOf(status, decision, gaps);
  const summary = scenarioSummary({ ...status, phase }, gaps);
  return {
    ...status,
    phase,
    conditions: withSummary(status.conditions ?? [], summary, inputs.parsed.generation, now),
  };
}

function phaseOf(
  { recoveryPoint, ownership }: DRScenarioStatus,
  decision: Decision,
  gaps: readonly Gap[],
): DRScenarioStatus['phase'] {
  if (decision.effectiveSpec === undefined) return 'Pending';
  if (decision.running !== undefined) return 'FailingOver';
  if (isFailedOver(decision, decision.effectiveSpec)) return 'FailedOver';
  if (decision.effectiveSpec.suspend || ownership?.state === 'TakenOver') return 'Suspended';
  // A first recovery point will not protect the application while it has no region to fail over to.
  if (gaps.some(({ kind }) => kind === 'RecoveryRegionLost')) return 'AtRisk';
  if (recoveryPoint === undefined) return 'Protecting';
  const [gap] = gaps;
  if (gap === undefined) return 'Protected';
  return gap.kind === 'NoStandby' ? 'BackedUp' : 'AtRisk';
}
