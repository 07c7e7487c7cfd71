/** Builds `status.replicators` and the `ReplicatorsReady` condition, and the admission rules that read them. Pure. */

import { definedFields } from '../../../api/fields.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ReplicatorStatus } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { type ConditionUpdate, conditionUpdate } from '../../base/conditions.ts';
import { counted } from '../../base/first-few.ts';
import { replicatorMethodOf, replicatorsOf } from '../../records/scenario/replicator-subjects.ts';
import { isVerified, type VerifiablePoint } from '../points/point-data.ts';

/**
 * A replica keeps its data while it is stalled, so the last known `safeAsOf` stays, also across a restart.
 * @param paused why the replicators are not being observed, if they are not
 */
export function replicatorStatuses(
  spec: DRScenarioSpec,
  before: readonly ReplicatorStatus[] = [],
  observed: readonly ReplicatorStatus[] = [],
  paused?: string,
): ReplicatorStatus[] {
  return replicatorsOf(spec).map((replicator) => {
    const identity = {
      name: replicator.name,
      method: replicatorMethodOf(replicator),
      primary: spec.source.region,
    };
    const [earlier, current] = [before, observed].map((statuses) =>
      statuses.find(
        ({ name, method, primary }) =>
          name === identity.name && method === identity.method && primary === identity.primary,
      ),
    );
    const status = nextReplicatorStatus(
      earlier,
      current ?? earlier ?? { ...identity, state: 'Initializing', message: 'not checked yet' },
    );
    return paused === undefined ? status : { ...status, state: 'Stalled', message: paused };
  });
}

export function nextReplicatorStatus(
  earlier: ReplicatorStatus | undefined,
  current: ReplicatorStatus,
): ReplicatorStatus {
  if (current.state === 'Initializing' || current.safeAsOf !== undefined || earlier?.safeAsOf === undefined)
    return current;
  return { ...current, ...definedFields({ safeAsOf: earlier.safeAsOf, history: earlier.history }) };
}

/** Undefined without replicators. */
export function replicatorsCondition(statuses: readonly ReplicatorStatus[]): ConditionUpdate | undefined {
  if (statuses.length === 0) return undefined;
  const inState = (state: ReplicatorStatus['state'], reason: DRScenarioReason) =>
    statuses
      .filter((status) => status.state === state)
      .map(({ name, message }) => ({ name, reason, message }));
  const problems = [
    ...inState('Stalled', 'ReplicatorStalled'),
    ...inState('Initializing', 'ReplicatorInitializing'),
    ...statuses.flatMap(({ name, warning }) => (warning === undefined ? [] : [{ name, ...warning }])),
  ];
  const [worst] = problems;
  const type = 'ReplicatorsReady';
  const replicating = `${counted(statuses.length, 'replicator')} replicating`;
  if (worst === undefined) return conditionUpdate(type, 'True', 'ReplicatorsCurrent', replicating);
  const message = problems.map((one) => `${one.name}: ${one.message}`).join('; ');
  return conditionUpdate(type, 'False', worst.reason, message);
}

/** @returns why a planned move could not hand over every replicator, or undefined if it can */
export function describeUnreadyReplica(
  spec: DRScenarioSpec,
  statuses: readonly ReplicatorStatus[] | undefined,
): string | undefined {
  const unready = replicatorStatuses(spec, statuses).find(({ state }) => state !== 'Replicating');
  return unready && `replicator ${unready.name} is ${unready.state}: ${unready.message}`;
}

/**
 * A promotion uses the replica's newest data, even if the failover restores an older recovery point.
 * @returns undefined if the scenario has no replicators, or no newer point
 */
export function describeOlderPoint(
  point: { readonly name: string; readonly capturedAt: string },
  points: readonly (VerifiablePoint & { readonly capturedAt: string })[],
  spec: DRScenarioSpec,
  statuses: readonly ReplicatorStatus[] | undefined,
): string | undefined {
  if (!points.some((other) => isVerified(other) && other.capturedAt > point.capturedAt)) return undefined;
  const names = replicatorStatuses(spec, statuses).map(
    ({ name, history }) => `${name} (history: ${history ?? 'none'})`,
  );
  return names.length === 0
    ? undefined
    : `${point.name} is not the newest recovery point, but these replicators would be promoted with their newest data, including recent mistakes: ${names.join(', ')}. To accept that, use --skip-preflight (spec.skipPreflight)`;
}
