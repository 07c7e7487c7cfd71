/** Determines the active subscriptions and the current notifications, for both detection and delivery. */

import type { KubeObject } from '../../api/object.ts';
import type { Receiver } from '../../api/v1alpha1/dr-scenario-notify.ts';
import type { DRScenarioEventReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import {
  type AccessPolicy,
  grantIn,
  isAdmitted,
  type Requester,
  writtenRules,
} from '../../domain/records/access/grant.ts';
import { isReceiverUrlAllowed, receiversFor } from '../../domain/records/access/receivers.ts';
import { notificationsOf } from '../../domain/views/notify/from-status.ts';
import type { StatusNotification } from '../../domain/views/notify/notification.ts';
import { type Subscription, subscriptionsOf } from '../../domain/views/notify/subscriptions.ts';
import type { EventRecorder } from '../../system/kube/controller/events.ts';
import type { Watched } from '../deps.ts';

/** The notification settings of the installation. */
export interface NotifyOptions {
  /** The default receivers, for regions and for scenarios that define none. */
  readonly receivers: readonly Receiver[];
  readonly access: AccessPolicy;
}

export interface Audience {
  readonly subscriptions: readonly Subscription[];
  /** Receivers that scenarios define with a URL that is not allowed. */
  readonly refused: readonly Subscription[];
}

/** The default receivers, which have no scenario, may have any URL. A URL in a Secret is checked when it is read. */
export function isUrlAllowed(
  url: string | undefined,
  scenario: KubeObject | undefined,
  policy: AccessPolicy,
): boolean {
  if (scenario === undefined) return true;
  const allowed = receiversFor({ namespace: scenario.metadata.namespace ?? '', policy });
  return url === undefined ? allowed?.length !== 0 : isReceiverUrlAllowed(url, allowed);
}

export function audienceOf(watched: Watched, { receivers, access: policy }: NotifyOptions): Audience {
  const isAllowed = ({ scenario, receiver }: Pick<Subscription, 'scenario' | 'receiver'>): boolean =>
    isUrlAllowed((receiver.webhook ?? receiver.alertmanager)?.url, scenario, policy);
  const admitted = new Map<string, boolean>();
  const admits = (namespace: string): boolean =>
    admitted.getOrInsertComputed(namespace, () =>
      isAdmittedAnywhere(watched.regions(), { namespace, policy }),
    );
  const all = subscriptionsOf(watched.scenarios(), receivers, { isAllowed, admits });
  return {
    subscriptions: all.filter(isAllowed),
    refused: all.filter((subscription) => !isAllowed(subscription)),
  };
}

export const isAdmittedAnywhere = (regions: readonly KubeObject[], requester: Requester): boolean =>
  isAdmitted(
    requester,
    regions.map((region) => grantIn(region.metadata.name, writtenRules(region['spec']), requester)),
  );

export const NOT_ALLOWED =
  'this Antipode installation does not allow its URL; ask an administrator to add it to the chart value access.receivers';

export function reportNotAllowed({ receiver, scenario }: Subscription, events: EventRecorder): void {
  if (scenario === undefined) return;
  const message = `receiver ${receiver.name} in spec.notify gets no notifications: ${NOT_ALLOWED}`;
  events.record(scenario, 'Warning', 'ReceiverNotAllowed' satisfies DRScenarioEventReason, message);
}

export const currentNotifications = ({
  regions,
  scenarios,
  executions,
}: Watched): readonly StatusNotification[] =>
  [...regions(), ...scenarios(), ...executions()].flatMap(notificationsOf);
