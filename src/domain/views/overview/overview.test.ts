import { expect, it } from 'vitest';
import { reversedStatus } from '../../../../test/support/moves.ts';
import {
  ago,
  anExecution,
  aScenario,
  NOW,
  point,
  regions,
} from '../../../../test/support/overview/fixtures.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ExecutionObject } from '../../records/scenario/facts.ts';
import { overviewOf } from './overview.ts';

const confirmed = (seconds: number): DRScenarioStatus => ({
  recoveryPoint: { ...point, confirmedAt: ago(seconds) },
});
const figuresOf = (status: DRScenarioStatus, lost?: string, executions: readonly ExecutionObject[] = []) =>
  overviewOf({ now: NOW, scenarios: [aScenario(status)], regions: regions(lost), executions }).scenarios[0];

it('measures the loss until now, or until the region failed', () => {
  expect(figuresOf({})).toMatchObject({ lossMillis: 40_000, rpoMillis: 300_000 });
  expect(figuresOf(confirmed(200), 'west')).toMatchObject({ lossMillis: 80_000 });
});

it('omits the loss if the recovery point has a timestamp in the future', () => {
  expect(figuresOf(confirmed(-300))?.loss).toEqual({ kind: 'Unknown' });
});

it('reports no loss if replication continued after the region started failing', () => {
  expect(figuresOf(confirmed(30), 'west')).toMatchObject({ lossMillis: 0 });
});

it('reports the elapsed time of a running failover once it exceeds the prediction', () => {
  const since = (seconds: number) => [anExecution('Failover', { phase: 'Running', startedAt: ago(seconds) })];

  expect(figuresOf({}, 'west', since(20))).toMatchObject({ recoveryMillis: 95_000 });
  expect(figuresOf({}, 'west', since(700))).toMatchObject({ recoveryMillis: 700_000 });
});

const failedOver = {
  activeRegion: 'north',
  placement: { ...reversedStatus('west', 'north').placement, reversed: undefined, startedAt: ago(900) },
  rpo: { achievedMillis: 7000 },
  rto: { achievedMillis: 61_000, predictedP95Millis: 1 },
};

it('reports all changes since a failover as at risk, and the results of that failover separately', () => {
  const line = figuresOf(failedOver);

  expect(line).toMatchObject({
    unreplicated: true,
    lossMillis: 900_000,
    lastFailover: { lossMillis: 7000, recoveryMillis: 61_000 },
    why: expect.stringContaining('last failover: lost 7s, 1m1s to recover'),
  });
  expect(line).not.toHaveProperty('recoveryMillis');
});

it('ends the loss after a failover when the new region fails, and omits it if the time of the move is unknown', () => {
  expect(figuresOf(failedOver, 'north')).toMatchObject({ lossMillis: 780_000 });
  expect(figuresOf({ ...failedOver, placement: undefined })?.loss).toEqual({ kind: 'Unknown' });
});

it('does not attribute the results of an earlier failover to a planned move', () => {
  const departure = { recoveryPoint: 'p1', lossless: true } as const;
  const line = figuresOf({ ...failedOver, placement: { ...failedOver.placement, departure } });

  expect(line).toMatchObject({ state: 'Moved, not protected', lossMillis: 900_000 });
  expect(line).not.toHaveProperty('lastFailover');
});

it('shows the results of a failover that took a final capture', () => {
  const departure = { recoveryPoint: 'p1', lossless: true, failoverCapture: true } as const;
  const line = figuresOf({ ...failedOver, placement: { ...failedOver.placement, departure } });

  expect(line).toEqual(figuresOf(failedOver));
});

it('orders scenarios by urgency, then by how close they are to their RPO', () => {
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
