/**
 * Defines the placements that a move writes into fences, and which writes a fence accepts. Each epoch has one active
 * region, and a fence never returns to an older epoch, so a late write from a former leader has no effect. Pure.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { MovePlan, Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { namespaceMapper } from '../../objects/namespace-mapping.ts';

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

export function placementAt(stage: Stage, { move, execution, startedAt }: Moving): Placement {
  const { from, to, earlier, arrivedAt } = move;
  const sides =
    stage === 'over'
      ? { active: to, left: from, ...(arrivedAt && { arrivedAt }) }
      : { active: from, left: to };
  const epoch = placementEpoch(stage, move);
  return { epoch, state: 'Moving', execution, startedAt, ...sides, ...(earlier && { earlier }) };
}

/** Returns an epoch whose stages all come after those of the known moves, placements and fences. */
export const nextEpoch = (known: readonly ({ readonly epoch?: number | undefined } | undefined)[]): number =>
  Math.max(0, ...known.map((entry) => entry?.epoch ?? 0)) + Object.keys(STAGES).length;

/** Whether the fence was written after the move had ended, or by a later one. */
export const isFenceAfterMove = (fence: Placement | undefined, move: Pick<MovePlan, 'epoch'>): boolean =>
  fence !== undefined && fence.epoch > placementEpoch(fence.state === 'Moving' ? 'back' : 'before', move);

/** The scenario's namespaces in its source and in its recovery region. */
export const sidesOf = (spec: DRScenarioSpec): [Side, Side] => [
  { region: spec.source.region, namespaces: spec.resources.namespaces },
  { region: spec.recovery.region, namespaces: spec.resources.namespaces.map(namespaceMapper(spec)) },
];

// The placement of an application that was first deployed in its recovery region. It has left no region, so nothing is
// fenced, and its failback checks for conflicts as any first move does.

/**
 * On a DRScenario, with the value `true`. It has no effect once the scenario has an active region. Any team may set it,
 * because the access rules are checked for the reversed direction, as after a failover.
 */
export const STARTS_IN_RECOVERY_LABEL = 'antipode.dev/starts-in-recovery';

/** It is lower than every epoch of a move, so that a fence overrules an outdated label. */
const INITIAL_EPOCH = 1;

export const initialPlacement = (spec: DRScenarioSpec, startedAt: string): Placement => ({
  epoch: INITIAL_EPOCH,
  state: 'Whole',
  startedAt,
  active: sidesOf(spec)[1],
  reversed: { home: spec.source.region, away: spec.recovery.region, strangers: [] },
});

export const isInitial = ({ epoch, left, reversed }: Placement): boolean =>
  epoch === INITIAL_EPOCH && left === undefined && reversed !== undefined;
