import { expect, test } from 'vitest';
import { LEDGER, ORDERS, specWith } from '../../../test/support/replicators.ts';
import { pendingStep, STEP_KINDS } from '../records/journal/step-kinds.ts';
import { replicatorSteps } from './replicator-steps.ts';

function dependencies(isPlanned: boolean, isUrgent: boolean) {
  const own = replicatorSteps(specWith([ORDERS, LEDGER]), { isPlanned }, isUrgent);
  const steps = [pendingStep('Prepare'), pendingStep('Clear'), pendingStep('Open'), ...own];
  return Object.fromEntries(
    own.map((step) => [step.id, STEP_KINDS[step.kind].needs(step, steps).map(({ id }) => id)]),
  );
}

test('after the loss of a region, only CloudNativePG starts its promotion before the target is unfenced', () => {
  expect(dependencies(false, true)).toEqual({
    'start-promotion/orders': ['prepare'],
    'promote/orders': ['prepare', 'open', 'start-promotion/orders'],
    'promote/ledger': ['prepare', 'open'],
  });
});

test.each([
  [false, false],
  [true, true],
])('no promotion starts early while the old primary may be running (planned: %s)', (isPlanned, isUrgent) => {
  expect(Object.keys(dependencies(isPlanned, isUrgent))).not.toContain('start-promotion/orders');
});
