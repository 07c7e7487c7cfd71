/** Plans the fence that `spec.gitOps.fenceStandby` asks for. */

import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { between, toRfc3339 } from '../../../domain/base/time.ts';
import { mayHaveController } from '../../../domain/data/platform/controllers.ts';
import { nextEpoch } from '../../../domain/executions/fencing/epochs.ts';
import { MAX_PREFLIGHT_WAIT, standbyPlacement } from '../../../domain/executions/fencing/standby-fence.ts';
import type { FencingContext } from './read-fences.ts';
import type { FencingResult } from './request.ts';

/** @returns the standby placement, or else the current one. @throws StoreError */
export async function planStandbyFence(
  run: FencingContext & Pick<FencingResult, 'placement' | 'uncheckedSince'>,
  point: string,
  signal: AbortSignal,
): Promise<Placement | undefined> {
  const { request, deps, placement, uncheckedSince } = run;
  const { scenario, spec, inheritedEpoch, isProvided } = request;
  const manifest = await deps.points(spec, scenario).manifest(point, signal);
  if (manifest?.sourceRegion !== spec.source.region) return placement;
  const mayWait =
    uncheckedSince !== undefined && between(uncheckedSince, deps.clock.tick()) < MAX_PREFLIGHT_WAIT;
  // The fence must not stop the recovery region's own add-on.
  if (isProvided === true || (mayWait && mayHaveController(manifest))) return placement;
  const start = {
    epoch: nextEpoch([placement, { epoch: inheritedEpoch }]),
    startedAt: toRfc3339(deps.clock.now()),
  };
  return standbyPlacement(spec, placement, manifest.objects, start);
}
