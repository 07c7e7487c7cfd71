/** Converts the current notifications to Alertmanager alerts, which must be resent while they are firing. Pure. */

import { definedFields } from '../../../api/fields.ts';
import { uniqueBy } from '../../base/alike.ts';
import { elapsed, fromRfc3339, type Instant, instant, minutes, toRfc3339 } from '../../base/time.ts';
import { factsOf, isSuperseded, type Notice, type StatusNotification } from './notification.ts';

export interface Alert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  /** RFC 3339. */
  readonly startsAt: string;
  /** RFC 3339. Alertmanager resolves the alert at this time unless it is resent. */
  readonly endsAt: string;
}

/** How often firing alerts are resent. */
export const ALERT_RESEND_INTERVAL = minutes(1);
/** As in Prometheus, a firing alert is resolved after this many missed resends. */
const MAX_MISSED_RESENDS = 4;
/** How long a resolved alert is resent, for replicas that missed it. By then, it has expired there anyway. */
const RESOLVED_RESEND_PERIOD = minutes(5);
/** How long the alert for a one-time event, such as the end of a failover, fires. */
const ONE_TIME_ALERT_DURATION = minutes(60);

export function alertsOf(notifications: readonly StatusNotification[], now: Instant): readonly Alert[] {
  const alerts = notifications
    .filter((news) => news.event !== 'RegionRecovered' && !isSuperseded(news, notifications))
    .toSorted((a, b) => a.since.localeCompare(b.since))
    .map((news) => alertOf(news, now))
    .filter(({ endsAt }) => elapsed(now, fromRfc3339(endsAt) ?? now) > 0);
  // Among alerts with the same labels, the newest wins.
  return uniqueBy(alerts, identityOf);
}

/**
 * Adds the alerts that have stopped firing. Each keeps the time at which it was first resolved.
 * @param before the previous result
 */
export function withResolved(
  firing: readonly Alert[],
  before: readonly Alert[],
  now: Instant,
): readonly Alert[] {
  const still = new Set(firing.map(identityOf));
  const resolved = before
    .filter((alert) => !still.has(identityOf(alert)))
    .flatMap((alert) => {
      const end = instant(Math.min(now, fromRfc3339(alert.endsAt) ?? now));
      // Alertmanager rejects an alert that ends before it starts, which clock skew between leaders can cause.
      const endsAt = toRfc3339(instant(Math.max(end, fromRfc3339(alert.startsAt) ?? end)));
      return elapsed(end, now) > RESOLVED_RESEND_PERIOD ? [] : [{ ...alert, endsAt }];
    });
  return [...firing, ...resolved];
}

const identityOf = ({ labels }: Alert): string => JSON.stringify(labels);

/** `scenario` is `namespace/name`, as in the metrics, so that one route or silence also matches the Prometheus rules. */
export function alertOf(notice: Notice, now: Instant): Alert {
  const { event, outcome, since, until, region, scenario, summary, action } = notice;
  const [namespace] = scenario?.split('/') ?? [];
  return {
    labels: {
      alertname: `Antipode${event}`,
      severity: factsOf(notice).severity,
      ...definedFields({ region, namespace, scenario, outcome }),
    },
    annotations: { summary, description: action },
    startsAt: since,
    endsAt: toRfc3339(endOf(since, until, now)),
  };
}

function endOf(since: string, until: string | undefined, now: Instant): Instant {
  const end = fromRfc3339(until);
  if (end === undefined) return instant(now + MAX_MISSED_RESENDS * ALERT_RESEND_INTERVAL);
  return until === since ? instant(end + ONE_TIME_ALERT_DURATION) : end;
}
