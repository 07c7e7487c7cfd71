import { expect, test } from 'vitest';
import { aCondition } from '../../../../test/support/moves.ts';
import { afterPrune, type PruneResult, pruneProblem } from './maintenance.ts';

const [FAILED, SUCCEEDED] = [['no node'], []];
const after = (...attempts: readonly string[][]) =>
  attempts.reduce<PruneResult | undefined>(afterPrune, undefined);

test('a prune is reported when it has failed twice in a row', () => {
  expect(pruneProblem(after(FAILED, SUCCEEDED, FAILED), {})).toBeUndefined();
  expect(pruneProblem(after(SUCCEEDED, FAILED, FAILED), {})).toMatchObject({
    reason: 'PruneFailed',
    message: expect.stringContaining('no node'),
  });
});

test.each([
  { observedProblems: [{ reason: 'PruneFailed', message: 'no node', since: '2026-01-01T00:00:00Z' }] },
  { conditions: [aCondition('VolumeDataPruned', 'False', 'PruneFailed')] },
])('the report outlasts a restart or an upgrade, and ends with a successful prune', (status) => {
  expect(pruneProblem(after(), status)?.reason).toBe('PruneFailed');
  expect(pruneProblem(after(FAILED), status)?.reason).toBe('PruneFailed');
  expect(pruneProblem(after(FAILED, FAILED, SUCCEEDED), status)).toBeUndefined();
});
