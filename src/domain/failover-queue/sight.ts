/**
 * What the objects of an installation say of its automatic failovers: which have begun, and which want to.
 * All of them are looked at for each decision, so the few fields that count are read without their schemas. Pure.
 */
import { arrayAt, at, numberAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { storedScenario } from '../../api/v1alpha1/stored.ts';
import { AUTOMATIC_LABEL } from '../execution/admit.ts';
import { isEndPhase } from '../execution/ended.ts';
import { executionName } from '../protection/automatic-failover.ts';
import { denyingRule } from '../stored-text.ts';
import { fromRfc3339, type Instant } from '../time.ts';
import type { Candidate } from './line.ts';

export interface Start {
  readonly startedAt: Instant;
  /** Changes whenever it gets on, and not by tries that fail; undefined when it is paused or over. */
  readonly progress: number | undefined;
}

/** Keys are `namespace/name` of executions. */
export interface Sight {
  readonly started: ReadonlyMap<string, Start>;
  readonly refused: ReadonlySet<string>;
  readonly candidates: readonly Candidate[];
}

/** By name. */
export type Verdicts = ReadonlyMap<
  string,
  { readonly verdict: string | undefined; readonly since?: Instant | undefined }
>;

export const verdictsOf = (regions: readonly KubeObject[]): Verdicts =>
  new Map(
    regions.map((region) => [
      region.metadata.name,
      {
        verdict: textAt(region, 'status', 'verdict'),
        since: fromRfc3339(textAt(region, 'status', 'verdictSince') ?? ''),
      },
    ]),
  );

export function sightOf(
  scenarios: readonly KubeObject[],
  executions: readonly KubeObject[],
  verdicts: Verdicts,
): Sight {
  const automatic = executions.filter(({ metadata }) => metadata.labels?.[AUTOMATIC_LABEL] === 'true');
  const created = new Set(automatic.map((one) => keyOf(one)));
  const byKey = new Map(scenarios.map((one) => [keyOf(one), one]));
  const pending = automatic.flatMap((one) => {
    const scenario = byKey.get(keyOf(one, textAt(one, 'spec', 'scenario')));
    return scenario !== undefined && isInLine(one, scenario, verdicts)
      ? [{ key: keyOf(one), priority: priorityOf(scenario) }]
      : [];
  });
  const toCome = scenarios.flatMap((one) => expectedOf(one, verdicts)).filter(({ key }) => !created.has(key));
  return {
    started: new Map(automatic.flatMap(startOf)),
    refused: new Set(automatic.filter((one) => phaseOf(one) === 'Refused').map((one) => keyOf(one))),
    candidates: [...pending, ...toCome],
  };
}

/** Scenarios create their executions in any order: an important one is in line before it has one. */
function expectedOf(scenario: KubeObject, verdicts: Verdicts): readonly Candidate[] {
  const spec = at(scenario, 'status', 'acceptedSpec');
  const { source } = regionsOf(scenario);
  const { verdict, since } = verdicts.get(source) ?? {};
  const { reason, message = '' } = conditionOf(scenario, 'AutomaticFailover');
  const isDenied = reason === ('FailoverDenied' satisfies DRScenarioReason);
  const isExpected =
    verdict === 'Failed' &&
    since !== undefined &&
    textAt(scenario, 'status', 'activeRegion') === source &&
    textAt(spec, 'failover', 'mode') === 'Automatic' &&
    at(spec, 'suspend') !== true &&
    (!isDenied ||
      hasPassed(denyingRule(storedScenario(scenario).status?.failoverDeniedBy, message), scenario, verdicts));
  if (!isExpected) return [];
  const key = keyOf(scenario, executionName(scenario.metadata.name, since));
  return [{ key, priority: priorityOf(scenario) }];
}

/** In the direction in which protection flows. */
function regionsOf({ status }: KubeObject) {
  const [home = '', away = ''] = ['source', 'recovery'].map((side) =>
    textAt(status, 'acceptedSpec', side, 'region'),
  );
  const reversed = at(status, 'placement', 'reversed');
  const isReversed = textAt(reversed, 'home') === home && textAt(reversed, 'away') === away;
  return isReversed ? { source: away, recovery: home } : { source: home, recovery: away };
}

/** With any other reason it could not use a place. */
const ON_ITS_WAY: ReadonlySet<string | undefined> = new Set<DRExecutionReason | undefined>([
  undefined,
  'FailoversAtOnce',
  'FailoversPerHour',
  'ReadingRecoveryPoint',
  // Still said for a moment after it was given.
  'WaitsForApproval',
]);

function isInLine(execution: KubeObject, scenario: KubeObject, verdicts: Verdicts): boolean {
  const { reason } = conditionOf(execution, 'Admitted');
  return (
    phaseOf(execution) === 'Pending' &&
    (ON_ITS_WAY.has(reason) || hasPassed(reason, scenario, verdicts)) &&
    (at(execution, 'spec', 'approval') === undefined || at(execution, 'spec', 'control', 'approved') === true)
  );
}

/** A recovery region comes back for all at the same moment, and they notice in any order. */
function hasPassed(rule: string | undefined, scenario: KubeObject, verdicts: Verdicts): boolean {
  const { verdict } = verdicts.get(regionsOf(scenario).recovery) ?? {};
  return (
    rule === ('RecoveryRegionUnhealthy' satisfies DRExecutionReason) &&
    (verdict === 'Healthy' || verdict === 'Degraded')
  );
}

function startOf(execution: KubeObject): readonly (readonly [string, Start])[] {
  const startedAt = fromRfc3339(textAt(execution, 'status', 'startedAt') ?? '');
  if (startedAt === undefined) return [];
  const isIdle = isEndPhase(phaseOf(execution)) || at(execution, 'spec', 'control', 'paused') === true;
  return [[keyOf(execution), { startedAt, progress: isIdle ? undefined : progressOf(execution) }]];
}

const progressOf = (execution: KubeObject): number =>
  arrayAt(execution, 'status', 'steps').flatMap((step) =>
    ['startedAt', 'appliedAt', 'finishedAt'].filter((moment) => at(step, moment) !== undefined),
  ).length;

const keyOf = ({ metadata }: KubeObject, name = metadata.name): string => `${metadata.namespace}/${name}`;
const phaseOf = (execution: KubeObject): string => textAt(execution, 'status', 'phase') ?? 'Pending';
export const priorityOf = (scenario: KubeObject): number =>
  numberAt(scenario, 'status', 'acceptedSpec', 'priority') ?? 0;

function conditionOf(object: KubeObject, type: string) {
  const condition = arrayAt(object, 'status', 'conditions').find((one) => textAt(one, 'type') === type);
  return { reason: textAt(condition, 'reason'), message: textAt(condition, 'message') };
}
