/**
 * This file decides whether one cluster votes for the loss of a region. Its own verdict does not
 * tell: that stays Failed while the region recovers or is out of sight. A vote ends with the first
 * observation that does not bear it out, and the next takes the whole of `failFor` again.
 */
import { between, type Millis, type Tick } from '../time.ts';
import { type HealthState, type Observed, settle, type Timing } from './hysteresis.ts';

export interface Vote {
  readonly state: HealthState;
  /** For how long the region has looked failed; undefined when that is no vote. */
  readonly lostFor: Millis | undefined;
}

/** @param hasContact whether anything shows that it is not this cluster that is lost */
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
    lostFor: state.verdict === 'Failed' ? between(state.suspectedSince ?? now, now) : undefined,
  };
}
