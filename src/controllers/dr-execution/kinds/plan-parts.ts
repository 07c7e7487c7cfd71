/** The parts of a plan that several kinds of execution share. Pure. */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { type PlanInput, plannedReplicatorsOf, planSteps } from '../../../domain/executions/plan.ts';
import { hasRunningWorkload } from '../../../domain/executions/report/running-pods.ts';
import { dnsDependenciesOf } from '../../../domain/graph/dns-dependencies.ts';
import { trackerOf } from '../../../domain/graph/gitops/tracking.ts';
import type { ExecutionPlan } from '../../../domain/records/journal/plan-kind.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import type { DrTest } from '../../../domain/records/scenario/test-namespace.ts';
import { examinedObjects } from '../../../recovery/gitops/find-deployers.ts';
import type { TransformedPoint } from '../../../replication/engine.ts';
import { pointToRestore } from '../../../replication/points/point-to-restore.ts';
import type { PlanRequest } from './kind.ts';

/** The point as this execution restores it. @throws InvalidTransformsError */
export function wantedPoint({ world, spec, opened }: PlanRequest, drTest?: DrTest): TransformedPoint {
  const { leaveOut = [], objects } = world.facts.spec;
  return pointToRestore(
    opened,
    { ...spec.resources, leaveOut, objects },
    spec.replication.transforms,
    drTest && { ...drTest, databases: spec.replication.databases },
  );
}

/** Plans the restore steps of an execution that switches no DNS record, and refuses a journal that cannot be stored. */
export function planUnits(
  { point }: PlanRequest,
  wanted: TransformedPoint,
  options: Pick<PlanInput, 'checks'> = {},
): { readonly kind: 'units'; readonly restores: readonly StepStatus[] } | Refusal {
  const { units, edges } = wanted.manifest;
  const input = { name: `recovery point ${point.name}`, units, edges, ...options };
  const planned = planSteps(input, [], dnsDependenciesOf([], wanted));
  return planned.kind === 'unplannable'
    ? refuse('Unplannable', planned.message)
    : { kind: 'units', restores: planned.steps.filter(({ kind }) => kind === 'Restore') };
}

/** The plan of an execution that starts the whole application in the recovery region. */
export function applicationPlan(
  { world, spec, frozen }: PlanRequest,
  wanted: TransformedPoint,
  own: Pick<ExecutionPlan, 'moved' | 'drill' | 'move'>,
): ExecutionPlan {
  const { damaged = [], replicators: statuses } = world.facts.scenario ?? {};
  const replicators = plannedReplicatorsOf(spec, statuses);
  return {
    ...frozen,
    ...(replicators.length > 0 && { replicators }),
    ...own,
    ...(damaged.length > 0 && { damagedPoints: [...damaged] }),
    ...(!hasRunningWorkload(wanted) && { noWorkloads: true }),
  };
}

/** Suspends Flux and Argo CD during these steps, if they may deploy the application. */
export const whileSuspended = (
  spec: DRScenarioSpec,
  point: TransformedPoint,
  steps: readonly StepStatus[],
): readonly StepStatus[] =>
  (spec.gitOps?.suspend ?? examinedObjects(point, spec).some((object) => trackerOf(object)?.kind !== 'Helm'))
    ? [pendingStep('Suspend'), ...steps, pendingStep('Resume')]
    : steps;
