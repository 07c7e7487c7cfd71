import { expect, it } from 'vitest';
import { aScenario, NOW } from '../../../../test/support/overview/fixtures.ts';
import { app } from '../../../../test/support/overview/region.ts';
import { drPolicySpec } from '../../../api/v1alpha1/dr-policy.ts';
import { coverageOf } from './coverage.ts';

it('counts as protected only what has a current copy', () => {
  const { source, recovery, objectives } = aScenario().spec;
  const spec = drPolicySpec.parse({
    source,
    recovery,
    namespaces: { ignore: ['tmp-*'] },
    tiers: [{ name: 'all', objectives }],
  });
  const namespaces = ['wiki', 'shop', 'paused', 'new', 'tmp-1'].map((name) => ({
    name,
    labels: {},
    isEmpty: false,
    isFenced: false,
  }));
  const scenarios = [
    app('wiki'),
    aScenario({}, [['Protected', 'RPOExceeded']]),
    app('paused', [], { suspend: true }),
  ];

  const coverage = coverageOf(
    { namespace: 'dr', name: 'cluster', spec, status: {} },
    namespaces,
    ['wiki/uncopied', 'tmp-1/data', 'other-team/data'],
    scenarios,
    NOW,
  );

  expect(coverage.namespaces).toEqual({ protected: 0, unprotected: 4, ignored: 1 });
  expect(coverage.entries.map(({ name, state }) => `${state} ${name}`)).toEqual([
    'Unprotected wiki',
    'Unprotected shop',
    'Unprotected paused',
    'Unprotected new',
    'Unprotected wiki/uncopied',
    'Ignored tmp-1',
    'Ignored tmp-1/data',
  ]);
});
