/**
 * Delivers the pending notifications of one receiver. Each receiver has its own queue key, so an unreachable one does
 * not block the others. It is retried with backoff and receives its notifications in order when it recovers.
 */
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import {
  ALERT_RESEND_INTERVAL,
  type Alert,
  alertsOf,
  withResolved,
} from '../../domain/notify/alertmanager-alerts.ts';
import type { Subscription } from '../../domain/notify/subscriptions.ts';
import { after, done, keyText, type Next, type Reconcile } from '../../kube/reconciler.ts';
import { alertsMessage } from '../../notify/messages.ts';
import { audienceOf, currentNotifications, type NotifyOptions, type Watched } from './audience.ts';
import { deliverToWebhook, type WebhookDeps } from './webhook.ts';

export interface DeliverDeps extends WebhookDeps {
  readonly watched: Watched;
  readonly notify: NotifyOptions;
}

/** The controller loop logs this error and retries with backoff. */
class DeliveryError extends Error {
  override readonly name = 'DeliveryError';
  readonly code = 'DeliveryFailed';
  readonly retry = 'backoff';
}

export function deliveryReconciler(deps: DeliverDeps): Reconcile {
  /** The alerts last sent to each subscription, by its key. */
  const fired = new Map<string, readonly Alert[]>();
  return async (key, signal) => {
    const name = keyText(key);
    const subscription = audienceOf(deps.watched, deps.notify).subscriptions.find(
      (candidate) => candidate.key === name,
    );
    if (subscription === undefined) {
      fired.delete(name);
      return done;
    }
    const { webhook } = subscription.receiver;
    const result =
      webhook === undefined
        ? await sendAlerts(subscription, fired, deps, signal)
        : await deliverToWebhook(subscription, webhook, deps, signal);
    if (typeof result !== 'string') return result;
    const message = `cannot deliver notifications to receiver ${subscription.receiver.name}: ${result}; delivery will be retried`;
    if (subscription.scenario !== undefined)
      deps.events.record(
        subscription.scenario,
        'Warning',
        'NotificationDelayed' satisfies DRScenarioReason,
        message,
      );
    throw new DeliveryError(message);
  };
}

/** @returns when to resend the alerts, or why delivery failed */
async function sendAlerts(
  { key, receiver, accepts }: Subscription,
  fired: Map<string, readonly Alert[]>,
  { watched, clock, post }: DeliverDeps,
  signal: AbortSignal,
): Promise<Next | string> {
  const now = clock.now();
  const firing = alertsOf(currentNotifications(watched).filter(accepts), now);
  const alerts = withResolved(firing, fired.get(key) ?? [], now);
  if (alerts.length === 0 || receiver.alertmanager === undefined) return done;
  const posted = await post(alertsMessage(receiver.alertmanager.url, alerts), signal);
  if (posted.kind !== 'taken') return posted.message;
  fired.set(key, firing);
  return firing.length === 0 ? done : after(ALERT_RESEND_INTERVAL);
}
