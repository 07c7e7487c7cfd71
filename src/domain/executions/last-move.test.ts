import { describe, expect, it } from 'vitest';
import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { lastEndedMove } from './last-move.ts';

const plan = {
  scenarioUid: 'uid-1',
  sourceRegion: 'eu-west',
  recoveryRegion: 'eu-north',
  recoveryPoint: 'point-1',
  pointDigest: 'sha256:right',
  pointCapturedAt: '2026-01-01T00:00:00Z',
  sourceVerdict: 'Failed',
  stepTimeout: '5m',
  dnsTimeout: '2m',
};
const earlier: DRExecutionStatus = { phase: 'Succeeded', plan, finishedAt: '2026-01-01T01:00:00Z' };

describe('the move that starts the wait period', () => {
  it.each<[string, DRExecutionStatus, string]>([
    ['is the one that ended last', {}, 'later'],
    ['may have failed', { phase: 'Failed' }, 'later'],
    ['is never one that was refused', { phase: 'Refused', plan: undefined }, 'earlier'],
    ['is never one that still runs', { phase: 'Running' }, 'earlier'],
    ['is never a restore in place', { plan: { ...plan, recoveryRegion: 'eu-west' } }, 'earlier'],
    [
      'is never one of a former scenario of that name',
      { plan: { ...plan, scenarioUid: 'uid-0' } },
      'earlier',
    ],
  ])('%s', (_what, changes, expected) => {
    const executions = [
      { name: 'later', status: { ...earlier, finishedAt: '2026-01-01T02:00:00Z', ...changes } },
      { name: 'earlier', status: earlier },
    ];

    expect(lastEndedMove(executions, 'uid-1')?.name).toBe(expected);
  });
});
