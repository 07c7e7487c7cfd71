import { describe, expect, it } from 'vitest';
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { type Instant, instant, minutes, parseDuration, toRfc3339 } from '../../base/time.ts';
import {
  drTestCondition,
  newestDrTestResult,
  outdatedTests,
  type TestView,
  unlessSuperseded,
} from './results.ts';

const hour = minutes(60);
const begin = Date.parse('2026-03-01T00:00:00Z');
const at = (hours: number): Instant => instant(begin + hours * hour);
const plan = {
  scenarioUid: 'uid-1',
  sourceRegion: 'eu-west',
  recoveryRegion: 'eu-north',
  recoveryPoint: 'p-1',
  pointDigest: 'sha256:p',
  pointCapturedAt: toRfc3339(at(0)),
  stepTimeout: '5m',
  dnsTimeout: '2m',
};

/** Builds a DR test that started at the given hour and took a minute. */
function aTest(
  name: string,
  hours: number,
  phase: DRExecutionStatus['phase'],
  reason = 'StepsFailed',
): TestView {
  const conditions = [
    {
      type: 'Complete',
      status: 'False' as const,
      reason,
      message: '',
      lastTransitionTime: toRfc3339(at(hours)),
    },
  ];
  const finishedAt = phase === 'Running' ? {} : { finishedAt: toRfc3339(instant(at(hours) + minutes(1))) };
  return {
    name,
    spec: { kind: 'Test' },
    status: {
      phase,
      plan,
      startedAt: toRfc3339(at(hours)),
      message: 'the shop does not answer',
      conditions,
      ...finishedAt,
    },
  };
}

describe('the DR test result of a scenario', () => {
  it('comes from the newest successful test, even after its execution is deleted', () => {
    const executions = [
      aTest('one', 1, 'Succeeded'),
      aTest('two', 2, 'Succeeded'),
      aTest('three', 3, 'Failed'),
    ];
    const proven = newestDrTestResult(executions, 'uid-1', undefined);
    expect(proven).toMatchObject({ execution: 'two', recoveryPoint: 'p-1' });
    expect(newestDrTestResult([], 'uid-1', proven)).toBe(proven);
    expect(newestDrTestResult(executions, 'of another scenario of that name', undefined)).toBeUndefined();
  });

  it('has no condition without a schedule or a test', () => {
    expect(drTestCondition([], 'uid-1', undefined, undefined, at(0))).toBeUndefined();
    expect(drTestCondition([], 'uid-1', undefined, hour, at(0), 'not yet')).toMatchObject({
      reason: 'NeverProven',
    });
  });

  it.each([
    ['after a failure', [aTest('good', 1, 'Succeeded'), aTest('bad', 2, 'Failed')], 'ProofFailed'],
    ['after a success', [aTest('bad', 1, 'Failed'), aTest('good', 2, 'Succeeded')], 'TestPassed'],
    [
      'after a test that a failover aborted',
      [aTest('good', 1, 'Succeeded'), aTest('ended', 2, 'Failed', 'FailoverBegan')],
      'TestPassed',
    ],
  ])('reports the latest result %s', (_, executions, reason) => {
    const proven = newestDrTestResult(executions, 'uid-1', undefined);
    expect(drTestCondition(executions, 'uid-1', proven, parseDuration('24h'), at(3))).toMatchObject({
      reason,
    });
  });

  it('is too old after twice the interval', () => {
    const executions = [aTest('good', 1, 'Succeeded')];
    const proven = newestDrTestResult(executions, 'uid-1', undefined);
    const reasonAt = (hours: number) => drTestCondition(executions, 'uid-1', proven, hour, at(hours))?.reason;
    expect([reasonAt(2), reasonAt(4)]).toEqual(['TestPassed', 'TestTooOld']);
  });
});

describe('a scheduled DR test', () => {
  it('is pruned beyond the last ten, while manual tests are kept', () => {
    const scheduled = Array.from({ length: 13 }, (_, index) => ({
      ...aTest(`t-${index}`, index, 'Succeeded'),
      isScheduled: true,
    }));
    const executions = [...scheduled, aTest('by-hand', 0, 'Succeeded')];
    expect(outdatedTests(executions)).toEqual(['t-2', 't-1', 't-0']);
  });
});

describe('a passed DR test', () => {
  const executions = [aTest('passed', 1, 'Succeeded')];
  const proven = newestDrTestResult(executions, 'uid-1', undefined);
  const passed = drTestCondition(executions, 'uid-1', proven, undefined, at(5));
  const failedAt = (hours: number) => ({
    type: 'Proven',
    status: 'False' as const,
    reason: 'ProofFailed',
    message: '',
    lastTransitionTime: toRfc3339(at(hours)),
  });

  it('replaces an earlier failure, but not a later one whose execution was deleted', () => {
    expect(unlessSuperseded(passed, proven, failedAt(0), 'eu-north')?.status).toBe('True');
    expect(unlessSuperseded(passed, proven, failedAt(2), 'eu-north')?.reason).toBe('ProofFailed');
  });

  it('does not count for another recovery region', () => {
    expect(unlessSuperseded(passed, proven, undefined, 'eu-south')).toMatchObject({
      status: 'Unknown',
      reason: 'NeverProven',
    });
  });

  it('does not count if no Pod ran', () => {
    const empty = [aTest('empty', 1, 'Succeeded', 'NothingRan')];
    expect(newestDrTestResult(empty, 'uid-1', undefined)).toBeUndefined();
    expect(drTestCondition(empty, 'uid-1', proven, undefined, at(2))).toMatchObject({
      status: 'Unknown',
      reason: 'NothingRan',
    });
  });
});
