/** The departure point: the recovery point that was restored when the application left a region. */
import type { DRScenarioSpec, DRScenarioStatus } from '../api/v1alpha1/dr-scenario.ts';
import type { Departure } from '../api/v1alpha1/placement.ts';
import { inStoreOf } from '../domain/protection/point-store.ts';
import type { Engine, OpenPoint } from '../replication/engine.ts';

/**
 * @returns undefined if the point is no longer in its store; only labelled objects are then known to be the scenario's
 * @throws PointDamagedError, StoreError
 */
export async function openDeparture(
  { recoveryPoint, store }: Departure,
  spec: DRScenarioSpec,
  engineOf: (spec: DRScenarioSpec) => Engine,
  signal: AbortSignal,
): Promise<OpenPoint | undefined> {
  const engine = engineOf(inStoreOf(spec, store));
  return (await engine.manifest(recoveryPoint, signal)) && engine.open(recoveryPoint, signal);
}

/** The name of the departure point while it may be needed. It is not needed if the previous region is read-only. */
export function departurePoint({ placement, gates = [] }: DRScenarioStatus): string | undefined {
  const isReadOnly = gates.some(
    ({ region, closable }) => region === placement?.left?.region && closable === false,
  );
  return isReadOnly ? undefined : placement?.departure?.recoveryPoint;
}
