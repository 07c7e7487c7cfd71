import { expect, it } from 'vitest';
import { NOW, regions } from '../../../test/support/overview/fixtures.ts';
import { app } from '../../../test/support/overview/region.ts';
import type { ScenarioObject } from '../overview/facts.ts';
import { confirmedGroup, planRegion } from './plan.ts';

const plan = (scenarios: ScenarioObject[], group = {}) =>
  planRegion(
    { kind: 'Failover', namespace: 'dr', group: { region: 'west', ...group } },
    { now: NOW, regions: regions('west'), scenarios, executions: [] },
    [],
  );

it('adds up the times along dependencies and slots', () => {
  const scenarios = [app('login'), app('shop', ['login']), app('wiki')];

  // Each takes 18 s, and half a second for each one that runs at that time.
  expect(plan(scenarios).totalMillis).toBe(19_000 + 18_500);
  expect(plan(scenarios, { atOnce: 1 }).totalMillis).toBe(3 * 18_500);
});

it('counts neither a scenario without a point, nor its dependent, nor a suspended one', () => {
  const { summary, scenarios, unprotected } = plan([
    app('login', [], {}, { recoveryPoint: undefined }),
    app('shop', ['login']),
    app('wiki'),
    app('old', [], { suspend: true }),
  ]);

  expect(summary).toContain('1 of 4 namespaces');
  expect(scenarios.filter(({ blocker }) => blocker).map(({ key }) => key)).toEqual(['dr/login', 'dr/shop']);
  expect(unprotected).toMatchObject([{ name: 'old' }]);
});

it('warns about dependencies and dependents outside a selection', () => {
  const { scenarios } = plan([app('vault'), app('login', ['vault']), app('shop', ['login'])], {
    only: ['log*'],
  });

  expect(scenarios).toMatchObject([
    { after: [], warnings: [expect.stringContaining('vault'), expect.stringContaining('shop')] },
  ]);
});

it("leaves out what has moved, and needs the operator's namespace only for several teams", () => {
  const scenarios = [
    app('shop'),
    app('login', [], {}, { activeRegion: 'north' }),
    { ...app('payroll'), namespace: 'hr' },
  ];
  const confirmed = (group: object) => confirmedGroup({ region: 'west' }, plan(scenarios, group), 'system');

  expect(confirmed({})).toMatchObject({ namespace: 'dr', group: { only: ['dr/shop'] } });
  expect(confirmed({ allNamespaces: true })).toMatchObject({
    namespace: 'system',
    group: { only: ['dr/shop', 'hr/payroll'] },
  });
});

it.each([
  ['Switchover', ['dr/blog']],
  ['Failover', ['dr/blog', 'dr/login', 'dr/wiki']],
] as const)('with one blocked dependent, a %s is expected to move %j', (kind, expected) => {
  const all = [
    app('blog'),
    app('login'),
    app('shop', ['login'], {}, { recoveryPoint: undefined }),
    app('wiki', ['login']),
  ];

  const { scenarios } = planRegion(
    { kind, namespace: 'dr', group: { region: 'west' } },
    { now: NOW, regions: regions(), scenarios: all, executions: [] },
    [],
  );

  expect(scenarios.filter(({ blocker }) => blocker === undefined).map(({ key }) => key)).toEqual(expected);
});
