/** Formats an alert for PagerDuty's Events API v2. Pure. */
import { factsOf } from './catalogue.ts';
import type { Notice } from './notification.ts';

/** @param trigger undefined resolves the alert */
export function pagerDutyEventOf(routingKey: string, dedupKey: string, trigger: Notice | undefined): object {
  const keys = { routing_key: routingKey, dedup_key: dedupKey };
  if (trigger === undefined) return { ...keys, event_action: 'resolve' };
  const { event, outcome, since, region, scenario, summary, action, source } = trigger;
  return {
    ...keys,
    event_action: 'trigger',
    client: 'Antipode',
    payload: {
      summary,
      source: (scenario ?? region) || 'antipode',
      severity: factsOf(trigger).severity,
      timestamp: since || undefined,
      component: scenario,
      group: region,
      class: event,
      custom_details: { action, outcome, object: source },
    },
  };
}
