/** A Restore writes objects of a recovery point to the region where the application runs. */

import type { Refusal } from '../../../domain/executions/admission/admit.ts';
import { verifySteps } from '../../../domain/executions/verify.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { runGuards } from '../../preflight/run.ts';
import { transferFieldOwnership } from '../running/field-ownership.ts';
import { detectConflicts } from '../steps/detect-conflicts.ts';
import type { RestoreContext } from '../steps/in-region.ts';
import { recordOverwritten } from '../steps/record-overwritten.ts';
import { checkObjects } from '../steps/restore-preflight.ts';
import type { ExecutionKind, Planned, PlanRequest } from './kind.ts';
import { planUnits, wantedPoint } from './plan-parts.ts';

export const restore: ExecutionKind = {
  plan: planRestore,
  prepare: prepareRestore,
  conclude: transferFieldOwnership,
};

function planRestore(request: PlanRequest): Planned | Refusal {
  const wanted = wantedPoint(request);
  const units = planUnits(request, wanted);
  if (units.kind === 'refused') return units;
  return {
    kind: 'planned',
    plan: request.frozen,
    steps: [
      pendingStep('Prepare'),
      ...units.restores,
      ...verifySteps(wanted, request.spec.replication.databases, 'Restore'),
      pendingStep('Recapture'),
      pendingStep('Report'),
    ],
  };
}

async function prepareRestore(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const checked =
    (await runGuards('restore', 'access', context, signal)) ?? (await checkObjects(context, signal));
  if (checked.kind !== 'done') return checked;
  const result = await detectConflicts(context, signal);
  if (result.kind !== 'done') return result;
  const saved = await recordOverwritten(context, result.conflicts, signal);
  return { ...result, message: [result.message, ...saved].join('; '), notes: checked.notes ?? [] };
}
