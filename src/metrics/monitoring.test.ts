/** What is said of metrics, in the chart and the manual, is true: they exist, and each alert has what a person needs. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { load } from 'js-yaml';
import { beforeAll, describe, expect, test } from 'vitest';
import { manualClock } from '../../test/support/manual-clock.ts';
import { sampleMetrics } from '../../test/support/metrics/sample-metrics.ts';
import { arrayAt, textAt } from '../api/fields.ts';

const ROOT = join(import.meta.dirname, '../..');
const RUNBOOKS = join(ROOT, 'docs/runbooks');
const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const alertsFile = read('charts/antipode/files/alerts.yaml');
const manual = read('docs/operate/monitoring.md');

const rules = arrayAt(load(alertsFile), 'groups').flatMap((group) => arrayAt(group, 'rules'));
const alerts = rules.flatMap((rule) => {
  const name = textAt(rule, 'alert');
  return name === undefined ? [] : [{ name, rule }];
});

/** `antipode_rpo_seconds{kind="target"}`, as it stands in an expression, in YAML, JSON or Markdown. */
const SERIES = /\b(antipode_\w+)(?:\{([^}]*)\})?/g;
const MATCHER = /(\w+)=~?\\?"([\w|]+)\\?"/g;

let lines: readonly string[];
beforeAll(async () => {
  lines = (await sampleMetrics(manualClock()).render()).body.split('\n');
});

/** What a text names and no operator would ever tell. */
function unknownIn(text: string): readonly string[] {
  return [...text.matchAll(SERIES)].flatMap(([series, name = '', matchers = '']) => {
    const ofName = lines.filter((line) => line.startsWith(`${name}{`) || line.startsWith(`${name} `));
    const isMissing = [...matchers.matchAll(MATCHER)].some(([, label = '', values = '']) =>
      values.split('|').some((value) => !ofName.some((line) => line.includes(`${label}="${value}"`))),
    );
    return ofName.length === 0 || isMissing ? [series] : [];
  });
}

test('alerts are about what is measured', () => {
  expect(unknownIn(alertsFile)).toEqual([]);
});

test('the dashboard shows what is measured', () => {
  expect(unknownIn(read('charts/antipode/files/dashboard.json'))).toEqual([]);
});

test('the manual lists every metric, and none that does not exist', () => {
  const types = lines.flatMap((line) => /^# TYPE (antipode_\S+) (\w+)/.exec(line)?.slice(1, 3) ?? []);
  const told = types.filter((name) => name.startsWith('antipode_') && !isOfNode(name));
  const named = [...manual.matchAll(SERIES)].map(([, name = '']) => name);

  expect(told.filter((name) => !named.includes(name))).toEqual([]);
  expect(named.filter((name) => !told.includes(name))).toEqual([]);
});

/** Those that every Node.js process has. */
const isOfNode = (name: string): boolean => /^antipode_(process|nodejs)_/.test(name);

describe.each(alerts)('$name', ({ name, rule }) => {
  const note = (key: string): string => textAt(rule, 'annotations', key) ?? '';

  test('says how bad it is, what is wrong and what to do', () => {
    expect(textAt(rule, 'labels', 'severity')).toMatch(/^(critical|warning)$/);
    expect(note('summary')).not.toBe('');
    expect(note('description')).toMatch(/\.$/);
  });

  test('has a runbook, which the manual links to', () => {
    expect(note('runbook_url')).toBe(`https://antipode.dev/docs/runbooks/${name}.md`);
    expect(readFileSync(join(RUNBOOKS, `${name}.md`), 'utf8')).toContain(`# ${name}\n`);
    expect(manual).toContain(`[\`${name}\`](../runbooks/${name}.md)`);
  });

  test('is tested', () => {
    const folder = join(ROOT, 'test/monitoring/alerts');
    const tests = readdirSync(folder).map((file) => readFileSync(join(folder, file), 'utf8'));
    expect(tests.join('\n')).toMatch(new RegExp(`alertname(: |=")${name}\\b`));
  });
});

test('every runbook is that of an alert', () => {
  const pages = readdirSync(RUNBOOKS).map((file) => file.replace(/\.md$/, ''));
  expect(pages.toSorted()).toEqual(alerts.map(({ name }) => name).toSorted());
});
