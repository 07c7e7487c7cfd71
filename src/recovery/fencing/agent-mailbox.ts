/**
 * The folder in the installation's bucket through which one cluster's fence agent gets orders and reports. Its files are
 * signed with a key that is derived for that cluster, so a region can neither order nor answer for another.
 * Everything throws StoreError or KubeError.
 */
import { hkdfSync } from 'node:crypto';
import type { z } from 'zod';
import {
  type AgentReport,
  agentPing,
  agentReport,
  type FenceOrder,
  fenceOrder,
} from '../../api/fence-agent.ts';
import { scenarioLabel } from '../../api/ownership.ts';
import type { RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import { ensureRecord, parseRecord, readRecord, writeRecord } from '../../replication/points/record-file.ts';
import type { JsonRecord } from '../../replication/points/records.ts';
import type { Random } from '../../system/runtime/backoff.ts';
import { emptyIfOversized } from '../../system/store/limits.ts';
import type { Store } from '../../system/store/store.ts';

export const AGENTS = 'antipode/agents/';

/** The agent's credentials allow nothing else. */
export const agentScope = (cluster: string) =>
  ({ read: [`${AGENTS}${cluster}/orders/`], write: [`${AGENTS}${cluster}/report/`] }) as const;

export const agentKey = ({ id, secret }: RecoveryKey, cluster: string): RecoveryKey => ({
  id,
  secret: Buffer.from(hkdfSync('sha256', secret, cluster, 'antipode.dev/fence-agent/v1', 32)).toString('hex'),
});

/** It has to be unique, but not secret: an order also needs its signature. */
export const newToken = (random: Random): string => `${random()}${random()}`.replaceAll('0.', '');

/** They are neither locked nor undeleted, so records.ts does not list them. */
const signed = <Value>(name: string, schema: z.ZodType<Value>): JsonRecord<Value, undefined> => ({
  folder: AGENTS,
  scope: () => '',
  schema,
  signature: { payloadType: `application/vnd.antipode.${name}+json` },
  ifUnreadable: undefined,
});
const ORDER = signed('fence-order', fenceOrder);
const PING = signed('agent-ping', agentPing);
const REPORT = signed('agent-report', agentReport);

const reportKey = (cluster: string): string => `${agentScope(cluster).write[0]}report.json`;
const keyringOf = (key: RecoveryKey) => ({ keys: [key], trusted: new Set<string>() }) as const;

export function mailboxOf(bucket: Store, cluster: string, key: RecoveryKey) {
  const store: Store = { ...bucket, keyring: async () => keyringOf(key) };
  const [orders] = agentScope(cluster).read;
  const pingKey = `${orders}ping.json`;
  const orderKey = (label: string): string => `${orders}${label}.json`;
  return {
    /** The labels of the scenarios that have a file, and the nonce of the ping. */
    list: async (signal: AbortSignal) => {
      const keys = await store.list(orders, signal);
      const ping = keys.includes(pingKey) ? await readRecord(store, PING, pingKey, signal) : undefined;
      const names = keys.flatMap((one) => /^(\w[\w.-]*)\.json$/.exec(one.slice(orders.length))?.[1] ?? []);
      return { labels: names.filter((name) => orderKey(name) !== pingKey), nonce: ping?.nonce };
    },
    /** A signature does not cover the key, so a file may have been copied from another scenario. */
    readOrder: async (label: string, signal: AbortSignal) => {
      const order = await readRecord(store, ORDER, orderKey(label), signal);
      return order && scenarioLabel(order.scenario) === label ? order : undefined;
    },
    order: (order: FenceOrder, signal: AbortSignal) =>
      ensureRecord(store, ORDER, orderKey(scenarioLabel(order.scenario)), order, signal),
    withdraw: (label: string, signal: AbortSignal) => store.remove(orderKey(label), signal),
    ping: (nonce: string, signal: AbortSignal) => ensureRecord(store, PING, pingKey, { nonce }, signal),
    publish: (report: AgentReport, signal: AbortSignal) =>
      writeRecord(store, REPORT, reportKey(cluster), report, signal),
  };
}
export type Mailbox = ReturnType<typeof mailboxOf>;

export interface Agent {
  readonly report: AgentReport;
  readonly mailbox: Mailbox;
}

/**
 * Reads an agent's last report. A region that was cut off before a key rotation still has the earlier key.
 * @returns undefined if there is none that an installed key has signed
 */
export async function findAgent(
  store: Store,
  cluster: string,
  signal: AbortSignal,
): Promise<Agent | undefined> {
  const file = await emptyIfOversized(store.get(reportKey(cluster), signal));
  for (const installed of (file && (await store.keyring?.(signal))?.keys) ?? []) {
    const key = agentKey(installed, cluster);
    const read = file && parseRecord(REPORT, file, keyringOf(key));
    if (read?.state === 'valid') return { report: read.value, mailbox: mailboxOf(store, cluster, key) };
  }
  return undefined;
}
