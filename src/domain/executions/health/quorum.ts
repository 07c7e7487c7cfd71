/**
 * Computes the verdict of a quorum of clusters. Of n voters, r must agree, with r > n/2. n is the number of declared
 * voters and never the number that respond, so a network partition cannot create a majority.
 *
 *                 r fresh views report the outage at the same time
 *   not failed ───────────────────────────────────────────────► Failed
 *        ▲                                                         │
 *        └─────────────────────────────────────────────────────────┘
 *                 fewer than r fresh views still report Failed
 *
 * A view reports Failed until the region has been healthy for `recoverAfter`. Such a view can sustain a Failed verdict
 * but not cause one, so two observers with separate, consecutive problems do not form a quorum.
 */
import type { Verdict } from '../../../api/v1alpha1/region-health.ts';
import { type Millis, seconds } from '../../base/time.ts';
import type { Voter } from './eligible-voters.ts';

export interface Ballot {
  readonly voters: readonly Voter[];
  readonly required: number;
  /** True if the previous verdict was Failed and came from a quorum. */
  readonly wasFailed: boolean;
  /** This cluster's own verdict, short of Failed. It matters because this cluster has to reach the region. */
  readonly localVerdict: Verdict;
}

export interface Count {
  readonly verdict: Verdict;
  /** The voters whose views count towards Failed. */
  readonly failedVotes: readonly Voter[];
  /** How long a quorum has observed the outage. Undefined without a quorum. */
  readonly lostFor: Millis | undefined;
}

export function countVotes({ voters, required, wasFailed, localVerdict }: Ballot): Count {
  const failedVotes = voters.filter(
    ({ view }) => view?.verdict === 'Failed' && (wasFailed || view.loss !== undefined),
  );
  // An operator that restarts during an outage must not clear the verdict and then report a second outage.
  const awaited = wasFailed ? voters.filter(({ isAwaited }) => isAwaited).length : 0;
  if (failedVotes.length + awaited >= required)
    return { verdict: 'Failed', failedVotes, lostFor: lostFor(failedVotes, required) };
  const impaired = voters.filter(({ view }) => view?.verdict === 'Degraded' || view?.loss !== undefined);
  const verdict = localVerdict === 'Healthy' && impaired.length >= required ? 'Degraded' : localVerdict;
  return { verdict, failedVotes, lostFor: undefined };
}

/** Uses the duration that a quorum agrees on, not the longest: dating an outage too early understates the data loss. */
function lostFor(failedVotes: readonly Voter[], required: number): Millis | undefined {
  const reported = failedVotes.flatMap(({ view }) => view?.loss?.seconds ?? []).toSorted((a, b) => b - a);
  const agreed = reported[required - 1];
  return agreed === undefined ? undefined : seconds(agreed);
}
