/**
 * Adds the workloads that were created after a move to both sides. A deployer may start them in the previous region, and
 * `kubectl dr open` may have to stop them in the active one.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { seconds } from '../../../domain/base/time.ts';
import { componentsOf, withNewMembers } from '../../../domain/executions/fencing/pod-membership.ts';
import { answerWithin } from '../../optional-read.ts';
import type { FencingContext } from './read-fences.ts';
import type { FencingResult } from './request.ts';

/** Both regions may be accepting writes meanwhile. */
const STORE_WAIT = seconds(2);

type Members = Pick<FencingResult, 'coveredPoint' | 'components'> & { readonly placement: Placement };

/** @throws StoreError */
export async function readMembers(
  { request: { scenario, point, spec }, deps }: FencingContext,
  placement: Placement,
  signal: AbortSignal,
): Promise<Members> {
  const { left, active } = placement;
  if (point === undefined || left === undefined) return { placement };
  const manifest = await deps.points(spec, scenario).manifest(point, signal);
  if (manifest?.sourceRegion !== active.region) return { placement };
  return {
    placement: {
      ...placement,
      left: withNewMembers(left, active, manifest.objects),
      active: withNewMembers(active, active, manifest.objects),
    },
    coveredPoint: point,
    components: componentsOf(manifest.objects, active.namespaces),
  };
}

/** @returns undefined if the store fails or is slow. Then fence the known members, and call {@link readMembers}. */
export async function membersWithoutDelay(
  context: FencingContext,
  placement: Placement,
  signal: AbortSignal,
): Promise<Members | undefined> {
  const { request, before, deps } = context;
  const { point } = request;
  const isCovered =
    point === before?.coveredPoint && isDeepStrictEqual(before?.placement?.left, placement.left);
  if (point === undefined || isCovered) return { placement, coveredPoint: point };
  const answer = await answerWithin(deps.clock, STORE_WAIT, signal, (bounded) =>
    readMembers(context, placement, bounded),
  );
  return answer.kind === 'answered' ? answer.value : undefined;
}
