/**
 * Decides which alerts to trigger and resolve in a service like PagerDuty. They never expire, so the triggered ones
 * are recorded and compared with the current state. Pure.
 */

import { distinctName } from '../../../api/ownership.ts';
import { alike } from '../../base/alike.ts';
import type { Instant } from '../../base/time.ts';
import { isStale } from './deduplicate.ts';
import { combined, topicOf } from './digest.ts';
import { isSuperseded, type Notice, type StatusNotification } from './notification.ts';

/** Stored in the ledger ConfigMap, so the member names must not change. */
export interface Incident extends Pick<StatusNotification, 'event' | 'since' | 'region' | 'scenario'> {
  /** The ID of the notification that the receiver last accepted. Undefined if it has confirmed none. */
  readonly sent?: string | undefined;
}

/** The alerts that may be open, by dedup key. */
export type Incidents = Readonly<Record<string, Incident>>;

export interface IncidentChange {
  readonly key: string;
  /** The notification to trigger. Undefined resolves the alert. */
  readonly trigger?: StatusNotification;
}

export interface IncidentFacts {
  /** All current notifications, including those that the receiver does not subscribe to. */
  readonly current: readonly StatusNotification[];
  readonly accepts: (news: StatusNotification) => boolean;
  /** The names of the existing regions, and `namespace/name` of the existing scenarios. */
  readonly subjects: ReadonlySet<string>;
}

/** Lists triggers first, so that a problem that turns into another one always has an open alert. */
export function incidentChanges(
  facts: IncidentFacts,
  open: Incidents,
  now: Instant,
): readonly IncidentChange[] {
  const problems = facts.current
    .filter((news) => facts.accepts(news) && isProblem(news, facts, now))
    .toSorted((a, b) => a.since.localeCompare(b.since));
  const isOutage = facts.current.some(({ event }) => event === 'RegionFailed');
  const shared = new Map<StatusNotification, readonly [string, StatusNotification]>();
  // One-time failures are resolved for each scenario, so they cannot share an alert.
  for (const same of alike(
    problems.filter(({ event }) => !isOneTimeFailure(event)),
    (news) => [topicOf(news)],
  )) {
    const key = distinctName(`antipode-${same[0].event}`, [topicOf(same[0])], 63);
    const alert = [key, combined(same)] as const;
    // It stays until its last scenario is done, which would otherwise page again.
    if (key in open || (isOutage && same.length > 1)) for (const news of same) shared.set(news, alert);
  }
  const firing = new Map(problems.map((news) => shared.get(news) ?? [dedupKeyOf(news), news]));
  const triggers = [...firing]
    .filter(([key, { id }]) => open[key]?.sent !== id)
    .map(([key, trigger]) => ({ key, trigger }));
  const resolves = Object.entries(open)
    .filter(([key, incident]) => !firing.has(key) && hasEnded(incident, facts))
    .map(([key]) => ({ key }));
  return [...triggers, ...resolves];
}

/**
 * Applies changes to the record.
 * @param stage `intended` before sending, because a trigger may arrive although no response does
 */
export function withChanges(
  open: Incidents,
  changes: readonly IncidentChange[],
  stage: 'intended' | 'accepted',
): Incidents {
  const result = new Map(Object.entries(open));
  for (const { key, trigger } of changes) {
    const before = result.get(key);
    if (trigger !== undefined) {
      const { event, since, region, scenario, id } = trigger;
      result.set(key, { event, since, region, scenario, sent: stage === 'accepted' ? id : undefined });
    } else if (stage === 'accepted') result.delete(key);
    // If the problem returns before the resolution is confirmed, it must be triggered again.
    else if (before !== undefined) result.set(key, { ...before, sent: undefined });
  }
  return Object.fromEntries(result);
}

const subjectOf = ({ scenario, region }: Pick<Notice, 'scenario' | 'region'>): string =>
  scenario ?? region ?? '';

const dedupKeyOf = (news: StatusNotification): string =>
  distinctName(`antipode-${news.event}`, [subjectOf(news), news.outcome ?? ''], 63);

const isOneTimeFailure = (event: Incident['event']): boolean =>
  event === 'FailoverEnded' || event === 'ProofFailed';

function isProblem(news: StatusNotification, { current, subjects }: IncidentFacts, now: Instant): boolean {
  if (!subjects.has(subjectOf(news))) return false;
  if (!isOneTimeFailure(news.event)) return news.until === undefined && news.event !== 'RegionRecovered';
  return news.outcome !== 'Succeeded' && !isStale(news.until, now) && !isSuperseded(news, current);
}

const VERDICTS: readonly Incident['event'][] = ['RegionFailing', 'RegionFailed', 'RegionRecovered'];

/** Decides for an alert whose notification is no longer current. */
function hasEnded(incident: Incident, { current, subjects }: IncidentFacts): boolean {
  if (!subjects.has(subjectOf(incident))) return true;
  if (isOneTimeFailure(incident.event)) return isSuperseded(incident, current);
  // A region whose state has become unknown has not recovered.
  return (
    !VERDICTS.includes(incident.event) ||
    current.some(({ event, region }) => region === incident.region && VERDICTS.includes(event))
  );
}
