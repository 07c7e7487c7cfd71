/**
 * Decides whether this cluster votes that a region is down. Its verdict is not enough, because that stays Failed while
 * the region is recovering or unreachable. A vote ends with the first observation that does not support it, and the
 * next vote requires the full `failFor` again.
 */
import type { Millis, Tick } from '../../base/time.ts';
import { type HealthState, type Observed, outageAge, settle, type Timing } from './hysteresis.ts';

export interface Vote {
  readonly state: HealthState;
  /** How long the region has appeared failed. Undefined if this cluster does not vote for an outage. */
  readonly lostFor: Millis | undefined;
}

/** @param hasContact true if some response shows that this cluster is not isolated */
export function castVote(
  before: HealthState,
  raw: Observed,
  timing: Timing,
  hasContact: boolean,
  now: Tick,
): Vote {
  const { state } = settle({ ...before, verdict: 'Unknown' }, raw, timing, hasContact, now);
  return {
    state,
    lostFor: state.verdict === 'Failed' ? outageAge(state, now) : undefined,
  };
}
