/** Everything that differs between the formats of receivers. A format in the schema does not compile without a row. Pure. */
import type {
  IncidentFormatName,
  Receiver,
  WebhookFormat,
} from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { slackMessageOf, teamsMessageOf } from './chat-messages.ts';
import type { Notice } from './notification.ts';
import { pagerDutyEventOf } from './pagerduty-event.ts';

/** Receives each event from the outbox. A chat gets digests of similar events; `events` are signed CloudEvents. */
export type StreamFormat =
  | { readonly delivery: 'events' }
  | { readonly delivery: 'chat'; readonly bodyOf: (notice: Notice) => object };

/** Keeps an alert open until Antipode resolves it. */
export interface IncidentFormat {
  readonly delivery: 'incidents';
  /** Used if the connection Secret has no `url`. */
  readonly defaultUrl: string;
  /** Tells the user what the Secret's `routingKey` must hold. */
  readonly routingKeyHint: string;
  /** @param trigger undefined resolves the alert */
  readonly bodyOf: (routingKey: string, dedupKey: string, trigger: Notice | undefined) => object;
}

const WEBHOOK_FORMATS: {
  readonly [Name in WebhookFormat]: { readonly name: Name } & (Name extends IncidentFormatName
    ? IncidentFormat
    : StreamFormat);
} = {
  CloudEvents: { name: 'CloudEvents', delivery: 'events' },
  Slack: { name: 'Slack', delivery: 'chat', bodyOf: slackMessageOf },
  Teams: { name: 'Teams', delivery: 'chat', bodyOf: teamsMessageOf },
  PagerDuty: {
    name: 'PagerDuty',
    delivery: 'incidents',
    defaultUrl: 'https://events.pagerduty.com/v2/enqueue',
    routingKeyHint: "the PagerDuty service's integration key",
    bodyOf: pagerDutyEventOf,
  },
};

/** Its alerts expire, so the firing ones are sent again at intervals. */
const ALERTMANAGER = { name: 'Alertmanager', delivery: 'alerts' } as const;

export type Format = (typeof WEBHOOK_FORMATS)[WebhookFormat] | typeof ALERTMANAGER;

export const formatOf = ({ webhook }: Pick<Receiver, 'webhook'>): Format =>
  webhook === undefined ? ALERTMANAGER : WEBHOOK_FORMATS[webhook.format ?? 'CloudEvents'];

/** Whether the receiver tracks which alerts are firing, instead of getting a stream of events. */
export const receivesState = (receiver: Receiver): boolean =>
  ['alerts', 'incidents'].includes(formatOf(receiver).delivery);
