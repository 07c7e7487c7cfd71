/** Formats a notification for webhooks as CloudEvents 1.0 in structured JSON mode. Pure. */
import { factsOf } from './catalogue.ts';
import type { Notice } from './notification.ts';

export function cloudEventOf(notice: Notice) {
  const { id, source, event, outcome, since, region, scenario, summary, action } = notice;
  const { type, severity } = factsOf(notice);
  return {
    specversion: '1.0',
    id,
    source,
    type,
    subject: scenario ?? region,
    time: since,
    datacontenttype: 'application/json',
    data: { event, severity, outcome, region, scenario, summary, action },
  };
}
