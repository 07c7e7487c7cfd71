/** Turns the problems of scenarios into findings. Pure. */

import { counted } from '../../domain/base/first-few.ts';
import {
  gatherScenarioFacts,
  type OverviewFacts,
  type ScenarioFacts,
  scenarioKeyOf,
} from '../../domain/records/scenario/facts.ts';
import { problemsOf } from '../../domain/views/overview/assess.ts';
import { commandOf } from '../../domain/views/overview/causes.ts';
import { type Finding, good } from './finding.ts';

export function checkScenarios(facts: OverviewFacts): readonly Finding[] {
  const { scenarios } = facts;
  const findings = scenarios.flatMap((scenario) => checkScenario(gatherScenarioFacts(scenario, facts)));
  const unhealthy = new Set(findings.map(({ about }) => about)).size;
  const healthy = scenarios.length - unhealthy;
  return [
    ...findings,
    ...(healthy === 0 && unhealthy > 0
      ? []
      : [good('scenarios', `${counted(healthy, 'scenario')} without findings`)]),
  ];
}

function checkScenario(facts: ScenarioFacts): readonly Finding[] {
  const { namespace, name } = facts.scenario;
  const scenario = scenarioKeyOf(facts.scenario);
  return problemsOf(facts)
    .filter(({ severity, isRisk }) => severity !== 'Info' || isRisk)
    .map(({ severity, reason, cause, why = '', next, remedy, outage }) => ({
      state: severity === 'Warning' || severity === 'Notice' ? 'Look' : 'Wrong',
      about: `scenario ${scenario}`,
      scenario,
      reason,
      cause,
      message: why,
      remedy:
        remedy === undefined
          ? (next ?? `see kubectl dr status ${name} -n ${namespace}`)
          : `${next} (kubectl dr ${commandOf({ remedy, name, namespace })})`,
      outage,
    }));
}
