/** Summarises what a policy's scenarios report, so that a user who writes only the policy sees it there. Pure. */
import type { DRPolicyReason } from '../../../api/v1alpha1/reasons/dr-policy.ts';
import { alike } from '../../base/alike.ts';
import { type ConditionUpdate, conditionUpdate, findCondition } from '../../base/conditions.ts';
import { counted, firstFew } from '../../base/first-few.ts';
import type { Instant } from '../../base/time.ts';
import { gatherScenarioFacts, isRetired, type ScenarioObject } from '../../records/scenario/facts.ts';
import { problemsOf } from '../overview/assess.ts';
import { type Problem, URGENCIES } from '../overview/assessment.ts';

const isInUse = (scenario: ScenarioObject): boolean => !scenario.spec.suspend && !isRetired(scenario);

const problemsIn = (scenario: ScenarioObject, now: Instant): readonly Problem[] =>
  problemsOf(gatherScenarioFacts(scenario, { now, regions: [], scenarios: [], executions: [] }));

/** Describes the first matching problem of each scenario, with one example for each reason. */
export function describeProblems(
  scenarios: readonly ScenarioObject[],
  now: Instant,
  matches: (problem: Problem) => boolean,
): readonly string[] {
  const problems = scenarios.filter(isInUse).flatMap((scenario) => {
    const first = problemsIn(scenario, now).find(matches);
    return first === undefined ? [] : { ...first, name: scenario.name };
  });
  return alike(
    problems.toSorted((a, b) => URGENCIES.indexOf(a.urgency) - URGENCIES.indexOf(b.urgency)),
    ({ reason, cause }) => [reason, cause],
  ).map((same) => {
    const [{ reason, name, why }] = same;
    const names = same.map((one) => one.name);
    return `${reason} for ${firstFew(names, 5)} (${name}: ${why})`;
  });
}

const condition = (status: ConditionUpdate['status'], reason: DRPolicyReason, message: string) =>
  conditionUpdate('ScenariosHealthy', status, reason, message);

/** @param created the number of scenarios that are too new to be among these */
export function scenariosCondition(
  scenarios: readonly ScenarioObject[],
  created: number,
  now: Instant,
): ConditionUpdate {
  // Only a status that is out of date has expired without saying so.
  const problems = describeProblems(
    scenarios,
    now,
    ({ severity, reason }) => (severity === 'Error' || severity === 'Warning') && reason !== 'Expired',
  );
  if (problems.length > 0) return condition('False', 'ScenarioProblems', firstFew(problems, 3, '; '));
  const inUse = scenarios.filter(isInUse);
  const pending = inUse
    .filter(
      (one) =>
        findCondition(one.status.conditions, 'Ready')?.status === 'Unknown' ||
        problemsIn(one, now).some(({ isRisk, reason }) => isRisk && reason !== 'NoStandby'),
    )
    .map(({ name }) => name);
  if (created > 0) pending.push(counted(created, 'new scenario'));
  return pending.length > 0
    ? condition(
        'Unknown',
        'ScenariosPending',
        `no current result for ${firstFew(pending, 10)}: see kubectl dr status`,
      )
    : condition('True', 'NoScenarioProblems', `no problem in ${counted(inUse.length, 'generated scenario')}`);
}
