/** Reads the source of a move just before its fence, because the final capture sees only a stopped application. */

import { seconds } from '../../../domain/base/time.ts';
import { inStoreOf } from '../../../domain/data/points/point-data.ts';
import { deletedPvcsInUse } from '../../../recovery/fencing/deleted-pvcs.ts';
import { readSpared } from '../../../recovery/fencing/fence.ts';
import { type Reading, savedReading, saveReading } from '../../../replication/capture/baselines.ts';
import { answerWithin } from '../../optional-read.ts';
import { plannedSpec } from '../open-point.ts';
import type { FenceContext } from './fencing.ts';
import type { StepContext } from './step.ts';

/** A failover goes without the parts of the reading that take longer. */
const MAX_SERVED_READ = seconds(2);

/** Behind the fence, it returns the reading that was saved. @throws KubeError, StoreError, unless the step is optional */
export async function readServed(
  fence: FenceContext,
  { step, world, deps }: StepContext,
  signal: AbortSignal,
): Promise<Reading> {
  const store = deps.store(inStoreOf(world.acceptedSpec, world.plan.store));
  const move = { scenario: fence.scenario, execution: world.execution.object.metadata.uid ?? '' };
  let reading: Reading = {};
  const add = (part: Reading): Reading => (reading = { ...reading, ...part });
  const read = async (bounded: AbortSignal): Promise<unknown> => {
    if ((await readSpared(fence, bounded)) !== undefined)
      return add(await savedReading(store, move, bounded));
    const [spec, isSourceHealthy] = [plannedSpec(world), world.plan.sourceVerdict === 'Healthy'];
    const scenario = { ...fence.scenario, uid: world.plan.scenarioUid };
    const [baselines] = await Promise.all([
      deps.points(spec).baselines(scenario, spec, { source: fence.cluster, isSourceHealthy }, bounded),
      deletedPvcsInUse(fence.cluster, fence.side, bounded).then((deletedPvcs) => add({ deletedPvcs })),
    ]);
    return saveReading(store, move, add({ baselines }), bounded);
  };
  await (step.optional ? answerWithin(deps.clock, MAX_SERVED_READ, signal, read) : read(signal));
  return reading;
}
