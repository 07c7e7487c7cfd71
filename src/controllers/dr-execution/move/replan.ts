/** A planned move is planned by the newest point and goes on by its last copy, which may have other units. Pure. */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { MovePlan } from '../../../api/v1alpha1/placement.ts';
import { nameNeeds } from '../../../domain/execution/name-needs.ts';
import { MAX_STEPS, planSteps } from '../../../domain/execution/plan.ts';
import type { ExecutionPlan } from '../../../domain/execution/plan-kind.ts';
import { TOO_MANY } from '../../../domain/fencing/keep.ts';
import { membersOf } from '../../../domain/fencing/side.ts';
import { firstFew } from '../../../domain/first-few.ts';
import { emptyVolumes, isDataRequested } from '../../../domain/protection/data-at-risk.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { wantedPoint } from '../../../replication/points/wanted-point.ts';
import type { ActWorld } from '../gather.ts';
import { arrivingAt } from './plan-move.ts';

export type Replanned =
  | { readonly kind: 'replanned'; readonly plan: ExecutionPlan; readonly steps: readonly StepStatus[] }
  | { readonly kind: 'failed'; readonly message: string };

/** @throws InvalidTransformsError */
export function replan(
  { plan, steps, execution, acceptedSpec }: ActWorld,
  move: MovePlan,
  last: OpenPoint,
): Replanned {
  const { name, capturedAt, volumesWithoutData } = last.manifest;
  const wanted = wantedPoint(last, { ...plan, leaveOut: execution.spec.leaveOut }, plan.transforms ?? []);
  const to = arrivingAt(move.to, move.to.namespaces, wanted);
  const empty = volumesWithoutData.filter((claim) =>
    isDataRequested(claim, acceptedSpec.replication.volumes),
  );
  const problem = emptyVolumes(empty, acceptedSpec) ?? notClosed(move, last) ?? (to.tooMany && TOO_MANY);
  if (problem !== undefined) return { kind: 'failed', message: problem };
  const { units, edges } = wanted.manifest;
  const needs = nameNeeds(acceptedSpec.dns.records, wanted, 'AfterReady');
  const planned = planSteps({ name: `recovery point ${name}`, units, edges }, [], needs);
  if (planned.kind === 'unplannable') return { kind: 'failed', message: planned.message };
  const restores = planned.steps.filter(({ kind }) => kind === 'Restore');
  const others = steps.filter(({ kind }) => kind !== 'Restore');
  // The way back needs two more.
  if (others.length + restores.length + 2 > MAX_STEPS)
    return { kind: 'failed', message: `a move may have ${MAX_STEPS} steps: split the scenario into several` };
  const { pointConfirmedAt: _confirmed, pointUnproven: _unproven, ...frozen } = plan;
  return {
    kind: 'replanned',
    plan: {
      ...frozen,
      recoveryPoint: name,
      pointDigest: last.digest,
      pointCapturedAt: capturedAt,
      move: { ...move, to },
    },
    steps: others.flatMap((step) => (step.kind === 'Open' ? [step, ...restores] : [step])),
  };
}

/** What has come since the point by which the gate was written may still be writing. */
function notClosed({ from }: MovePlan, { manifest }: OpenPoint): string | undefined {
  if (from.members === undefined) return undefined;
  const closed = new Set(from.members);
  const born = membersOf(manifest.objects, from.namespaces).filter((member) => !closed.has(member));
  return born.length === 0
    ? undefined
    : `${firstFew(born, 3)} came after the newest recovery point and was not closed: try again after the next one`;
}
