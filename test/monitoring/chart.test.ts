/** The chart ships the alerts and the dashboard in the formats that Prometheus and Grafana expect. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { load, loadAll } from 'js-yaml';
import { expect, test } from 'vitest';
import { arrayAt, textAt } from '../../src/api/fields.ts';
import { CHART, render } from '../e2e/chart/helm.ts';

const file = (name: string): string => readFileSync(join(CHART, 'files', name), 'utf8');

async function rendered(kind: string, values: readonly string[]): Promise<unknown> {
  const manifests = loadAll(await render(['crds.install=false', ...values]));
  return manifests.find((manifest) => textAt(manifest, 'kind') === kind);
}

test('neither alerts nor the dashboard are installed by default', async () => {
  expect(await rendered('PrometheusRule', [])).toBeUndefined();
  expect(await rendered('ConfigMap', [])).toBeUndefined();
});

test('the PrometheusRule has the rules from alerts.yaml and the configured labels', async () => {
  const rule = await rendered('PrometheusRule', ['prometheusRule.enabled=true', 'prometheusRule.labels.a=b']);

  expect(rule).toMatchObject({ metadata: { labels: { a: 'b' } }, spec: load(file('alerts.yaml')) });
});

test('alerts link to the configured runbook location', async () => {
  const place = 'prometheusRule.runbooks=https://wiki.example.com/dr/';
  const rule = await rendered('PrometheusRule', ['prometheusRule.enabled=true', place]);

  const links = arrayAt(rule, 'spec', 'groups')
    .flatMap((group) => arrayAt(group, 'rules'))
    .flatMap((one) => textAt(one, 'annotations', 'runbook_url') ?? []);
  expect(links).toContain('https://wiki.example.com/dr/AntipodeRPOMissed.md');
  expect(links.filter((link) => !link.startsWith('https://wiki.example.com/dr/A'))).toEqual([]);
});

test('alerts do not link to the former default address, which reused values still have', async () => {
  const reused = 'prometheusRule.runbooks=https://antipode.dev/docs/runbooks';
  const rule = await rendered('PrometheusRule', ['prometheusRule.enabled=true', reused]);

  expect(JSON.stringify(rule)).not.toContain('runbook_url');
});

test('the dashboard ConfigMap has the default or configured label for the Grafana sidecar', async () => {
  const usual = await rendered('ConfigMap', ['dashboard.enabled=true']);
  const other = await rendered('ConfigMap', [
    'dashboard.enabled=true',
    'dashboard.labels.grafana_dashboard=dr',
  ]);

  expect(usual).toMatchObject({ metadata: { labels: { grafana_dashboard: '1' } } });
  expect(other).toMatchObject({ metadata: { labels: { grafana_dashboard: 'dr' } } });
  const shipped: unknown = JSON.parse(textAt(usual, 'data', 'antipode.json') ?? '');
  expect(shipped).toEqual(JSON.parse(file('dashboard.json')));
});
