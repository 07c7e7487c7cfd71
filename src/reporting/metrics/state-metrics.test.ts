import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { laterBy, minutes } from '../../domain/base/time.ts';
import { stateMetrics } from './state-metrics.ts';

it('stops reporting Protected when the point expires without a reconcile', async () => {
  const [registry, clock] = [new Registry(), manualClock()];
  const expiresAt = laterBy(clock.now(), minutes(5));
  stateMetrics(registry, clock).scenarioState('dr/shop', {
    phase: 'Protected',
    lastExecution: undefined,
    conditions: [],
    expiresAt,
  });
  expect(await registry.metrics()).toContain('phase="Protected"} 1');

  await clock.advance(minutes(6));

  expect(await registry.metrics()).toMatch(/phase="AtRisk"\} 1.*kind="Expired"\} 1/s);
});

it('reports a planned move with the label that alert rules match', async () => {
  const registry = new Registry();
  const state = { phase: 'Moving', lastExecution: undefined, conditions: [] } as const;
  stateMetrics(registry, manualClock()).scenarioState('dr/shop', state);

  expect(await registry.metrics()).toContain('phase="FailingOver"} 1');
  expect(await registry.metrics()).not.toContain('phase="Moving"');
});
