import { expect, it } from 'vitest';
import {
  ago,
  anExecution,
  aScenario,
  type ConditionShorthand,
  NOW,
  point,
  regions,
} from '../../../test/support/overview/fixtures.ts';
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { ExecutionObject, RegionObject, ScenarioObject } from './facts.ts';
import { failoversDue } from './failovers-due.ts';
import { assessAll } from './overview.ts';

const verified = { ...point, verifiedAt: ago(290) };
const usable: DRScenarioStatus = { recoveryPoint: verified, recoveryPoints: [verified] };
const shop = (
  status: DRScenarioStatus = {},
  conditions: readonly ConditionShorthand[] = [],
  name = 'shop',
): ScenarioObject => aScenario({ ...usable, ...status }, conditions, name);
const due = (
  scenarios: readonly ScenarioObject[],
  executions: readonly ExecutionObject[] = [],
  seen: readonly RegionObject[] = regions('west'),
) => {
  const facts = { now: NOW, regions: seen, scenarios, executions };
  return failoversDue(assessAll(facts), facts);
};

it('lists scenarios that need a manual failover, with the least time left first', () => {
  const scenarios = [
    shop(),
    shop({ rto: { predictedP95Millis: 300_000 } }, [], 'slow'),
    shop({}, [['AutomaticFailover', 'Armed', 'True']], 'automatic'),
    shop({ activeRegion: 'north' }, [], 'back'),
  ];

  expect(due(scenarios).map(({ line }) => line.name)).toEqual(['slow', 'shop']);
  expect(due(scenarios, [], regions())).toEqual([]);
});

it('omits a scenario whose failover is running, even with a failed step', () => {
  const steps = [{ id: 'dns/a', kind: 'DNS', phase: 'Failed' } as const];

  expect(due([shop()], [anExecution('Failover', { phase: 'Running', steps })])).toEqual([]);
});

const late = { ...verified, confirmedAt: ago(800) };
const north = (status: RegionObject['status']): readonly RegionObject[] =>
  regions('west').map((one) => (one.name === 'north' ? { name: 'north', status } : one));

interface Row {
  readonly when: string;
  readonly concern: string | undefined;
  readonly status?: DRScenarioStatus;
  readonly conditions?: readonly ConditionShorthand[];
  readonly executions?: readonly ExecutionObject[];
  readonly seen?: readonly RegionObject[];
}
const rows: readonly Row[] = [
  { when: 'only its region is down', concern: undefined },
  {
    when: 'a safety rule blocks it',
    conditions: [['AutomaticFailover', 'FailoverDenied']],
    concern: 'words of FailoverDenied',
  },
  {
    when: 'it has no eligible recovery point',
    status: { recoveryPoint: undefined, recoveryPoints: [] },
    concern: expect.stringContaining('shop has no verified recovery point'),
  },
  {
    when: 'it would lose more than twice its RPO',
    status: { recoveryPoint: late, recoveryPoints: [late] },
    concern: expect.stringContaining('10m that failover.maxDataLoss'),
  },
  {
    when: 'its recovery region is unreachable',
    seen: north({ verdict: 'Unreachable', message: 'no route' }),
    concern: 'the recovery region north is Unreachable',
  },
  {
    when: 'no probe has passed yet in its recovery region',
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
    concern: undefined,
  },
  {
    when: 'its failover has failed',
    executions: [
      anExecution('Failover', { phase: 'Failed', message: 'db did not start', startedAt: ago(50) }),
    ],
    concern: 'run: db did not start',
  },
  {
    when: 'a Restore is running',
    executions: [anExecution('Restore', { phase: 'Running' })],
    concern: undefined,
  },
  {
    when: 'a DR test is running',
    executions: [anExecution('Test', { phase: 'Running' })],
    concern: undefined,
  },
  {
    when: 'a mass deletion was detected',
    status: { vanished: { point: 'p1', message: 'words of MuchVanished' } },
    concern: expect.stringContaining('words of MuchVanished'),
  },
];

it.each(rows)(
  'reports the concern, if any, when $when',
  ({ status, conditions, executions, seen, concern }) => {
    expect(due([shop(status, conditions)], executions, seen)).toMatchObject([{ concern }]);
  },
);
