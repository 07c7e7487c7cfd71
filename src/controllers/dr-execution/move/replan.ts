/** Replans a move from its final capture, whose units may differ from those of the original point. Pure. */

import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { MovePlan } from '../../../api/v1alpha1/placement.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { refusalOfEmpty } from '../../../domain/executions/admission/empty-volumes.ts';
import { TOO_MANY_MEMBERS } from '../../../domain/executions/fencing/decisions.ts';
import { membersOf } from '../../../domain/executions/fencing/pod-membership.ts';
import { MAX_STEPS } from '../../../domain/executions/plan.ts';
import { hasRunningWorkload } from '../../../domain/executions/report/running-pods.ts';
import type { ExecutionPlan } from '../../../domain/records/journal/plan-kind.ts';
import { replicatorsOf } from '../../../domain/records/scenario/replicator-subjects.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { dataLostWith, pointToRestore } from '../../../replication/points/point-to-restore.ts';
import type { ActWorld } from '../gather.ts';
import { arrivalSteps, isArrivalStep } from './arrival-steps.ts';
import { targetSide } from './plan-move.ts';

export type Replanned =
  | { readonly kind: 'replanned'; readonly plan: ExecutionPlan; readonly steps: readonly StepStatus[] }
  | { readonly kind: 'failed'; readonly message: string };

const failed = (message: string): Replanned => ({ kind: 'failed', message });

/** @throws InvalidTransformsError */
export function replan(
  { plan, steps, execution, acceptedSpec }: ActWorld,
  move: MovePlan,
  last: OpenPoint,
): Replanned {
  const { name, capturedAt } = last.manifest;
  const leavingOut = { ...plan, leaveOut: execution.spec.leaveOut };
  const wanted = pointToRestore(last, leavingOut, plan.transforms ?? []);
  const to = targetSide(move.to, move.to.namespaces, wanted);
  const lost = dataLostWith(last, leavingOut, {
    ...acceptedSpec.replication,
    transforms: plan.transforms ?? [],
  });
  const empty = refusalOfEmpty(lost, execution.spec, execution.namespace);
  const problem =
    (move.planned ? empty?.message : empty?.summary) ??
    describeUnfenced(move, last) ??
    (to.tooMany && TOO_MANY_MEMBERS);
  if (problem !== undefined) return failed(problem);
  const planned = arrivalSteps(wanted, acceptedSpec, { isPlanned: move.planned === true });
  if (planned.kind === 'unplannable') return failed(planned.message);
  const names = new Set(plan.replicators?.map((replicator) => replicator.name));
  if (replicatorsOf(acceptedSpec).some((replicator) => !names.has(replicator.name)))
    return failed('a replicator was added during the move: try again once it is replicating');
  // The prepare step has already ended the units that have a conflict.
  const ended = new Map(steps.filter(({ phase }) => phase !== 'Pending').map((step) => [step.id, step]));
  const arrival = planned.steps.map((step) => ended.get(step.id) ?? step);
  const others = steps.filter((step) => !isArrivalStep(step));
  // A rollback needs two more steps, and one for each replicator.
  if (others.length + arrival.length + 2 + names.size > MAX_STEPS)
    return failed(`a move is limited to ${MAX_STEPS} steps: split the scenario into several`);
  const {
    pointConfirmedAt: _confirmed,
    pointUnproven: _unproven,
    damagedPoints: _damaged,
    storeWarnings: _store,
    noWorkloads: _none,
    ...frozen
  } = plan;
  const firstAfterArrival = others.findIndex(({ kind }) => ['Check', 'Resume', 'Report'].includes(kind));
  return {
    kind: 'replanned',
    plan: {
      ...frozen,
      recoveryPoint: name,
      pointDigest: last.digest,
      pointCapturedAt: capturedAt,
      move: { ...move, to },
      ...(!hasRunningWorkload(wanted) && { noWorkloads: true }),
    },
    steps: others.toSpliced(firstAfterArrival, 0, ...arrival),
  };
}

/** Objects created after the point that the fence was built from are not fenced, and may still be writing. */
function describeUnfenced({ from }: MovePlan, { manifest }: OpenPoint): string | undefined {
  if (from.members === undefined) return undefined;
  const fenced = new Set(from.members);
  const created = membersOf(manifest.objects, from.namespaces).filter((member) => !fenced.has(member));
  return created.length === 0
    ? undefined
    : `not fenced because created after the latest recovery point: ${firstFew(created, 3)}. Try again after the next capture`;
}
