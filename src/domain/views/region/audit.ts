/** The facts about each application of a region that an auditor asks for. Pure. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Instant, type Millis, millis, toRfc3339 } from '../../base/time.ts';
import {
  activeRegionOf,
  gatherScenarioFacts,
  type OverviewFacts,
  type ScenarioFacts,
  scenarioKeyOf,
  specOf,
} from '../../records/scenario/facts.ts';
import { problemsOf } from '../overview/assess.ts';
import { pointExpiry, recordRpo, rpoOver } from './rpo-history.ts';

interface AuditedScenario extends Pick<DRScenarioSpec, 'objectives'> {
  readonly key: string;
  readonly namespaces: readonly string[];
  readonly phase: string;
  /** The part of the period that the record covers. */
  readonly observedMillis: Millis;
  readonly rpoMissedMillis: Millis;
  readonly lastPassedTest: DRScenarioStatus['proven'];
  readonly findings: readonly string[];
}

export interface Audit {
  readonly region: string;
  readonly from: string;
  readonly to: string;
  readonly scenarios: readonly AuditedScenario[];
}

export function auditOf(region: string, facts: OverviewFacts, from: Instant): Audit {
  const { scenarios, now } = facts;
  const own = scenarios.filter(
    (scenario) => specOf(scenario).source.region === region || activeRegionOf(scenario) === region,
  );
  return {
    region,
    from: toRfc3339(from),
    to: toRfc3339(now),
    scenarios: own.map((scenario) => audited(gatherScenarioFacts(scenario, facts), from)),
  };
}

function audited(facts: ScenarioFacts, from: Instant): AuditedScenario {
  const { scenario, now } = facts;
  const problems = problemsOf(facts);
  const { phase = 'Pending', rpoHistory, proven } = scenario.status;
  const { objectives, resources } = specOf(scenario);
  // An operator that is down has not recorded the breach that it causes.
  const history =
    rpoHistory && recordRpo(rpoHistory, { expiry: pointExpiry(scenario.status), isMet: true, now });
  const { observed = millis(0), missed = millis(0) } =
    history === undefined ? {} : rpoOver(history, from, now);
  return {
    key: scenarioKeyOf(scenario),
    namespaces: resources.namespaces,
    objectives,
    phase: phase === 'Protected' && problems.some(({ isRisk }) => isRisk) ? 'AtRisk' : phase,
    observedMillis: observed,
    rpoMissedMillis: missed,
    lastPassedTest: proven,
    findings: problems
      .filter(({ severity, remedy }) => severity !== 'Info' || remedy === 'Test')
      .map(({ reason, why }) => `${reason}: ${why}`),
  };
}
