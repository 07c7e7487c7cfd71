/** Reports changes in a scenario's status through metrics, logs and Events. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioEventReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { type Millis, millis, parseDuration, rpoOf } from '../../domain/base/time.ts';
import { currentAsOf } from '../../domain/data/points/point-age.ts';
import { summarizePvcData } from '../../domain/data/volumes/data-at-risk.ts';
import { currentCopies } from '../../domain/executions/protection/copies.ts';
import { hasSteps } from '../../domain/records/journal/plan-kind.ts';
import { wasRolledBack } from '../../domain/records/journal/rollback.ts';
import { observedAsConditions } from '../../domain/records/scenario/observed-problems.ts';
import { followsPhase, isSummaryCondition } from '../../domain/records/scenario/summary-conditions.ts';
import { needsAttention, risksIn } from '../../domain/views/overview/assess.ts';
import { lastFailoverLoss } from '../../domain/views/overview/figures.ts';
import { pointExpiry } from '../../domain/views/region/audit.ts';
import type { Metrics } from '../../reporting/metrics/metrics.ts';
import type { ScenarioState } from '../../reporting/metrics/state-metrics.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import type { Deps } from '../deps.ts';
import type { ExecutionView } from '../executions.ts';
import type { CaptureOutcome } from './capture/outcome.ts';
import { drTestFacts } from './dr-test/schedule.ts';
import type { Run } from './feature.ts';
import { type ScenarioInputs } from './inputs.ts';
import { assessStatus } from './phase.ts';

export interface ReportDeps extends Deps<'log' | 'clock' | 'events'> {
  readonly metrics: Pick<Metrics, 'drTest' | 'scenario' | 'scenarioState' | 'forgetScenario' | 'capture'>;
}

export function report(
  { key, inputs, decision }: Run,
  outcome: CaptureOutcome | undefined,
  status: DRScenarioStatus,
  deps: ReportDeps,
): void {
  const name = keyText(key);
  const warn = (reason: DRScenarioEventReason, message: string): void =>
    deps.events.record(inputs.object, 'Warning', reason, message);
  const fields = { scenario: name, cluster: decision.effectiveSpec?.source.region };
  const { gaps, problems } = assessStatus(status, inputs, decision, deps.clock.now());
  deps.metrics.scenarioState(name, {
    ...stateForMetrics(inputs.executions, status),
    gaps: risksIn(gaps, problems).map(({ kind }) => kind),
    regions: { active: status.activeRegion, previous: status.placement?.left?.region },
    expiresAt: pointExpiry(status),
  });
  if (decision.effectiveSpec !== undefined) {
    deps.metrics.scenario(name, factsOf(decision.effectiveSpec, status, inputs));
    deps.metrics.drTest(name, drTestFacts(inputs, decision.effectiveSpec, status));
  }
  if (outcome !== undefined) deps.metrics.capture(name, outcome.kind);
  if (outcome?.kind === 'succeeded') {
    const { manifest } = outcome.point;
    deps.log.info(
      { ...fields, point: manifest.name, objects: manifest.objects.length, millis: Math.round(outcome.took) },
      'recovery point verified',
    );
  }
  if (outcome?.kind === 'failed') deps.log.warn({ ...fields, reason: outcome.reason }, outcome.message);
  // A store problem is logged after every capture, but has an Event only once for each missing point.
  const { missing = [], problem } = outcome?.stored ?? {};
  if (problem !== undefined) {
    deps.log.warn(fields, problem);
    const reported = new Set(inputs.points.missing.map((point) => point.name));
    if (missing.some((point) => !reported.has(point))) warn('RecoveryPointsMissing', problem);
  }
  for (const warning of outcome?.warnings ?? []) {
    deps.log.warn(fields, warning);
    if (inputs.parsed.status.graph?.warnings?.includes(warning) === true) continue;
    const reason = outcome?.edgeWarnings?.includes(warning) ? 'UnknownDependency' : 'CaptureWarning';
    deps.events.record(inputs.object, 'Warning', reason, warning);
  }
  for (const { name: point, damage } of status.recoveryPoints ?? []) {
    const isKnown = inputs.points.offered.some((known) => known.name === point && known.damage !== undefined);
    if (damage !== undefined && !isKnown) warn('RecoveryPointDamaged', damage);
  }
  for (const { reason, message } of status.observedProblems ?? [])
    if (inputs.parsed.status.observedProblems?.some((known) => known.reason === reason) !== true)
      deps.events.record(inputs.object, 'Warning', reason, message);
  for (const condition of status.conditions ?? []) {
    if (isSummaryCondition(condition) || followsPhase(condition)) continue;
    const before = findCondition(inputs.parsed.status.conditions ?? [], condition.type);
    if (before?.status === condition.status && before.reason === condition.reason) continue;
    deps.events.record(
      inputs.object,
      needsAttention(condition, problems) ? 'Warning' : 'Normal',
      condition.reason,
      `${condition.type} is ${condition.status}: ${condition.message}`,
    );
  }
}

/** Omits a prediction that exceeds the RTO only because of unmeasured steps, because it would raise an alert. */
function predictedRtoOf(spec: DRScenarioSpec, { rto, feasibility }: DRScenarioStatus): Millis | undefined {
  const predicted = optionalMillis(rto?.predictedP95Millis);
  const isMeasured =
    rto?.basis === 'measured' || feasibility?.findings?.some(({ reason }) => reason === 'RTOTooShort');
  return isMeasured === true || (predicted ?? 0) <= (parseDuration(spec.objectives.rto) ?? 0)
    ? predicted
    : undefined;
}

function factsOf(spec: DRScenarioSpec, status: DRScenarioStatus, { regions }: ScenarioInputs) {
  const { recoveryPoint, replication, rto, activeRegion = '' } = status;
  const duration = replication?.lastCaptureMillis;
  const { copied, atRisk, unprotected } = summarizePvcData(status, spec);
  return {
    rpo: rpoOf(spec),
    rto: parseDuration(spec.objectives.rto) ?? millis(0),
    currentAsOf: recoveryPoint === undefined ? undefined : currentAsOf(recoveryPoint),
    // The alert on the RPO must not page throughout a successor's first copy.
    copies: recoveryPoint && currentCopies({ spec, status: { ...status, successorAsOf: undefined } }),
    source: regions.get(activeRegion),
    lastLoss: lastFailoverLoss(status),
    achievedRto: optionalMillis(rto?.achievedMillis),
    predictedRto: predictedRtoOf(spec, status),
    claims: { copied, missing: atRisk.length },
    replicators: status.replicators ?? [],
    volumes: { unprotected, transfers: status.transfers ?? [] },
    lastCapture:
      recoveryPoint === undefined || duration === undefined
        ? undefined
        : { duration: millis(duration), objects: recoveryPoint.objects, bytes: recoveryPoint.bytes },
  };
}

const optionalMillis = (value: number | undefined): Millis | undefined =>
  value === undefined ? undefined : millis(value);

/**
 * Derives the state of a scenario that metrics expose.
 * @param executions the scenario's executions; deleting a failed one marks it as dealt with
 */
export function stateForMetrics(
  executions: readonly ExecutionView[],
  scenario: DRScenarioStatus,
): ScenarioState {
  const { phase = 'Pending', conditions = [] } = scenario;
  // DR tests have their own metrics. No test, capture or rolled-back move changes what a failed failover left.
  const last = executions
    .filter(
      ({ spec, status }) =>
        spec.kind !== 'Test' &&
        hasSteps(spec.kind) &&
        status.startedAt !== undefined &&
        !wasRolledBack(status),
    )
    .toSorted((a, b) => (a.status.startedAt ?? '').localeCompare(b.status.startedAt ?? ''))
    .at(-1);
  const lastExecution = last && { kind: last.spec.kind, phase: last.status.phase ?? 'Pending' };
  return { phase, lastExecution, conditions: [...conditions, ...observedAsConditions(scenario)] };
}
