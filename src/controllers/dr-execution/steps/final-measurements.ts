/**
 * Takes the final measurements for the report of a DR test, just before cleanup, when they cannot affect the result.
 * A failover skips them, because they would always delay the recovery.
 */
import { latencyTo } from '../../../domain/execution/network-figures.ts';
import { between, type Clock, type Millis, seconds } from '../../../domain/time.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { withDeadline } from '../../../kube/deadline.ts';
import { describeError } from '../../../kube/log.ts';
import { engineFor } from '../open-point.ts';
import type { StepContext } from './step.ts';

const SAMPLES = 5;
/** The deadline for all samples of one region. A region that has not responded by then is omitted. */
const LATENCY_DEADLINE = seconds(2);
const PVC_DEADLINE = seconds(10);

/** Anything that cannot be measured is omitted from the report. @throws only the reason of an aborted `signal` */
export async function takeFinalMeasurements(context: StepContext, signal: AbortSignal): Promise<void> {
  const { world, cache, deps } = context;
  const { sourceRegion, recoveryRegion } = world.plan;
  const measured = await Promise.all(
    [sourceRegion, recoveryRegion].map(async (region) => {
      const access = deps.clusters.region(region);
      const samples = access.kind === 'available' ? await latencies(access.cluster, deps.clock, signal) : [];
      return latencyTo(region, samples, deps.clock.now());
    }),
  );
  cache.network = [...cache.network, ...measured.flat()];
  try {
    await withDeadline(deps.clock, PVC_DEADLINE, signal, (bounded) => recheckPvcs(context, bounded));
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

/** Verifies the PVCs again: a volume that is provisioned for its first Pod had no data when its PVC was restored. */
async function recheckPvcs({ world, cache, deps }: StepContext, signal: AbortSignal): Promise<void> {
  const pvcs = [...cache.claims.keys()];
  const access = deps.clusters.region(world.plan.recoveryRegion);
  if (cache.point === undefined || pvcs.length === 0 || access.kind === 'unavailable') return;
  const evidence = await engineFor(world, deps).verifyVolumes(cache.point, pvcs, access.cluster, signal);
  for (const [pvc, result] of evidence) cache.claims.set(pvc, result);
}
