/**
 * Every Prometheus metric of Antipode in one registry. Other parts report
 * through the small functions of {@link Metrics} and never see prom-client.
 */
import { collectDefaultMetrics, Registry } from 'prom-client';
import type { Clock } from '../../domain/base/time.ts';
import { machineryMetrics } from './controller-metrics.ts';
import { executionMetrics, policyMetrics, regionMetrics } from './operation-metrics.ts';
import { scenarioMetrics } from './scenario-metrics.ts';
import { drTestMetrics, stateMetrics } from './state-metrics.ts';

export type Metrics = ReturnType<typeof createMetrics>;

/** A scenario's name is `namespace/name`. */
export function createMetrics(clock: Clock) {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, prefix: 'antipode_' });
  const scenarios = scenarioMetrics(registry, clock);
  const states = stateMetrics(registry, clock);
  const drTests = drTestMetrics(registry, clock);
  return {
    /** The exposition text and its content type. */
    render: async () => ({ contentType: registry.contentType, body: await registry.metrics() }),
    ...scenarios,
    ...states,
    ...drTests,
    /** Also removes its state and DR test metrics. */
    forgetScenario(scenario: string) {
      scenarios.forgetScenario(scenario);
      states.forgetState(scenario);
      drTests.forgetDrTest(scenario);
    },
    ...regionMetrics(registry),
    policy: policyMetrics(registry, clock),
    ...executionMetrics(registry),
    ...machineryMetrics(registry),
  };
}
