/** Everything that differs between the formats of receivers. A format in the schema does not compile without a row. Pure. */

import { truncate } from '../../../api/truncate.ts';
import type {
  IncidentFormatName,
  Receiver,
  WebhookFormat,
} from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { factsOf, type Notice } from './notification.ts';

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

// Formats a notification for Slack and Teams. Its text includes output from clusters, so it goes only into fields that
// are not interpreted as markup and cannot mention anyone.

/** Slack rejects a message with a longer header or section. Teams allows more. */
const MAX_HEADING_LENGTH = 150;
const MAX_PARAGRAPH_LENGTH = 3000;

function partsOf(notice: Notice) {
  const { title, severity } = factsOf(notice);
  const subject = notice.scenario ?? notice.region ?? 'Antipode';
  return {
    severity,
    heading: truncate(`[${severity}] ${title}: ${subject}`, MAX_HEADING_LENGTH),
    paragraphs: [notice.summary, notice.action].map((text) => truncate(text, MAX_PARAGRAPH_LENGTH)),
  };
}

/** The body for an incoming webhook. `text` is shown in push notifications. */
export function slackMessageOf(notice: Notice) {
  const { heading, paragraphs } = partsOf(notice);
  const block = (type: string, text: string) => ({ type, text: { type: 'plain_text', text, emoji: false } });
  return {
    text: notice.summary.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'),
    mrkdwn: false,
    blocks: [block('header', heading), ...paragraphs.map((text) => block('section', text))],
  };
}

const COLOURS = { critical: 'Attention', warning: 'Warning', info: 'Default' } as const;

/** The body for the Workflows trigger "When a Teams webhook request is received". */
export function teamsMessageOf(notice: Notice) {
  const { severity, heading, paragraphs } = partsOf(notice);
  // Unlike a TextBlock, a TextRun does not render Markdown.
  const block = (run: object) => ({ type: 'RichTextBlock', inlines: [{ type: 'TextRun', ...run }] });
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.2',
    body: [
      block({ text: heading, weight: 'Bolder', size: 'Medium', color: COLOURS[severity] }),
      ...paragraphs.map((text) => block({ text })),
    ],
  };
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }],
  };
}

/**
 * Formats an alert for PagerDuty's Events API v2.
 * @param trigger undefined resolves the alert
 */
function pagerDutyEventOf(routingKey: string, dedupKey: string, trigger: Notice | undefined): object {
  const keys = { routing_key: routingKey, dedup_key: dedupKey };
  if (trigger === undefined) return { ...keys, event_action: 'resolve' };
  const { event, outcome, since, region, scenario, summary, action, source } = trigger;
  return {
    ...keys,
    event_action: 'trigger',
    client: 'Antipode',
    payload: {
      summary,
      source: (scenario ?? region) || 'antipode',
      severity: factsOf(trigger).severity,
      timestamp: since || undefined,
      component: scenario,
      group: region,
      class: event,
      custom_details: { action, outcome, object: source },
    },
  };
}

/** Formats a notification for webhooks as CloudEvents 1.0 in structured JSON mode. */
export function cloudEventOf(notice: Notice) {
  const { id, source, event, outcome, since, region, scenario, summary, action } = notice;
  const { type, severity } = factsOf(notice);
  return {
    specversion: '1.0',
    id,
    source,
    type,
    subject: scenario ?? region,
    time: since,
    datacontenttype: 'application/json',
    data: { event, severity, outcome, region, scenario, summary, action },
  };
}
