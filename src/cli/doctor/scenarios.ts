/** Scenarios that would not recover as agreed, each with the remedy. Pure. */
import type { Condition } from '../../api/v1alpha1/common.ts';
import { findCondition } from '../../domain/conditions.ts';
import { counted } from '../../domain/counted.ts';
import type { ScenarioObject } from '../../domain/overview/facts.ts';
import { towardsFence, towardsProtection } from '../../domain/overview/moves.ts';
import { isWell } from '../../domain/overview/well.ts';
import { type Finding, good } from './finding.ts';

const REMEDIES: Readonly<Record<string, (scenario: ScenarioObject) => string>> = {
  Accepted: () => 'correct what is named: the last accepted spec stays in force',
  Fenced: towardsFence,
  Protected: (scenario) => {
    const { status } = scenario;
    if (findCondition(status.conditions ?? [], 'Protected')?.reason === 'FailedOver')
      return towardsProtection(scenario);
    const replicated = findCondition(status.conditions ?? [], 'Replicated');
    return replicated === undefined || replicated.status === 'True'
      ? 'see its condition Feasible: captures may be too slow for the RPO'
      : `remove what keeps it from being copied: ${replicated.message}`;
  },
  Feasible: ({ status }) => status.feasibility?.findings[0]?.remedy ?? 'see its status.feasibility',
  DNSReady: () => 'put the record right, or let the operator ask the DNS servers',
};

export function checkScenarios(scenarios: readonly ScenarioObject[]): readonly Finding[] {
  const findings = scenarios.flatMap((scenario) =>
    Object.entries(REMEDIES).flatMap(([type, remedy]) => {
      const condition = findCondition(scenario.status.conditions ?? [], type);
      return condition === undefined || isWell(condition)
        ? []
        : [findingOf(scenario, condition, remedy(scenario))];
    }),
  );
  const unwell = new Set(findings.map(({ about }) => about)).size;
  const well = scenarios.length - unwell;
  return [
    ...findings,
    ...(well === 0 && unwell > 0
      ? []
      : [good('scenarios', `${counted(well, 'scenario')} without anything to say`)]),
  ];
}

const findingOf = (
  { namespace, name }: ScenarioObject,
  { type, status, reason, message }: Condition,
  remedy: string,
): Finding => ({
  state: status === 'False' && reason !== 'RegionClosing' ? 'Wrong' : 'Look',
  about: `scenario ${namespace}/${name}`,
  message: `${type}: ${message}`,
  remedy,
});
