/**
 * Decides whether the snapshots of a capture fit into pools in which each reserves its volume's full size. All of them
 * exist before the first is copied, and that copy needs room for a clone. Pure.
 */
import type { KubeObject } from '../../../api/object.ts';
import { driverOf } from '../volumes/drivers.ts';
import { nodesReaching } from '../volumes/scheduling.ts';
import type { Shortage } from '../volumes/strategy.ts';
import { bytesOf, poolOf, type RegionCapacity, type Share } from './admission.ts';

export interface ThickPvc {
  /** Its refKey. */
  readonly claim: string;
  readonly volume: KubeObject;
  readonly storageClass: string;
  readonly mayCopyLive: boolean;
}

/** All captures together get this part of a pool's free space. */
const PART = 2 / 3;

/** One share for each pool that publishes its free space. */
export function spaceFor(
  pvcs: readonly ThickPvc[],
  capacity: RegionCapacity,
): readonly (Share & { readonly pvcs: readonly ThickPvc[] })[] {
  const placed = pvcs.flatMap((pvc) => {
    const nodes = nodesReaching(pvc.volume, capacity.nodes);
    const pool = poolOf(pvc.storageClass, driverOf(pvc.volume), nodes, capacity);
    return pool === undefined ? [] : [{ ...pool, pvc }];
  });
  return [...Map.groupBy(placed, ({ key }) => key)].map(([key, members]) => {
    const sizes = members.map(({ pvc }) => bytesOf(pvc.volume));
    return {
      key,
      amount: sizes.reduce((total, size) => total + size, Math.max(...sizes)),
      limit: Math.min(...members.map(({ free }) => free)) * PART,
      pvcs: members.map(({ pvc }) => pvc),
    };
  });
}

/** By refKey. PVCs that may be copied live give up their snapshots first, which may leave room for the others. */
export function shortagesOf(
  pvcs: readonly ThickPvc[],
  capacity: RegionCapacity,
): ReadonlyMap<string, Shortage> {
  const shortOf = (some: readonly ThickPvc[]) =>
    spaceFor(some, capacity).flatMap((pool) => (pool.amount > pool.limit ? pool.pvcs : []));
  const short = shortOf(pvcs);
  return new Map<string, Shortage>([
    ...short.filter(({ mayCopyLive }) => mayCopyLive).map(({ claim }) => [claim, 'CopyLive'] as const),
    ...shortOf(short.filter(({ mayCopyLive }) => !mayCopyLive)).map(({ claim }) => [claim, 'Fail'] as const),
  ]);
}
