/** Predicts the effect of making a region the active one (`kubectl dr open`), for its confirmation. Pure. */

import { findCondition } from '../../base/conditions.ts';
import { nextEpoch } from '../../executions/fencing/epochs.ts';
import { intendedPlacement, newestOf } from '../../executions/fencing/placement.ts';
import { abandonedTarget, asPlacement } from '../../executions/fencing/unfenced-regions.ts';
import { hasEnded } from '../../records/journal/ended.ts';
import { moves } from '../../records/journal/plan-kind.ts';
import { hasBegun } from '../../records/journal/rollback.ts';
import type { ExecutionObject, ScenarioObject } from '../../records/scenario/facts.ts';

export interface ActivationPreview {
  /** The regions that can be activated. Empty if the scenario has never moved. */
  readonly regions: readonly string[];
  /** The epoch for the `antipode.dev/runs-in` annotation. It changes when the scenario moves. */
  readonly epoch: number;
  /** Why no region can be activated at the moment. */
  readonly blocker: string | undefined;
}

type Execution = Pick<ExecutionObject, 'name' | 'spec' | 'status'>;
type Scenario = Pick<ScenarioObject, 'uid' | 'status'>;

/** @param executions all executions of the scenario */
export function previewActivation(scenario: Scenario, executions: readonly Execution[]): ActivationPreview {
  const { placement, attemptedPlacement, gates = [] } = scenario.status;
  const running = executions.find((execution) => moves(execution.spec.kind) && !hasEnded(execution));
  return {
    regions: regionsOfLastMove(scenario, executions),
    epoch: nextEpoch([
      { epoch: scenario.status.inheritedEpoch },
      placement,
      attemptedPlacement,
      ...gates,
      ...executions.map(({ status }) => status.plan?.move),
    ]),
    blocker: running && `${running.spec.kind} ${running.name} is still running: wait for it, or cancel it`,
  };
}

/** Refuses a region that only failed moves have aimed at, because activating it would stop the only copy. */
export function activationRefusal(
  { uid, status: { placement, attemptedPlacement } }: Scenario,
  executions: readonly Execution[],
  region: string,
): string | undefined {
  const attempts = executions.filter(
    ({ status: { plan } }) => plan?.scenarioUid === uid && plan?.move?.to.region === region,
  );
  const hasOtherHistory =
    attemptedPlacement !== undefined ||
    (placement !== undefined &&
      (placement.active.region === region ||
        attempts.every(({ status }) => status.startedAt !== placement.startedAt)));
  // After the loss of the source, an administrator may have restored the application manually.
  const mayBeRestored = attempts.some(
    ({ status: { plan, steps = [] } }) =>
      hasBegun(steps, 'Restore') || plan?.move?.returns === true || plan?.sourceVerdict === 'Failed',
  );
  return attempts.length === 0 || hasOtherHistory || mayBeRestored
    ? undefined
    : `the move to ${region} ended before it restored anything, so activating that region would stop the application. Use switchover or failover to move it`;
}

/** The consequences of activating `region`, one sentence each. */
export function activationConsequences(
  { status }: Scenario,
  { regions }: ActivationPreview,
  region: string,
): readonly string[] {
  const other = regions.filter((name) => name !== region).join(' and ');
  const closable = findCondition(status.conditions, 'Closable');
  const abandoned = abandonedTarget(status);
  return [
    ...(abandoned?.region === region ? [abandoned.warning] : []),
    closable?.status === 'False'
      ? `${other} is NOT fenced until Antipode has the permission: ${closable.message}`
      : `${other} is fenced as soon as it is reachable or reads its order in the bucket, which terminates the application's Pods there`,
    `${region} is unfenced, and the application runs on the data that is already there`,
    `No data is copied: changes that exist only in ${other} will be missing`,
    ...((status.replicators ?? []).length === 0
      ? []
      : [
          `Replicators are not promoted. Once one is a primary in ${region}, its data in ${other} is replaced`,
        ]),
    ...(status.volumes?.some(({ database }) => database !== undefined) === true
      ? [
          'Start scripts and hooks do not run, so you may have to join the members of a clustered database manually',
        ]
      : []),
    'DNS records are not switched',
  ];
}

/** After the objective cluster was replaced, only the fences record the last move. */
function regionsOfLastMove({ uid, status }: Scenario, executions: readonly Execution[]): readonly string[] {
  const { placement, attemptedPlacement, gates = [] } = status;
  const targets = executions
    .filter((execution) => execution.status.plan?.scenarioUid === uid)
    .map(intendedPlacement);
  const last = newestOf(
    [placement, attemptedPlacement && asPlacement(attemptedPlacement), ...targets].filter(
      (candidate) => candidate?.left !== undefined,
    ),
  );
  if (last?.left !== undefined) return [last.active.region, last.left.region];
  return gates.some(({ state }) => state !== undefined) ? gates.map(({ region }) => region) : [];
}
