/**
 * Orders the fence checks of the scenarios that have left one region. When it returns, they all have work at once, and
 * together they would slow its API server until their reads time out. Pure.
 */
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { seconds, type Tick } from '../../base/time.ts';
import { type FencingState, isChanging } from './state.ts';

/** What the next check will do: deny new Pods, stop or start Pods, list the unreplicated changes, or confirm the fences. */
export type FenceStage = 'deny' | 'change' | 'settle' | 'confirm';

/** Fewer than a client has connections, so that no read waits for one. */
const CHECKS_AT_ONCE = 24;

/**
 * A stage yields to earlier ones only for a while, because a Pod on a lost node is polled indefinitely. The stages that
 * use the store have their own limit, so a store that hangs leaves room for fencing.
 */
const STAGES = {
  deny: { yieldsFor: seconds(0), limit: CHECKS_AT_ONCE },
  change: { yieldsFor: seconds(30), limit: CHECKS_AT_ONCE },
  settle: { yieldsFor: seconds(40), limit: 4 },
  confirm: { yieldsFor: seconds(60), limit: 8 },
} as const;

export function stageAfter(
  state: FencingState | undefined,
  { closedAt, settled }: Pick<Placement, 'closedAt' | 'settled'>,
): FenceStage {
  if (state?.kind === 'PreviousUnreachable') return 'deny';
  if (!isChanging(state)) return 'confirm';
  return state?.kind === 'InProgress' && closedAt !== undefined && settled !== true ? 'settle' : 'change';
}

export const fenceSlot = (region: string, stage: FenceStage, now: Tick) => ({
  key: region,
  limit: CHECKS_AT_ONCE,
  shares: [{ key: stage, amount: 1, limit: STAGES[stage].limit }],
  deadline: now + STAGES[stage].yieldsFor,
});
