/** The admission rules that concern replicators. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ReplicatorStatus } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { isVerified, type VerifiablePoint } from '../points/point-data.ts';
import { replicatorStatuses } from './status.ts';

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
