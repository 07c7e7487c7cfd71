/** Finds the data that a recovery would start with, from a scenario's status or from a stored point. Pure. */

import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import type { UncopiedData, VolumeStatus, VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { fromRfc3339, type Instant } from '../../base/time.ts';
import { databaseStatus } from '../../data/databases/guarantee.ts';
import { currentAsOf } from '../../data/points/point-age.ts';
import { oldestDataOf } from '../../data/volumes/carry-forward.ts';
import { isDataRequested, summarizePvcData } from '../../data/volumes/data-at-risk.ts';
import { isCopied } from '../../data/volumes/storage.ts';
import { isExcluded, nameOfData } from '../../data/volumes/uncopied-data.ts';
import { pvcNameFromKey } from '../../data/volumes/unprotected.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import { isMoved, orientedSpecOf, type SpecAndStatus } from '../../records/scenario/facts.ts';
import type { Copies } from './loss.ts';

/**
 * @param pvcs as `namespace/name`
 * @param leastPvcs how many volumes besides `uncopied` lack a copy, if not all of them are known by name
 */
export function missingVolumes(
  pvcs: readonly string[],
  uncopied: readonly UncopiedData[] = [],
  leastPvcs = 0,
): Copies['missing'] {
  const named = [...new Set(pvcs)];
  const count = Math.max(named.length, leastPvcs) + uncopied.length;
  const others = uncopied.map(nameOfData);
  return count === 0 ? undefined : { count, names: [...named, ...others] };
}

/** Without replication from the region that it has moved to, every write since the move exists only there. */
export const currentCopies = (scenario: SpecAndStatus): Copies =>
  isMoved(scenario)
    ? { asOf: [fromRfc3339(scenario.status.placement?.startedAt)] }
    : copiesIn(scenario.status.recoveryPoint, scenario);

/** The copies that are older than their point. The files of an in-memory database that was not flushed can be of any age. */
export const olderCopyTimes = (volumes: readonly VolumeStatus[]): Copies['asOf'] =>
  volumes.filter(isCopied).flatMap(({ database, copyError, instant = '' }) => {
    if (database?.unflushed === true) return [undefined];
    return copyError === undefined ? [] : [fromRfc3339(instant)];
  });

export function copiesIn(point: PointStatus | undefined, scenario: SpecAndStatus): Copies {
  const { status } = scenario;
  if (point === undefined) return { asOf: [], missing: { count: 0, names: [] } };
  const { claims = 0, claimsWithData = claims, damage, damagedClaims } = point;
  // The status describes the PVCs of the last capture. For an earlier point it has only counts.
  const isNewest = point.name === status.recoveryPoint?.name;
  const volumes = isNewest ? status.volumes : undefined;
  const copied = volumes?.filter(isCopied) ?? [];
  const { atRisk } = summarizePvcData({ volumes }, orientedSpecOf(scenario));
  const damaged = new Set([
    ...(damagedClaims ?? []),
    ...copied
      .filter(({ readBack }) => readBack?.problem === 'Damaged')
      .map((one) => pvcNameFromKey(one.claim)),
  ]);
  const needed = volumes === undefined ? claims : copied.length + atRisk.length;
  const held = Math.min(needed, point.claimsWithData ?? copied.length);
  const isAllDamaged = damage !== undefined && damagedClaims === undefined && claimsWithData > 0;
  const good = isAllDamaged ? 0 : Math.max(0, held - damaged.size);
  // Data that has since moved to a PVC is still missing from an earlier point.
  const moved = volumes === undefined ? (point.uncopiedVolumes ?? 0) - (status.uncopiedData?.length ?? 0) : 0;
  return {
    asOf: [
      currentAsOf(point),
      ...(isNewest && status.successorAsOf ? [fromRfc3339(status.successorAsOf)] : []),
      ...olderCopyTimes(copied),
      ...(status.replicators ?? []).map(({ safeAsOf }) => fromRfc3339(safeAsOf)),
    ],
    missing: missingVolumes([...atRisk, ...damaged], status.uncopiedData, needed - good + Math.max(0, moved)),
  };
}

/**
 * @param asOf when the point last matched the source
 * @param spec the volume settings in effect, whose exclusions do not count as lost
 * @param without the keys of the PVCs that have no data, if a restore has shown more than the manifest does
 */
export function storedCopies(
  manifest: PointManifest | undefined,
  asOf: Instant | undefined,
  spec: VolumesSpec | undefined,
  without = manifest?.volumesWithoutData ?? [],
): Copies {
  const { volumes = [], uncopiedData } = manifest ?? {};
  const carried = fromRfc3339(oldestDataOf({ volumes }));
  const isUnflushed = volumes.some((volume) => databaseStatus(volume)?.unflushed === true);
  const onPurpose = new Set(volumes.flatMap((volume) => (volume.onPurpose === true ? volume.claim : [])));
  const lost = without.filter(
    (claim) => !onPurpose.has(claim) && (spec === undefined || isDataRequested(claim, spec)),
  );
  const uncopied = uncopiedData?.filter((data) => !isExcluded(data, spec));
  return {
    asOf: [asOf, ...(carried === undefined ? [] : [carried]), ...(isUnflushed ? [undefined] : [])],
    missing: missingVolumes(lost.map(pvcNameFromKey), uncopied),
  };
}
