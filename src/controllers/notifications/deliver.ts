/**
 * Delivers the pending notifications of one receiver. Each receiver has its own queue key, so an unreachable one does
 * not block the others. It is retried with backoff and receives its notifications in order when it recovers.
 */
import type { DRScenarioEventReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import type { Instant } from '../../domain/base/time.ts';
import {
  ALERT_RESEND_INTERVAL,
  type Alert,
  alertsOf,
  withResolved,
} from '../../domain/views/notify/alertmanager-alerts.ts';
import { formatOf } from '../../domain/views/notify/formats.ts';
import { channelsOf, type Subscription } from '../../domain/views/notify/subscriptions.ts';
import { postToReplicas } from '../../reporting/notify/messages.ts';
import { after, done, keyText, type Next, type Reconcile } from '../../system/kube/controller/reconciler.ts';
import { audienceOf, currentNotifications } from './audience.ts';
import { deliverIncidents } from './incidents.ts';
import { isTestKey, sendTest, type TestDeps } from './send-test.ts';
import { type Channel, deliverToWebhook, type WebhookDeps } from './webhook.ts';

export type DeliverDeps = WebhookDeps & TestDeps;

/** The controller loop logs this error and retries with backoff. */
class DeliveryError extends Error {
  override readonly name = 'DeliveryError';
  readonly code = 'DeliveryFailed';
}

export function deliveryReconciler(deps: DeliverDeps): Reconcile {
  /** The alerts last sent to each subscription, by its key. */
  const fired = new Map<string, readonly Alert[]>();
  const posted = new Map<string, Map<string, Instant>>();
  const deliver = (channel: Channel, signal: AbortSignal): Promise<Next | string> => {
    const [subscription] = channel;
    const format = formatOf(subscription.receiver);
    if (format.delivery === 'alerts') return sendAlerts(subscription, fired, deps, signal);
    if (format.delivery === 'incidents') return deliverIncidents(subscription, format, deps, signal);
    const recent = posted.getOrInsert(subscription.key, new Map());
    return deliverToWebhook(channel, format, recent, deps, signal);
  };
  return async (key, signal) => {
    const name = keyText(key);
    if (isTestKey(name)) return sendTest(name, deps, signal);
    const channel = channelsOf(audienceOf(deps.watched, deps.notify).subscriptions).find(
      ([first]) => first.key === name,
    );
    if (channel === undefined) {
      posted.delete(name);
      fired.delete(name);
      return done;
    }
    const result = await deliver(channel, signal);
    if (typeof result !== 'string') return result;
    throw new DeliveryError(reportDelay(channel[0], result, deps));
  };
}

/** @returns the message of the Event */
function reportDelay({ receiver, scenario }: Subscription, cause: string, { events }: DeliverDeps): string {
  const message = `cannot deliver notifications to receiver ${receiver.name}: ${cause}; delivery will be retried`;
  if (scenario !== undefined)
    events.record(scenario, 'Warning', 'NotificationDelayed' satisfies DRScenarioEventReason, message);
  return message;
}

/** @returns when to resend the alerts, or why delivery failed */
async function sendAlerts(
  subscription: Subscription,
  fired: Map<string, readonly Alert[]>,
  deps: DeliverDeps,
  signal: AbortSignal,
): Promise<Next | string> {
  const { key, accepts } = subscription;
  const now = deps.clock.now();
  const firing = alertsOf(currentNotifications(deps.watched).filter(accepts), now);
  const alerts = withResolved(firing, fired.get(key) ?? [], now);
  // Recorded before sending: a request that times out may still have arrived, and then needs a resolution.
  fired.set(key, alerts);
  if (alerts.length === 0) return done;
  const connection = await deps.connect(subscription, signal);
  if (connection.kind === 'unusable') return connection.message;
  const answers = await postToReplicas(alerts, connection, deps.addressesOf, signal);
  const problems = answers.flatMap((posted) => (posted.kind === 'taken' ? [] : posted.message));
  if (problems.length === answers.length) return problems.join('; ');
  // No backoff while a replica accepts alerts: they would expire there because another replica is down.
  if (problems.length > 0)
    deps.log.warn({ receiver: key }, reportDelay(subscription, problems.join('; '), deps));
  return after(ALERT_RESEND_INTERVAL);
}
