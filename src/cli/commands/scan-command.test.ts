import { load } from 'js-yaml';
import { expect, test } from 'vitest';
import { at } from '../../api/fields.ts';
import { drPolicySpec } from '../../api/v1alpha1/dr-policy.ts';
import { parseDuration, seconds } from '../../domain/base/time.ts';
import { shortestRpo } from '../../domain/executions/protection/capture-schedule.ts';
import { tierIndexOf, whyIgnored } from '../../domain/views/policy/generate.ts';
import { scanCluster } from '../../domain/views/policy/scan.ts';
import { startingPolicy } from './scan-command.ts';

/** The mover's cycle on cloud-like storage, from docs/reference/performance.md. */
const CLOUD_CAPTURE = seconds(125);

const text = startingPolicy({
  ...scanCluster([]),
  undecided: ['velero'],
  monthly: {},
  objects: { keys: [], include: [], presumedComponents: {} },
}).replaceAll(/\b[A-Z_]{6,}\b/g, (word) => word.toLowerCase().replace('_', '-'));
const spec = drPolicySpec.parse(at(load(text), 'spec'));
const { template, tiers } = spec;

test('the starting policy neither copies nor ignores an add-on that has data beside it', () => {
  const [velero, shop] = ['velero', 'shop'].map((name) => {
    const namespace = { name, labels: { 'kubernetes.io/metadata.name': name } };
    return [tierIndexOf(namespace, spec) >= 0, whyIgnored(namespace, spec.namespaces?.ignore)];
  });

  expect([velero, shop]).toEqual([
    [false, undefined],
    [true, undefined],
  ]);
});

test('the starting policy leaves every setting of its scenarios to the defaults', () => {
  expect(template).toBeUndefined();
});

test.each(tiers)('cloud storage can hold the RPO of its tier $name', ({ objectives }) => {
  expect(parseDuration(objectives.rpo)).toBeGreaterThanOrEqual(shortestRpo(CLOUD_CAPTURE));
});
