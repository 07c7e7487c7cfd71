/** `spec.notify` of a DRScenario. The operator's default receivers use the same schema. */

import { z } from 'zod';
import { dnsLabel, objectName } from './common.ts';
import { exactlyOneOf, keyedBy, listOf, textMatching, UNIQUE, validatedBy } from './text.ts';

export const url = textMatching(
  /^https?:\/\/[^\s/@\\]+(\/[^\s\\]*)?$/,
  'must be an http or https URL without user and password, e.g. https://hooks.example.com/dr',
  { max: 2048 },
);

export const notifyEvent = z.enum([
  'RegionFailing',
  'RegionFailed',
  'RegionRecovered',
  'FailoverWaiting',
  'FailoverStarted',
  'NamesMoved',
  'FailoverEnded',
  'RPOMissed',
  'ProofFailed',
  'ActionRequired',
  'QuorumLost',
]);
export type NotifyEvent = z.infer<typeof notifyEvent>;

const connectionSecret = objectName
  .optional()
  .describe(
    "Secret with the receiver's `url`, and optionally `token`, `username` and `password`, `headers` and `ca.crt`. It is in the scenario's namespace, where the operator needs RBAC permission to read it. For default receivers it is in the operator's namespace.",
  );

/** Credentials go only to the URL in their own Secret. Otherwise, a user who can edit a scenario could redirect them. */
const oneAddress = exactlyOneOf('url', 'connectionSecret');

/** The formats whose alerts are triggered and resolved. */
const INCIDENT_FORMATS = ['PagerDuty'] as const;
export type IncidentFormatName = (typeof INCIDENT_FORMATS)[number];

const webhook = z
  .object({
    url: url
      .optional()
      .describe(
        'Each event is POSTed to this URL. If the URL is a credential, use `connectionSecret` instead.',
      ),
    connectionSecret,
    format: z
      .enum(['CloudEvents', 'Slack', 'Teams', ...INCIDENT_FORMATS])
      .optional()
      .describe(
        'CloudEvents (the default): one CloudEvent per event. Slack: a message for an incoming webhook. Teams: an Adaptive Card for a Workflows webhook. PagerDuty: Events API v2 alerts that are triggered and resolved; `connectionSecret` needs `routingKey`, and its `url` is optional.',
      ),
    secretName: objectName
      .optional()
      .describe(
        "Secret whose `key` signs the requests (Standard Webhooks). It is in the scenario's namespace, where the operator needs RBAC permission to read it. For default receivers it is in the operator's namespace.",
      ),
  })
  .meta(
    validatedBy(
      oneAddress,
      ...INCIDENT_FORMATS.map((format) => ({
        rule: `!has(self.format) || self.format != '${format}' || has(self.connectionSecret)`,
        message: `format ${format} needs connectionSecret, a Secret with the key routingKey`,
      })),
      {
        rule: "!has(self.secretName) || !has(self.format) || self.format == 'CloudEvents'",
        message:
          'secretName only signs CloudEvents: for a URL or credentials in a Secret, use connectionSecret',
      },
    ),
  );
export type WebhookFormat = NonNullable<z.infer<typeof webhook>['format']>;

const receiver = z
  .object({
    name: dnsLabel.describe('Unique name of the receiver.'),
    webhook: webhook.optional().describe('Sends events to a webhook, Slack, Teams or PagerDuty.'),
    alertmanager: z
      .object({
        url: url
          .optional()
          .describe(
            'Address of Alertmanager, without `/api/v2/alerts`. Alerts are sent to every IP address of the host, so use a headless Service for several replicas.',
          ),
        connectionSecret,
      })
      .meta(validatedBy(oneAddress))
      .optional()
      .describe('Sends events to Alertmanager.'),
    events: listOf(16, notifyEvent)
      .min(1)
      .optional()
      .meta(UNIQUE)
      .describe('Event types to send. Default: all.'),
    order: z
      .enum(['AtOnce', 'AfterNames'])
      .default('AtOnce')
      .describe(
        'AtOnce: send each event immediately. AfterNames: hold events until DNS is switched, the failover ends or the region recovers, then send them in order; suitable for customer-facing status pages.',
      ),
  })
  .meta(
    validatedBy(
      exactlyOneOf('webhook', 'alertmanager'),
      {
        rule: "!has(self.alertmanager) || !has(self.order) || self.order == 'AtOnce'",
        message: 'order AfterNames is only allowed for webhooks: Alertmanager is always notified immediately',
      },
      ...INCIDENT_FORMATS.map((format) => ({
        rule: `!has(self.webhook) || !has(self.webhook.format) || self.webhook.format != '${format}' || !has(self.order) || self.order == 'AtOnce'`,
        message: `order AfterNames is not allowed with format ${format}, which is always notified immediately`,
      })),
    ),
  );
export type Receiver = z.infer<typeof receiver>;

export const notify = listOf(16, receiver)
  .meta(keyedBy('name'))
  .describe(
    "Receivers for events about this scenario and its regions. If absent, the operator's default receivers are used. An empty list disables notifications.",
  );
