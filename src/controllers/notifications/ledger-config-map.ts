/**
 * Stores the IDs of past notifications, the webhook outbox and the open PagerDuty alerts in one ConfigMap in the
 * operator's namespace, so that a restart neither loses nor repeats notifications. It is written only when a
 * notification is queued or delivered.
 */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { mapFields, parseJson, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { notifyEvent } from '../../api/v1alpha1/dr-scenario-notify.ts';
import type { RecordedIds } from '../../domain/views/notify/deduplicate.ts';
import type { Incidents } from '../../domain/views/notify/incidents.ts';
import { OUTCOMES } from '../../domain/views/notify/notification.ts';
import type { OutboxEntry } from '../../domain/views/notify/outbox.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { CONFIG_MAPS } from '../../system/kube/resource-types.ts';
import { createSlots } from '../../system/runtime/slots.ts';
import { applyConfigMap } from '../resources.ts';

export const LEDGER_NAME = 'antipode-notifications';

/** The member names are the keys of the ConfigMap: `told` has the recorded IDs and `letters` is the outbox. */
export interface Records {
  readonly told: RecordedIds;
  readonly letters: readonly OutboxEntry[];
  /** By subscription key. */
  readonly incidents: Readonly<Record<string, Incidents>>;
}

export interface Ledger {
  /** @throws KubeError */
  read(signal: AbortSignal): Promise<Records>;
  /**
   * Applies changes one at a time. A change takes effect only once it is written.
   * @throws KubeError
   */
  change(update: (records: Records) => Records, signal: AbortSignal): Promise<Records>;
}

export interface LedgerDeps {
  readonly objective: Pick<Cluster, 'get' | 'apply'>;
  /** The operator's namespace. */
  readonly namespace: string;
}

const news = z.object({
  id: z.string(),
  event: notifyEvent,
  uid: z.string(),
  source: z.string(),
  since: z.string(),
  until: z.string().optional(),
  region: z.string().optional(),
  scenario: z.string().optional(),
  outcome: z.enum(OUTCOMES).optional(),
  cause: z.string().optional(),
  summary: z.string(),
  action: z.string(),
});
const letters = z.array(z.object({ news, at: z.string(), to: z.array(z.string()) }));
const incident = news
  .pick({ event: true, since: true, region: true, scenario: true })
  .extend({ sent: z.string().optional() });
const incidents = z.record(z.string(), z.record(z.string(), incident));
const told = z.record(z.string(), z.array(z.string()));

export function createLedger({ objective, namespace }: LedgerDeps): Ledger {
  let records: Records | undefined;
  const turns = createSlots();
  const write = async (update: (records: Records) => Records, signal: AbortSignal): Promise<Records> => {
    const before =
      records ?? recordsIn(await objective.get(CONFIG_MAPS, { namespace, name: LEDGER_NAME }, signal));
    records = before;
    const after = update(before);
    if (isDeepStrictEqual(before, after)) return before;
    const data = mapFields({ ...after }, (value) => JSON.stringify(value));
    await applyConfigMap(objective, { metadata: { name: LEDGER_NAME, namespace }, data }, signal);
    records = after;
    return after;
  };
  const change: Ledger['change'] = (update, signal) =>
    turns.run({ key: LEDGER_NAME, limit: 1 }, signal, () => write(update, signal));
  return { change, read: (signal) => change((unchanged) => unchanged, signal) };
}

/** Treats unreadable data as empty. Notifications are then resent with the same IDs, so receivers can deduplicate. */
function recordsIn(object: KubeObject | undefined): Records {
  const valueOf = (key: string): unknown => parseJson(textAt(object, 'data', key) ?? '');
  return {
    told: told.safeParse(valueOf('told')).data ?? {},
    letters: letters.safeParse(valueOf('letters')).data ?? [],
    incidents: incidents.safeParse(valueOf('incidents')).data ?? {},
  };
}
