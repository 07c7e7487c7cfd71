/** Decides which fences must stay closed while a move runs, between the steps that write them. Pure. */
import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { hasBegun } from '../../records/journal/rollback.ts';
import type { StepKind } from '../../records/journal/step-kinds.ts';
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
  const hasSucceeded = (kind: StepKind): boolean =>
    steps.some((step) => step.kind === kind && step.phase === 'Succeeded');
  const at = (stage: Stage, side: Side): HeldFence[] => [
    { placement: placementAt(stage, { move, execution: name, startedAt }), side },
  ];
  const source = hasSucceeded('Close') && !hasBegun(steps, 'Reopen') ? at('over', move.from) : [];
  if (hasBegun(steps, 'Withdraw'))
    return [...source, ...(hasSucceeded('Withdraw') ? at('back', move.to) : [])];
  const staysFenced =
    move.fenced === true && steps.some(({ kind }) => kind === 'Open') && !hasBegun(steps, 'Open');
  if (!staysFenced) return source;
  if (hasBegun(steps, 'Clear')) return [...source, ...(hasSucceeded('Clear') ? at('before', move.to) : [])];
  return before?.closedAt !== undefined && before.left?.region === move.to.region
    ? [...source, { placement: before, side: before.left }]
    : source;
}
