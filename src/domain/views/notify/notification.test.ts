import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { notifyEvent } from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { NOTIFY_EVENTS } from './notification.ts';

const read = (path: string): string => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8');

describe('the notification events', () => {
  it('have the severity of the Prometheus rule with the same name', () => {
    const rules = read('charts/antipode/files/alerts.yaml').matchAll(
      /alert: Antipode(\w+)[\s\S]*?severity: (\w+)/g,
    );
    const shared = [...rules].filter(([, name = '']) => name in NOTIFY_EVENTS);
    expect(shared).toHaveLength(3);
    expect(NOTIFY_EVENTS).toMatchObject(
      Object.fromEntries(shared.map(([, name, severity]) => [name, { severity }])),
    );
  });

  it("are all accepted by the chart's values schema", () => {
    const schema = JSON.parse(read('charts/antipode/values.schema.json'));
    expect(schema.properties.notify.items.properties.events.items.enum).toEqual(notifyEvent.options);
  });
});
