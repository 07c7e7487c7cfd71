/** Scenarios that each protect the namespace of their name, and call those of others. */
import { drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { aScenario } from './fixtures.ts';

export function app(
  name: string,
  calls: readonly string[] = [],
  spec = {},
  status: ScenarioObject['status'] = {},
): ScenarioObject {
  const base = aScenario(
    {
      calls: calls.map((namespace) => ({ namespace, evidence: 'env' })),
      rto: { predictedP50Millis: 18_000, predictedP95Millis: 40_000 },
      ...status,
    },
    [],
    name,
  );
  return {
    ...base,
    spec: drScenarioSpec.parse({ ...base.spec, resources: { namespaces: [name] }, ...spec }),
  };
}
