/** Classifies an execution by its request or its stored plan, and lists the traits of each kind. Pure. */
import type { DRExecutionSpec, DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { type StoredExecution } from '../../../api/v1alpha1/stored.ts';
import { isOpen } from './control.ts';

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

/** Such a Test starts one database for a user to read. It is no DR test, and shows nothing about a failover. */
export const opensDatabase = ({ kind, objects }: { kind?: string | undefined; objects?: unknown }): boolean =>
  kind === 'Test' && objects !== undefined;

export const isDrTest = (spec: Parameters<typeof opensDatabase>[0]): boolean =>
  spec.kind === 'Test' && !opensDatabase(spec);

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

type Kind = DRExecutionSpec['kind'];

export const MOVES: readonly Kind[] = ['Failover', 'Switchover', 'Failback'];

export const moves = (kind: Kind): boolean => MOVES.includes(kind);

/** Whether executions of this kind have a plan and steps. The others change nothing in a region. */
export const hasSteps = (kind: Kind): boolean => kind !== 'Capture' && kind !== 'Inspect';

/** A planned move loses no data, because the source is fenced before a final capture. */
export const isPlannedMove = (kind: Kind): boolean => kind === 'Switchover' || kind === 'Failback';

/**
 * The kinds of running execution that block each kind. A Failover does not wait for a Restore or a Test: both yield
 * to it, and may be stuck on the failed region. A Test blocks only other Tests, and a scheduled one yields to them.
 */
const BLOCKED_BY: Readonly<Record<Kind, readonly Kind[]>> = {
  Capture: [],
  Inspect: [],
  Failover: MOVES,
  Switchover: [...MOVES, 'Restore'],
  Failback: [...MOVES, 'Restore'],
  Restore: [...MOVES, 'Restore'],
  Test: [...MOVES, 'Restore', 'Test'],
};

/** Returns a test for the executions that keep one of this kind from starting. */
export const blocks =
  (kind: Kind) =>
  (other: {
    readonly spec: { readonly kind: Kind };
    readonly status: Pick<DRExecutionStatus, 'phase'>;
    readonly isScheduled?: boolean;
  }): boolean =>
    other.status.phase === 'Running' && !other.isScheduled && BLOCKED_BY[kind].includes(other.spec.kind);

/** Whether `control.moveNames` can have an effect. A group passes it on to its members. */
export const takesDnsApproval = ({
  spec,
  status,
}: {
  readonly spec: DRExecutionSpec;
  readonly status: DRExecutionStatus;
}): boolean => status.plan?.namesOnRequest === true || (spec.group !== undefined && moves(spec.kind));

/** Whether only the DNS cutover remains, and it has not been approved. */
export const awaitsCutover = (
  { plan, steps = [] }: NonNullable<StoredExecution['status']>,
  control: { readonly moveNames?: boolean | undefined } | undefined,
): boolean =>
  plan?.namesOnRequest === true &&
  control?.moveNames !== true &&
  steps.filter(isOpen).every(({ kind }) => kind === 'DNS' || kind === 'Resume' || kind === 'Report');
