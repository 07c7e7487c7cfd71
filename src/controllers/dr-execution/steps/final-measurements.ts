/**
 * Takes the final measurements for the report of a DR test, just before cleanup, when they cannot affect the result.
 * A failover skips them, because they would always delay the recovery.
 */

import { between, type Clock, type Millis, seconds } from '../../../domain/base/time.ts';
import { bandwidthOf, latencyTo } from '../../../domain/executions/report/network-figures.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { withSecondAttempt } from '../../../system/request-outcome.ts';
import { withDeadline } from '../../../system/runtime/deadline.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { openIfPrompt } from '../open-point.ts';
import { verifyPvcs } from './restored-pvcs.ts';
import type { StepContext } from './step.ts';

const SAMPLES = 5;
/** The deadline for all samples of one region. A region that has not responded by then is omitted. */
const LATENCY_DEADLINE = seconds(2);
const PVC_DEADLINE = seconds(10);

/** Anything that cannot be measured is omitted from the report. @throws only the reason of an aborted `signal` */
export async function takeFinalMeasurements(
  context: StepContext,
  target: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const { world, cache, deps } = context;
  const { sourceRegion, recoveryRegion } = world.plan;
  const measured = await Promise.all(
    [sourceRegion, recoveryRegion].map(async (region) => {
      const access = deps.clusters.region(region);
      const samples = access.kind === 'available' ? await latencies(access.cluster, deps.clock, signal) : [];
      return latencyTo(region, samples, deps.clock.now());
    }),
  );
  const point = await openIfPrompt(world, cache, deps, signal);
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
