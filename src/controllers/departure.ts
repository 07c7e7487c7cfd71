/** The recovery point by which an application has left a region. */
import type { DRScenarioSpec, DRScenarioStatus } from '../api/v1alpha1/dr-scenario.ts';
import type { Departure } from '../api/v1alpha1/placement.ts';
import { inStoreOf } from '../domain/protection/point-store.ts';
import type { Engine, OpenPoint } from '../replication/engine.ts';

/**
 * @returns undefined when it is not in its store any more: nothing there is known to be the scenario's then but what is marked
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

/** Its name, while it may be needed: not when the region that was left is known to be one that Antipode only reads. */
export function departurePoint({ placement, gates = [] }: DRScenarioStatus): string | undefined {
  const isReadOnly = gates.some(
    ({ region, closable }) => region === placement?.left?.region && closable === false,
  );
  return isReadOnly ? undefined : placement?.departure?.recoveryPoint;
}
