/** A notification is one event derived from a resource's status, with its text. This is their catalogue. */
import type { KubeObject } from '../../../api/object.ts';
import { distinctName } from '../../../api/ownership.ts';
import { truncate } from '../../../api/truncate.ts';
import type { NotifyEvent } from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { kinds } from '../../../api/v1alpha1/kinds.ts';

export const OUTCOMES = ['Succeeded', 'Failed', 'RolledBack', 'Refused'] as const;

/** Stored in the ledger ConfigMap, so the member names must not change. */
export interface StatusNotification {
  /** The deduplication key, derived from the object, the event and its time. */
  readonly id: string;
  readonly event: NotifyEvent;
  /** The UID of the object that the notification is about. */
  readonly uid: string;
  /** The API path of that object. */
  readonly source: string;
  /** RFC 3339: when the state began or the event happened. */
  readonly since: string;
  /** RFC 3339: when the state ended. Equals `since` for a one-time event, and is undefined while a state lasts. */
  readonly until?: string | undefined;
  /** The name of a RegionHealth. For a scenario, this is its source region. */
  readonly region?: string | undefined;
  /** `namespace/name`. */
  readonly scenario?: string | undefined;
  /** How the execution ended. Only for `FailoverEnded`. */
  readonly outcome?: (typeof OUTCOMES)[number] | undefined;
  /** Notifications of one event are combined only if they have the same code here. */
  readonly cause?: string | undefined;
  /** What happened, since when, in a sentence or two. */
  readonly summary: string;
  /** What it means, and what to do. */
  readonly action: string;
}

/** The content of a message to a receiver: a notification, or a test message. */
export type Notice = Omit<StatusNotification, 'event' | 'uid'> & { readonly event: NotifyEvent | 'Test' };

/** Whether a move of the same scenario has succeeded since this one ended. */
export const isSuperseded = (
  ended: Pick<StatusNotification, 'event' | 'scenario' | 'since'>,
  all: readonly StatusNotification[],
): boolean =>
  ended.event === 'FailoverEnded' &&
  all.some(
    ({ outcome, scenario, since }) =>
      outcome === 'Succeeded' && scenario === ended.scenario && since > ended.since,
  );

/** Errors from clusters and stores can be long, but a summary must fit on a phone and many are stored in the ledger. */
const MAX_SUMMARY_LENGTH = 600;

export type Content = Omit<StatusNotification, 'id' | 'uid' | 'source'> & {
  /** Distinguishes notifications that would otherwise have the same ID. */
  readonly occasion?: string | undefined;
};

export function createNotification(
  object: KubeObject,
  { occasion = '', ...content }: Content,
): StatusNotification {
  const { uid = '', name, namespace } = object.metadata;
  const { event, since } = content;
  const plural = kinds.find(({ kind }) => kind === object.kind)?.plural ?? object.kind;
  const namespacePath = namespace === undefined ? '' : `/namespaces/${namespace}`;
  return {
    ...content,
    id: distinctName(event, [uid, since, occasion], 63),
    uid,
    source: `/apis/${object.apiVersion}${namespacePath}/${plural}/${name}`,
    summary: truncate(content.summary, MAX_SUMMARY_LENGTH),
  };
}

interface EventFacts {
  readonly type: string;
  /** Heading of a chat message. */
  readonly title: string;
  /** Label of the alert. It equals the severity of the Prometheus rule with the same name. */
  readonly severity: 'critical' | 'warning' | 'info';
  readonly when: string;
}

/** Their table in docs/reference is generated from this list. */
export const NOTIFY_EVENTS: Readonly<Record<NotifyEvent, EventFacts>> = {
  RegionFailing: {
    title: 'Region failing',
    type: 'dev.antipode.region.failing.v1',
    severity: 'warning',
    when: 'A zone has failed, but its region is not marked `Failed`.',
  },
  RegionFailed: {
    title: 'Region failed',
    type: 'dev.antipode.region.failed.v1',
    severity: 'critical',
    when: 'The verdict on a region is `Failed`.',
  },
  RegionRecovered: {
    title: 'Region recovered',
    type: 'dev.antipode.region.recovered.v1',
    severity: 'info',
    when: 'A failing or failed region has recovered in all zones.',
  },
  FailoverWaiting: {
    title: 'Failover waiting',
    type: 'dev.antipode.failover.waiting.v1',
    severity: 'critical',
    when: 'The source region has failed and you must decide: the mode is `Manual`, the failover needs approval, or anything else blocks it. It is also sent if the source stays unreachable without being marked `Failed`.',
  },
  FailoverStarted: {
    title: 'Move to another region started',
    type: 'dev.antipode.failover.started.v1',
    severity: 'warning',
    when: 'A failover, switchover or failback has begun.',
  },
  NamesMoved: {
    title: 'DNS switched',
    type: 'dev.antipode.failover.names-moved.v1',
    severity: 'info',
    when: 'All DNS records of a scenario point to the new active region.',
  },
  FailoverEnded: {
    title: 'Move to another region ended',
    type: 'dev.antipode.failover.ended.v1',
    severity: 'warning',
    when: 'A failover, switchover or failback succeeded, failed, was rolled back or was refused. It is critical if it failed.',
  },
  RPOMissed: {
    title: 'RPO missed',
    type: 'dev.antipode.rpo.missed.v1',
    severity: 'critical',
    when: 'The newest verified recovery point is older than the RPO, or none remains.',
  },
  ProofFailed: {
    title: 'DR test failed',
    type: 'dev.antipode.proof.failed.v1',
    severity: 'warning',
    when: 'A DR test has failed.',
  },
  ActionRequired: {
    title: 'Action required',
    type: 'dev.antipode.scenario.action-required.v1',
    severity: 'critical',
    when: 'A scenario cannot proceed without you: the active region is unclear, the application is missing from it, a deletion is unconfirmed, a former region is not fenced, it is unprotected after a move, its volume data was found damaged, a database stays locked, or its DNS switch needs approval.',
  },
  QuorumLost: {
    title: 'Quorum lost',
    type: 'dev.antipode.region.quorum-lost.v1',
    severity: 'critical',
    when: 'Too few observers can vote, so a failure of the region would not be detected.',
  },
};

export function factsOf({ event, outcome }: Pick<Notice, 'event' | 'outcome'>): Omit<EventFacts, 'when'> {
  if (event === 'Test') return { title: 'Test message', type: 'dev.antipode.test.v1', severity: 'info' };
  const facts = NOTIFY_EVENTS[event];
  return outcome === 'Failed'
    ? { ...facts, title: 'Move to another region failed', severity: 'critical' }
    : facts;
}
