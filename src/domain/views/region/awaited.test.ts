import { expect, it } from 'vitest';
import { app } from '../../../../test/support/overview/region.ts';
import { orderScenarios } from '../../records/scenario/order.ts';
import { awaitedScenario } from './awaited.ts';

const [inferred, declared] = [
  app('shop', ['login']),
  app('shop', [], { dependencies: { after: ['login'] } }),
];

it.each([
  ['waits for a dependency that is recovering', inferred, app('login'), true, false, ['dr/login']],
  ['does not wait within a cycle', inferred, app('login', ['shop']), true, true, []],
  ['does not wait for an inferred dependency that stays behind', inferred, app('login'), false, true, []],
  ['waits for a declared one, if it is automatic', declared, app('login'), false, true, ['dr/login']],
  ['does not, if it is manual', declared, app('login'), false, false, []],
  [
    'does not, once that has moved',
    declared,
    app('login', [], {}, { activeRegion: 'north' }),
    false,
    true,
    [],
  ],
])('a failover %s', (_, shop, login, isRecovering, isAutomatic, expected) => {
  const all = orderScenarios([shop, login]);
  const facts = {
    order: new Map(all.map((one) => [one.key, one])),
    isRecovering: () => isRecovering,
    isAutomatic,
  };

  expect(all.flatMap((one) => awaitedScenario(one, facts)?.key ?? [])).toEqual(expected);
});

it.each([
  ['stops waiting once another has moved its scenario', '2027-01-04T10:01:00Z', []],
  ['waits if its scenario was moved before', '2027-01-04T09:59:00Z', ['dr/login']],
])('a failover %s', (_, startedAt, expected) => {
  const active = { region: 'north', namespaces: ['shop'] };
  const placement = { epoch: 1, state: 'Whole' as const, startedAt, active };
  const all = orderScenarios([app('shop', ['login'], {}, { placement }), app('login')]);
  const facts = {
    order: new Map(all.map((one) => [one.key, one])),
    isRecovering: () => true,
    isAutomatic: false,
    createdAt: Date.parse('2027-01-04T10:00:00Z'),
  };

  expect(all.flatMap((one) => awaitedScenario(one, facts)?.key ?? [])).toEqual(expected);
});
