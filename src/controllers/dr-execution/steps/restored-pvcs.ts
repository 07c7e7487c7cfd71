/** Verifies the data of the restored PVCs. In a Restore, a PVC that already existed keeps its own data. */

import { textAt } from '../../../api/fields.ts';
import { parseRefKey } from '../../../api/object.ts';
import { RECOVERY_POINT_ANNOTATION } from '../../../api/ownership.ts';
import type { PvcDataState } from '../../../domain/data/volumes/pvc-data-state.ts';
import { isCopied } from '../../../domain/data/volumes/storage.ts';
import { pvcFindings } from '../../../domain/executions/findings.ts';
import { isRestore } from '../../../domain/records/journal/plan-kind.ts';
import { wasSwapped } from '../../../recovery/pvc-restore/hold.ts';
import { findOne } from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { plannedSpec } from '../open-point.ts';
import type { RestoreContext } from './in-region.ts';
import type { StepContext } from './step.ts';

type Restored = Pick<RestoreContext, 'point' | 'target'>;

/** Records the results for the report. @throws KubeError */
export async function verifyPvcs(
  keys: readonly string[],
  { world, deps, record, point, target }: StepContext & Restored,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, PvcDataState>> {
  const isRestored = async (key: string): Promise<boolean> => {
    const ref = parseRefKey(key);
    const pvc = ref && (await findOne(target, ref, ref, signal));
    return pvc?.metadata.annotations?.[RECOVERY_POINT_ANNOTATION] === point.manifest.name;
  };
  const restored = isRestore(world.plan) ? await Promise.all(keys.map(isRestored)) : undefined;
  const pvcs = keys.filter((_, index) => restored?.[index] !== false);
  if (pvcs.length === 0) return new Map();
  const states = await deps.restorer(plannedSpec(world)).verifyVolumes(point, pvcs, target, signal);
  record(pvcFindings(states));
  return states;
}

/** The PVCs of a Restore that already existed, and were therefore left unchanged. */
export interface UnchangedPvcs {
  /** Still bound to the volume that was captured, or restored by an earlier execution. */
  readonly kept: readonly string[];
  /** Recreated since the capture with another volume, which lacks the captured data. */
  readonly recreated: readonly string[];
}

/** @throws KubeError */
export async function unchangedPvcs(
  { point, target }: Restored,
  signal: AbortSignal,
): Promise<UnchangedPvcs> {
  const kept: string[] = [];
  const recreated: string[] = [];
  for (const { claim, volume } of (point.manifest.volumes ?? []).filter(isCopied)) {
    const ref = parseRefKey(claim);
    const pvc = ref && (await target.get(PVCS, ref, signal));
    const restoredFrom = pvc?.metadata.annotations?.[RECOVERY_POINT_ANNOTATION];
    if (pvc === undefined || restoredFrom === point.manifest.name) continue;
    const isOtherVolume = volume !== undefined && textAt(pvc, 'spec', 'volumeName') !== volume.name;
    (isOtherVolume && restoredFrom === undefined && !wasSwapped(pvc) ? recreated : kept).push(claim);
  }
  return { kept, recreated };
}
