/** The cleanup step of a DR test. It takes the last measurements, and removes the test's resources unless they are kept. */
import { between, type Clock, type Millis, seconds, toRfc3339 } from '../../../domain/base/time.ts';
import { copyKeptUntil } from '../../../domain/executions/dr-test/timing.ts';
import { bandwidthOf, latencyTo } from '../../../domain/executions/report/network-figures.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { removeDrTest } from '../../../recovery/dr-test/remove.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { withSecondAttempt } from '../../../system/request-outcome.ts';
import { withDeadline } from '../../../system/runtime/deadline.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { openIfPrompt } from '../open-point.ts';
import { verifyPvcs } from './restored-pvcs.ts';
import type { StepActions, StepContext } from './step.ts';

const SAMPLES = 5;
/** The deadline for all samples of one region. A region that has not responded by then is omitted. */
const LATENCY_DEADLINE = seconds(2);
const PVC_DEADLINE = seconds(10);

/**
 * Takes the final measurements for the report of a DR test, just before cleanup, when they cannot affect the result.
 * A failover skips them, because they would always delay the recovery.
 * Anything that cannot be measured is omitted from the report. @throws only the reason of an aborted `signal`
 */
async function takeFinalMeasurements(
  context: StepContext,
  target: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const { world, deps } = context;
  const { sourceRegion, recoveryRegion } = world.plan;
  const measured = await Promise.all(
    [sourceRegion, recoveryRegion].map(async (region) => {
      const access = deps.clusters.region(region);
      const samples = access.kind === 'available' ? await latencies(access.cluster, deps.clock, signal) : [];
      return latencyTo(region, samples, deps.clock.now());
    }),
  );
  const point = await openIfPrompt(context, signal);
  context.record({ network: [...(point?.read ? bandwidthOf(point.read) : []), ...measured.flat()] });
  if (point === undefined) return;
  // A volume that is provisioned for its first Pod had no data when its PVC was restored.
  const pvcs = world.execution.status.findings?.pvcs?.map(({ claim }) => claim) ?? [];
  try {
    await withDeadline(deps.clock, PVC_DEADLINE, signal, (bounded) =>
      withSecondAttempt(() => verifyPvcs(pvcs, { ...context, point, target }, bounded), bounded),
    );
  } catch (error) {
    signal.throwIfAborted();
    deps.log.warn({ error: describeError(error) }, "could not recheck the data of the DR test's PVCs");
  }
}

/** Samples sequentially, so that requests do not delay each other. */
async function latencies(cluster: Cluster, clock: Clock, signal: AbortSignal): Promise<readonly Millis[]> {
  const samples: Millis[] = [];
  const ping = (bounded: AbortSignal) => cluster.raw('/readyz', bounded, { attempts: 1 });
  try {
    await withDeadline(clock, LATENCY_DEADLINE, signal, async (bounded) => {
      // Discard the first request, which may have to open a connection.
      await ping(bounded);
      while (samples.length < SAMPLES) {
        const begunAt = clock.tick();
        await ping(bounded);
        samples.push(between(begunAt, clock.tick()));
      }
    });
  } catch {
    signal.throwIfAborted();
  }
  return samples;
}

export const cleanup: StepActions = { act: remove };

/** @throws KubeError */
async function remove(context: StepContext, signal: AbortSignal): Promise<Observation> {
  const { step, world, deps } = context;
  const { drill, recoveryRegion } = world.plan;
  if (drill === undefined) return { kind: 'done', message: 'nothing to clean up' };
  const access = deps.clusters.region(recoveryRegion);
  if (access.kind === 'unavailable') return { kind: 'blocked', message: access.message };
  const until = copyKeptUntil(world.execution.spec, world.steps);
  const isPostponed = until !== undefined || world.execution.spec.partOf !== undefined;
  // A step without a message is on its first attempt, so nothing has been removed yet.
  if (isPostponed || step.message === undefined) {
    await takeFinalMeasurements(context, access.cluster, signal);
    // The results must be in the journal before the PVCs are deleted.
    if (!isPostponed) return { kind: 'waiting', message: "removing the DR test's resources" };
    const end = until === undefined ? 'the joint test ends' : toRfc3339(until);
    return { kind: 'done', message: `postponed until ${end}` };
  }
  const remaining = await removeDrTest(access.cluster, drill.id, signal);
  return remaining === undefined
    ? { kind: 'done', message: `all DR test resources are removed from ${recoveryRegion}` }
    : { kind: 'waiting', message: `waiting for deletion of ${remaining}` };
}
