/** Decides which fences must stay closed while a move runs, between the steps that write them. Pure. */
import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { hasBegun, hasSucceeded } from '../../records/journal/rollback.ts';
import { placementAt, type Stage } from './epochs.ts';
import type { Executed } from './placement.ts';

export interface HeldFence {
  readonly placement: Placement;
  readonly side: Side;
}

/** A later step writes a higher epoch, so a late repair cannot close its fence again. @param before the scenario's placement */
export function heldFences(
  { name, status: { plan, steps = [], startedAt = '' } }: Executed,
  before: Placement | undefined,
): readonly HeldFence[] {
  const move = plan?.move;
  if (move === undefined) return [];
  const at = (stage: Stage, side: Side): HeldFence[] => [
    { placement: placementAt(stage, { move, execution: name, startedAt }), side },
  ];
  const source = hasSucceeded(steps, 'Close') && !hasBegun(steps, 'Reopen') ? at('over', move.from) : [];
  if (hasBegun(steps, 'Withdraw'))
    return [...source, ...(hasSucceeded(steps, 'Withdraw') ? at('back', move.to) : [])];
  const staysFenced =
    move.fenced === true && steps.some(({ kind }) => kind === 'Open') && !hasBegun(steps, 'Open');
  if (!staysFenced) return source;
  if (hasBegun(steps, 'Clear'))
    return [...source, ...(hasSucceeded(steps, 'Clear') ? at('before', move.to) : [])];
  return before?.closedAt !== undefined && before.left?.region === move.to.region
    ? [...source, { placement: before, side: before.left }]
    : source;
}
