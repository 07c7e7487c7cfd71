/**
 * Takes the snapshots between the user's hooks, so that a frozen application is thawed as soon as they are taken
 * instead of after the upload. Planning comes before the hooks, because it is slow and may reject the capture.
 */

import { between } from '../../domain/base/time.ts';
import { withStoppedDatabases } from '../../domain/data/databases/guarantee.ts';
import { preparingHook } from '../../domain/data/volumes/pvc-users.ts';
import { isCopied } from '../../domain/data/volumes/storage.ts';
import type { PointVolume } from '../../domain/objects/point-format/point.ts';
import { scopedAbort } from '../../system/runtime/deadline.ts';
import { withCaptureHooks } from '../hooks/hook-order.ts';
import { captureVolumes, type Settled, type VolumeCaptureResult } from './capture-volumes.ts';
import { directProblems } from './direct-read.ts';
import {
  type Incomplete,
  incomplete,
  planVolumeCapture,
  stillLocked,
  type VolumeCapturePlan,
  type VolumeCaptureRequest,
  type VolumeDeps,
} from './plan-capture.ts';

export type HookedVolumeCapture =
  | (Extract<VolumeCaptureResult, { kind: 'cut' }> & {
      /** Failures of hooks with `onFailure: Continue`, and of the search for databases. */
      readonly warnings: readonly string[];
    })
  | Incomplete;

/** @throws KubeError, after which any snapshots are deleted, now or by a later prune */
export async function captureVolumesWithHooks(
  request: VolumeCaptureRequest,
  deps: VolumeDeps,
  signal: AbortSignal,
): Promise<HookedVolumeCapture> {
  // Planning starts online backups, which must end with the capture, however early that is.
  using planning = scopedAbort(signal);
  const planned = await planVolumeCapture(request, deps, planning.signal);
  if (planned.kind === 'incomplete') return planned;
  const { spec, regions } = planned;
  const results: VolumeCaptureResult[] = [];
  const { hooks } = spec.replication;
  await planned.databases.prepare(signal);
  const since = deps.clock.tick();
  const hooked = await withCaptureHooks(hooks, regions.source, deps, signal, async () => {
    const result = await captureVolumes(planned, signal);
    results.push(result);
    return result;
  });
  if (planned.databases.stuckLocks.length > 0) return stillLocked(planned.databases);
  if (hooked.kind === 'failed') {
    for (const result of results) if (result.kind === 'cut') await result.cut.discard(signal);
    return { kind: 'incomplete', messages: hooked.messages };
  }
  const { value, warnings } = hooked;
  if (value.kind !== 'cut') return value;
  const hooksTook = Math.round(between(since, deps.clock.tick()));
  await planned.databases.finish(signal);
  const settle = async (settleSignal: AbortSignal): Promise<Settled> => {
    const settled = await value.cut.settle(settleSignal);
    if (settled.kind !== 'settled') return settled;
    const volumes = settled.data.volumes.map((volume) => withPreparation(volume, planned, hooksTook));
    const problems = directProblems(volumes, planned);
    return problems.size > 0 ? incomplete(problems) : { ...settled, data: { ...settled.data, volumes } };
  };
  return { ...value, cut: { ...value.cut, settle }, warnings: [...warnings, ...planned.warnings] };
}

/** Records how hooks and database profiles prepared the PVC for its copy. */
function withPreparation(
  volume: PointVolume,
  { choices, spec, databases, regions, previous = [] }: VolumeCapturePlan,
  hooksTook: number,
): PointVolume {
  if (volume.carriedFrom !== undefined) return databases.describe(volume);
  if (regions.isSourceFenced === true) return withStoppedDatabases(databases.describe(volume), previous);
  const { users = [], isQuiesced } = choices.get(volume.claim)?.surveyed ?? {};
  const preparedBy = isCopied(volume) ? preparingHook(users, spec.replication.hooks) : undefined;
  return databases.describe({
    ...volume,
    ...(preparedBy && { preparedBy, ...(isQuiesced === true && { pausedMillis: hooksTook }) }),
  });
}
