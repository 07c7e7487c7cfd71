/** What an overview is made of: objects of the objective cluster as they were read, and the moment of it. */
import type { DRExecutionSpec, DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { RegionHealthStatus } from '../../api/v1alpha1/region-health.ts';
import { hasEnded } from '../execution/ended.ts';
import { moves } from '../execution/move-kinds.ts';
import { reversalOf } from '../fencing/reverse.ts';
import type { Instant } from '../time.ts';

interface Named {
  readonly namespace: string;
  readonly name: string;
}

export interface ScenarioObject extends Named {
  /** As it is written, wherever it runs. */
  readonly spec: DRScenarioSpec;
  readonly status: DRScenarioStatus;
}

export interface ExecutionObject extends Named {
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
  /** Of these scenarios: at least the last of each, unless it went well. */
  readonly executions: readonly ExecutionObject[];
}

/** What there is to know of one scenario. */
export interface Surveyed {
  readonly now: Instant;
  readonly scenario: ScenarioObject;
  /** The region where it runs; undefined when there is no RegionHealth of that name. */
  readonly active: RegionObject | undefined;
  readonly recovery: RegionObject | undefined;
  /** That has not ended. */
  readonly running: ExecutionObject | undefined;
  /** The last execution, when that was a move which did not succeed. */
  readonly failed: ExecutionObject | undefined;
}

/** Whether it has left its home, and is copied there. */
export const isReversed = ({ spec, status }: ScenarioObject): boolean =>
  reversalOf(spec, status.placement) !== undefined;

/** From which region it is copied to which. */
export function directionOf(scenario: ScenarioObject): { readonly from: string; readonly to: string } {
  const [home, away] = [scenario.spec.source.region, scenario.spec.recovery.region];
  return isReversed(scenario) ? { from: away, to: home } : { from: home, to: away };
}

/** The region where a scenario runs. */
export const activeRegionOf = (scenario: ScenarioObject): string =>
  scenario.status.activeRegion ?? directionOf(scenario).from;

/** Whether it runs elsewhere than where it is protected. */
export const isMoved = (scenario: ScenarioObject): boolean =>
  activeRegionOf(scenario) !== directionOf(scenario).from;

export const isLost = (region: RegionObject | undefined): boolean => region?.status.verdict === 'Failed';

export function survey(scenario: ScenarioObject, { now, regions, executions }: OverviewFacts): Surveyed {
  const region = (name: string) => regions.find((one) => one.name === name);
  // Only the one that the scenario names: not everybody reads all of them, and all are to be told the same.
  const { lastExecution } = scenario.status;
  const named = lastExecution && byName(executions).get(`${scenario.namespace}/${lastExecution.name}`);
  const last = named?.spec.scenario === scenario.name ? named : undefined;
  const isOver = last !== undefined && hasEnded(last);
  return {
    now,
    scenario,
    active: region(activeRegionOf(scenario)),
    recovery: region(directionOf(scenario).to),
    running: isOver ? undefined : last,
    failed: isOver && moves(last.spec.kind) && last.status.phase !== 'Succeeded' ? last : undefined,
  };
}

const indexes = new WeakMap<readonly ExecutionObject[], ReadonlyMap<string, ExecutionObject>>();

/** Made once for a list: each of many scenarios asks for one of many executions. */
function byName(executions: readonly ExecutionObject[]): ReadonlyMap<string, ExecutionObject> {
  const known = indexes.get(executions);
  if (known !== undefined) return known;
  const made = new Map(executions.map((one) => [`${one.namespace}/${one.name}`, one]));
  indexes.set(executions, made);
  return made;
}
