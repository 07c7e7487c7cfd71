/** Builds the quorum messages: how each observer voted, and whether enough observers could detect an outage. */
import type { VoterState } from '../../../api/v1alpha1/region-health-quorum.ts';
import { firstFew } from '../../base/first-few.ts';
import { formatDuration, seconds } from '../../base/time.ts';
import type { Voter } from './eligible-voters.ts';
import type { Ballot, Count } from './quorum.ts';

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
    .filter((voter) => !failedVotes.includes(voter))
    .map(describeOtherVote)
    .join(', ');
  const share = `${failedVotes.length} of ${voters.length}`;
  const who = failedVotes.length === 0 ? '' : `: ${failedVotes.map(describeFailedVote).join(', ')}`;
  if (verdict === 'Failed') {
    const how = failedVotes.length >= required ? 'Failed' : 'still Failed until the observers report';
    return joined([`${how}, with ${share} votes${who}`, others]);
  }
  if (failedVotes.length === 0) return joined([own, others]);
  return joined([
    `not Failed, with ${share} votes (${required} required)${who}`,
    others,
    `local view: ${own}`,
  ]);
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
