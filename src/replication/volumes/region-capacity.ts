/** Reads a region's nodes and storage pools, to admit snapshots and mover Pods. */

import { between, seconds, type Tick } from '../../domain/base/time.ts';
import type { RegionCapacity } from '../../domain/data/mover/admission.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { sharedClient } from '../../system/kube/confined-cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { type KindName, listOf } from '../../system/kube/requests.ts';
import { NODES } from '../../system/kube/resource-types.ts';
import { describeError } from '../../system/runtime/log.ts';
import { CSI_NODE } from './kinds.ts';
import type { MoverAccess } from './mover/access.ts';

const POOL = { group: 'storage.k8s.io', kind: 'CSIStorageCapacity' };
const MAX_AGE = seconds(30);
const UNKNOWN: RegionCapacity = { nodes: [], csiNodes: [], pools: [] };

/** Shared by all scenarios. No name or figure of it reaches a status. */
const readings = new WeakMap<Cluster, RegionCapacity & { readonly at: Tick }>();

export const lastCapacityOf = (region: Cluster): RegionCapacity =>
  readings.get(sharedClient(region)) ?? UNKNOWN;

type Place = Pick<MoverAccess, 'mover' | 'region'>;

/** Whatever cannot be read keeps its last known value. @throws the signal's reason */
export const capacityOf = (
  { mover, region }: Place,
  signal: AbortSignal,
  maxAge = MAX_AGE,
): Promise<RegionCapacity> =>
  mover.slots.run({ key: `capacity ${region.name}`, limit: 1 }, signal, async () => {
    const shared = sharedClient(region);
    const last = readings.get(shared);
    if (last !== undefined && between(last.at, mover.clock.tick()) < maxAge) return last;
    const read = (kind: KindName, field: keyof RegionCapacity) =>
      listOf(shared, kind, {}, signal).catch((error: unknown) => {
        if (signal.aborted || !(error instanceof KubeError)) throw error;
        mover.log.warn(
          { cluster: region.name, error: describeError(error) },
          'copies are admitted by the last known capacity',
        );
        return (last ?? UNKNOWN)[field];
      });
    const [nodes, csiNodes, pools] = await Promise.all([
      read(NODES, 'nodes'),
      read(CSI_NODE, 'csiNodes'),
      read(POOL, 'pools'),
    ]);
    readings.set(shared, { nodes, csiNodes, pools, at: mover.clock.tick() });
    return { nodes, csiNodes, pools };
  });
