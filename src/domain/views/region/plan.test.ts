import { expect, it } from 'vitest';
import { ago, NOW, point, regions } from '../../../../test/support/overview/fixtures.ts';
import { app } from '../../../../test/support/overview/region.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ScenarioObject } from '../../records/scenario/facts.ts';
import { recordCalls } from './earlier-time.ts';
import { confirmedGroup, groupConsequence, planRegion } from './plan.ts';

const plan = (scenarios: ScenarioObject[], group = {}, recoveryPoint = 'latest') =>
  planRegion(
    { kind: 'Failover', namespace: 'dr', group: { region: 'west', ...group }, recoveryPoint },
    { now: NOW, regions: regions('west'), scenarios, executions: [] },
    [],
  );

it('adds up the times along dependencies and slots', () => {
  const scenarios = [app('login'), app('shop', ['login']), app('wiki')];

  // Each takes 18 s, and half a second for each one that runs at that time.
  expect(plan(scenarios).totalMillis).toBe(19_000 + 18_500);
  expect(plan(scenarios, { atOnce: 1 }).totalMillis).toBe(3 * 18_500);
});

it("tells a scenario's own prediction from its wait, and an estimate from a measurement", () => {
  const rto = { predictedP50Millis: 1200, predictedP95Millis: 3000, basis: 'mixed' } as const;

  const { scenarios } = plan([app('login'), app('shop', ['login'], {}, { rto })]);

  expect(scenarios).toMatchObject([
    { key: 'dr/login', ownMillis: 40_000, isEstimate: true, readyMillis: 18_500 },
    { key: 'dr/shop', ownMillis: 3000, isEstimate: false, readyMillis: 20_200 },
  ]);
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

it('names the selected scenarios for which the old region will not be fenced', () => {
  const scenarios = [
    app('shop', [], {}, { gates: [{ region: 'west' }, { region: 'north', closable: false }] }),
    app('wiki', [], {}, { gates: [{ region: 'west', closable: false }] }),
  ];
  const consequence = (only: string[]) =>
    groupConsequence(
      { kind: 'Failover', namespace: 'dr', group: { region: 'west', only }, recoveryPoint: 'latest' },
      { now: NOW, regions: regions('west'), scenarios, executions: [] },
    );

  expect(consequence(['shop', 'wiki'])).toContain('NOT be fenced for dr/wiki until');
  expect(consequence(['shop'])).toContain('is fenced as soon as it is reachable');
});

it('sums up a region with one namespace in the singular', () => {
  expect(plan([app('shop')]).summary).toContain('1 of 1 namespace returns');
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

it('does not count an application that needs a person, nor its dependent', () => {
  const volumes = [
    { claim: 'PersistentVolumeClaim/vault/data', strategy: 'Mover', database: { profile: 'vault' } },
  ];
  const status = { volumes } as ScenarioObject['status'];

  const { summary, scenarios } = plan([app('vault', [], {}, status), app('shop', ['vault']), app('wiki')]);

  expect(scenarios.map(({ outcome }) => outcome)).toEqual(['NeedsAction', 'NeedsAction', 'Expected']);
  expect(summary).toContain('1 of 3 namespaces return (1 expected); 2 will need a person');
});

/** @param points the age and the calls of each, oldest first */
function withHistory(
  name: string,
  points: Readonly<[number, string[]]>[],
  status: ScenarioObject['status'] = {},
) {
  const recoveryPoints = points.map(([age]) => ({
    ...point,
    name: `p${age}`,
    capturedAt: ago(age),
    confirmedAt: ago(age),
    verifiedAt: ago(age),
    claims: 1,
    claimsWithData: age > 600 ? 0 : 1,
  }));
  const callHistory = points.reduce<ScenarioObject['status']['callHistory']>(
    (history, [age, calls]) =>
      recordCalls(
        history,
        calls.map((namespace) => ({ namespace, evidence: 'env' })),
        ago(age),
      ),
    undefined,
  );
  const rpoHistory = { since: recoveryPoints[0]?.capturedAt ?? '', breaches: [] };
  return app(
    name,
    points.at(-1)?.[1],
    {},
    { recoveryPoints, recoveryPoint: recoveryPoints.at(-1), callHistory, rpoHistory, ...status },
  );
}

it('takes the members, order, data and loss from the chosen time', () => {
  const deleted = { ownership: { state: 'NamespaceDeleted', since: ago(300), message: 'deleted' } } as const;
  const all = [
    withHistory('shop', [
      [900, ['solr']],
      [200, ['search']],
    ]),
    withHistory('search', [[250, []]]),
    withHistory('solr', [[900, []]], deleted),
  ];

  const { scenarios, leftOut, summary } = plan(all, {}, ago(600));

  expect(leftOut).toMatchObject([{ key: 'dr/search', isTooNew: true }]);
  expect(scenarios).toMatchObject([
    { key: 'dr/solr' },
    { key: 'dr/shop', after: ['dr/solr'], point: 'p900', data: 'Incomplete', outcome: 'Expected' },
  ]);
  expect(scenarios[1]).toMatchObject({ loss: { kind: 'Everything' }, lossMillis: undefined });
  expect(summary).toContain('with missing data');
  expect(plan(all).scenarios.map(({ after }) => after)).toEqual([[], ['dr/search']]);
});

it('counts a scenario as lost if its points from the chosen time were pruned', () => {
  const pruned = withHistory('login', [[200, []]], { rpoHistory: { since: ago(9000), breaches: [] } });

  const { scenarios } = plan([pruned, withHistory('shop', [[900, ['login']]])], {}, ago(600));

  expect(scenarios.map(({ outcome }) => outcome)).toEqual(['WillNotReturn', 'WillNotReturn']);
});

it('counts on a controller only if the scenario that brings it is included and returns', () => {
  const shop = app('shop', [], {}, { platform: { needs: [{ id: 'a', what: 'an ingress controller' }] } });
  const outcomeWith = (status: ScenarioObject['status'], group = {}) =>
    plan([shop, app('traefik', [], {}, { platform: { serves: ['a'] }, ...status })], group).scenarios.at(-1)
      ?.outcome;

  expect(outcomeWith({})).toBe('Expected');
  expect(outcomeWith({}, { except: ['traefik'] })).toBe('WillNotReturn');
  expect(outcomeWith({ recoveryPoint: undefined })).toBe('WillNotReturn');
  expect(outcomeWith({ platform: undefined }, { except: ['traefik'] })).toBe('Uncertain');
});

it('does not give up an application that starts without its excluded add-on', () => {
  const shop = app('shop', [], {}, { platform: { needs: [{ id: 'a', what: 'a vault', isOptional: true }] } });

  const { scenarios } = plan([shop, app('keys', [], {}, { platform: { serves: ['a'] } })], {
    except: ['keys'],
  });

  expect(scenarios).toMatchObject([{ outcome: 'Uncertain' }]);
});

it('does not miss an add-on of which the recovery region has its own', () => {
  const { scenarios } = plan([
    app('shop', ['mesh']),
    app('mesh', [], {}, { platform: { addOn: 'Provided' } }),
  ]);

  expect(scenarios).toMatchObject([{ key: 'dr/shop', outcome: 'Expected', warnings: [] }]);
});

it.each([
  [['*/*'], 'None', 'Doubtful', [expect.stringContaining('allowLiveCopy')]],
  [['*/*'], 'Crash', 'Complete', []],
  [['*/*', 'shop/kafka-0'], 'None', 'Complete', []],
] as const)(
  'with allowLiveCopy %j, a copy of consistency %s is %s',
  (allowLiveCopy, consistency, data, warnings) => {
    const claim = 'PersistentVolumeClaim/shop/kafka-0';
    const shop = app(
      'shop',
      [],
      {},
      {
        recoveryPoint: { ...point, claims: 1, claimsWithData: 1 },
        volumes: [
          { claim, strategy: 'Mover', reason: '', consistency, restored: { region: 'north', at: ago(60) } },
        ],
      },
    );
    const spec = drScenarioSpec.parse({
      ...shop.spec,
      replication: { ...shop.spec.replication, volumes: { mover: { allowLiveCopy } } },
    });

    expect(plan([{ ...shop, spec }]).scenarios).toMatchObject([{ data, warnings }]);
  },
);
