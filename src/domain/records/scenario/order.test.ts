import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { app } from '../../../../test/support/overview/region.ts';
import { confirmedCalls } from '../../views/region/calls.ts';
import { describeDependents, orderScenarios, requiredBefore } from './order.ts';

it('puts a dependency before its important dependent, and both before the rest', () => {
  const order = orderScenarios([
    app('wiki', [], { priority: 5 }),
    app('shop', ['login'], { priority: 9 }),
    app('login'),
  ]);

  expect(order.map(({ key, priority }) => `${key} ${priority}`)).toEqual([
    'dr/login 9',
    'dr/shop 9',
    'dr/wiki 5',
  ]);
});

it('adds declared dependencies, and drops ignored ones and those of other regions', () => {
  const shop = app('shop', ['logs', 'far'], { dependencies: { after: ['login'], ignore: ['logs'] } });

  const order = orderScenarios([
    shop,
    app('login'),
    app('logs'),
    app('far', [], { source: { region: 'east' } }),
  ]);

  expect(order.find(({ scenario }) => scenario === shop)?.after).toEqual(['dr/login']);
});

it('lets a failed dependency hold back only its dependents in the cycle of an operator', () => {
  const platform = { needs: [{ id: 'mq', what: 'the controller', isMutual: true }] };
  const order = orderScenarios([
    app('mq', [], {}, { platform: { serves: ['mq'] } }),
    app('shop', ['orders'], {}, { platform }),
    app('orders', ['db'], {}, { platform }),
    app('wiki', [], {}, { platform }),
    app('db'),
  ]);
  const find = (key: string) => order.find((one) => one.key === key);

  const held = order.filter((one) => requiredBefore(one, find).includes('dr/db'));

  expect(find('dr/mq')?.cycle).toHaveLength(4);
  expect(held.map(({ key }) => key).toSorted()).toEqual(['dr/orders', 'dr/shop']);
});

it('connects nothing with a scenario that was never accepted', () => {
  const conditions = [
    {
      type: 'Accepted',
      status: 'False',
      reason: 'AccessDenied',
      message: '',
      lastTransitionTime: '',
    } as const,
  ];
  const rejected = { ...app('login', [], { dependencies: { after: ['wiki'] } }), status: { conditions } };

  const order = orderScenarios([app('shop', ['login']), rejected, app('wiki')]);

  expect(order.map(({ dependencies }) => dependencies)).toEqual([[], [], []]);
});

it('waits only for earlier scenarios, and for every dependency outside its cycle', async () => {
  const scenario = fc.record({ calls: fc.array(fc.nat(7), { maxLength: 3 }), priority: fc.nat(3) });
  await fc.assert(
    fc.property(fc.array(scenario, { minLength: 8, maxLength: 8 }), (all) => {
      const order = orderScenarios(
        all.map(({ calls, priority }, index) =>
          app(
            `a${index}`,
            calls.map((other) => `a${other}`),
            { priority },
          ),
        ),
      );

      const keys = order.map(({ key }) => key);
      expect(new Set(keys).size).toBe(8);
      for (const [
        index,
        {
          after,
          cycle,
          priority,
          scenario: { status },
        },
      ] of order.entries()) {
        expect(keys.slice(0, index)).toEqual(expect.arrayContaining([...after]));
        for (const { namespace } of status.calls ?? [])
          expect([...after, ...cycle]).toContain(`dr/${namespace}`);
        expect(priority).toBeLessThanOrEqual(order[index - 1]?.priority ?? 3);
      }
    }),
  );
});

it("counts another team's dependents without naming them", () => {
  const order = orderScenarios([
    app('login'),
    app('shop', ['login']),
    { ...app('payroll', ['login']), namespace: 'hr' },
  ]);

  expect(describeDependents(order).get('dr/login')).toBe('shop, and 1 scenario in other namespaces');
});

it('waits for a scenario that only a controller calls, but does not require it', () => {
  const call = { service: 'api', evidence: 'a field', isCertain: true };
  const calls = confirmedCalls(
    [
      { ...call, namespace: 'db' },
      ...['db', 'metrics'].map((namespace) => ({ ...call, namespace, isOptional: true })),
    ],
    () => true,
  );

  const shop = orderScenarios([app('shop', [], {}, { calls }), app('db'), app('metrics')]).at(-1);

  expect(shop?.after.toSorted()).toEqual(['dr/db', 'dr/metrics']);
  expect(shop && requiredBefore(shop, () => undefined)).toEqual(['dr/db']);
});
