/** Classifies an execution by its request or its stored plan, and lists the traits of each kind. Pure. */
import type { DRExecutionSpec, DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';

export type ExecutionPlan = NonNullable<DRExecutionStatus['plan']>;

/** A planned move is a Switchover or a Failback. */
export type PlanKind = 'Failover' | 'PlannedMove' | 'Restore' | 'Test';

export function kindOf({ sourceRegion, recoveryRegion, drill, move }: ExecutionPlan): PlanKind {
  if (drill !== undefined) return 'Test';
  if (sourceRegion === recoveryRegion) return 'Restore';
  return move?.planned === true ? 'PlannedMove' : 'Failover';
}

/** Whether the plan moves the application to another region. */
export const isMove = (plan: ExecutionPlan): boolean =>
  kindOf(plan) === 'Failover' || kindOf(plan) === 'PlannedMove';

/** Whether the plan is that of a move of this scenario, and not of an earlier one with the same name. */
export const isMoveOf = (scenarioUid: string | undefined, plan: ExecutionPlan | undefined): boolean =>
  plan !== undefined && plan.scenarioUid === scenarioUid && isMove(plan);

/** Whether the plan restores objects into the region where the application runs. */
export const isRestore = (plan: ExecutionPlan): boolean => kindOf(plan) === 'Restore';

const REQUESTED: Readonly<Record<DRExecutionSpec['kind'], PlanKind | undefined>> = {
  Failover: 'Failover',
  Switchover: 'PlannedMove',
  Failback: 'PlannedMove',
  Restore: 'Restore',
  Test: 'Test',
  Capture: undefined,
  Inspect: undefined,
};

/** The kind of plan that a request leads to. Undefined if it has no steps. */
export const kindFor = ({ kind }: Pick<DRExecutionSpec, 'kind'>): PlanKind | undefined => REQUESTED[kind];

/** The decisions in which the kinds differ while they run the same code. */
type Trait =
  /** The source may be down, so the execution does not wait for what it can do without. */
  | 'isUrgent'
  /** Production works without it, so it is better failed than completed in doubt. */
  | 'isOptional'
  /** Otherwise it works on an isolated copy, which is removed at the end. */
  | 'changesProduction'
  /** It never goes without its final capture: nothing is lost, and all later waiting is downtime. */
  | 'stopsSourceFirst'
  /** A failure before the first DNS record is switched returns the application to its source. */
  | 'canRollBack'
  /** If the latest point is damaged, an older one is restored. A DR test exists to find that damage. */
  | 'mayUseOlderPoint'
  /** If the copy of a PVC in the latest point is damaged, an older copy is restored. */
  | 'mayUseOlderVolumes'
  /** The point is read from its copy in the recovery region if the store fails. */
  | 'mayUseRegionalCopy';

const TRAITS: Readonly<Record<PlanKind, readonly Trait[]>> = {
  Failover: ['isUrgent', 'changesProduction', 'mayUseOlderPoint', 'mayUseOlderVolumes', 'mayUseRegionalCopy'],
  PlannedMove: ['isOptional', 'changesProduction', 'stopsSourceFirst', 'canRollBack', 'mayUseOlderPoint'],
  Restore: ['changesProduction'],
  Test: ['isOptional'],
};

/** @param execution its plan, or its spec before the admission */
export function hasTrait(execution: ExecutionPlan | Pick<DRExecutionSpec, 'kind'>, trait: Trait): boolean {
  const kind = 'kind' in execution ? kindFor(execution) : kindOf(execution);
  return kind !== undefined && TRAITS[kind].includes(trait);
}
