import { expect, it } from 'vitest';
import { ago, anExecution, aScenario, NOW, point, regions } from '../../../test/support/overview/fixtures.ts';
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { ExecutionObject } from './facts.ts';
import { overviewOf } from './overview.ts';

const confirmed = (seconds: number): DRScenarioStatus => ({
  recoveryPoint: { ...point, confirmedAt: ago(seconds) },
});
const figuresOf = (status: DRScenarioStatus, lost?: string, executions: readonly ExecutionObject[] = []) =>
  overviewOf({ now: NOW, scenarios: [aScenario(status)], regions: regions(lost), executions }).scenarios[0];

it('counts the loss until now, and of a lost region until it was lost', () => {
  expect(figuresOf({})).toMatchObject({ lossMillis: 40_000, rpoMillis: 300_000 });
  expect(figuresOf(confirmed(200), 'west')).toMatchObject({ lossMillis: 80_000 });
});

it('has no loss where the clock that dated the point was ahead', () => {
  expect(figuresOf(confirmed(-300))).not.toHaveProperty('lossMillis');
});

it('has lost nothing with a region that was still copied after its failure was first seen', () => {
  expect(figuresOf(confirmed(30), 'west')).toMatchObject({ lossMillis: 0 });
});

it('says of a failover that runs how long it takes, once that is longer than was predicted', () => {
  const since = (seconds: number) => [anExecution('Failover', { phase: 'Running', startedAt: ago(seconds) })];

  expect(figuresOf({}, 'west', since(20))).toMatchObject({ recoveryMillis: 95_000 });
  expect(figuresOf({}, 'west', since(700))).toMatchObject({ recoveryMillis: 700_000 });
});

it('says after a failover what that lost and took', () => {
  const achieved = { rpo: { achievedMillis: 7000 }, rto: { achievedMillis: 61_000, predictedP95Millis: 1 } };

  expect(figuresOf({ activeRegion: 'north', ...achieved })).toMatchObject({
    lossMillis: 7000,
    recoveryMillis: 61_000,
  });
});

it('those that need somebody come first, then those nearest to their RPO', () => {
  const scenarios = [
    aScenario(confirmed(10), [], 'young'),
    aScenario({ proven: undefined }, [], 'untested'),
    aScenario(confirmed(200), [], 'old'),
    aScenario({}, [['Feasible', 'RTOTooShort']], 'slow'),
  ];

  const overview = overviewOf({ now: NOW, regions: regions(), executions: [], scenarios });

  expect(overview.scenarios.map(({ name }) => name)).toEqual(['slow', 'untested', 'old', 'young']);
  expect(overview.regions.map(({ name }) => name)).toEqual(['north', 'west']);
});
