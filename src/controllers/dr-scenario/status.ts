/** Builds the status of a scenario from its inputs, the decision and the results of its jobs. Pure. */
import { truncate, truncateToSchema } from '../../api/truncate.ts';
import type { Condition } from '../../api/v1alpha1/common.ts';
import {
  conciseSpec,
  type DRScenarioStatus,
  drScenarioStatus,
  MAX_ABOUT_LENGTH,
} from '../../api/v1alpha1/dr-scenario.ts';
import { type ConditionUpdate, findCondition, withConditions } from '../../domain/base/conditions.ts';
import { formatDuration, type Instant, millis } from '../../domain/base/time.ts';
import { retentionProblem } from '../../domain/data/points/retention.ts';
import { writesEndOf } from '../../domain/executions/health/observed-outage.ts';
import { currentCopies } from '../../domain/executions/protection/copies.ts';
import { describeLossLastingly } from '../../domain/executions/protection/loss.ts';
import { isCaptureRequested } from '../../domain/executions/protection/requested-capture.ts';
import { hasSteps } from '../../domain/records/journal/plan-kind.ts';
import { isHalfRestored, unsettledRestoreAfter } from '../../domain/records/journal/restore-frame.ts';
import { directionOf, isMoved } from '../../domain/records/scenario/facts.ts';
import {
  isFormerCondition,
  type Observed,
  withTimes,
} from '../../domain/records/scenario/observed-problems.ts';
import { followsPhase } from '../../domain/records/scenario/summary-conditions.ts';
import { pointExpiry, recordRpo } from '../../domain/views/region/audit.ts';
import type { ExecutionView } from '../executions.ts';
import { replicationStatus } from './capture/replication-status.ts';
import {
  acceptedCondition,
  failoverCondition,
  operatorProblem,
  protectedCondition,
  regionsCondition,
  replicatedCondition,
  unlessInDoubt,
  unlessOnlyBackedUp,
} from './conditions.ts';
import type { Decision } from './decide.ts';
import { drTestView } from './dr-test/schedule.ts';
import type { StatusFacts, StatusPart } from './feature.ts';
import { lacksRecoveryCluster, type ScenarioInputs } from './inputs.ts';
import { FEATURES, type JobResults } from './jobs.ts';
import { notOwnerCondition } from './ownership/view.ts';
import { sourceProblem, withVerdict } from './phase.ts';
import { currentPoint, limitPoints, pointsAfter } from './points/points-after.ts';
import { type KeyState, keyStateOf } from './points/recovery-key.ts';
import { massDeletionAfter, sourceIntactCondition } from './points/source-intact-condition.ts';
import { type SourceView, sourceViewOf } from './preview/preview.ts';

export function statusFor(
  inputs: ScenarioInputs,
  decision: Decision,
  outcome: JobResults,
  now: Instant,
): DRScenarioStatus {
  const before = inputs.parsed.status;
  const { effectiveSpec } = decision;
  const { offered, missing } = pointsAfter(inputs.points, outcome, before.acceptedSpec, effectiveSpec, now);
  const points = limitPoints(offered);
  const vanished = massDeletionAfter(inputs, outcome.capture);
  const recoveryPoint = currentPoint(before, points, decision);
  const restores = inputs.executions.filter(({ spec }) => spec.kind === 'Restore');
  const unsettledRestore = unsettledRestoreAfter(before.unsettledRestore, {
    region: decision.activeRegion,
    isRestoring: restores.some(isHalfRestored) || isCaptureRequested(restores, before, now),
    capture: outcome.capture,
  });
  const drTest = drTestView(inputs, decision, now);
  const source = sourceViewOf(outcome.capture, outcome.preview);
  const key = keyStateOf(inputs, outcome.capture);
  const facts = { ...outcome, inputs, decision, points, recoveryPoint, now };
  const parts = FEATURES.flatMap((feature) => feature.status?.(outcome.results?.get(feature), facts) ?? []);
  const reported = parts.reduce<DRScenarioStatus>((all, { fields }) => Object.assign(all, fields), {
    ...before,
  });
  const updates = [
    ...conditionUpdates(facts, { ...reported, vanished }, key, parts),
    ...(outcome.fences ?? []),
    ...(drTest.condition === undefined ? [] : [drTest.condition]),
  ];
  const { generation } = inputs.parsed;
  const status = {
    ...reported,
    observedGeneration: generation,
    acceptedGeneration: decision.acceptedGeneration,
    acceptedSpec: decision.accepted,
    activeRegion: decision.activeRegion,
    recoveryPoint,
    recoveryPoints: points,
    recoveryKey: key.key,
    unsavedKey: inputs.unsavedKey,
    vanished,
    unsettledRestore,
    failoverDeniedBy: decision.failover.kind === 'denied' ? decision.failover.rule : undefined,
    missingPoints: missing.length === 0 ? undefined : [...missing],
    replication: replicationStatus(before, decision, outcome.capture, outcome.replication, now),
    graph: (source && graphOf(source, decision.acceptedGeneration)) ?? before.graph,
    transfers: outcome.transfers?.length === 0 ? undefined : outcome.transfers?.slice(),
    rpoHistory: recordRpo(before.rpoHistory, {
      expiry: pointExpiry(before),
      isMet: updates.some(
        ({ type, status: value }) => ['Protected', 'BackedUp'].includes(type) && value === 'True',
      ),
      now,
    }),
    proven: drTest.proven,
    provenAt: drTest.provenAt,
    ...lastExecution(inputs, reported),
    observedProblems: withTimes(observedProblems(facts, key, parts), before, now),
    conditions: withConditions(applicableConditions(facts, parts, updates), updates, generation, now),
  };
  return truncateToSchema(
    drScenarioStatus,
    withVerdict(withFigures(status, inputs, now), inputs, decision, now),
  );
}

/** The status as it is stored, for readers of `kubectl describe`. Parsing restores the defaults of the spec. */
export function storedStatus(status: DRScenarioStatus): object {
  const { phase, activeRegion, loss, acceptedSpec, conditions } = status;
  const ready = findCondition(conditions, 'Ready');
  const problem = ready?.reason === 'Protected' ? undefined : ready?.message;
  const facts = [
    phase,
    activeRegion && `active in ${activeRegion}`,
    loss && `loss on failover: ${loss}`,
    problem,
  ];
  const about = truncate(facts.filter(Boolean).join('; '), MAX_ABOUT_LENGTH);
  return { ...status, about, acceptedSpec: acceptedSpec && conciseSpec(acceptedSpec) };
}

/** Drops the conditions of settings that are no longer used. */
function applicableConditions(
  { inputs, decision }: StatusFacts,
  parts: readonly StatusPart[],
  updates: readonly ConditionUpdate[],
): readonly Condition[] {
  const unused = [
    'RegionsIndependent',
    ...(decision.effectiveSpec === undefined ? [] : ['Protected', 'BackedUp']),
    ...parts.flatMap(({ removes = [] }) => removes),
  ].filter((name) => updates.every(({ type }) => type !== name));
  return (inputs.parsed.status.conditions ?? []).filter(
    // A missed RPO must have a transition time of its own.
    (one) =>
      !unused.includes(one.type) &&
      !isFormerCondition(one) &&
      !(one.type === 'Protected' && followsPhase(one)),
  );
}

function observedProblems(
  { inputs, decision, now }: StatusFacts,
  key: KeyState,
  parts: readonly StatusPart[],
): readonly (Observed | undefined)[] {
  const { effectiveSpec: spec } = decision;
  if (spec === undefined) return [];
  // Rejecting contradictory retention settings would leave a new scenario unprotected.
  const retention = retentionProblem(spec);
  return [
    sourceProblem(inputs, decision, spec, now),
    key.observed,
    operatorProblem(inputs, decision),
    retention === undefined ? undefined : { reason: 'MaxAgeTooShort', message: retention },
    ...parts.flatMap(({ problems = [] }) => problems),
  ];
}

function conditionUpdates(
  facts: StatusFacts,
  { vanished, setAside, replicators = [] }: DRScenarioStatus,
  key: KeyState,
  parts: readonly StatusPart[],
): readonly ConditionUpdate[] {
  const { inputs, decision, points } = facts;
  const accepted = acceptedCondition(facts);
  const { effectiveSpec: spec } = decision;
  if (spec === undefined) return accepted === undefined ? [] : [accepted];
  return [
    accepted,
    notOwnerCondition(inputs.parsed.status) ??
      unlessOnlyBackedUp(
        unlessInDoubt(protectedCondition(facts, spec, replicators, key.problem), inputs.doubt),
        lacksRecoveryCluster(inputs, spec),
      ),
    failoverCondition(decision, key.problem),
    replicatedCondition(facts, spec),
    regionsCondition(inputs, spec),
    sourceIntactCondition(inputs, vanished, points, setAside),
    ...parts.flatMap(({ conditions = [] }) => conditions),
  ].filter((update) => update !== undefined);
}

function graphOf(
  { record, warnings }: SourceView,
  generation: number | undefined,
): DRScenarioStatus['graph'] {
  const { objects, units, edges, leftOut, longestPath } = record;
  return {
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    objects: objects.length,
    units: units.length,
    edges: edges.length,
    leftOut: leftOut.filter(({ reason }) => reason !== 'NotChosen').length,
    longestPath: longestPath.slice(0, 64),
    // These are the schema's limits. The recovery point has the full list.
    ...(warnings.length > 0 && { warnings: warnings.slice(0, 16).map((warning) => warning.slice(0, 1024)) }),
  };
}

/** Adds the data loss and the predicted time that `kubectl get` shows to a scenario's status. */
function withFigures(status: DRScenarioStatus, { regions }: ScenarioInputs, now: Instant): DRScenarioStatus {
  const { acceptedSpec: spec, activeRegion = '', rto } = status;
  if (spec === undefined) return status;
  const scenario = { spec, status };
  const active = regions.get(activeRegion);
  const canFailOver = !isMoved(scenario) && regions.get(directionOf(scenario).to)?.verdict !== 'Failed';
  const time = canFailOver ? rto?.predictedP95Millis : undefined;
  return {
    ...status,
    loss: describeLossLastingly(currentCopies(scenario), {
      endedAt: active && writesEndOf(active, now),
      now,
    }),
    rto: rto && { ...rto, predicted: time === undefined ? undefined : formatDuration(millis(time)) },
  };
}

/** Sorts an execution that has not started yet after all others. */
const startTimeOf = ({ status: { startedAt, finishedAt } }: ExecutionView): string =>
  startedAt ?? finishedAt ?? '~';

/** The status fields for the newest execution, and for the RPO and RTO that the newest successful failover achieved. */
function lastExecution(inputs: ScenarioInputs, before: DRScenarioStatus) {
  // A requested capture, or a scheduled test that has not started, must not hide a move that is running or has failed.
  const ordered = inputs.executions
    .filter(({ spec, status, isScheduled }) => hasSteps(spec.kind) && (!isScheduled || status.startedAt))
    .toSorted((a, b) => startTimeOf(a).localeCompare(startTimeOf(b)));
  const last = ordered.at(-1);
  // A failed execution also has a report, but it achieved no RPO or RTO.
  const report = ordered.findLast(
    ({ spec, status }) =>
      spec.kind === 'Failover' && status.phase === 'Succeeded' && status.report !== undefined,
  )?.status.report;
  return {
    lastExecution:
      last === undefined
        ? before.lastExecution
        : { name: last.name, kind: last.spec.kind, phase: last.status.phase ?? 'Pending' },
    rpo:
      report === undefined
        ? before.rpo
        : { achievedMillis: report.achievedRpoMillis, emptyVolumes: report.emptyVolumes || undefined },
    rto: report === undefined ? before.rto : { ...before.rto, achievedMillis: report.achievedRtoMillis },
  };
}
