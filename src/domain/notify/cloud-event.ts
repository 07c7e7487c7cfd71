/** Formats a notification for webhooks as CloudEvents 1.0 in structured JSON mode. Pure. */
import { NOTIFY_EVENTS } from './catalogue.ts';
import type { StatusNotification } from './notification.ts';

export function cloudEventOf({
  id,
  source,
  event,
  since,
  region,
  scenario,
  summary,
  action,
}: StatusNotification) {
  const { type, severity } = NOTIFY_EVENTS[event];
  return {
    specversion: '1.0',
    id,
    source,
    type,
    subject: scenario ?? region,
    time: since,
    datacontenttype: 'application/json',
    data: { event, severity, region, scenario, summary, action },
  };
}
