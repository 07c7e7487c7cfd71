import { expect, it } from 'vitest';
import {
  ago,
  anExecution,
  aScenario,
  NOW,
  point,
  regions,
  type Told,
} from '../../../test/support/overview/fixtures.ts';
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { ExecutionObject, RegionObject, ScenarioObject } from './facts.ts';
import { failoversDue } from './failovers-due.ts';
import { judgeAll } from './overview.ts';

const verified = { ...point, verifiedAt: ago(290) };
const usable: DRScenarioStatus = { recoveryPoint: verified, recoveryPoints: [verified] };
const shop = (status: DRScenarioStatus = {}, told: readonly Told[] = [], name = 'shop'): ScenarioObject =>
  aScenario({ ...usable, ...status }, told, name);
const due = (
  scenarios: readonly ScenarioObject[],
  executions: readonly ExecutionObject[] = [],
  seen: readonly RegionObject[] = regions('west'),
) => {
  const facts = { now: NOW, regions: seen, scenarios, executions };
  return failoversDue(judgeAll(facts), facts);
};

it('has who waits for a person to fail it over, with the least time left first', () => {
  const scenarios = [
    shop(),
    shop({ rto: { predictedP95Millis: 300_000 } }, [], 'slow'),
    shop({}, [['AutomaticFailover', 'Armed', 'True']], 'by-itself'),
    shop({ activeRegion: 'north' }, [], 'back'),
  ];

  expect(due(scenarios).map(({ line }) => line.name)).toEqual(['slow', 'shop']);
  expect(due(scenarios, [], regions())).toEqual([]);
});

it('leaves out whose failover runs, though a step of it failed', () => {
  const steps = [{ id: 'dns/a', kind: 'DNS', phase: 'Failed' } as const];

  expect(due([shop()], [anExecution('Failover', { phase: 'Running', steps })])).toEqual([]);
});

const late = { ...verified, confirmedAt: ago(800) };
const north = (status: RegionObject['status']): readonly RegionObject[] =>
  regions('west').map((one) => (one.name === 'north' ? { name: 'north', status } : one));

interface Row {
  readonly when: string;
  readonly against: string | undefined;
  readonly status?: DRScenarioStatus;
  readonly told?: readonly Told[];
  readonly executions?: readonly ExecutionObject[];
  readonly seen?: readonly RegionObject[];
}
const rows: readonly Row[] = [
  { when: 'all is well but its region', against: undefined },
  {
    when: 'a safety rule holds it',
    told: [['AutomaticFailover', 'FailoverDenied']],
    against: 'words of FailoverDenied',
  },
  {
    when: 'it has no point that may be taken',
    status: { recoveryPoint: undefined, recoveryPoints: [] },
    against:
      'shop has no verified recovery point yet: there is nothing to restore; see its condition Protected',
  },
  {
    when: 'it would lose more than twice its RPO',
    status: { recoveryPoint: late, recoveryPoints: [late] },
    against: '11m20s would be lost, more than the 10m of failover.maxDataLoss',
  },
  {
    when: 'its recovery region does not answer',
    seen: north({ verdict: 'Unreachable', message: 'no route' }),
    against: 'its recovery region north is Unreachable: no route',
  },
  {
    when: 'nothing runs in its recovery region that could have answered a probe',
    seen: north({
      verdict: 'Unknown',
      conditions: [
        {
          type: 'Healthy',
          status: 'Unknown',
          reason: 'NoProbePassedYet',
          message: '',
          lastTransitionTime: ago(9),
        },
      ],
    }),
    against: undefined,
  },
  {
    when: 'its failover has failed',
    executions: [
      anExecution('Failover', { phase: 'Failed', message: 'db did not start', startedAt: ago(50) }),
    ],
    against: 'run: db did not start',
  },
  {
    when: 'objects are put back',
    executions: [anExecution('Restore', { phase: 'Running' })],
    against: 'run is not over',
  },
  { when: 'it is tested', executions: [anExecution('Test', { phase: 'Running' })], against: undefined },
  {
    when: 'much had vanished from its source',
    told: [['SourceIntact', 'MuchVanished']],
    against: 'words of MuchVanished',
  },
];

it.each(rows)('when $when, against it speaks: $against', ({ status, told, executions, seen, against }) => {
  expect(due([shop(status, told)], executions, seen)).toMatchObject([{ against }]);
});
