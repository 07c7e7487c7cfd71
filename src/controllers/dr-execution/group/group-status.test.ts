import { expect, it } from 'vitest';
import { worldOf } from '../../../../test/support/dr-execution/world.ts';
import { NOW } from '../../../../test/support/overview/fixtures.ts';
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { groupStatus } from './group-status.ts';

function resultOf(phase: StepStatus['phase'], status: DRExecutionStatus | undefined) {
  const { execution } = worldOf([]);
  const step = { id: 'scenario/dr/shop', kind: 'Scenario', phase, message: 'it was deleted' } as const;
  const group = { ...execution, spec: { ...execution.spec, kind: 'Switchover' as const } };
  return groupStatus({ execution: group, steps: [step], order: new Map() }, [{ step, status }], NOW);
}

it('fails if a member has failed after its cutover', () => {
  expect(resultOf('Succeeded', { phase: 'Failed', message: 'a Job failed' })).toMatchObject({
    phase: 'Failed',
    message: expect.stringContaining('dr/shop: a Job failed'),
  });
});

it('succeeds if a member was refused because another execution moved its scenario', () => {
  expect(resultOf('Succeeded', { phase: 'Refused' }).phase).toBe('Succeeded');
});

it('reports the cause, and no data loss, if nothing has moved', () => {
  const { message, report } = resultOf('Failed', undefined);

  expect(message).toContain('dr/shop: it was deleted');
  expect(report).toBeUndefined();
});
