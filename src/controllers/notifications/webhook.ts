/** Delivers the queued notifications of one webhook, oldest first, and removes the accepted ones from the outbox. */

import type { Receiver } from '../../api/v1alpha1/dr-scenario-notify.ts';
import type { DRScenarioEventReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { slackMessageOf, teamsMessageOf } from '../../domain/notify/chat-messages.ts';
import { isStale } from '../../domain/notify/deduplicate.ts';
import type { Notice } from '../../domain/notify/notification.ts';
import { dueTo, type OutboxEntry, withoutReceiver } from '../../domain/notify/outbox.ts';
import type { Subscription } from '../../domain/notify/subscriptions.ts';
import type { Clock, Instant } from '../../domain/time.ts';
import type { EventRecorder } from '../../kube/events.ts';
import type { Log } from '../../kube/log.ts';
import { done, type Next } from '../../kube/reconciler.ts';
import { jsonMessage, webhookMessage } from '../../notify/messages.ts';
import type { Posted } from '../../notify/post.ts';
import { KEY_FORMAT } from '../../notify/signing-keys.ts';
import type { Connect, Connection } from './connect.ts';
import type { Ledger, Records } from './ledger-config-map.ts';

export interface WebhookDeps {
  readonly ledger: Ledger;
  readonly connect: Connect;
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
  readonly events: EventRecorder;
}

/** How many notifications are sent between two writes to the ledger. */
export const BATCH_SIZE = 10;

/** @returns the cause if any notification was not delivered */
export async function deliverToWebhook(
  subscription: Subscription,
  deps: WebhookDeps,
  signal: AbortSignal,
): Promise<Next | string> {
  const { key, receiver } = subscription;
  const settle = (settled: readonly OutboxEntry[]) => {
    const ids = new Set(settled.map(({ news }) => news.id));
    const without = (records: Records) => ({
      ...records,
      letters: withoutReceiver(records.letters, key, ids),
    });
    return deps.ledger.change(without, signal);
  };
  const { letters } = await deps.ledger.read(signal);
  const now = deps.clock.now();
  const own = letters.filter(({ to }) => to.includes(key));
  const lost = own.filter(({ at }) => isStale(at, now));
  const released = dueTo(own, key, receiver.order);
  const due = released.filter((entry) => !lost.includes(entry));
  await settle(lost);
  // A notification that was still held back for a DNS switch that never happened does not count as lost.
  for (const entry of lost) if (released.includes(entry)) giveUp(entry, subscription, deps);
  let problem: string | undefined;
  for (let first = 0; first < due.length; first += BATCH_SIZE) {
    const sent = await send(due.slice(first, first + BATCH_SIZE), subscription, deps, signal);
    await settle(sent.accepted);
    problem = sent.problem ?? problem;
    if (sent.isUnavailable) break;
  }
  return problem ?? done;
}

interface Sent {
  readonly accepted: readonly OutboxEntry[];
  /** Undefined if all were accepted. */
  readonly problem: string | undefined;
  /** The receiver is unavailable, so the remaining notifications are not attempted now. */
  readonly isUnavailable: boolean;
}

async function send(
  letters: readonly OutboxEntry[],
  subscription: Subscription,
  { connect, clock, log }: WebhookDeps,
  signal: AbortSignal,
): Promise<Sent> {
  const accepted: OutboxEntry[] = [];
  const connection = await connect(subscription, signal);
  if (connection.kind === 'unusable') return { accepted, problem: connection.message, isUnavailable: true };
  let problem: string | undefined;
  for (const entry of letters) {
    const posted = await postNotice(entry.news, subscription.receiver, connection, clock.now(), signal);
    if (posted.kind === 'taken') accepted.push(entry);
    else problem = posted.message;
    // A receiver that rejects one notification may accept the next. An unavailable one accepts none.
    if (posted.kind === 'away') return { accepted, problem, isUnavailable: true };
    if (posted.kind === 'refused')
      log.warn(
        { receiver: subscription.key, id: entry.news.id, answer: posted.excerpt },
        'a notification was refused',
      );
  }
  return { accepted, problem, isUnavailable: false };
}

/** Sends one event in the receiver's format. */
export async function postNotice(
  notice: Notice,
  { webhook }: Receiver,
  { url, signingKey, post }: Connection,
  now: Instant,
  signal: AbortSignal,
): Promise<Posted> {
  if (webhook?.format === 'Slack') return post(jsonMessage(url, slackMessageOf(notice)), signal);
  if (webhook?.format === 'Teams') return post(jsonMessage(url, teamsMessageOf(notice)), signal);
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
