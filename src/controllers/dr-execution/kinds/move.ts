/**
 * A move fences its source, captures it once more, restores that point, verifies it and switches DNS. The restore steps
 * below are therefore provisional: see move/replan.ts. A Failover goes without what its source cannot give, and
 * continues an unfinished one.
 */
import { parseRefKey } from '../../../api/object.ts';
import { type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { TOO_MANY_MEMBERS } from '../../../domain/executions/fencing/decisions.ts';
import { checkStep, ranBefore, replicatorSteps } from '../../../domain/executions/plan.ts';
import { unswitchableRecords } from '../../../domain/graph/dns/desired.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { ExecutionPlan } from '../../../domain/records/journal/plan-kind.ts';
import { fencesSource, hasBegun, returnsToSource } from '../../../domain/records/journal/rollback.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { recoveryNamespace } from '../../../replication/points/transformed-point.ts';
import { arrivalSteps } from '../move/arrival-steps.ts';
import { planMove } from '../move/plan-move.ts';
import { transferFieldOwnership } from '../running/field-ownership.ts';
import type { ExecutionKind, Planned, PlanRequest } from './kind.ts';
import { applicationPlan, wantedPoint, whileSuspended } from './plan-parts.ts';
import { prepareMove } from './prepare-move.ts';

export const applicationMove: ExecutionKind = {
  plan: planSteps,
  prepare: prepareMove,
  conclude: async (pass, signal) => {
    const { plan, steps } = pass.world;
    // The next attempt must be able to remove a label from a namespace that the preflight checks have restored.
    if (returnsToSource(plan, steps) && !hasBegun(steps, 'Close')) return { warnings: [] };
    const transferred = await transferFieldOwnership(pass, signal);
    // These warnings are about the target, which a rollback has abandoned.
    return returnsToSource(plan, steps) ? { warnings: [] } : transferred;
  },
};

function planSteps(request: PlanRequest): Planned | Refusal {
  const { world, spec, opened, frozen } = request;
  const wanted = wantedPoint(request);
  const { move, steps: fencing, continued } = planMove(world, spec, wanted);
  const isPlanned = move.planned === true;
  const ran = continued && { ran: ranBefore(continued, (key) => wanted.object(key)) };
  const arrival = arrivalSteps(wanted, spec, { isPlanned, now: world.facts.now, ...ran });
  if (arrival.kind === 'unplannable') return refuse('Unplannable', arrival.message);
  const stuck = unswitchableRecords(spec.dns.records, world.names);
  if (isPlanned && stuck.length > 0) return refuse('DNSStuck', stuck.join('; '));
  if (isPlanned && (move.from.tooMany ?? move.to.tooMany)) return refuse('CannotFence', TOO_MANY_MEMBERS);
  const checks = spec.verification.checks.filter(({ beforeDNS }) => isPlanned && beforeDNS === true);
  const earlier = isPlanned ? undefined : world.facts.scenario?.unfinished;
  const moved =
    earlier === undefined ? [] : movedNamespaces(opened.manifest, earlier.plan, frozen.transforms);
  const isUrgent =
    frozen.sourceVerdict === 'Failed' &&
    !fencesSource(fencing) &&
    fencing.some(({ kind }) => kind === 'Open');
  return {
    kind: 'planned',
    plan: {
      ...applicationPlan(request, wanted, { ...(moved.length > 0 && { moved }), move }),
      ...(checks.length > 0 && { checks }),
    },
    steps: [
      pendingStep('Prepare'),
      ...whileSuspended(spec, wanted, [
        ...fencing,
        ...replicatorSteps(spec, { isPlanned }, isUrgent),
        ...arrival.steps,
        ...checks.map(({ name }) => checkStep(name)),
      ]),
      pendingStep('Report'),
    ],
    stuck,
  };
}

/** Finds the namespaces that an earlier execution mapped to a different name. @throws InvalidTransformsError */
function movedNamespaces(
  { objects }: PointManifest,
  { transforms: before = [] }: ExecutionPlan,
  transforms: ExecutionPlan['transforms'] = [],
): { from: string; to: string }[] {
  const namespaces = new Set(objects.flatMap(({ key }) => parseRefKey(key)?.namespace ?? []));
  return [...namespaces].flatMap((namespace) => {
    const from = recoveryNamespace(namespace, before);
    const to = recoveryNamespace(namespace, transforms);
    return from === to ? [] : [{ from, to }];
  });
}
