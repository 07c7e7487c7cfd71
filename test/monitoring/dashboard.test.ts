/** Runs every dashboard query and every rule on a real Prometheus that scrapes a real /metrics endpoint. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { ADD_ON_TIMEOUT_MS } from '../../hack/harness/add-on.ts';
import { waitFor } from '../../hack/harness/wait.ts';
import { type RunningServer, serve } from '../../src/operator/endpoints.ts';
import { listenHttp } from '../../src/system/server/system-listener.ts';
import { manualClock } from '../support/manual-clock.ts';
import { sampleMetrics } from '../support/metrics/sample-metrics.ts';
import { type Prometheus, startPrometheus } from './prometheus.ts';

const FILES = join(import.meta.dirname, '../../charts/antipode/files');
/** The values that Grafana would substitute for its variables. */
const VARIABLES = { $scenario: '.*', $__rate_interval: '10s' };

const panelSchema = z.object({
  title: z.string(),
  type: z.string(),
  targets: z.array(z.object({ refId: z.string(), expr: z.string() })).default([]),
});
const { panels } = z
  .object({ panels: z.array(panelSchema) })
  .parse(JSON.parse(readFileSync(join(FILES, 'dashboard.json'), 'utf8')));
const shown = panels.filter(({ type }) => type !== 'row');
const queries = shown.flatMap(({ title, targets }) =>
  targets.map(({ refId, expr }) => ({ title, refId, expr: filled(expr) })),
);

let operator: RunningServer;
let prometheus: Prometheus;
beforeAll(async () => {
  const metrics = sampleMetrics(manualClock());
  // Counters must increase between scrapes, or rate queries would have no data.
  const render = () => {
    metrics.work();
    return metrics.render();
  };
  operator = await serve(listenHttp, { host: '127.0.0.1', port: 0 }, () => [], { ...metrics, render });
  prometheus = await startPrometheus({
    target: operator.address,
    rules: join(FILES, 'alerts.yaml'),
    interval: '1s',
  });
  await waitFor({ what: 'three scrapes', seconds: 30, every: 200 }, async () => {
    const [scrapes] = await prometheus.query('count_over_time(antipode_leader[1m])');
    return Number(scrapes?.value[1]) > 2 || undefined;
  });
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  await prometheus.stop();
  await operator.close();
});

test('every panel has a query', () => {
  expect(shown.length).toBeGreaterThan(15);
  expect(shown.filter(({ targets }) => targets.length === 0)).toEqual([]);
});

test.each(queries)('the panel "$title" has data for its query $refId', async ({ expr }) => {
  const values = (await prometheus.query(expr)).map(({ value }) => Number(value[1]));

  expect(values, expr).not.toEqual([]);
  expect(values.every(Number.isFinite), `${expr}: ${values.join(', ')}`).toBe(true);
});

test('every rule is evaluated without an error, and no alert annotation has a missing value', async () => {
  await expect
    .poll(async () => (await prometheus.rules()).filter(({ health }) => health !== 'ok'), { timeout: 30_000 })
    .toEqual([]);

  const alerts = (await prometheus.rules()).flatMap((rule) => rule.alerts);
  expect(alerts.length).toBeGreaterThan(5);
  const texts = alerts.flatMap(({ annotations }) => Object.values(annotations));
  expect(texts.filter((text) => /<error|<no value>|^ |  /.test(text))).toEqual([]);
});

function filled(expression: string): string {
  return Object.entries(VARIABLES).reduce((text, [name, value]) => text.replaceAll(name, value), expression);
}
