/** The outbox of undelivered webhook notifications, and the rules for when each may be sent. Pure. */
import type { NotifyEvent, Receiver } from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { type Instant, toRfc3339 } from '../../base/time.ts';
import { receivesState } from './formats.ts';
import type { StatusNotification } from './notification.ts';
import type { Subscription } from './subscriptions.ts';

/** An outbox entry. It is stored in the ledger ConfigMap, so the member names must not change. */
export interface OutboxEntry {
  readonly news: StatusNotification;
  /** RFC 3339: when the entry was queued. */
  readonly at: string;
  /** The keys of the subscriptions that have not accepted it yet. */
  readonly to: readonly string[];
}

/** In bytes. A ConfigMap is limited to 1 MiB, and the recorded notification IDs share it. */
const MAX_OUTBOX_BYTES = 600_000;

/** Creates no entries for Alertmanager and PagerDuty, which receive the current state instead. */
export function outboxEntries(
  news: readonly StatusNotification[],
  subscriptions: readonly Subscription[],
  now: Instant,
): readonly OutboxEntry[] {
  const webhooks = subscriptions.filter(({ receiver }) => !receivesState(receiver));
  return news
    .map((notification) => ({
      news: notification,
      at: toRfc3339(now),
      to: webhooks.filter(({ accepts }) => accepts(notification)).map(({ key }) => key),
    }))
    .filter(({ to }) => to.length > 0);
}

/** After these events, either users are served again or it is known that they are not. */
const RELEASING_EVENTS: readonly NotifyEvent[] = ['NamesMoved', 'FailoverEnded', 'RegionRecovered'];

/** Returns the entries that may be sent to a receiver now, oldest first. */
export function dueTo(
  entries: readonly OutboxEntry[],
  key: string,
  order: Receiver['order'],
): readonly OutboxEntry[] {
  const own = entries.filter(({ to }) => to.includes(key));
  if (order === 'AtOnce') return own;
  return own.filter((held, index) => own.slice(index).some((later) => releases(later.news, held.news)));
}

function releases(later: StatusNotification, held: StatusNotification): boolean {
  if (!RELEASING_EVENTS.includes(later.event)) return false;
  return later.scenario === undefined || held.scenario === undefined
    ? later.region === held.region
    : later.scenario === held.scenario;
}

/** Removes a receiver from the given entries, and drops entries that have no receiver left. */
export function withoutReceiver(
  entries: readonly OutboxEntry[],
  key: string,
  ids: ReadonlySet<string>,
): readonly OutboxEntry[] {
  return entries
    .map((entry) =>
      ids.has(entry.news.id) ? { ...entry, to: entry.to.filter((one) => one !== key) } : entry,
    )
    .filter(({ to }) => to.length > 0);
}

/** Keeps the newest entries that fit in the size limit. */
export function withinSize(entries: readonly OutboxEntry[]): readonly OutboxEntry[] {
  let left = MAX_OUTBOX_BYTES;
  const first = entries.findLastIndex((entry) => {
    left -= Buffer.byteLength(JSON.stringify(entry)) + 1;
    return left < 0;
  });
  return first < 0 ? entries : entries.slice(first + 1);
}
