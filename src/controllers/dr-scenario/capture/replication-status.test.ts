import { expect, test } from 'vitest';
import { aScenarioInputs } from '../../../../test/support/dr-scenario/inputs.ts';
import { instant, millis, seconds, tick, toRfc3339 } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { decide } from '../decide.ts';
import type { CaptureState } from './capture-queue.ts';
import { replicationStatus } from './replication-status.ts';

const due = instant(Date.parse('2026-03-01T12:00:00Z'));
const planned = { nextAt: toRfc3339(due), nextReason: 'planned' };
const decision = decide(aScenarioInputs(), NO_PAST_CAPTURES, { tick: tick(0), instant: due });

const statusAfter = (elapsed: number, state: CaptureState) =>
  replicationStatus({ replication: planned }, decision, undefined, state, instant(due + seconds(elapsed)));

test('the start of a capture is published only if it is still running after two seconds', () => {
  expect(statusAfter(1, { kind: 'running', since: due })).toEqual(planned);
  expect(statusAfter(2, { kind: 'running', since: due })).toEqual({ lastStartedAt: planned.nextAt });
});

test('500 waiting captures cause fewer than five status writes a second', () => {
  const intervals = Array.from({ length: 500 }, (_, ahead) => {
    let elapsed = 1;
    while (statusAfter(elapsed, { kind: 'waiting', ahead }) === planned) elapsed += 1;
    return elapsed;
  });
  expect(intervals.reduce((rate, interval) => rate + 1 / interval, 0)).toBeLessThan(5);
  expect(intervals[0]).toBe(5);
});

test('the planned time does not follow rounding differences, but follows a new plan', () => {
  const nextAt = (delay: number) =>
    replicationStatus(
      { replication: planned },
      { ...decision, capture: { kind: 'wait', delay: millis(delay), because: 'planned' } },
      undefined,
      { kind: 'idle' },
      instant(due - 60_000),
    )?.nextAt;
  expect([nextAt(59_400), nextAt(60_600)]).toEqual([planned.nextAt, planned.nextAt]);
  expect(nextAt(30_000)).toBe('2026-03-01T11:59:30.000Z');
});

test('a first capture that is cancelled leaves no empty object, which the API server would reject', () => {
  const held = { ...decision, capture: { kind: 'held', reason: 'Suspended', message: '' } } as const;

  expect(replicationStatus({ replication: planned }, held, undefined, { kind: 'idle' }, due)).toBeUndefined();
});
