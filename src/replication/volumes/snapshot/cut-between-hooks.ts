/**
 * Takes the snapshots between the user's hooks, so that a frozen application is thawed as soon as they are taken
 * instead of after the upload. Planning comes before the hooks, because it is slow and may reject the capture.
 */
import { aroundCapture } from '../../hooks/around-capture.ts';
import { type CutEnd, carryOut } from './cut.ts';
import { type CutRequest, planCut, type VolumeDeps } from './plan-cut.ts';

export type CutBetweenHooks =
  | (Extract<CutEnd, { kind: 'cut' }> & {
      /** Failures of hooks with `onFailure: Continue`. */
      readonly warnings: readonly string[];
    })
  | Extract<CutEnd, { kind: 'incomplete' }>;

/** @throws KubeError, after which any snapshots are deleted, now or by a later prune */
export async function cutBetweenHooks(
  request: CutRequest,
  deps: VolumeDeps,
  signal: AbortSignal,
): Promise<CutBetweenHooks> {
  const { spec, regions } = request;
  const planned = await planCut(request, deps, signal);
  if (planned.kind === 'incomplete') return planned;
  const results: CutEnd[] = [];
  const { hooks } = spec.replication;
  const hooked = await aroundCapture(hooks, regions.source, deps, signal, async () => {
    const result = await carryOut(planned, signal);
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
