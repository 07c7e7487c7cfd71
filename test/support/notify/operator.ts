/** The notification reconcilers on an in-memory objective cluster. They send real HTTP requests. */

import type { KubeObject } from '../../../src/api/object.ts';
import { notify } from '../../../src/api/v1alpha1/dr-scenario-notify.ts';
import { connector } from '../../../src/controllers/notifications/connect.ts';
import { deliveryReconciler } from '../../../src/controllers/notifications/deliver.ts';
import { createLedger } from '../../../src/controllers/notifications/ledger-config-map.ts';
import { detectionReconciler } from '../../../src/controllers/notifications/notifications.ts';
import type { Clock } from '../../../src/domain/base/time.ts';
import { OPEN_TO_ALL } from '../../../src/domain/records/access/grant.ts';
import { type Post, poster } from '../../../src/reporting/notify/post.ts';
import { systemClock } from '../../../src/system/clock.ts';
import type { AddressesOf } from '../../../src/system/dns/resolver.ts';
import { keyFromText } from '../../../src/system/kube/controller/reconciler.ts';
import { systemNetwork } from '../../../src/system/probes/system-network.ts';
import type { MemoryCluster } from '../memory-cluster.ts';
import { anObject } from '../objects.ts';
import { silent } from '../silent-log.ts';

const never = new AbortController().signal;

export const aSecret = (where: string, values: Readonly<Record<string, string>>): KubeObject =>
  anObject('Secret', where, {
    data: Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)])),
  });

export interface OperatorParts {
  /** The default receivers. */
  readonly receivers?: readonly object[];
  readonly allowed?: readonly string[] | undefined;
  readonly administrators?: readonly string[];
  readonly addressesOf?: AddressesOf;
  readonly post?: Post;
}

/** A newly started operator in the namespace `antipode`, whose only state is what the cluster stores. */
export function startNotifier(cluster: MemoryCluster, clock: Pick<Clock, 'now'>, parts: OperatorParts = {}) {
  const {
    receivers = [],
    allowed,
    administrators = ['*'],
    addressesOf = async () => [],
    post = poster(systemClock, systemNetwork(systemClock)),
  } = parts;
  const of = (kind: string) => () => [...cluster.objects.values()].filter((object) => object.kind === kind);
  const reasons: string[] = [];
  /** The text of all Events, log entries and errors. */
  const output: string[] = [];
  const write = (...entry: unknown[]) => void output.push(JSON.stringify(entry));
  const record = (_object: KubeObject, _type: string, reason: string, message: string) => {
    reasons.push(reason);
    write(message);
  };
  const base = { objective: cluster.cluster, namespace: 'antipode' };
  const deps = {
    ...base,
    watched: { regions: of('RegionHealth'), scenarios: of('DRScenario'), executions: of('DRExecution') },
    notify: {
      receivers: notify.parse(receivers),
      access: { ...OPEN_TO_ALL, administrators, receivers: allowed },
    },
    ledger: createLedger(base),
    clock: { ...systemClock, now: () => clock.now() },
    events: { record },
    log: { ...silent, warn: write, error: write },
  };
  const deliver = deliveryReconciler({ ...deps, addressesOf, connect: connector({ ...deps, post }) });
  const reconcile = async () => {
    const keys = new Set<string>();
    await detectionReconciler({ ...deps, deliveries: { add: (key) => void keys.add(key) } })(
      { name: 'all' },
      never,
    );
    const results = await Promise.allSettled([...keys].map((key) => deliver(keyFromText(key), never)));
    for (const result of results) if (result.status === 'rejected') write(String(result.reason));
    return results;
  };
  return { reconcile, reasons, output };
}
