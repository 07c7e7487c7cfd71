/**
 * Deduplicates notifications. It does not depend on observing changes, so a late or restarted operator produces the
 * same notifications with the same IDs. Pure.
 */
import type { NotifyEvent } from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { elapsed, fromRfc3339, type Instant, minutes } from '../../base/time.ts';
import type { StatusNotification } from './notification.ts';

/** By object UID, the ID of the last recorded notification of each event, newest last. */
export type RecordedIds = Readonly<Record<string, readonly string[]>>;

/** An event that ended longer ago is not notified, and delivery is not retried for longer. */
export const MAX_NOTIFICATION_AGE = minutes(24 * 60);

/**
 * @param current the notifications derived from all current statuses
 * @param present the UIDs of the existing regions and scenarios, whose recorded IDs are kept
 */
export function findNewNotifications(
  current: readonly StatusNotification[],
  present: ReadonlySet<string>,
  before: RecordedIds,
  now: Instant,
): { readonly news: readonly StatusNotification[]; readonly told: RecordedIds } {
  const recent = current.filter((news) => !isStale(news.until, now));
  const kept = new Set([...present, ...recent.map(({ uid }) => uid)]);
  const told = new Map(Object.entries(before).filter(([uid]) => kept.has(uid)));
  const news = recent.filter((notification) => {
    const ids = told.get(notification.uid) ?? [];
    if (!isNew(notification, ids)) return false;
    told.set(notification.uid, [...ids.filter((id) => !isIdOf(id, notification.event)), notification.id]);
    return true;
  });
  return { news, told: Object.fromEntries(told) };
}

/** Whether an RFC 3339 time is older than MAX_NOTIFICATION_AGE. */
export function isStale(moment: string | undefined, now: Instant): boolean {
  const at = fromRfc3339(moment);
  return at !== undefined && elapsed(at, now) > MAX_NOTIFICATION_AGE;
}

function isNew({ id, event }: StatusNotification, ids: readonly string[]): boolean {
  const last = ids.findLast((known) => !isIdOf(known, 'QuorumLost')) ?? '';
  if (ids.includes(id)) return false;
  // An outage that spreads from zone to zone is notified only once.
  if (event === 'RegionFailing') return !isIdOf(last, event);
  return event !== 'RegionRecovered' || isIdOf(last, 'RegionFailing') || isIdOf(last, 'RegionFailed');
}

const isIdOf = (id: string, event: NotifyEvent): boolean => id.startsWith(`${event}-`);
