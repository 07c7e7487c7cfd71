import { expect, it } from 'vitest';
import { aRegion, aScenarioInputs } from '../../../../test/support/dr-scenario/inputs.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { API_VERSION } from '../../../api/v1alpha1/common.ts';
import { instant, minutes, tick } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { decide } from '../decide.ts';
import { drTestFacts, drTestView, startDueTest } from './schedule.ts';

const LONG_AGO = '2025-01-01T00:00:00Z';
const start = instant(Date.parse('2026-03-01T00:00:00Z'));
const point = {
  name: 'p1',
  capturedAt: LONG_AGO,
  verifiedAt: LONG_AGO,
  objects: 1,
  bytes: 1,
  digest: 'sha256:p',
};
/** As after an upgrade: protected for long, with an old manual test and no schedule in its spec. */
const status = {
  recoveryPoint: point,
  recoveryPoints: [point],
  rpoHistory: { since: LONG_AGO, breaches: [] },
  proven: { at: LONG_AGO, execution: 'manual', recoveryPoint: 'p0', region: 'eu-north' },
};

it.each([
  ['is healthy', {}, true],
  ['is unreachable', { verdict: 'Unreachable' }, false],
  ['has no cluster', { isAbsent: true }, false],
] as const)(
  'while the recovery region %s, a test starts within a day: %o, %s',
  async (_, recovery, starts) => {
    const healthy = aScenarioInputs({ status });
    const regions = new Map(healthy.regions).set('eu-north', aRegion('eu-north-1', recovery));
    const inputs = { ...healthy, regions };
    const decision = decide(inputs, NO_PAST_CAPTURES, { tick: tick(0), instant: start });
    const { cluster, objects } = memoryCluster('objective', { [API_VERSION]: ['DRExecution'] });

    for (let hour = 0; hour < 24; hour += 1)
      await startDueTest(
        inputs,
        decision,
        cluster,
        instant(start + minutes(hour * 60)),
        new AbortController().signal,
      );

    expect(objects.size).toBe(Number(starts));
  },
);

it('does not call an old manual test overdue before the first scheduled one', () => {
  const inputs = aScenarioInputs({ status });
  const decision = decide(inputs, NO_PAST_CAPTURES, { tick: tick(0), instant: start });

  expect(drTestView(inputs, decision, start).condition?.status).toBe('True');
  expect(decision.effectiveSpec && drTestFacts(inputs, decision.effectiveSpec, status)).toMatchObject({
    interval: undefined,
  });
});
