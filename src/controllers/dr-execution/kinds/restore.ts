/** A Restore writes objects of a recovery point, or only the data of PVCs, to the region where the application runs. */

import { type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { pvcRestoreSteps, whyNotWholeDatabase } from '../../../domain/executions/pvc-restore.ts';
import { verifySteps } from '../../../domain/executions/verify.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { pointToRestore } from '../../../replication/points/point-to-restore.ts';
import { keysNamed } from '../../../replication/points/wanted-point.ts';
import { runGuards } from '../../preflight/run.ts';
import { transferFieldOwnership } from '../running/field-ownership.ts';
import { detectConflicts } from '../steps/detect-conflicts.ts';
import type { RestoreContext } from '../steps/in-region.ts';
import { preparePvcRestore } from '../steps/pvc-restore.ts';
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

/** A Restore with `inPlace`, `copyTo` or `path` restores only the data of PVCs. See steps/pvc-restore.ts. */
export const pvcRestore: ExecutionKind = {
  plan: planPvcRestore,
  prepare: async (context, signal) =>
    (await runGuards('restore', 'access', context, signal)) ?? preparePvcRestore(context, signal),
};

function planPvcRestore(request: PlanRequest): Planned | Refusal {
  const { world, spec, opened, frozen } = request;
  const { transforms, databases } = spec.replication;
  const wanted = wantedPoint(request);
  const keys = keysNamed(world.facts.spec.objects ?? [], opened, transforms);
  const { manifest: whole } = pointToRestore(opened, spec.resources, transforms, undefined);
  const steps =
    whyNotWholeDatabase(world.facts.spec, keys, whole) ??
    pvcRestoreSteps(world.facts.spec, keys, wanted.manifest);
  if (typeof steps === 'string') return refuse('Unplannable', steps);
  const verify = verifySteps(wanted, databases, 'Restore');
  return {
    kind: 'planned',
    plan: frozen,
    steps: steps.flatMap((step) => (step.kind === 'Start' ? [step, ...verify] : step)),
  };
}
