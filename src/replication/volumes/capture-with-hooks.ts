/**
 * Takes the snapshots between the user's hooks, so that a frozen application is thawed as soon as they are taken
 * instead of after the upload. Planning comes before the hooks, because it is slow and may reject the capture.
 */
import { withCaptureHooks } from '../hooks/hook-order.ts';
import { captureVolumes, type VolumeCaptureResult } from './capture-volumes.ts';
import { planVolumeCapture, type VolumeCaptureRequest, type VolumeDeps } from './plan-capture.ts';

export type HookedVolumeCapture =
  | (Extract<VolumeCaptureResult, { kind: 'cut' }> & {
      /** Failures of hooks with `onFailure: Continue`. */
      readonly warnings: readonly string[];
    })
  | Extract<VolumeCaptureResult, { kind: 'incomplete' }>;

/** @throws KubeError, after which any snapshots are deleted, now or by a later prune */
export async function captureVolumesWithHooks(
  request: VolumeCaptureRequest,
  deps: VolumeDeps,
  signal: AbortSignal,
): Promise<HookedVolumeCapture> {
  const { spec, regions } = request;
  const planned = await planVolumeCapture(request, deps, signal);
  if (planned.kind === 'incomplete') return planned;
  const results: VolumeCaptureResult[] = [];
  const { hooks } = spec.replication;
  const hooked = await withCaptureHooks(hooks, regions.source, deps, signal, async () => {
    const result = await captureVolumes(planned, signal);
    results.push(result);
    return result;
  });
  if (hooked.kind === 'failed') {
    for (const result of results) if (result.kind === 'cut') await result.cut.discard(signal);
    return { kind: 'incomplete', messages: hooked.messages };
  }
  const { value, warnings } = hooked;
  return value.kind === 'cut' ? { ...value, warnings } : value;
}
