/** Selects the PVCs whose data must be verified. In a Restore, a PVC that already existed keeps its own data. */

import { parseRefKey } from '../../../api/object.ts';
import { RECOVERY_POINT_ANNOTATION } from '../../../api/ownership.ts';
import { type ExecutionPlan, isInPlaceRestore } from '../../../domain/execution/plan-kind.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import type { OpenPoint } from '../../../replication/engine.ts';

interface Restored {
  readonly plan: ExecutionPlan;
  readonly point: OpenPoint;
  readonly target: Cluster;
}

/** @throws KubeError */
export async function restoredPvcs(
  keys: readonly string[],
  { plan, point, target }: Restored,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (!isInPlaceRestore(plan)) return keys;
  const type = await target.typeFor({ apiVersion: 'v1', kind: 'PersistentVolumeClaim' }, signal);
  const isRestored = async (key: string): Promise<boolean> => {
    const ref = parseRefKey(key);
    const pvc = ref && type && (await target.get(type, ref, signal));
    return pvc?.metadata.annotations?.[RECOVERY_POINT_ANNOTATION] === point.manifest.name;
  };
  const restored = await Promise.all(keys.map(isRestored));
  return keys.filter((_, index) => restored[index]);
}
