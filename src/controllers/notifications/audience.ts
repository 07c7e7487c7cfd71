/** Determines the active subscriptions and the current notifications, for both detection and delivery. */
import type { KubeObject } from '../../api/object.ts';
import type { Receiver } from '../../api/v1alpha1/dr-scenario-notify.ts';
import { notificationsOf } from '../../domain/notify/from-status.ts';
import type { StatusNotification } from '../../domain/notify/notification.ts';
import { isReceiverUrlAllowed } from '../../domain/notify/receiver-allowlist.ts';
import { type Subscription, subscriptionsOf } from '../../domain/notify/subscriptions.ts';

/** The cached resources of the objective cluster. */
export interface Watched {
  readonly regions: () => readonly KubeObject[];
  readonly scenarios: () => readonly KubeObject[];
  readonly executions: () => readonly KubeObject[];
}

/** The notification settings of the installation. */
export interface NotifyOptions {
  /** The default receivers, for regions and for scenarios that define none. */
  readonly receivers: readonly Receiver[];
  /** The URL prefixes that scenarios may use for receivers. Undefined allows any URL. */
  readonly allowed: readonly string[] | undefined;
}

export interface Audience {
  readonly subscriptions: readonly Subscription[];
  /** Receivers that scenarios define with a URL that is not allowed. */
  readonly refused: readonly Subscription[];
}

export function audienceOf(watched: Watched, { receivers, allowed }: NotifyOptions): Audience {
  const all = subscriptionsOf(watched.scenarios(), receivers);
  const isAllowed = (subscription: Subscription): boolean =>
    subscription.scenario === undefined || isReceiverUrlAllowed(addressOf(subscription.receiver), allowed);
  return {
    subscriptions: all.filter(isAllowed),
    refused: all.filter((subscription) => !isAllowed(subscription)),
  };
}

const addressOf = ({ webhook, alertmanager }: Receiver): string => webhook?.url ?? alertmanager?.url ?? '';

export const currentNotifications = ({
  regions,
  scenarios,
  executions,
}: Watched): readonly StatusNotification[] =>
  [...regions(), ...scenarios(), ...executions()].flatMap(notificationsOf);
