/** The inputs of an overview: objects read from the objective cluster, and the time of the read. Pure. */

import type { DRExecutionSpec, DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PlatformStatus } from '../../../api/v1alpha1/dr-scenario-region.ts';
import type { RegionHealthStatus } from '../../../api/v1alpha1/region-health.ts';
import { findCondition } from '../../base/conditions.ts';
import { memoize } from '../../base/memoize.ts';
import type { Instant } from '../../base/time.ts';
import { hasEnded } from '../journal/ended.ts';
import { moves } from '../journal/plan-kind.ts';
import { OWNERSHIP_STATES } from './ownership-states.ts';
import type { NamespacedName } from './replicator-subjects.ts';
import { oriented, orientedRegions, reversalOf } from './reverse-replication.ts';

export interface ScenarioObject extends NamespacedName {
  /** Distinguishes the scenario from a deleted one of the same name. */
  readonly uid?: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** A finalizer keeps it, and its status, for a while. */
  readonly isBeingDeleted?: boolean;
  /** The spec as written, which may be a rejected edit. {@link specOf} returns the one in effect. */
  readonly spec: DRScenarioSpec;
  readonly status: DRScenarioStatus;
}

export type SpecAndStatus = Pick<ScenarioObject, 'spec' | 'status'>;

export interface ExecutionObject extends NamespacedName {
  readonly spec: DRExecutionSpec;
  readonly status: DRExecutionStatus;
}

export interface RegionObject {
  readonly name: string;
  readonly status: RegionHealthStatus;
}

export interface OverviewFacts {
  readonly now: Instant;
  readonly regions: readonly RegionObject[];
  readonly scenarios: readonly ScenarioObject[];
  /** Includes at least the last execution of each scenario, unless that succeeded. */
  readonly executions: readonly ExecutionObject[];
}

/** One scenario together with its regions and its last execution. */
export interface ScenarioFacts {
  readonly now: Instant;
  readonly scenario: ScenarioObject;
  /** The region where it runs; undefined when there is no RegionHealth of that name. */
  readonly active: RegionObject | undefined;
  readonly recovery: RegionObject | undefined;
  /** The region that it left in its last move. */
  readonly previous?: RegionObject | undefined;
  /** The last execution, if it has not ended. */
  readonly running: ExecutionObject | undefined;
  /** The last execution, if it was a move that did not succeed. */
  readonly failed: ExecutionObject | undefined;
}

/** The spec in effect, or the written one until one is accepted. Reversed replication does not swap its regions. */
export const specOf = ({ spec, status }: SpecAndStatus): DRScenarioSpec => status.acceptedSpec ?? spec;

/** The spec in effect, in the current direction of replication. */
export const orientedSpecOf = (scenario: SpecAndStatus): DRScenarioSpec =>
  oriented(specOf(scenario), scenario.status.placement);

/** Whether replication is reversed: from the recovery region to the primary region. */
export const isReversed = (scenario: ScenarioObject): boolean =>
  reversalOf(specOf(scenario), scenario.status.placement) !== undefined;

/** The current direction of replication. */
export function directionOf(scenario: SpecAndStatus): { readonly from: string; readonly to: string } {
  return orientedRegions(specOf(scenario), scenario.status.placement);
}

/** The region where a scenario runs. */
export const activeRegionOf = (scenario: SpecAndStatus): string =>
  scenario.status.activeRegion ?? directionOf(scenario).from;

/** Whether the application runs in a region that it is not replicated from, and is therefore unprotected. */
export const isMoved = (scenario: SpecAndStatus): boolean =>
  activeRegionOf(scenario) !== directionOf(scenario).from;

export const isLost = (region: RegionObject | undefined): boolean => region?.status.verdict === 'Failed';

export function gatherScenarioFacts(
  scenario: ScenarioObject,
  { now, regions, executions }: OverviewFacts,
): ScenarioFacts {
  const region = (name: string) => regions.find((candidate) => candidate.name === name);
  // Use only the execution named in the status. Not every caller lists all executions, and all must get the same result.
  const { lastExecution } = scenario.status;
  const named = lastExecution && byName(executions).get(`${scenario.namespace}/${lastExecution.name}`);
  const last = named?.spec.scenario === scenario.name ? named : undefined;
  const hasLastEnded = last !== undefined && hasEnded(last);
  return {
    now,
    scenario,
    active: region(activeRegionOf(scenario)),
    recovery: region(directionOf(scenario).to),
    previous: region(scenario.status.placement?.left?.region ?? ''),
    running: hasLastEnded ? undefined : last,
    failed: hasLastEnded && moves(last.spec.kind) && last.status.phase !== 'Succeeded' ? last : undefined,
  };
}

/** Indexes a list once, because each of many scenarios looks up one of many executions. */
const byName = memoize(
  (executions: readonly ExecutionObject[]): ReadonlyMap<string, ExecutionObject> =>
    new Map(executions.map((execution) => [`${execution.namespace}/${execution.name}`, execution])),
);

/** Its spec as written is not accepted. An earlier one may be in effect. */
export const isRefused = ({ status }: ScenarioObject): boolean =>
  findCondition(status.conditions, 'Accepted')?.status === 'False';

/** No spec of it has ever been in effect. */
export const isRejected = (scenario: ScenarioObject): boolean =>
  scenario.status.acceptedSpec === undefined && isRefused(scenario);

export const scenarioKeyOf = ({ namespace, name }: Pick<ScenarioObject, 'namespace' | 'name'>): string =>
  `${namespace}/${name}`;

/** Its namespaces, under their names in the region that it is replicated from. */
export const currentNamespaces = (scenario: ScenarioObject): readonly string[] =>
  orientedSpecOf(scenario).resources.namespaces;

/** Whether it is an add-on of which the recovery region has its own installation. */
export const isProvided = ({
  status,
}: {
  readonly status: { readonly platform?: Pick<PlatformStatus, 'addOn'> | undefined };
}): boolean => status.platform?.addOn === 'Provided';

export const isRetired = ({ status: { ownership } }: ScenarioObject): boolean =>
  ownership !== undefined && OWNERSHIP_STATES[ownership.state].isLeftOut;
