/** The departure point: the recovery point that was restored when the application left a region. */

import type { DRScenarioSpec, DRScenarioStatus } from '../api/v1alpha1/dr-scenario.ts';
import type { Departure } from '../api/v1alpha1/placement.ts';
import { specToRead } from '../domain/data/points/point-data.ts';
import { reversalOf } from '../domain/records/scenario/reverse-replication.ts';
import { type OpenPoint, PointDamagedError, type TransformedPoint } from '../replication/engine.ts';
import { failbackPoint } from '../replication/points/failback-point.ts';
import { withRunningTemplates } from '../replication/points/point-to-restore.ts';
import { chosenPoint } from '../replication/points/wanted-point.ts';
import type { Points } from '../replication/services.ts';

/**
 * @returns undefined if the point is missing or damaged; only labelled objects are then known to be the scenario's
 * @throws StoreError
 */
export async function openDeparture(
  { recoveryPoint, store }: Departure,
  spec: DRScenarioSpec,
  pointsOf: (spec: DRScenarioSpec) => Points,
  signal: AbortSignal,
): Promise<OpenPoint | undefined> {
  // The recorded Secret may have been replaced since.
  const points = pointsOf(specToRead({ store }, spec, spec));
  const point = await points.open(recoveryPoint, signal).catch(unlessDamaged);
  if (point?.access === undefined) return point;
  // It was restored in the region that it does not come from, whichever direction the spec has now.
  const { region: target } =
    point.manifest.sourceRegion === spec.recovery.region ? spec.source : spec.recovery;
  return { ...point, access: { ...point.access, target } };
}

/** Opens the part of the departure point that was restored. See {@link openDeparture}. */
export async function openDeparted(
  departure: Departure,
  spec: DRScenarioSpec,
  pointsOf: (spec: DRScenarioSpec) => Points,
  signal: AbortSignal,
): Promise<OpenPoint | undefined> {
  const opened = await openDeparture(departure, spec, pointsOf, signal);
  return opened && chosenPoint(withRunningTemplates(opened), departure, departure.transforms ?? []);
}

/** The departure whose transforms a failback would revert. Undefined unless replication is reversed. */
export const departureToRevert = ({ acceptedSpec, placement }: DRScenarioStatus): Departure | undefined =>
  acceptedSpec && reversalOf(acceptedSpec, placement) && placement?.departure;

/**
 * Returns the point as a failback would restore it. Inverse transforms alone do not revert patches, or mappings of
 * several names to one.
 * @throws StoreError, InvalidTransformsError
 */
export async function asFailedBack(
  point: TransformedPoint,
  { departure, spec }: { readonly departure?: Departure | undefined; readonly spec: DRScenarioSpec },
  pointsOf: (spec: DRScenarioSpec) => Points,
  signal: AbortSignal,
): Promise<TransformedPoint> {
  const there = departure?.transforms ?? [];
  if (departure === undefined || there.length === 0) return point;
  const departed = await openDeparted(departure, spec, pointsOf, signal);
  return departed
    ? failbackPoint(point, departed, { there, back: spec.replication.transforms }).point
    : point;
}

export const departurePoint = ({ placement }: DRScenarioStatus): string | undefined =>
  placement?.departure?.recoveryPoint;

export function unlessDamaged(error: unknown): undefined {
  if (!(error instanceof PointDamagedError)) throw error;
}
