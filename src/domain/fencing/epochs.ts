/**
 * What the steps of a move write into gates, and which writes a gate takes. Each epoch names one
 * active region, and a gate never goes back: so a late write of a deposed operator changes nothing. Pure.
 */
import type { MovePlan, Placement } from '../../api/v1alpha1/placement.ts';

export const isOpenIn = ({ active }: Placement, region: string): boolean => active.region === region;

export const mayReplace = (gate: Placement | undefined, wanted: Placement): boolean =>
  gate === undefined ||
  wanted.epoch > gate.epoch ||
  (wanted.epoch === gate.epoch && isOpenIn(gate, wanted.active.region));

/** A move has three epochs: while its target makes way, when that takes over, and to go back. */
const STAGES = { before: -1, over: 0, back: 1 } as const;
export type Stage = keyof typeof STAGES;

export interface Moving {
  readonly move: MovePlan;
  readonly execution: string;
  readonly startedAt: string;
}

export function placementAt(
  stage: Stage,
  { move: { epoch, from, to }, execution, startedAt }: Moving,
): Placement {
  const sides = stage === 'over' ? { active: to, left: from } : { active: from, left: to };
  return { epoch: epoch + STAGES[stage], state: 'Moving', execution, startedAt, ...sides };
}

/** One whose stages all come after those of the moves, placements and gates that are known. */
export const nextEpoch = (known: readonly ({ readonly epoch?: number | undefined } | undefined)[]): number =>
  Math.max(0, ...known.map((one) => one?.epoch ?? 0)) + Object.keys(STAGES).length;
