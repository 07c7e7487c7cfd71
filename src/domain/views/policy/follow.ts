/**
 * Decides when a policy follows its applications to the recovery region, and which namespaces there are its own. That
 * region has add-ons and applications of its own, which a failback must not take away. So only the namespaces count
 * that were created while it stood in for the source. Pure.
 */
import type { Following } from '../../../api/v1alpha1/dr-policy.ts';
import { fromRfc3339, type Instant, instant, minutes, seconds, toRfc3339 } from '../../base/time.ts';
import { covers } from '../../records/access/grant.ts';
import { activeRegionOf, isProvided, type ScenarioObject, specOf } from '../../records/scenario/facts.ts';
import type { PolicyObject } from '../region/plan.ts';
import {
  hasScenario,
  hasStartedInRecovery,
  type SourceNamespace,
  scenariosByNamespace,
  tierIndexOf,
} from './generate.ts';

/** Generated or handwritten, in the policy's own namespace. */
export const scenariosOfPolicy = (
  { namespace, spec }: PolicyObject,
  scenarios: readonly ScenarioObject[],
): readonly ScenarioObject[] =>
  scenarios.filter((scenario) => {
    const { source, recovery, resources } = specOf(scenario);
    return (
      scenario.namespace === namespace &&
      source.region === spec.source.region &&
      recovery.region === spec.recovery.region &&
      resources.namespaces.some((name) => covers(spec.namespaces?.include ?? ['*'], name))
    );
  });

export const runsInRecovery = (scenario: ScenarioObject): boolean =>
  activeRegionOf(scenario) === specOf(scenario).recovery.region || hasStartedInRecovery(scenario);

/** An application that moved longer before the others was not part of the region's move. */
const MOVE_TIME = minutes(60);

/** The period begins once most applications have left, or any has left a source that is down. */
export function followingOf(
  before: Following | undefined,
  own: readonly ScenarioObject[],
  isSourceDown: boolean,
  now: Instant,
): Following | undefined {
  const voters = own.filter(
    (one) =>
      !specOf(one).suspend &&
      one.status.ownership === undefined &&
      !hasStartedInRecovery(one) &&
      !isProvided(one),
  );
  const starts = voters
    .filter(runsInRecovery)
    .map(({ status }) => fromRfc3339(status.placement?.startedAt) ?? now)
    .toSorted((a, b) => a - b);
  const isOpen = before !== undefined && before.until === undefined;
  const afterOutage = starts.findLast((start) => isSourceDown && (isOpen || now - start < MOVE_TIME));
  const decisive = starts[Math.floor(voters.length / 2)] ?? afterOutage;
  if (decisive === undefined) return isOpen ? { ...before, until: toRfc3339(now) } : before;
  if (isOpen) return before;
  const first = starts.find((start) => decisive - start < MOVE_TIME) ?? decisive;
  // A creationTimestamp has whole seconds.
  return { since: toRfc3339(instant(first - (first % seconds(1)))) };
}

export function isCreatedDuring(
  following: Following | undefined,
  { createdAt }: Pick<SourceNamespace, 'createdAt'>,
): boolean {
  const since = fromRfc3339(following?.since) ?? Infinity;
  const until = fromRfc3339(following?.until) ?? Infinity;
  return createdAt !== undefined && createdAt >= since && createdAt <= until;
}

const isRetired = (scenario: ScenarioObject): boolean =>
  scenario.status.ownership?.state === 'NamespaceDeleted' && !runsInRecovery(scenario);

export interface Newcomer {
  readonly namespace: SourceNamespace;
  /** Why it gets no scenario, and the remedy. */
  readonly obstacle: string | undefined;
}

/**
 * The selected namespaces without a scenario, among the new ones of the recovery region.
 * @param inSource empty if the source cannot be read. A failback then finds any conflict before it stops anything.
 */
export function newcomersAmong(
  created: readonly SourceNamespace[],
  inSource: readonly SourceNamespace[],
  policy: PolicyObject,
  scenarios: readonly ScenarioObject[],
): readonly Newcomer[] {
  const { source, recovery, template } = policy.spec;
  const here = scenariosByNamespace(recovery.region, scenarios);
  const atHome = scenariosByNamespace(source.region, scenarios);
  const used = new Set(inSource.flatMap(({ name, isEmpty }) => (isEmpty ? [] : name)));
  const obstacleOf = ({ name, hasMoved }: SourceNamespace): string | undefined => {
    if (hasMoved === true)
      return 'it was moved and may run in both regions: get its scenario from the store with kubectl dr export, and apply it';
    if (here(name).some(isRetired))
      return `a deleted namespace of ${source.region} had the same name: delete its scenario`;
    if (used.has(name) || hasScenario(atHome(name)))
      return `its name is in use in both regions: write a DRScenario with the region that serves it as the source, or add it to namespaces.ignore`;
    return template?.failover.reprotect === 'Manual'
      ? 'set template.failover.reprotect to Automatic'
      : undefined;
  };
  return created
    .filter(
      (one) =>
        !one.isEmpty &&
        !one.isFenced &&
        tierIndexOf(one, policy.spec) >= 0 &&
        !hasScenario(here(one.name).filter((scenario) => !isRetired(scenario))),
    )
    .map((namespace) => ({ namespace, obstacle: obstacleOf(namespace) }));
}
