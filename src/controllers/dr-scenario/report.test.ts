import { expect, test } from 'vitest';
import { drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import type { ExecutionView } from '../executions.ts';
import { stateForMetrics } from './report.ts';

const execution = (
  name: string,
  kind: 'Failover' | 'Test',
  status: ExecutionView['status'],
): ExecutionView => ({
  name,
  spec: drExecutionSpec.parse({ scenario: 'shop', kind }),
  status,
});

test('the last execution is the newest that was started, tests aside', () => {
  const executions = [
    execution('fire-2', 'Failover', { phase: 'Failed', startedAt: '2026-12-02T10:00:00Z' }),
    execution('fire', 'Failover', { phase: 'Succeeded', startedAt: '2026-12-01T10:00:00Z' }),
    execution('drill', 'Test', { phase: 'Succeeded', startedAt: '2026-12-03T10:00:00Z' }),
    execution('fire-3', 'Failover', { phase: 'Refused' }),
  ];

  const { lastExecution } = stateForMetrics(executions, { phase: 'FailedOver' });

  expect(lastExecution).toEqual({ kind: 'Failover', phase: 'Failed' });
});

test('a scenario without a status is Pending', () => {
  expect(stateForMetrics([], {})).toEqual({ phase: 'Pending', lastExecution: undefined, conditions: [] });
});

test('an observed problem has a condition in the metrics', () => {
  const observedProblems = [{ reason: 'PruneFailed', message: 'denied', since: '2026-12-02T10:00:00Z' }];

  expect(
    stateForMetrics([], { observedProblems, recoveryKey: { id: 'k', encrypts: true } }).conditions,
  ).toEqual([
    { type: 'Encrypted', status: 'True' },
    { type: 'VolumeDataPruned', status: 'False' },
  ]);
});
