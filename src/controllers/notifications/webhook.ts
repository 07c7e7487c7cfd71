/** Delivers the queued notifications of one webhook, oldest first, and removes the accepted ones from the outbox. */

import type { Receiver } from '../../api/v1alpha1/dr-scenario-notify.ts';
import type { DRScenarioEventReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { elapsed, type Instant, seconds } from '../../domain/base/time.ts';
import { isStale } from '../../domain/views/notify/deduplicate.ts';
import { combined, type Digest, digestsOf, topicOf } from '../../domain/views/notify/digest.ts';
import type { StreamFormat } from '../../domain/views/notify/formats.ts';
import type { Notice, StatusNotification } from '../../domain/views/notify/notification.ts';
import { dueTo, type OutboxEntry, withoutReceiver } from '../../domain/views/notify/outbox.ts';
import { type Subscription } from '../../domain/views/notify/subscriptions.ts';
import { jsonMessage, webhookMessage } from '../../reporting/notify/messages.ts';
import type { Posted } from '../../reporting/notify/post.ts';
import { KEY_FORMAT } from '../../reporting/notify/receiver-secrets.ts';
import { after, done, type Next } from '../../system/kube/controller/reconciler.ts';
import type { Deps } from '../deps.ts';
import type { Connect, Connection } from './connect.ts';
import type { Ledger, Records } from './ledger-config-map.ts';

export interface WebhookDeps extends Deps<'watched' | 'clock' | 'log' | 'events'> {
  readonly ledger: Ledger;
  readonly connect: Connect;
}

export type Channel = readonly [Subscription, ...Subscription[]];

/** How many notifications are sent between two writes to the ledger. */
export const BATCH_SIZE = 10;

/** The first chat message on a topic is sent at once. Further ones are collected for this long. */
const DIGEST_INTERVAL = seconds(30);

/**
 * @param recent when each topic was last posted to this chat; updated here
 * @returns the cause if any notification was not delivered
 */
export async function deliverToWebhook(
  channel: Channel,
  format: StreamFormat,
  recent: Map<string, Instant>,
  deps: WebhookDeps,
  signal: AbortSignal,
): Promise<Next | string> {
  const [subscription] = channel;
  const { receiver } = subscription;
  const keys = channel.map(({ key }) => key);
  const settle = (settled: readonly StatusNotification[]) => {
    const ids = new Set(settled.map(({ id }) => id));
    const without = (records: Records) => ({
      ...records,
      letters: keys.reduce((rest, key) => withoutReceiver(rest, key, ids), records.letters),
    });
    return deps.ledger.change(without, signal);
  };
  const { letters } = await deps.ledger.read(signal);
  const now = deps.clock.now();
  const own = letters.filter(({ to }) => keys.some((key) => to.includes(key)));
  const lost = own.filter(({ at }) => isStale(at, now));
  const released = new Set(keys.flatMap((key) => dueTo(own, key, receiver.order)));
  const pending = own.filter((entry) => released.has(entry) && !lost.includes(entry)).map(({ news }) => news);
  await settle(lost.map(({ news }) => news));
  // A notification that was still held back for a DNS switch that never happened does not count as lost.
  for (const entry of lost) if (released.has(entry)) giveUp(entry, subscription, deps);
  for (const [topic, at] of recent) if (Math.abs(elapsed(at, now)) >= DIGEST_INTERVAL) recent.delete(topic);
  if (pending.length > 0 && pending.every((news) => recent.has(topicOf(news)))) return after(seconds(5));
  const isChat = format.delivery === 'chat';
  const due = isChat ? digestsOf(pending) : pending.map((news): Digest => [news]);
  let problem: string | undefined;
  let isUnavailable = false;
  for (let first = 0; first < due.length && !isUnavailable; first += BATCH_SIZE) {
    const connection = await deps.connect(subscription, signal);
    if (connection.kind === 'unusable') return connection.message;
    const accepted: StatusNotification[] = [];
    for (const digest of due.slice(first, first + BATCH_SIZE)) {
      const notice = combined(digest);
      const posted = await postNotice(format, notice, receiver, connection, deps.clock.now(), signal);
      if (posted.kind === 'taken') accepted.push(...digest);
      else problem = posted.message;
      // A receiver that rejects one notification may accept the next. An unavailable one accepts none.
      isUnavailable = posted.kind === 'away';
      if (isUnavailable) break;
      if (posted.kind === 'refused')
        deps.log.warn(
          { receiver: subscription.key, id: digest[0].id, answer: posted.excerpt },
          'a notification was refused',
        );
    }
    await settle(accepted);
    if (isChat) for (const news of accepted) recent.set(topicOf(news), now);
  }
  return problem ?? done;
}

/** Sends one event in the receiver's format. */
export async function postNotice(
  format: StreamFormat,
  notice: Notice,
  { webhook }: Receiver,
  { url, signingKey, post }: Connection,
  now: Instant,
  signal: AbortSignal,
): Promise<Posted> {
  if (format.delivery === 'chat') return post(jsonMessage(url, format.bodyOf(notice)), signal);
  const message = webhookMessage(url, notice, signingKey, now);
  return message === undefined
    ? { kind: 'away', message: `Secret ${webhook?.secretName} has no signing key: ${KEY_FORMAT}` }
    : post(message, signal);
}

function giveUp({ news }: OutboxEntry, { key, receiver, scenario }: Subscription, deps: WebhookDeps): void {
  const message = `dropped a notification that could not be delivered to receiver ${receiver.name} within a day: ${news.summary}`;
  deps.log.error({ receiver: key, id: news.id }, message);
  if (scenario !== undefined)
    deps.events.record(scenario, 'Warning', 'NotificationLost' satisfies DRScenarioEventReason, message);
}
