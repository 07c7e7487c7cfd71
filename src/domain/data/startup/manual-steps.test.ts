import { expect, test } from 'vitest';
import { aScenario } from '../../../../test/support/overview/fixtures.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { manualStepWarnings } from './manual-steps.ts';

function specWith(...profiles: DatabaseProfile[]): DRScenarioSpec {
  const { spec } = aScenario();
  return { ...spec, replication: { ...spec.replication, databases: { profiles } } };
}

function warnings(used: readonly string[], spec = specWith(), acceptedSpec?: DRScenarioSpec) {
  const volumes = used.map((profile, index) => ({
    claim: `shop/data-${index}`,
    strategy: 'Mover' as const,
    reason: '',
    database: { profile },
  }));
  return manualStepWarnings({ spec, status: { volumes, acceptedSpec } });
}

test('a manual step is announced once, and only if its database is in use', () => {
  expect(warnings(['vault', 'vault', 'redis'])).toEqual([expect.stringContaining('vault operator unseal')]);
  expect(warnings(['redis'])).toEqual([]);
});

test("a scenario's profiles add and remove manual steps", () => {
  const spec = specWith({ name: 'vault', manualStep: '' }, { name: 'ledger', manualStep: 'insert the key' });

  expect(warnings(['vault', 'ledger'], spec)).toEqual([expect.stringMatching(/^ledger .*insert the key$/)]);
});

test('an edit that is not accepted does not remove a manual step', () => {
  expect(warnings(['vault'], specWith({ name: 'vault', manualStep: '' }), specWith())).toHaveLength(1);
});
