import { expect, test } from 'vitest';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { pendingStep } from '../../records/journal/step-kinds.ts';
import { copyKeptUntil } from './timing.ts';

test.each([
  [{ keepFor: '1s' }, 'Succeeded', {}, 1000],
  [{ keepFailedFor: '2s' }, 'Succeeded', {}, undefined],
  [{ keepFailedFor: '2s' }, 'Succeeded', { phase: 'Failed' }, 2000],
  [{ keepFor: '1s' }, 'Succeeded', { phase: 'Failed', reason: 'Cancelled' }, undefined],
  [{ keepFor: '1s' }, 'Failed', {}, undefined],
] as const)(
  'with %j, isolation %s and the check %j, the copy stays until %s',
  (spec, phase, check, until) => {
    const steps: StepStatus[] = [
      { ...pendingStep('Prepare'), phase },
      { ...pendingStep('Check', 'a'), phase: 'Succeeded', ...check },
      { ...pendingStep('Cleanup'), startedAt: '1970-01-01T00:00:00Z' },
    ];

    expect(copyKeptUntil(spec, steps)).toBe(until);
  },
);
