/**
 * Derives from the watched objects which automatic failovers have started and which are queued. Every decision scans
 * all objects, so the few fields it needs are read without schema validation. Pure.
 */

import type { KubeObject } from '../../../api/object.ts';
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { storedExecution, storedRegion, storedScenario } from '../../../api/v1alpha1/stored.ts';
import { findCondition } from '../../base/conditions.ts';
import { fromRfc3339, type Instant } from '../../base/time.ts';
import { isEndPhase } from '../../records/journal/ended.ts';
import { orientedRegions } from '../../records/scenario/reverse-replication.ts';
import { isLiftedBy } from '../admission/admission-rules.ts';
import { isAutomatic } from '../admission/admit.ts';
import { isUnused, type RegionFacts } from '../health/region-facts.ts';
import { executionName } from './automatic-failover.ts';

export interface Start {
  readonly startedAt: Instant;
  /** Changes when the failover progresses, but not on failed attempts. Undefined if it is paused or has ended. */
  readonly progress: number | undefined;
}

/** Keys are region names. */
export type Verdicts = ReadonlyMap<string, Pick<RegionFacts, 'verdict' | 'since' | 'isUnproven'>>;

export const verdictsOf = (regions: readonly KubeObject[]): Verdicts =>
  new Map(
    regions.map((region) => {
      const { verdict = 'Unknown', verdictSince = '', conditions } = storedRegion(region).status ?? {};
      const since = fromRfc3339(verdictSince);
      return [region.metadata.name, { verdict, since, isUnproven: isUnused({ conditions }) }];
    }),
  );

/** Keys are `namespace/name` of executions. */
export function queueSnapshotOf(
  scenarios: readonly KubeObject[],
  executions: readonly KubeObject[],
  verdicts: Verdicts,
  rank = priorityOf,
) {
  const automatic = executions.filter(isAutomatic);
  const created = new Set(automatic.map((object) => keyOf(object)));
  const byKey = new Map(scenarios.map((object) => [keyOf(object), object]));
  const pending = automatic.flatMap((object) => {
    const scenario = byKey.get(keyOf(object, storedExecution(object).spec?.scenario));
    return scenario !== undefined && isQueued(object, scenario, verdicts)
      ? [{ key: keyOf(object), priority: rank(scenario) }]
      : [];
  });
  const expected = scenarios.flatMap((scenario) => {
    const key = expectedKeyOf(scenario, verdicts);
    return key === undefined || created.has(key) ? [] : { key, priority: rank(scenario) };
  });
  const refused = new Set(automatic.filter((one) => phaseOf(one) === 'Refused').map((one) => keyOf(one)));
  return { started: new Map(automatic.flatMap(startOf)), refused, candidates: [...pending, ...expected] };
}

/** The scenarios whose failover is running or about to start, and that do not serve yet, as `namespace/name`. */
export function recoveringScenarios(
  scenarios: readonly KubeObject[],
  executions: readonly KubeObject[],
  verdicts: Verdicts,
): ReadonlySet<string> {
  const byKey = new Map(scenarios.map((object) => [keyOf(object), object]));
  const created = new Set(executions.map((object) => keyOf(object)));
  const underWay = executions.flatMap((execution) => {
    const { spec, status } = storedExecution(execution);
    const scenario = byKey.get(keyOf(execution, spec?.scenario));
    if (scenario === undefined || spec?.kind !== 'Failover') return [];
    const isComing =
      status?.phase === 'Running'
        ? findCondition(status.conditions, 'Serving')?.status !== 'True'
        : status?.waitsFor !== undefined || isQueued(execution, scenario, verdicts);
    return isComing ? scenario : [];
  });
  const expected = scenarios.filter((scenario) => {
    const key = expectedKeyOf(scenario, verdicts);
    return key !== undefined && !created.has(key);
  });
  return new Set([...underWay, ...expected].map((scenario) => keyOf(scenario)));
}

/** Scenarios create their executions in any order, so a high-priority one is queued before its execution exists. */
function expectedKeyOf(scenario: KubeObject, verdicts: Verdicts): string | undefined {
  const status = storedScenario(scenario).status ?? {};
  const { acceptedSpec: spec, activeRegion, conditions, failoverDeniedBy, placement, platform } = status;
  const { from: source, to } = orientedRegions(spec, placement);
  const { verdict, since } = verdicts.get(source) ?? {};
  const { reason } = findCondition(conditions, 'AutomaticFailover') ?? {};
  const isDenied = reason === ('FailoverDenied' satisfies DRScenarioReason);
  const isExpected =
    verdict === 'Failed' &&
    since !== undefined &&
    activeRegion === source &&
    spec?.failover?.mode === 'Automatic' &&
    spec.suspend !== true &&
    platform?.addOn !== 'Provided' &&
    (!isDenied || isLiftedBy(verdicts.get(to), failoverDeniedBy));
  return isExpected ? keyOf(scenario, executionName(scenario.metadata.name, since)) : undefined;
}

/** The `Admitted` reasons with which an execution could use a slot. */
const QUEUED_REASONS: ReadonlySet<string | undefined> = new Set<DRExecutionReason | undefined>([
  undefined,
  'FailoversAtOnce',
  'FailoversPerHour',
  'ReadingRecoveryPoint',
  // This reason remains briefly after approval.
  'WaitsForApproval',
]);

function isQueued(execution: KubeObject, scenario: KubeObject, verdicts: Verdicts): boolean {
  const { spec, status } = storedExecution(execution);
  const reason = findCondition(status?.conditions, 'Admitted')?.reason;
  const { acceptedSpec, placement } = storedScenario(scenario).status ?? {};
  // A recovery region returns for all executions at once, but they notice it in any order.
  const recovery = verdicts.get(orientedRegions(acceptedSpec, placement).to);
  return (
    phaseOf(execution) === 'Pending' &&
    (QUEUED_REASONS.has(reason) || isLiftedBy(recovery, reason)) &&
    (spec?.approval === undefined || spec.control?.approved === true)
  );
}

function startOf(execution: KubeObject): readonly (readonly [string, Start])[] {
  const { spec, status } = storedExecution(execution);
  const startedAt = fromRfc3339(status?.startedAt);
  if (startedAt === undefined) return [];
  const isIdle = isEndPhase(phaseOf(execution)) || spec?.control?.paused === true;
  return [[keyOf(execution), { startedAt, progress: isIdle ? undefined : progressOf(execution) }]];
}

const progressOf = (execution: KubeObject): number =>
  (storedExecution(execution).status?.steps ?? [])
    .flatMap(({ startedAt, appliedAt, finishedAt }) => [startedAt, appliedAt, finishedAt])
    .filter((timestamp) => timestamp !== undefined).length;

const keyOf = ({ metadata }: KubeObject, name = metadata.name): string => `${metadata.namespace}/${name}`;
const phaseOf = (execution: KubeObject): string => storedExecution(execution).status?.phase ?? 'Pending';
export const priorityOf = (scenario: KubeObject): number =>
  storedScenario(scenario).status?.acceptedSpec?.priority ?? 0;
