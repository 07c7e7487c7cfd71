/**
 * Builds the view that this cluster shares with other observers. If a quorum is configured, collects their votes and
 * replaces this cluster's verdict with the quorum's. Pure.
 */
import type { QuorumStatus, SharedView } from '../../api/v1alpha1/region-health-quorum.ts';
import { type Millis, type Tick, toSeconds } from '../../domain/base/time.ts';
import {
  type ObserverReading,
  receiveObservation,
  votersOf,
} from '../../domain/executions/health/eligible-voters.ts';
import {
  type Ballot,
  countVotes,
  explainCount,
  type QuorumAvailability,
  quorumAvailability,
} from '../../domain/executions/health/quorum.ts';
import type { Update } from './access-conditions.ts';
import type { Decision } from './decide.ts';
import type { ValidSubject } from './gather.ts';

export interface QuorumDecision extends Decision {
  /** Absent if no other cluster takes part in evaluating the region. */
  readonly view?: SharedView;
  readonly quorum?: {
    readonly status: QuorumStatus;
    readonly condition: Update;
    /** How long a quorum has observed the outage. */
    readonly lostFor: Millis | undefined;
  };
}

export interface VoteInputs {
  /** This cluster's UID, or undefined if it could not be read. */
  readonly cluster: string | undefined;
  /** By observer name. Undefined when running as an observer, which polls no other cluster. */
  readonly readings: ReadonlyMap<string, ObserverReading> | undefined;
  /** The time before the reads started. */
  readonly polledAt: Tick;
  /** The time after the reads finished. */
  readonly now: Tick;
}

export const QUORATE = 'Quorate';
/** The schema's limit on zone lists. */
export const MAX_ZONES = 64;

export function collectVotes(
  subject: ValidSubject,
  own: Decision,
  { cluster, readings, polledAt, now }: VoteInputs,
): QuorumDecision {
  const view = viewOf(subject, own, cluster);
  if (readings === undefined) return { ...own, view };
  const heard = new Map(
    [...readings].map(([name, reading]) => [
      name,
      receiveObservation(own.cache.heard.get(name), reading, polledAt),
    ]),
  );
  const cache = { ...own.cache, heard };
  const { rules, status } = subject;
  if (rules.required === undefined) return { ...own, cache };
  const ballot: Ballot = {
    voters: votersOf(view, heard, rules.timing.maxGap, now),
    required: rules.required,
    wasFailed: status.verdict === 'Failed' && status.quorum !== undefined,
    localVerdict: own.isolated ? 'Unknown' : own.raw.provisional,
  };
  const count = countVotes(ballot);
  const { kind, available, message } = quorumAvailability(ballot);
  const views = ballot.voters.map((voter) => ({
    name: voter.name,
    standing: voter.standing,
    verdict: voter.view?.verdict,
    message: voter.message,
  }));
  const condition = { type: QUORATE, ...CONDITIONS[kind], message };
  return {
    ...own,
    cache,
    view,
    verdict: count.verdict,
    message: explainCount(ballot, count, own.isolated ? own.message : own.raw.message),
    withheld: count.verdict === 'Failed' || condition.status === 'True' ? undefined : message,
    quorum: { status: { required: rules.required, available, views }, condition, lostFor: count.lostFor },
  };
}

const CONDITIONS: Readonly<Record<QuorumAvailability['kind'], Pick<Update, 'status' | 'reason'>>> = {
  all: { status: 'True', reason: 'AllObserversCount' },
  enough: { status: 'True', reason: 'EnoughObserversCount' },
  awaited: { status: 'Unknown', reason: 'WaitingForObservers' },
  few: { status: 'False', reason: 'TooFewObservers' },
};

const SINGLE_REGION_WARNING =
  'it monitors no other region, so it cannot distinguish an outage from its own network failure: create a RegionHealth for the recovery region there too';

function viewOf({ spec }: ValidSubject, own: Decision, cluster: string | undefined): SharedView {
  const { observation, lostFor, raw } = own;
  const zones = raw.zones.flatMap(({ name, state }) => (state === 'Failed' ? name : [])).slice(0, MAX_ZONES);
  return {
    sequence: observation.sequence,
    cluster,
    region: spec.region,
    verdict: observation.verdict,
    loss: lostFor === undefined ? undefined : { zones, seconds: Math.floor(toSeconds(lostFor)) },
    cutOff: own.isolated,
    withheld: own.alone ? SINGLE_REGION_WARNING : own.withheld,
    message: observation.message,
  };
}
