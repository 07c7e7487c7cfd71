import { expect, test } from 'vitest';
import { planFindings } from './plan-findings.ts';

const graphOf = (units: number) => ({
  name: 'recovery point p1',
  units: Array.from({ length: units }, (_, index) => ({
    id: `Deployment.apps/shop/w${index}`,
    objects: [`Deployment.apps/shop/w${index}`],
  })),
  edges: [],
});

test('a plannable graph has no findings', () => {
  expect(planFindings(graphOf(100), ['shop.example.com'])).toEqual([]);
});

test('too many units for one execution are reported with a remedy', () => {
  expect(planFindings(graphOf(3000), ['shop.example.com'])).toEqual([
    {
      object: 'spec.resources',
      reason: 'Unplannable',
      message: 'an execution would have 3003 steps, more than the limit of 2048',
      remedy: 'split the scenario into several, by namespaces or labels',
    },
  ]);
});
