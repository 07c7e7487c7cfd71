/**
 * Takes what this cluster has decided by itself to the others: makes the view that they may read,
 * and where there is a quorum, puts its verdict in the place of this cluster's. Pure.
 */
import type { QuorumStatus, SharedView } from '../../api/v1alpha1/region-health-quorum.ts';
import { voicesOf } from '../../domain/health/eligible-voters.ts';
import { type Attendance, attendance, explainCount } from '../../domain/health/explain-quorum.ts';
import { hear, type Reading } from '../../domain/health/hearing.ts';
import { type Ballot, countVotes } from '../../domain/health/quorum.ts';
import { type Millis, type Tick, toSeconds } from '../../domain/time.ts';
import type { Update } from './access-conditions.ts';
import type { Decision } from './decide.ts';
import type { ValidSubject } from './gather.ts';

export interface Conferred extends Decision {
  /** Absent where nobody else has a part in judging the region. */
  readonly view?: SharedView;
  readonly quorum?: {
    readonly status: QuorumStatus;
    readonly condition: Update;
    /** For how long enough have seen the loss. */
    readonly lostFor: Millis | undefined;
  };
}

export interface Conference {
  /** Uid of this cluster; undefined when it could not be read. */
  readonly cluster: string | undefined;
  /** By name of the observer; undefined in an observer, which asks nobody. */
  readonly readings: ReadonlyMap<string, Reading> | undefined;
  /** Before the readings began. */
  readonly askedAt: Tick;
  /** After they ended. */
  readonly now: Tick;
}

export const QUORATE = 'Quorate';
/** Of the schema. */
export const MAX_ZONES = 64;

export function confer(
  subject: ValidSubject,
  own: Decision,
  { cluster, readings, askedAt, now }: Conference,
): Conferred {
  const view = viewOf(subject, own, cluster);
  if (readings === undefined) return { ...own, view };
  const heard = new Map(
    [...readings].map(([name, reading]) => [name, hear(own.cache.heard.get(name), reading, askedAt)]),
  );
  const cache = { ...own.cache, heard };
  const { rules, status } = subject;
  if (rules.required === undefined) return { ...own, cache };
  const ballot: Ballot = {
    voices: voicesOf(view, heard, rules.timing.maxGap, now),
    required: rules.required,
    wasFailed: status.verdict === 'Failed' && status.quorum !== undefined,
    fromHere: own.isolated ? 'Unknown' : own.raw.provisional,
  };
  const count = countVotes(ballot);
  const { kind, available, message } = attendance(ballot);
  const condition = { type: QUORATE, ...CONDITIONS[kind], message };
  return {
    ...own,
    cache,
    view,
    verdict: count.verdict,
    message: explainCount(ballot, count, own.isolated ? own.message : own.raw.message),
    withheld: count.verdict === 'Failed' || condition.status === 'True' ? undefined : message,
    quorum: { status: tableOf(ballot, available), condition, lostFor: count.lostFor },
  };
}

const CONDITIONS: Readonly<Record<Attendance['kind'], Pick<Update, 'status' | 'reason'>>> = {
  all: { status: 'True', reason: 'AllObserversCount' },
  enough: { status: 'True', reason: 'EnoughObserversCount' },
  awaited: { status: 'Unknown', reason: 'WaitingForObservers' },
  few: { status: 'False', reason: 'TooFewObservers' },
};

const ALONE =
  'it watches no other region, so it cannot tell the loss of this one from that of its own network: declare the recovery region there too';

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
    withheld: own.alone ? ALONE : own.withheld,
    message: observation.message,
  };
}

const tableOf = ({ voices, required }: Ballot, available: number): QuorumStatus => ({
  required,
  available,
  views: voices.map(({ name, standing, view, message }) => ({
    name,
    standing,
    verdict: view?.verdict,
    message,
  })),
});
