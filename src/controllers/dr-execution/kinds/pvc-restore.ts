/** A Restore with `inPlace` or `copyTo` restores only the data of PVCs. See steps/pvc-restore.ts. */
import { type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { pvcRestoreSteps, whyNotWholeDatabase } from '../../../domain/executions/pvc-restore.ts';
import { verifySteps } from '../../../domain/executions/verify.ts';
import { pointToRestore } from '../../../replication/points/point-to-restore.ts';
import { keysNamed } from '../../../replication/points/wanted-point.ts';
import { runGuards } from '../../preflight/run.ts';
import { preparePvcRestore } from '../steps/pvc-restore.ts';
import type { ExecutionKind, Planned, PlanRequest } from './kind.ts';
import { wantedPoint } from './plan-parts.ts';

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
