/** Finds scenarios that would not meet their objectives, each with a fix. Pure. */

import type { Condition } from '../../api/v1alpha1/common.ts';
import { findCondition } from '../../domain/conditions.ts';
import { counted } from '../../domain/counted.ts';
import { fencingStateOf } from '../../domain/fencing/state.ts';
import { gatherScenarioFacts, type OverviewFacts, type ScenarioObject } from '../../domain/overview/facts.ts';
import { isHealthyCondition } from '../../domain/overview/healthy-condition.ts';
import { fencingAdvice, reprotectionAdvice } from '../../domain/overview/moves.ts';
import { gapsOf } from '../../domain/overview/scenario-verdict.ts';
import { type Gap } from '../../domain/protection/verdict.ts';
import { type Finding, good } from './finding.ts';

const REMEDIES: Readonly<Record<string, (scenario: ScenarioObject) => string>> = {
  Accepted: () => 'correct the field named in the message; the last accepted spec stays in effect',
  Fenced: fencingAdvice,
  Protected: (scenario) => {
    const { status } = scenario;
    if (findCondition(status.conditions ?? [], 'Protected')?.reason === 'FailedOver')
      return reprotectionAdvice(scenario);
    const replicated = findCondition(status.conditions ?? [], 'Replicated');
    return replicated === undefined || replicated.status === 'True'
      ? 'check the Feasible condition: captures may be too slow for the RPO'
      : `fix the replication error: ${replicated.message}`;
  },
  Feasible: ({ status }) => status.feasibility?.findings[0]?.remedy ?? 'see its status.feasibility',
  MovesRecorded: () =>
    'repair the record as the message describes; the operator checks again within 20 seconds',
  DNSReady: () => 'correct the DNS record, or allow the operator to query the DNS servers',
};

export function checkScenarios(facts: OverviewFacts): readonly Finding[] {
  const { scenarios } = facts;
  const findings = scenarios.flatMap((scenario) => {
    const ofConditions = Object.entries(REMEDIES).flatMap(([type, remedy]) => {
      const condition = findCondition(scenario.status.conditions ?? [], type);
      return condition === undefined || isHealthyCondition(condition)
        ? []
        : [findingOf(scenario, condition, remedy(scenario))];
    });
    const ofGaps = gapsOf(gatherScenarioFacts(scenario, facts))
      .filter((gap) => !ofConditions.some(({ message }) => message.includes(gap.message)))
      .map((gap) => gapFinding(scenario, gap));
    return [...ofConditions, ...ofGaps];
  });
  const unhealthy = new Set(findings.map(({ about }) => about)).size;
  const healthy = scenarios.length - unhealthy;
  return [
    ...findings,
    ...(healthy === 0 && unhealthy > 0
      ? []
      : [good('scenarios', `${counted(healthy, 'scenario')} without findings`)]),
  ];
}

const findingOf = (
  { namespace, name, status: published }: ScenarioObject,
  { type, status, message }: Condition,
  remedy: string,
): Finding => ({
  state:
    status === 'False' && !(type === 'Fenced' && fencingStateOf(published)?.kind === 'InProgress')
      ? 'Wrong'
      : 'Look',
  about: `scenario ${namespace}/${name}`,
  message: `${type}: ${message}`,
  remedy,
});

/** These are intended, or end without any action. */
const WARNINGS: readonly Gap['kind'][] = ['Suspended', 'RestoreNotVerified'];

const gapFinding = ({ namespace, name }: ScenarioObject, { kind, message }: Gap): Finding => ({
  state: WARNINGS.includes(kind) ? 'Look' : 'Wrong',
  about: `scenario ${namespace}/${name}`,
  message,
  remedy: `see kubectl dr status ${name} -n ${namespace}`,
});
