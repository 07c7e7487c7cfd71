/** Derives a scenario's phase and summary conditions from the problems in the rest of its status. Pure. */
import type { Condition } from '../../api/v1alpha1/common.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { withConditions } from '../../domain/base/conditions.ts';
import { listed } from '../../domain/base/first-few.ts';
import { elapsed, type Instant } from '../../domain/base/time.ts';
import { describeRejection, isRejecting } from '../../domain/executions/health/region-facts.ts';
import { type Gap, protectionGaps } from '../../domain/executions/protection/verdict.ts';
import { gatherScenarioFacts } from '../../domain/records/scenario/facts.ts';
import {
  type Observed,
  observedProblem,
  SOURCE_LOST,
} from '../../domain/records/scenario/observed-problems.ts';
import {
  followsPhase,
  scenarioSummary,
  withSummary,
} from '../../domain/records/scenario/summary-conditions.ts';
import { problemsOf } from '../../domain/views/overview/assess.ts';
import type { Problem } from '../../domain/views/overview/assessment.ts';
import { condition } from './condition.ts';
import { type Decision, isFailedOver } from './decide.ts';
import type { ScenarioInputs } from './inputs.ts';

export function assessStatus(
  status: DRScenarioStatus,
  { regions, object, parsed }: ScenarioInputs,
  { effectiveSpec, accepted }: Decision,
  now: Instant,
): { readonly gaps: readonly Gap[]; readonly problems: readonly Problem[] } {
  const gaps =
    effectiveSpec === undefined
      ? []
      : protectionGaps({
          spec: effectiveSpec,
          status,
          source: regions.get(effectiveSpec.source.region),
          recovery: regions.get(effectiveSpec.recovery.region),
          now,
        });
  const spec = accepted ?? (parsed.kind === 'valid' ? parsed.spec : undefined);
  if (spec === undefined) return { gaps, problems: [] };
  const { namespace = '', name } = object.metadata;
  // The gaps have what the regions contribute, and an execution sets the phase itself.
  const world = { now, regions: [], scenarios: [], executions: [] };
  return { gaps, problems: problemsOf(gatherScenarioFacts({ namespace, name, spec, status }, world), gaps) };
}

export function withVerdict(
  status: DRScenarioStatus,
  inputs: ScenarioInputs,
  decision: Decision,
  now: Instant,
): DRScenarioStatus {
  const { generation, status: before } = inputs.parsed;
  const { gaps, problems } = assessStatus(status, inputs, decision, now);
  const risks = problems.filter(({ isRisk }) => isRisk);
  const reasons = risks.map(({ reason }) => reason);
  const phase = phaseOf(status, decision, reasons);
  // Deployers wait for the Ready condition, so an estimate or a failed DR test would block the fix for good.
  const certain = gaps.filter(({ isEstimate }) => isEstimate !== true).map(({ kind }) => kind);
  const readiness = phaseOf(status, decision, certain);
  const reason = readiness === phase ? 'AtRisk' : 'RecoveryInDoubt';
  const message = listed(risks.flatMap(({ why }) => why ?? []));
  const summary = scenarioSummary({ ...status, phase: readiness }, risks).map((one) =>
    one.type === 'Ready' && one.status === 'True' && phase === 'AtRisk' ? { ...one, reason, message } : one,
  );
  const earlier = before.conditions?.filter((one) => one.type === 'Protected' && followsPhase(one)) ?? [];
  const atRisk = withConditions(earlier, [condition('Protected', 'False', reason, message)], generation, now);
  const conditions = (status.conditions ?? []).flatMap((one): readonly Condition[] =>
    one.type === 'Protected' && one.status === 'True' && phase === 'AtRisk' ? atRisk : [one],
  );
  return { ...status, phase, conditions: withSummary(conditions, summary, generation, now) };
}

/** @param risks the reasons for which the application is not protected */
function phaseOf(
  { recoveryPoint, ownership }: DRScenarioStatus,
  decision: Decision,
  risks: readonly string[],
): DRScenarioStatus['phase'] {
  if (decision.effectiveSpec === undefined) return 'Pending';
  if (decision.running !== undefined)
    return decision.running.spec.kind === 'Failover' ? 'FailingOver' : 'Moving';
  if (isFailedOver(decision, decision.effectiveSpec)) return 'FailedOver';
  if (decision.effectiveSpec.suspend || ownership?.state === 'TakenOver') return 'Suspended';
  // A first recovery point will not protect the application while it has no region to fail over to.
  if (risks.includes('RecoveryRegionLost')) return 'AtRisk';
  if (recoveryPoint === undefined) return 'Protecting';
  if (risks.length === 0) return 'Protected';
  return risks.every((reason) => reason === 'NoStandby') ? 'BackedUp' : 'AtRisk';
}

/** Reports that the source region is lost. */
export function sourceProblem(
  { regions, parsed }: ScenarioInputs,
  decision: Pick<Decision, 'activeRegion' | 'running'>,
  spec: DRScenarioSpec,
  now: Instant,
): Observed | undefined {
  const { region } = spec.source;
  const source = regions.get(region);
  const isLeaving = decision.running !== undefined || isFailedOver(decision, spec);
  if (source === undefined || spec.suspend || isLeaving) return undefined;
  const { verdict, since = now, lostAfter } = source;
  if (verdict === 'Failed')
    return {
      reason: 'SourceFailed',
      message: `source region ${region} is marked Failed, so nothing is captured`,
    };
  if (verdict !== 'Unreachable') return undefined;
  if (isRejecting(source, now))
    return {
      reason: 'SourceRejects',
      message: `source region ${describeRejection(region, 'nothing is captured')}`,
    };
  // A region that changes from Failed to Unreachable has not returned.
  const wasLost = observedProblem(parsed.status, ...SOURCE_LOST) !== undefined;
  // An outage that a wrong clock has dated in the future has an unknown age.
  if (!wasLost && Math.abs(elapsed(since, now)) <= lostAfter) return undefined;
  return {
    reason: 'SourceUnreachable',
    message: `source region ${region} is unreachable, so nothing is captured and the application may be down`,
  };
}
