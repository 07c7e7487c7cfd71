/**
 * Finds the PVCs whose data is in the newest recovery point. A capture must not silently omit that data, because
 * new recovery points without it would push the ones that have it out of retention. Pure.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import { isCopied } from './shared-storage.ts';

/**
 * @param newest undefined if there is no recovery point
 * @returns refKeys; none if the recovery point belongs to another pair of regions, where its data is unusable
 */
export function previouslyCopiedPvcs(
  newest: PointManifest | undefined,
  { source, recovery }: Pick<DRScenarioSpec, 'source' | 'recovery'>,
): ReadonlySet<string> {
  const { sourceRegion, recoveryRegion, volumes = [] } = newest ?? {};
  if (sourceRegion !== source.region || recoveryRegion !== recovery.region) return new Set();
  return new Set(volumes.flatMap(({ claim, strategy }) => (isCopied({ strategy }) ? [claim] : [])));
}
