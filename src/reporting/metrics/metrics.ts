/**
 * Every Prometheus metric of Antipode in one registry. Other parts report
 * through the small functions of {@link Metrics} and never see prom-client.
 */
import { collectDefaultMetrics, Registry } from 'prom-client';
import type { DRPolicyStatus } from '../../api/v1alpha1/dr-policy.ts';
import type { Verdict, ZoneState } from '../../api/v1alpha1/region-health.ts';
import type { Clock, Millis } from '../../domain/base/time.ts';
import { type MachineryMetrics, machineryMetrics } from './controller-metrics.ts';
import { type ConditionState, conditionMetrics } from './instruments.ts';
import { executionMetrics, policyMetrics, regionMetrics } from './operation-metrics.ts';
import { type ScenarioFacts, scenarioMetrics } from './scenario-metrics.ts';
import { type DrTestFacts, drTestMetrics, type ScenarioState, stateMetrics } from './state-metrics.ts';

export interface Metrics extends MachineryMetrics {
  /** The exposition text and its content type. */
  render(): Promise<{ readonly contentType: string; readonly body: string }>;
  /** `scenario` is `namespace/name`. */
  scenario(scenario: string, facts: ScenarioFacts): void;
  scenarioState(scenario: string, state: ScenarioState): void;
  drTest(scenario: string, facts: DrTestFacts): void;
  /** Also removes its state and DR test metrics. */
  forgetScenario(scenario: string): void;
  capture(scenario: string, result: 'succeeded' | 'unchanged' | 'failed'): void;
  region(region: string, verdict: Verdict): void;
  regionConditions(region: string, conditions: readonly ConditionState[]): void;
  zone(region: string, zone: string, state: ZoneState): void;
  forgetRegion(region: string): void;
  /** Without a status, removes the policy's metrics. */
  policy(policy: string, status: DRPolicyStatus | undefined): void;
  executionStep(
    scenario: string,
    kind: string,
    result: 'succeeded' | 'failed' | 'skipped',
    took: Millis,
  ): void;
  execution(scenario: string, kind: string, phase: string): void;
}

export function createMetrics(clock: Clock): Metrics {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, prefix: 'antipode_' });
  const scenarios = scenarioMetrics(registry, clock);
  const states = stateMetrics(registry, clock);
  const drTests = drTestMetrics(registry, clock);
  const regions = regionMetrics(registry);
  const regionConditions = conditionMetrics(registry, 'antipode_region_condition', 'region');
  return {
    render: async () => ({ contentType: registry.contentType, body: await registry.metrics() }),
    ...scenarios,
    ...states,
    ...drTests,
    forgetScenario(scenario) {
      scenarios.forgetScenario(scenario);
      states.forgetState(scenario);
      drTests.forgetDrTest(scenario);
    },
    ...regions,
    regionConditions: regionConditions.record,
    forgetRegion(region) {
      regions.forgetRegion(region);
      regionConditions.forget(region);
    },
    policy: policyMetrics(registry, clock),
    ...executionMetrics(registry),
    ...machineryMetrics(registry),
  };
}
