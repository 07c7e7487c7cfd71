/**
 * This file gives the verdict that several clusters reach together. Of n voices r are required,
 * and r > n/2. n is how many are declared, never how many answer: a partition makes no majority.
 *
 *                 r fresh views see the loss at the same time
 *   not failed ───────────────────────────────────────────────► Failed
 *        ▲                                                         │
 *        └─────────────────────────────────────────────────────────┘
 *                 fewer than r fresh views still say Failed
 *
 * A view says Failed until it has seen the region well for `recoverAfter`. That keeps a verdict
 * and makes none: two observers that had troubles of their own, one after the other, do not agree.
 */
import type { Verdict } from '../../api/v1alpha1/region-health.ts';
import { type Millis, seconds } from '../time.ts';
import type { Voice } from './eligible-voters.ts';

export interface Ballot {
  readonly voices: readonly Voice[];
  readonly required: number;
  /** Whether the last verdict was Failed, and given by a quorum. */
  readonly wasFailed: boolean;
  /** How the region looks from here, short of Failed: this cluster is the one that has to reach it. */
  readonly fromHere: Verdict;
}

export interface Count {
  readonly verdict: Verdict;
  /** Those whose views make or keep it Failed, or would if they were enough. */
  readonly ayes: readonly Voice[];
  /** For how long enough of them have seen the loss; undefined while they do not. */
  readonly lostFor: Millis | undefined;
}

export function countVotes({ voices, required, wasFailed, fromHere }: Ballot): Count {
  const ayes = voices.filter(
    ({ view }) => view?.verdict === 'Failed' && (wasFailed || view.loss !== undefined),
  );
  // An operator that is started in the middle of a disaster must not end it, and begin a second one.
  const awaited = wasFailed ? voices.filter(({ isAwaited }) => isAwaited).length : 0;
  if (ayes.length + awaited >= required) return { verdict: 'Failed', ayes, lostFor: lostFor(ayes, required) };
  const unwell = voices.filter(({ view }) => view?.verdict === 'Degraded' || view?.loss !== undefined);
  const verdict = fromHere === 'Healthy' && unwell.length >= required ? 'Degraded' : fromHere;
  return { verdict, ayes, lostFor: undefined };
}

/** Not the longest that anybody claims: a failure that is dated too early makes the loss of data look small. */
function lostFor(ayes: readonly Voice[], required: number): Millis | undefined {
  const claimed = ayes.flatMap(({ view }) => view?.loss?.seconds ?? []).toSorted((a, b) => b - a);
  const agreed = claimed[required - 1];
  return agreed === undefined ? undefined : seconds(agreed);
}
