import { expect, it } from 'vitest';
import { ago, aScenario, NOW, point, regions } from '../../../../test/support/overview/fixtures.ts';
import { gatherScenarioFacts, type ScenarioObject } from '../../records/scenario/facts.ts';
import { isRecoverable, regionFailureImpact } from './region-failure-impact.ts';

it('counts the scenarios that would need action or be unrecoverable, and gives the largest loss', () => {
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

  expect(regionFailureImpact('west', facts)).toEqual({
    scenarios: 3,
    needingAction: 2,
    unrecoverable: 1,
    loss: { kind: 'Duration', millis: 90_000, isGrowing: false },
  });
  expect(regionFailureImpact('west', { ...facts, regions: regions('north') }).unrecoverable).toBe(3);
  expect(regionFailureImpact('north', facts)).toEqual({ scenarios: 0, needingAction: 0, unrecoverable: 0 });
});

it('does not count a scenario as recoverable if it has moved or would lose its volume data', () => {
  const counts = (scenario: ScenarioObject) =>
    isRecoverable(gatherScenarioFacts(scenario, { now: NOW, regions: [], scenarios: [], executions: [] }));

  expect(counts(aScenario({ activeRegion: 'north' }))).toBe(false);
  expect(counts(aScenario())).toBe(true);
  expect(counts(aScenario({}, [['VolumeDataProtected', 'VolumeDataNotCopied']]))).toBe(false);
});
