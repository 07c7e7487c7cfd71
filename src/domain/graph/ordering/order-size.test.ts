import { describe, expect, it } from 'vitest';
import { references } from '../../../../test/support/graph/references.ts';
import {
  budget,
  config,
  graph,
  mounting,
  secret,
  service,
} from '../../../../test/support/graph/shop-objects.ts';
import { aWorkload } from '../../../../test/support/objects.ts';
import { recordTiming } from '../../../../test/support/timing.ts';
import { buildGraph } from './order.ts';

/** Builds five objects per workload with about four edges each, including shared Secrets and an explicit chain. */
function aShop(workloads: number) {
  const objects = Array.from({ length: workloads }, (_, index) => [
    aWorkload('Deployment', `shop/w${index}`, {
      containers: [
        {
          envFrom: Array.from({ length: 17 }, (__, step) => ({
            secretRef: { name: `s${(index * 7 + step) % workloads}` },
          })),
          env: [{ name: 'NEXT_URL', value: `http://w${Math.max(0, index - 1)}:80/` }],
        },
      ],
      ...mounting(`c${index}`),
    }),
    service(`w${index}`),
    secret(`s${index}`),
    config(`c${index}`),
    budget(`w${index}`),
  ]).flat();
  const explicit = Array.from({ length: workloads - 1 }, (_, index) => ({
    before: `Deployment/shop/w${index}`,
    after: `Deployment/shop/w${index + 1}`,
  }));
  return { objects, explicit };
}

/** Processor time, because the machine may be busy with other tests. */
function cost({ objects, explicit }: ReturnType<typeof aShop>): number {
  const start = process.cpuUsage();
  expect(buildGraph(objects, explicit, true, []).kind).toBe('graph');
  return process.cpuUsage(start).user;
}

describe('size', () => {
  it('5,000 objects with 20,000 edges are ordered', () => {
    const small = aShop(100);
    const large = aShop(1000);
    expect(references(large.objects, { infer: true }).edges.length).toBeGreaterThan(18_000);
    cost(large);

    const costs = [1, 2].map(() => ({ small: cost(small), large: cost(large) }));

    const least = (size: 'small' | 'large') => Math.min(...costs.map((run) => run[size]));
    recordTiming('ordering ten times the objects, relative CPU time', least('large') / least('small'));
  });

  it('units that would all wait for each other are split in a few passes', () => {
    // Each workload's ConfigMap waits for the Service of the next one: one cycle of units, none of objects.
    const many = 1000;
    const objects = Array.from({ length: many }, (_, index) => [
      aWorkload('Deployment', `shop/w${index}`, mounting(`c${index}`)),
      service(`w${index}`),
      config(`c${index}`),
    ]).flat();
    const explicit = Array.from({ length: many }, (_, index) => ({
      before: `Service/shop/w${(index + 1) % many}`,
      after: `ConfigMap/shop/c${index}`,
    }));

    const { units } = graph(objects, explicit);

    expect(units.flatMap((unit) => unit.objects)).toHaveLength(3 * many);
    expect(units.length).toBeGreaterThan(many);
  });
});
