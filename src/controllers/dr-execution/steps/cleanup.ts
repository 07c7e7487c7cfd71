/** The end of a test, however it went: what it made in the recovery region is removed. */

import type { Observation } from '../../../domain/execution/reducer.ts';
import { removeDrill } from '../../../dr-test/remove.ts';
import { lastLook } from './last-look.ts';
import type { StepActions, StepContext } from './step.ts';

export const cleanup: StepActions = {
  act: remove,
  where: ({ recoveryRegion }) => recoveryRegion,
};

/** @throws KubeError */
async function remove(context: StepContext, signal: AbortSignal): Promise<Observation> {
  const { step, world, deps } = context;
  const { drill, recoveryRegion } = world.plan;
  if (drill === undefined) return { kind: 'done', message: 'nothing was made' };
  const access = deps.clusters.region(recoveryRegion);
  if (access.kind === 'unavailable') return { kind: 'blocked', message: access.message };
  // Without a message nothing was removed yet.
  if (step.message === undefined) await lastLook(context, signal);
  const left = await removeDrill(access.cluster, drill.id, signal);
  return left === undefined
    ? { kind: 'done', message: `nothing of it is left in ${recoveryRegion}` }
    : { kind: 'waiting', message: `waiting for what was made to go: ${left}` };
}
