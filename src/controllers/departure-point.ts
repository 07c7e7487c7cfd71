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
  const point = (await engine.manifest(recoveryPoint, signal)) && (await engine.open(recoveryPoint, signal));
  if (point?.access === undefined) return point;
  // It was restored in the region that it does not come from, whichever direction the spec has now.
  const { region: target } =
    point.manifest.sourceRegion === spec.recovery.region ? spec.source : spec.recovery;
  return { ...point, access: { ...point.access, target } };
}

/** The name of the departure point while it may be needed. It is not needed if the previous region is read-only. */
export function departurePoint({ placement, gates = [] }: DRScenarioStatus): string | undefined {
  const isReadOnly = gates.some(
    ({ region, closable }) => region === placement?.left?.region && closable === false,
  );
  return isReadOnly ? undefined : placement?.departure?.recoveryPoint;
}
