import { expect, test } from 'vitest';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { describeInterruption } from '../../executions/pvc-restore.ts';
import { isHalfRestored, unsettledRestoreAfter } from './restore-frame.ts';
import { pendingStep, type StepKind } from './step-kinds.ts';

const KINDS: readonly StepKind[] = ['Fill', 'Stop', 'Swap', 'Start', 'Recapture'];

const during = (running: StepKind): StepStatus[] =>
  KINDS.map((kind, index) =>
    index > KINDS.indexOf(running)
      ? pendingStep(kind)
      : {
          ...pendingStep(kind),
          startedAt: '2026-01-01T00:00:00Z',
          phase: kind === running ? 'Running' : 'Succeeded',
        },
  );

test('captures are held from the stop of the Pods until they have started', () => {
  const held = KINDS.filter((kind) =>
    isHalfRestored({ spec: { kind: 'Restore' }, status: { phase: 'Running', steps: during(kind) } }),
  );

  expect(held).toEqual(['Stop', 'Swap', 'Start']);
});

test.each([
  ['Fill', 'unchanged'],
  ['Swap', 'being rolled back'],
  ['Recapture', 'keeps the restored data'],
] as const)('an interruption during %s says: %s', (kind, text) => {
  expect(describeInterruption(during(kind))).toContain(text);
});

const [west, stuck] = [{ region: 'west' }, { region: 'west', obstacle: 'stuck' }];

test.each([
  ['begins with a restore', undefined, { isRestoring: true }, west],
  ['outlives its execution', stuck, {}, stuck],
  ['outlives a failed capture', stuck, { capture: { kind: 'failed' } }, west],
  ['is found by a capture', undefined, { capture: { kind: 'failed', restoreObstacle: 'stuck' } }, stuck],
  ['ends with a capture', stuck, { capture: { kind: 'unchanged' } }, undefined],
  ['ends with a move', stuck, { region: 'north' }, undefined],
])('an unsettled restore %s', (_what, before, observed, after) => {
  expect(
    unsettledRestoreAfter(before, { ...west, isRestoring: false, capture: undefined, ...observed }),
  ).toEqual(after);
});
