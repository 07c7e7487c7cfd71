/** Finds scenarios that would not meet their objectives, each with a fix. Pure. */

import { findCondition } from '../../domain/base/conditions.ts';
import { counted } from '../../domain/base/counted.ts';
import { fencingStateOf } from '../../domain/fencing/state.ts';
import { ATTENTION, ATTENTION_ROWS, conditionFor } from '../../domain/overview/attention.ts';
import { isHealthyCondition } from '../../domain/overview/healthy-condition.ts';
import { fencingAdvice, reprotectionAdvice } from '../../domain/overview/moves.ts';
import { outageOf, type RegionRole, roleBehind } from '../../domain/overview/outage.ts';
import { gapsOf } from '../../domain/overview/scenario-verdict.ts';
import { type Gap } from '../../domain/protection/verdict.ts';
import {
  gatherScenarioFacts,
  type OverviewFacts,
  type ScenarioFacts,
  type ScenarioObject,
} from '../../domain/scenario/facts.ts';
import { type Finding, good } from './finding.ts';

/** A scenario is not recoverable while one of these is False. Other conditions give only warnings. */
const ESSENTIAL = ['Accepted', 'Fenced', 'Protected', 'Feasible', 'MovesRecorded', 'DNSReady'];

/** The remedies that depend on more than the condition. */
const REMEDIES: Readonly<Record<string, (scenario: ScenarioObject) => string>> = {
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
};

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

/** These are intended, or end without any action. */
const WARNINGS: readonly Gap['kind'][] = [
  'Suspended',
  'RestoreNotVerified',
  'NoStandby',
  'PermissionsUnchecked',
];
const GAP_ROLES: Partial<Record<Gap['kind'], RegionRole>> = {
  Expired: 'active',
  SourceLost: 'active',
  RecoveryRegionLost: 'recovery',
  RestoreNotVerified: 'recovery',
};

function checkScenario(facts: ScenarioFacts): readonly Finding[] {
  const { scenario } = facts;
  const { namespace, name, status: published } = scenario;
  const subject = { about: `scenario ${namespace}/${name}`, scenario: `${namespace}/${name}` };
  const seeStatus = `see kubectl dr status ${name} -n ${namespace}`;
  const gaps = gapsOf(facts);
  const ofConditions = (published.conditions ?? []).flatMap((condition): readonly Finding[] => {
    const { type, status, message } = condition;
    const attention = ATTENTION_ROWS.find((row) => conditionFor(row, [condition]));
    const isEssential = ESSENTIAL.includes(type);
    // The gaps report these in more detail.
    const isGap =
      gaps.length > 0 && (type === 'VolumeDataProtected' || attention === ATTENTION.restoreIncomplete);
    if (isHealthyCondition(condition) || isGap || !(isEssential || attention)) return [];
    const isFencing = type === 'Fenced' && fencingStateOf(published)?.kind === 'InProgress';
    return [
      {
        state: isEssential && status === 'False' && !isFencing ? 'Wrong' : 'Look',
        ...subject,
        message: `${type}: ${message}`,
        remedy: attention?.next ?? REMEDIES[type]?.(scenario) ?? seeStatus,
        outage: outageOf(facts, roleBehind(condition)),
      },
    ];
  });
  const ofGaps = gaps
    .filter((gap) => !ofConditions.some(({ message }) => message.includes(gap.message)))
    .map(
      ({ kind, message }): Finding => ({
        state: WARNINGS.includes(kind) ? 'Look' : 'Wrong',
        ...subject,
        message,
        remedy: seeStatus,
        outage: outageOf(facts, GAP_ROLES[kind]),
      }),
    );
  const found = [...ofConditions, ...ofGaps];
  const outage = outageOf(facts, 'active');
  // With a long RPO, no condition shows an outage until the next capture is due.
  return found.length > 0 || outage === undefined
    ? found
    : [
        {
          state: 'Look',
          ...subject,
          message: `nothing is captured from ${outage}`,
          remedy: seeStatus,
          outage,
        },
      ];
}
