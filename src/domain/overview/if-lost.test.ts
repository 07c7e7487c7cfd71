import { expect, it } from 'vitest';
import { ago, aScenario, NOW, point, regions } from '../../../test/support/overview/fixtures.ts';
import { ifLost, isRecoverable } from './if-lost.ts';

it('counts who would wait for a person, who of them could not come back, and names the largest loss', () => {
  const scenarios = [
    aScenario(),
    aScenario(
      { recoveryPoint: { ...point, confirmedAt: ago(90) } },
      [['AutomaticFailover', 'Armed', 'True']],
      'billing',
    ),
    aScenario({ recoveryPoint: undefined }, [], 'new'),
  ];
  const facts = { now: NOW, regions: regions(), executions: [], scenarios };

  expect(ifLost('west', facts)).toEqual({
    scenarios: 3,
    waiting: 2,
    forGood: 1,
    worst: { name: 'billing', lossMillis: 90_000 },
  });
  expect(ifLost('north', facts)).toEqual({ scenarios: 0, waiting: 0, forGood: 0 });
});

it('takes nothing for recoverable that would come back without its data', () => {
  expect(isRecoverable(aScenario())).toBe(true);
  expect(isRecoverable(aScenario({}, [['VolumeDataProtected', 'VolumeDataNotCopied']]))).toBe(false);
});
