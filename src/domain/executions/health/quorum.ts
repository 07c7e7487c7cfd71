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
import type { VoterState } from '../../../api/v1alpha1/region-health-quorum.ts';
import { firstFew } from '../../base/first-few.ts';
import { formatDuration, type Millis, seconds, type Tick } from '../../base/time.ts';
import type { Voter } from './eligible-voters.ts';
import { type HealthState, type Observed, outageAge, settle, type Timing } from './hysteresis.ts';

export interface Ballot {
  readonly voters: readonly Voter[];
  readonly required: number;
  /** True if the previous verdict was Failed and came from a quorum. */
  readonly wasFailed: boolean;
  /** This cluster's own verdict, short of Failed. It matters because this cluster has to reach the region. */
  readonly localVerdict: Verdict;
}

interface Count {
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

export interface Vote {
  readonly state: HealthState;
  /** How long the region has appeared failed. Undefined if this cluster does not vote for an outage. */
  readonly lostFor: Millis | undefined;
}

/**
 * Decides whether this cluster votes that a region is down. Its verdict is not enough, because that stays Failed while
 * the region is recovering or unreachable. A vote ends with the first observation that does not support it, and the
 * next vote requires the full `failFor` again.
 * @param hasContact true if some response shows that this cluster is not isolated
 */
export function castVote(
  before: HealthState,
  raw: Observed,
  timing: Timing,
  hasContact: boolean,
  now: Tick,
): Vote {
  const { state } = settle({ ...before, verdict: 'Unknown' }, raw, timing, hasContact, now);
  return { state, lostFor: state.verdict === 'Failed' ? outageAge(state, now) : undefined };
}

const MAX_LISTED_ZONES = 4;

/** Each phrase follows an observer's name. */
export const VOTER_STATE_PHRASES: Readonly<Record<VoterState, string>> = {
  Counts: 'counts',
  Blind: 'cannot detect an outage',
  Waiting: 'is pending',
  Stale: 'is stale',
  Unreadable: 'cannot be read',
  CutOff: 'is isolated',
  Duplicate: 'is a duplicate',
};

/**
 * Returns a sentence, without a full stop, that names every voter.
 * @param own the reason for this cluster's own verdict
 */
export function explainCount(
  { voters, required }: Ballot,
  { verdict, failedVotes }: Count,
  own: string,
): string {
  const others = voters
    .flatMap((one) => (failedVotes.includes(one) ? [] : describeOtherVote(one)))
    .join(', ');
  const share = `${failedVotes.length} of ${voters.length}`;
  const who = failedVotes.length === 0 ? '' : `: ${failedVotes.map(describeFailedVote).join(', ')}`;
  if (verdict === 'Failed') {
    const how = failedVotes.length >= required ? 'Failed' : 'still Failed until the observers report';
    return joined([`${how}, with ${share} votes${who}`, others]);
  }
  if (failedVotes.length === 0) return joined([own, others]);
  const summary = `not Failed, with ${share} votes (${required} required)${who}`;
  return joined([summary, others, `local view: ${own}`]);
}

const joined = (parts: readonly string[]): string => parts.filter((part) => part !== '').join('; ');

function describeFailedVote({ name, view }: Voter): string {
  if (view?.loss === undefined) return `${name} (not yet recovered)`;
  const { zones } = view.loss;
  const named = `${zones.length === 1 ? 'zone' : 'zones'} ${firstFew(zones, MAX_LISTED_ZONES)}`;
  return `${name} (${named} failed for ${formatDuration(seconds(view.loss.seconds))})`;
}

function describeOtherVote({ name, standing, view }: Voter): string {
  if (view === undefined) return `${name} ${VOTER_STATE_PHRASES[standing]}`;
  return view.verdict === 'Failed' ? `${name} reported Failed earlier` : `${name} reports ${view.verdict}`;
}

export interface QuorumAvailability {
  /** `awaited`: too few observers so far, but enough if the pending ones turn out to be running. */
  readonly kind: 'all' | 'enough' | 'awaited' | 'few';
  readonly available: number;
  readonly message: string;
}

/** Reports whether enough observers would detect a region outage right now. */
export function quorumAvailability({ voters, required }: Ballot): QuorumAvailability {
  const missing = voters.filter(({ standing }) => standing !== 'Counts');
  const available = voters.length - missing.length;
  const count = `${available} of ${voters.length} observers can detect a region outage (${required} required)`;
  const why = missing.map(
    ({ name, standing, message }) => `${name} ${VOTER_STATE_PHRASES[standing]} (${message})`,
  );
  if (available >= required)
    return { kind: missing.length === 0 ? 'all' : 'enough', available, message: joined([count, ...why]) };
  const waiting = missing.filter(({ standing }) => standing === 'Waiting').length;
  const message = joined([`only ${count}, so a failover must be started manually`, ...why]);
  return { kind: available + waiting >= required ? 'awaited' : 'few', available, message };
}
