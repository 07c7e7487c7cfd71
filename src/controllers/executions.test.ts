import { expect, test } from 'vitest';
import { type DRExecutionStatus, drExecutionSpec } from '../api/v1alpha1/dr-execution.ts';
import { type ExecutionView, pointsUsedBy } from './executions.ts';

const execution = (
  recoveryPoint: string,
  phase?: DRExecutionStatus['phase'],
  planned?: string,
): ExecutionView => ({
  name: 'shop-1',
  spec: drExecutionSpec.parse({ scenario: 'shop', kind: 'Failover', recoveryPoint }),
  status: {
    ...(phase === undefined ? {} : { phase }),
    ...(planned === undefined ? {} : { plan: planWith(planned) }),
  },
});

const planWith = (recoveryPoint: string): NonNullable<DRExecutionStatus['plan']> => ({
  scenarioUid: 'uid-1',
  sourceRegion: 'eu-west',
  recoveryRegion: 'eu-north',
  recoveryPoint,
  pointDigest: 'sha256:m',
  pointCapturedAt: '2026-11-23T12:00:00Z',
  stepTimeout: '5m',
  dnsTimeout: '2m',
});

test('a running execution needs the point of its plan', () => {
  const { inUse, undecided } = pointsUsedBy([execution('latest', 'Running', 'p2')], ['p1', 'p2']);
  expect([...inUse]).toEqual([['p2', 'DRExecution shop-1']]);
  expect(undecided).toBeUndefined();
});

test('a new execution needs the point that it names, even before it is reconciled', () => {
  expect([...pointsUsedBy([execution('p1')], []).inUse.keys()]).toEqual(['p1']);
});

test('one that will take the latest may need any point until it has chosen', () => {
  expect(pointsUsedBy([execution('latest')], ['p1']).undecided).toBe('DRExecution shop-1');
  expect(pointsUsedBy([execution('latest', 'Pending')], ['p1']).undecided).toBe('DRExecution shop-1');
});

test.each(['Succeeded', 'Failed', 'Refused'] as const)('one that is %s needs none', (phase) => {
  const use = pointsUsedBy([execution('latest', phase, 'p1'), execution('p2', phase)], ['p1']);
  expect(use).toEqual({ inUse: new Map(), offered: new Set(['p1']), undecided: undefined });
});

test('a requested capture does not hold up pruning, and a point chosen by time does', () => {
  const running = execution('latest', 'Running');
  expect(
    pointsUsedBy([{ ...running, spec: { ...running.spec, kind: 'Capture' } }], []).undecided,
  ).toBeUndefined();
  expect(pointsUsedBy([execution('2026-11-23T12:00:00Z')], []).undecided).toBe('DRExecution shop-1');
});
