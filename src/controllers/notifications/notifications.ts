/** Detects notifications, and wires up the reconciler that delivers them. */

import { findNewNotifications } from '../../domain/views/notify/deduplicate.ts';
import { receivesState } from '../../domain/views/notify/formats.ts';
import { outboxEntries, withinSize } from '../../domain/views/notify/outbox.ts';
import { channelsOf } from '../../domain/views/notify/subscriptions.ts';
import { poster } from '../../reporting/notify/post.ts';
import { done, type Reconcile } from '../../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../../system/kube/controller/work-queue.ts';
import type { Network } from '../../system/probes/network.ts';
import type { Deps } from '../deps.ts';
import { audienceOf, currentNotifications, type NotifyOptions, reportNotAllowed } from './audience.ts';
import { connector } from './connect.ts';
import { type DeliverDeps, deliveryReconciler } from './deliver.ts';
import { createLedger, type Ledger } from './ledger-config-map.ts';
import { requestedTests } from './send-test.ts';

interface DetectionDeps extends Deps<'watched' | 'clock' | 'events'> {
  readonly notify: NotifyOptions;
  readonly ledger: Ledger;
  readonly deliveries: Pick<WorkQueue, 'add'>;
}

/**
 * Detects new notifications in resource statuses and queues them for their subscribers. It sends nothing.
 * Uses a single queue key. Each reconcile scans all resources, which are cached in memory.
 */
export function detectionReconciler(deps: DetectionDeps): Reconcile {
  const { watched, notify, ledger, clock, events, deliveries } = deps;
  return async (_key, signal) => {
    const { subscriptions, refused } = audienceOf(watched, notify);
    for (const subscription of refused) reportNotAllowed(subscription, events);
    for (const key of requestedTests(watched)) deliveries.add(key);
    if (subscriptions.length === 0) return done;
    const present = new Set(
      [...watched.regions(), ...watched.scenarios()].map(({ metadata }) => metadata.uid ?? ''),
    );
    const keys = new Set(subscriptions.map(({ key }) => key));
    const { letters } = await ledger.change((before) => {
      const now = clock.now();
      const { news, told } = findNewNotifications(currentNotifications(watched), present, before.told, now);
      if (news.length === 0) return before;
      const wanted = before.letters.filter(({ to }) => to.some((key) => keys.has(key)));
      const incidents = Object.fromEntries(Object.entries(before.incidents).filter(([key]) => keys.has(key)));
      return {
        told,
        incidents,
        letters: withinSize([...wanted, ...outboxEntries(news, subscriptions, now)]),
      };
    }, signal);
    const waiting = new Set(letters.flatMap(({ to }) => to));
    for (const channel of channelsOf(subscriptions))
      if (channel.some(({ key, receiver }) => receivesState(receiver) || waiting.has(key)))
        deliveries.add(channel[0].key);
    return done;
  };
}

type NotificationsDeps = Omit<DetectionDeps & DeliverDeps, 'ledger' | 'connect'> & {
  readonly network: Network;
};

export function notificationReconcilers(deps: NotificationsDeps): Record<'news' | 'deliveries', Reconcile> {
  const ledger = createLedger(deps);
  const connect = connector({ ...deps, post: poster(deps.clock, deps.network) });
  return {
    news: detectionReconciler({ ...deps, ledger }),
    deliveries: deliveryReconciler({ ...deps, ledger, connect }),
  };
}
