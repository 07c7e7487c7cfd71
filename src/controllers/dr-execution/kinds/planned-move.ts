/**
 * A Switchover or a Failback fences the source, captures it once more, and restores that point. The restore steps
 * below are therefore provisional: see move/replan.ts.
 */
import { unswitchableRecords } from '../../../domain/dns/desired.ts';
import { type Refusal, refuse } from '../../../domain/execution/admission/admit.ts';
import { checkStep } from '../../../domain/execution/plan.ts';
import { afterReplicators, replicatorSteps } from '../../../domain/execution/replicator-steps.ts';
import { verifySteps } from '../../../domain/execution/verify.ts';
import { TOO_MANY_MEMBERS } from '../../../domain/fencing/decisions.ts';
import type { Observation } from '../../../domain/journal/reducer.ts';
import { isCommitted } from '../../../domain/journal/rollback.ts';
import { pendingStep } from '../../../domain/journal/step-kinds.ts';
import { planMove } from '../move/plan-move.ts';
import { transferFieldOwnership } from '../running/field-ownership.ts';
import { detectConflicts } from '../steps/detect-conflicts.ts';
import type { RestoreContext } from '../steps/in-region.ts';
import { checkMovePreflight } from '../steps/move-preflight.ts';
import { recordImprovements } from '../steps/record-improvements.ts';
import type { ExecutionKind, Planned, PlanRequest } from './kind.ts';
import { applicationPlan, planUnits, wantedPoint, whileSuspended } from './plan-parts.ts';
import { prepareMove } from './prepare-move.ts';

export const plannedMove: ExecutionKind = {
  plan: planPlannedMove,
  prepare: (context, signal) =>
    context.world.isDryRun === true
      ? dryRun(context, signal)
      : prepareMove(
          context,
          signal,
          async () => (await checkMovePreflight(context, signal)) ?? recordImprovements(context, signal),
        ),
  conclude: async (world, cache, deps, signal) => {
    const transferred = await transferFieldOwnership(world, cache, deps, signal);
    // These warnings are about the target, which a rollback has abandoned.
    return isCommitted(world.steps) ? transferred : { warnings: [] };
  },
};

function planPlannedMove(request: PlanRequest): Planned | Refusal {
  const { world, spec } = request;
  const wanted = wantedPoint(request);
  // It cannot roll back once a DNS record is switched.
  const units = planUnits(request, wanted, { dnsAwaitsAll: true });
  if (units.kind === 'refused') return units;
  const { move, steps: fencing } = planMove(world, spec, wanted);
  const dnsProblems = unswitchableRecords(spec.dns.records, world.names);
  if (dnsProblems.length > 0) return refuse('NamesStuck', dnsProblems.join('; '));
  if (move.from.tooMany ?? move.to.tooMany) return refuse('NotClosable', TOO_MANY_MEMBERS);
  const checks = spec.verification.checks.filter(({ beforeDNS }) => beforeDNS === true);
  const use = { isPlanned: true };
  return {
    kind: 'planned',
    plan: { ...applicationPlan(request, wanted, { move }), ...(checks.length > 0 && { checks }) },
    steps: [
      pendingStep('Prepare'),
      ...whileSuspended(spec, [
        ...fencing,
        ...replicatorSteps(spec, use, false),
        ...afterReplicators(units.restores, spec, wanted, use),
        ...verifySteps(wanted, spec.replication.databases, 'PlannedMove'),
        ...units.dns,
        ...checks.map(({ name }) => checkStep(name)),
      ]),
      pendingStep('Report'),
    ],
  };
}

/** The prepare step without its changes, for a group that admits connected scenarios together. */
async function dryRun(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  // Until the target is settled, the application's own leftovers look like conflicts.
  const isSettled = context.world.plan.move?.unsettledSince === undefined;
  const result: Observation = isSettled
    ? await detectConflicts(context, signal)
    : { kind: 'done', message: '' };
  if (result.kind !== 'done' || result.conflicts !== undefined) return result;
  return (await checkMovePreflight(context, signal)) ?? result;
}
