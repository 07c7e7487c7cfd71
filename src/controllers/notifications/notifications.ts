/** Wires up the reconcilers that detect and deliver notifications. */

import { poster } from '../../reporting/notify/post.ts';
import type { Reconcile } from '../../system/kube/controller/reconciler.ts';
import type { Network } from '../../system/probes/network.ts';
import { connector } from './connect.ts';
import { type DeliverDeps, deliveryReconciler } from './deliver.ts';
import { type DetectionDeps, detectionReconciler } from './detect.ts';
import { createLedger } from './ledger-config-map.ts';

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
