/** Starts the scheduled DR tests of a scenario and summarises the test results. */

import { API_VERSION } from '../../../api/v1alpha1/common.ts';
import { drExecutionKind } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { SCHEDULED_LABEL } from '../../../api/v1alpha1/scheduled-test.ts';
import { findCondition } from '../../../domain/base/conditions.ts';
import { fromRfc3339, type Instant } from '../../../domain/base/time.ts';
import { isVerifiedFor } from '../../../domain/data/points/point-data.ts';
import {
  drTestCondition,
  newestDrTestResult,
  outdatedTests,
  unlessSuperseded,
} from '../../../domain/executions/dr-test/results.ts';
import {
  describeSchedule,
  dueTest,
  expectedInterval,
  type TestSchedule,
  testScheduleOf,
} from '../../../domain/executions/dr-test/schedule.ts';
import { provenAtIn } from '../../../domain/executions/dr-test/tested-region.ts';
import type { DrTestFacts } from '../../../reporting/metrics/state-metrics.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { createIfAbsent } from '../../../system/kube/requests.ts';
import { EXECUTIONS } from '../../../system/kube/resource-types.ts';
import type { Decision } from '../decide.ts';
import { lacksRecoveryCluster, outageOf, type ScenarioInputs } from '../inputs.ts';

function scheduleOf(inputs: ScenarioInputs, spec: DRScenarioSpec | undefined): TestSchedule {
  const status = { ...inputs.parsed.status, noStandby: lacksRecoveryCluster(inputs, spec) || undefined };
  return spec === undefined ? { kind: 'none' } : testScheduleOf(spec, status, inputs.object.metadata.uid);
}

export function drTestView(inputs: ScenarioInputs, { effectiveSpec }: Decision, now: Instant) {
  const { uid } = inputs.object.metadata;
  const proven = newestDrTestResult(inputs.executions, uid, inputs.parsed.status.proven);
  const schedule = scheduleOf(inputs, effectiveSpec);
  const interval = expectedInterval(schedule, inputs.executions);
  const when = describeSchedule(schedule);
  const condition = drTestCondition(inputs.executions, uid, proven, interval, now, when);
  const before = findCondition(inputs.parsed.status.conditions, 'Proven');
  const region = effectiveSpec?.recovery.region;
  return {
    proven,
    /** Undefined unless it ran in the current recovery region. */
    provenAt: provenAtIn(region, proven),
    /** Undefined if the schedule is off and no DR test has run. */
    condition: unlessSuperseded(condition, proven, before, region),
  };
}

export function drTestFacts(
  inputs: ScenarioInputs,
  spec: DRScenarioSpec,
  { proven, conditions = [] }: DRScenarioStatus,
): DrTestFacts {
  const { reason, status } = findCondition(conditions, 'Proven') ?? {};
  return {
    interval: expectedInterval(scheduleOf(inputs, spec), inputs.executions),
    provenAt: proven && fromRfc3339(proven.at),
    succeeded:
      reason === 'ProofFailed' ? false : proven === undefined || status === 'Unknown' ? undefined : true,
  };
}

/** Creates the DR test that is due, and deletes the DRExecutions of old ones. @throws KubeError */
export async function startDueTest(
  inputs: ScenarioInputs,
  { effectiveSpec, capture }: Decision,
  objective: Cluster,
  now: Instant,
  signal: AbortSignal,
): Promise<void> {
  if (effectiveSpec === undefined) return;
  const { namespace = '', name: scenarioName, uid: scenarioUid } = inputs.object.metadata;
  const hasVerifiedPoint = inputs.points.offered.some((point) =>
    isVerifiedFor(point, effectiveSpec.recovery.region),
  );
  // Do not test while captures are blocked: the source may have failed, or a failover is running or has happened.
  const isReady = hasVerifiedPoint && capture.kind !== 'held';
  const due = dueTest({
    scenarioName,
    schedule: scheduleOf(inputs, effectiveSpec),
    status: inputs.parsed.status,
    executions: inputs.executions,
    scenarioUid,
    isReady,
    isCalm: [effectiveSpec.source, effectiveSpec.recovery].every(
      ({ region }) => outageOf(inputs, region) === undefined,
    ),
    now,
  });
  if (due === undefined) return;
  const metadata = { namespace, name: due.name, labels: { [SCHEDULED_LABEL]: 'true' } };
  const execution = { apiVersion: API_VERSION, kind: drExecutionKind.kind, metadata, spec: due.spec };
  await createIfAbsent(execution, objective, signal);
  for (const name of outdatedTests(inputs.executions))
    await objective.remove(EXECUTIONS, { namespace, name }, signal);
}
