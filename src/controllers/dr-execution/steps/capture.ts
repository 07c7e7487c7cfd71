/** The last copy of a planned move: of a region that is closed, so it lacks nothing. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { counted } from '../../../domain/counted.ts';
import { inStoreOf } from '../../../domain/protection/point-store.ts';
import { seconds } from '../../../domain/time.ts';
import { livePods } from '../../../fencing/pods.ts';
import { type CaptureResult } from '../../../replication/engine.ts';
import { breakOff, readBeside } from '../../background-read.ts';
import { refusedCapture } from '../../dr-scenario/capture/capture-by.ts';
import type { LastCopy } from '../deps.ts';
import { replan } from '../move/replan.ts';
import { engineFor } from '../open-point.ts';
import { type AtGate, gateStep } from './fencing.ts';
import type { StepContext } from './step.ts';

/** Points are named by their second. */
const NEXT_NAME = seconds(1);

export const capture = gateStep({
  side: 'from',
  stage: 'over',
  work: async (gate, context, signal) => {
    const { world, cache, deps } = context;
    const request = {
      id: 'last',
      what: `the last copy of ${gate.side.region}`,
      read: (lasting: AbortSignal) => copy(gate, context, lasting),
    };
    const reading = await readBeside(cache.lastCopy, request, deps, signal);
    if (reading.kind === 'reading')
      return { kind: 'waiting', message: reading.problem?.message ?? 'objects and data are being copied' };
    const copied = reading.value;
    const replanned = copied.kind === 'failed' ? copied : replan(world, gate.move, copied.point);
    if (replanned.kind === 'failed') {
      breakOff(cache.lastCopy);
      return { kind: 'failed', message: replanned.message };
    }
    const { plan, steps } = replanned;
    cache.point = undefined;
    const units = counted(steps.filter(({ kind }) => kind === 'Restore').length, 'unit');
    return {
      kind: 'done',
      message: `${plan.recoveryPoint} is verified, with ${units}`,
      replanned: { plan, steps },
    };
  },
});

/** @throws KubeError, StoreError */
async function copy(
  { cluster, scenario, side }: AtGate,
  { world, deps }: StepContext,
  signal: AbortSignal,
): Promise<LastCopy> {
  const engine = engineFor(world, deps);
  const spec = ofClosedRegion(inStoreOf(world.acceptedSpec, world.plan.store));
  const target = deps.clusters.region(world.plan.recoveryRegion);
  const recovery = target.kind === 'available' ? target.cluster : undefined;
  const regions = { source: cluster, recovery, isSourceFenced: true };
  // Else the newest point might be confirmed, with its own instant.
  engine.forget(scenario);
  const result = await captureAnew(
    () => engine.capture({ ...scenario, uid: world.plan.scenarioUid }, spec, regions, signal),
    () => deps.clock.sleep(NEXT_NAME, signal),
  );
  if (result.kind !== 'captured' && result.kind !== 'unchanged') return refusedCapture(result);
  const proof = await engine.verify(result.point, spec, regions, signal);
  if (proof.kind === 'mismatch') return { kind: 'failed', message: proof.differences.slice(0, 5).join('; ') };
  // Of several API servers, one may have taken up the gate later than the one that was asked.
  const [pod] = await livePods(cluster, side, signal);
  if (pod !== undefined)
    return {
      kind: 'failed',
      message: `Pod ${pod.metadata.name} has started in spite of the gate, and may have written since`,
    };
  return { kind: 'copied', point: await engine.open(result.point.manifest.name, signal) };
}

/** No Pod is there for a hook. With an RPO of nothing, nothing is taken from a cache. */
const ofClosedRegion = (spec: DRScenarioSpec): DRScenarioSpec => ({
  ...spec,
  objectives: { ...spec.objectives, rpo: '0s' },
  replication: { ...spec.replication, hooks: [] },
});

/**
 * The move has broken off the scenario's own capture. An engine may finish that one instead, which lacks the
 * last writes; or its name is still taken. Neither is a reason to go back.
 */
export async function captureAnew(
  attempt: () => Promise<CaptureResult>,
  pause: () => Promise<void>,
): Promise<CaptureResult> {
  const first = unlessResumed(await attempt());
  return first.kind === 'incomplete' ? unlessResumed(await pause().then(attempt)) : first;
}

const unlessResumed = (result: CaptureResult): CaptureResult =>
  result.kind === 'captured' && result.isResumed === true
    ? {
        kind: 'incomplete',
        messages: [`${result.point.manifest.name} may have been begun before the region was closed`],
      }
    : result;
