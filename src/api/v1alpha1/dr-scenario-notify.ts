/** `spec.notify` of a DRScenario. The operator's default receivers use the same schema. */
import { z } from 'zod';
import { dnsLabel, objectName } from './common.ts';
import { textMatching } from './text.ts';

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

const receiver = z
  .object({
    name: dnsLabel.describe('Unique name of the receiver.'),
    webhook: z
      .object({
        url: url.describe('Each event is POSTed to this URL as a CloudEvent.'),
        secretName: objectName
          .optional()
          .describe(
            "Secret whose `key` signs the requests (Standard Webhooks). It is in the scenario's namespace, where the operator needs RBAC permission to read it. For default receivers it is in the operator's namespace.",
          ),
      })
      .optional()
      .describe('Sends events to a webhook.'),
    alertmanager: z
      .object({
        url: url.describe('Address of Alertmanager, without `/api/v2/alerts`.'),
      })
      .optional()
      .describe('Sends events to Alertmanager.'),
    events: z
      .array(notifyEvent)
      .min(1)
      .max(16)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe('Event types to send. Default: all.'),
    order: z
      .enum(['AtOnce', 'AfterNames'])
      .default('AtOnce')
      .describe(
        'AtOnce: send each event immediately. AfterNames: hold events until DNS is switched, the failover ends or the region recovers, then send them in order; suitable for customer-facing status pages.',
      ),
  })
  .meta({
    'x-kubernetes-validations': [
      {
        rule: 'has(self.webhook) != has(self.alertmanager)',
        message: 'set exactly one of webhook and alertmanager',
      },
      {
        rule: "!has(self.alertmanager) || !has(self.order) || self.order == 'AtOnce'",
        message: 'order AfterNames is only allowed for webhooks: Alertmanager is always notified immediately',
      },
    ],
  });
export type Receiver = z.infer<typeof receiver>;

export const notify = z
  .array(receiver)
  .max(16)
  .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
  .describe(
    "Receivers for events about this scenario and its regions. If absent, the operator's default receivers are used. An empty list disables notifications.",
  );
