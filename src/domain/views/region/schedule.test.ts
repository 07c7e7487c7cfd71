import { expect, it } from 'vitest';
import { app } from '../../../../test/support/overview/region.ts';
import { instant } from '../../base/time.ts';
import { applyControl } from '../../records/journal/control.ts';
import { groupMembers, groupSteps } from './group.ts';
import { withPredictions } from './schedule.ts';

const request = {
  kind: 'Failover',
  namespace: 'dr',
  group: { region: app('db').spec.source.region, atOnce: 1 },
} as const;
const optional = { calls: [{ namespace: 'shop', evidence: 'a metric', isOptional: true }] };
const members = groupMembers(request, [app('db'), app('shop', ['db']), app('worker', [], {}, optional)]);
const steps = withPredictions(groupSteps('Failover', members), members, request);

it('records the times of each scenario, and the dependencies that its step does not need', () => {
  expect(steps.map(({ predicted }) => predicted)).toEqual([
    undefined,
    { startMillis: 0, readyMillis: 18_500 },
    { startMillis: 18_500, readyMillis: 37_000 },
    { startMillis: 37_000, readyMillis: 55_500, alsoAfter: ['dr/shop'] },
  ]);
});

it('keeps the prediction through a retry', () => {
  const failed = steps.map((step) => ({ ...step, phase: 'Failed' as const }));

  expect(applyControl(failed, { isRetry: true }, instant(0))).toEqual(steps);
});
