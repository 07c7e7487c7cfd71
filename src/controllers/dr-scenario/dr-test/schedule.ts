/** Tests of a scenario: what they have proven, and those that are made by schedule. */
import { API_VERSION } from '../../../api/v1alpha1/common.ts';
import { drExecutionKind } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { type ConditionUpdate, findCondition } from '../../../domain/conditions.ts';
import {
  dueTest,
  intervalOf,
  newestProof,
  outdatedTests,
  type Proven,
  provenCondition,
} from '../../../domain/dr-test/results.ts';
import { isVerifiedFor } from '../../../domain/protection/point-data.ts';
import { fromRfc3339, type Instant } from '../../../domain/time.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { createUnlessThere } from '../../../kube/create-unless-there.ts';
import type { ProofFacts } from '../../../metrics/dr-test-metrics.ts';
import { SCHEDULED_LABEL } from '../../executions.ts';
import { resourceOf } from '../../resources.ts';
import type { Decision } from '../decide.ts';
import type { ScenarioWorld } from '../world.ts';

export interface ProofView {
  readonly proven: Proven | undefined;
  /** Undefined while nobody has asked for a proof. */
  readonly condition: ConditionUpdate | undefined;
}

export function proofOf(world: ScenarioWorld, { inForce }: Decision, now: Instant): ProofView {
  const { uid } = world.object.metadata;
  const proven = newestProof(world.executions, uid, world.parsed.status.proven);
  const every = inForce && intervalOf(inForce);
  return { proven, condition: provenCondition(world.executions, uid, proven, every, now) };
}

export function proofFacts(spec: DRScenarioSpec, { proven, conditions = [] }: DRScenarioStatus): ProofFacts {
  const hasFailed = findCondition(conditions, 'Proven')?.reason === 'ProofFailed';
  return {
    interval: intervalOf(spec),
    provenAt: proven && fromRfc3339(proven.at),
    succeeded: hasFailed ? false : proven === undefined ? undefined : true,
  };
}

/** Makes the test that is due, and removes the records of those that are long over. @throws KubeError */
export async function startDueTest(
  world: ScenarioWorld,
  { inForce, capture }: Decision,
  objective: Cluster,
  now: Instant,
  signal: AbortSignal,
): Promise<void> {
  if (inForce === undefined) return;
  const { namespace = '', name: scenarioName, uid: scenarioUid } = world.object.metadata;
  const isPoint = world.points.offered.some((point) => isVerifiedFor(point, inForce.recovery.region));
  // What keeps the source from being copied is no time for a test: it is lost, left, or about to be.
  const isReady = isPoint && capture.kind !== 'held';
  const due = dueTest({
    scenarioName,
    spec: inForce,
    executions: world.executions,
    scenarioUid,
    isReady,
    now,
  });
  if (due === undefined) return;
  const metadata = { namespace, name: due.name, labels: { [SCHEDULED_LABEL]: 'true' } };
  const execution = { apiVersion: API_VERSION, kind: drExecutionKind.kind, metadata, spec: due.spec };
  await createUnlessThere(execution, objective, signal);
  for (const name of outdatedTests(world.executions))
    await objective.remove(resourceOf(drExecutionKind), { namespace, name }, signal);
}
