/** Uses a wait of a planned move to bring the pre-filled volumes to its final capture. */

import { hasTrait } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { inRegion } from './in-region.ts';
import type { StepContext } from './step.ts';

/** A fill that fails here is repeated when its PVC is restored. @throws the errors of `inRegion` */
export async function fillWhileWaiting(
  message: string,
  context: StepContext,
  signal: AbortSignal,
): Promise<Observation> {
  if (!hasTrait(context.world.plan, 'stopsSourceFirst')) return { kind: 'waiting', message };
  return inRegion(context, signal, async ({ mover, identity, point, options, target }) => {
    const { volumes, guard } = options;
    const state = await mover.compareVolumes({ scenario: identity, point, volumes, guard }, target, signal);
    return { kind: 'waiting', message: state?.kind === 'failed' ? `${message}; ${state.message}` : message };
  });
}
