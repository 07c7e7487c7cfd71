/** The cleanup step of a DR test. It removes the test's resources from the recovery region, unless they are kept. */

import { toRfc3339 } from '../../../domain/base/time.ts';
import { copyKeptUntil } from '../../../domain/executions/dr-test/kept-copy.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { removeDrTest } from '../../../recovery/dr-test/remove.ts';
import { takeFinalMeasurements } from './final-measurements.ts';
import type { StepActions, StepContext } from './step.ts';

export const cleanup: StepActions = { act: remove };

/** @throws KubeError */
async function remove(context: StepContext, signal: AbortSignal): Promise<Observation> {
  const { step, world, deps } = context;
  const { drill, recoveryRegion } = world.plan;
  if (drill === undefined) return { kind: 'done', message: 'nothing to clean up' };
  const access = deps.clusters.region(recoveryRegion);
  if (access.kind === 'unavailable') return { kind: 'blocked', message: access.message };
  const until = copyKeptUntil(world.execution.spec, world.steps);
  if (until !== undefined || world.execution.spec.partOf !== undefined) {
    await takeFinalMeasurements(context, access.cluster, signal);
    return {
      kind: 'done',
      message: `postponed until ${until === undefined ? 'the joint test ends' : toRfc3339(until)}`,
    };
  }
  // A step without a message is on its first attempt, so nothing has been removed yet.
  if (step.message === undefined) {
    await takeFinalMeasurements(context, access.cluster, signal);
    // The results must be in the journal before the PVCs are deleted.
    return { kind: 'waiting', message: "removing the DR test's resources" };
  }
  const remaining = await removeDrTest(access.cluster, drill.id, signal);
  return remaining === undefined
    ? { kind: 'done', message: `all DR test resources are removed from ${recoveryRegion}` }
    : { kind: 'waiting', message: `waiting for deletion of ${remaining}` };
}
