/**
 * Defines the placements that a move writes into fences, and which writes a fence accepts. Each epoch has one active
 * region, and a fence never returns to an older epoch, so a late write from a former leader has no effect. Pure.
 */
import type { MovePlan, Placement } from '../../../api/v1alpha1/placement.ts';

export const isOpenIn = ({ active }: Placement, region: string): boolean => active.region === region;

export const mayReplace = (current: Placement | undefined, wanted: Placement): boolean =>
  current === undefined ||
  wanted.epoch > current.epoch ||
  (wanted.epoch === current.epoch && isOpenIn(current, wanted.active.region));

/** A move uses three epochs: one to clear the target, one for the takeover, and one for a rollback. */
const STAGES = { before: -1, over: 0, back: 1 } as const;
export type Stage = keyof typeof STAGES;

export interface Moving {
  readonly move: MovePlan;
  readonly execution: string;
  readonly startedAt: string;
}

export const placementEpoch = (stage: Stage, { epoch }: Pick<MovePlan, 'epoch'>): number =>
  epoch + STAGES[stage];

export function placementAt(
  stage: Stage,
  { move: { epoch, from, to, earlier, arrivedAt }, execution, startedAt }: Moving,
): Placement {
  const sides =
    stage === 'over'
      ? { active: to, left: from, ...(arrivedAt && { arrivedAt }) }
      : { active: from, left: to };
  return {
    epoch: placementEpoch(stage, { epoch }),
    state: 'Moving',
    execution,
    startedAt,
    ...sides,
    ...(earlier && { earlier }),
  };
}

/** Returns an epoch whose stages all come after those of the known moves, placements and fences. */
export const nextEpoch = (known: readonly ({ readonly epoch?: number | undefined } | undefined)[]): number =>
  Math.max(0, ...known.map((entry) => entry?.epoch ?? 0)) + Object.keys(STAGES).length;

/** Whether the fence was written after the move had ended, or by a later one. */
export const isFenceAfterMove = (fence: Placement | undefined, move: Pick<MovePlan, 'epoch'>): boolean =>
  fence !== undefined && fence.epoch > placementEpoch(fence.state === 'Moving' ? 'back' : 'before', move);
