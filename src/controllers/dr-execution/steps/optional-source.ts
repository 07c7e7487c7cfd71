/** Runs a failover's steps in its source, which may hang or be lost at any moment. A failed one is omitted. */

import { type Clock, millis, seconds } from '../../../domain/base/time.ts';
import { SOURCE_STEP_LIMIT } from '../../../domain/records/journal/pacing.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import type { FenceTarget } from '../../../recovery/fencing/fence.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import { NAMESPACES } from '../../../system/kube/resource-types.ts';
import { outcomeOf, withSecondAttempt } from '../../../system/request-outcome.ts';
import { scopedAbort, withinDeadline } from '../../../system/runtime/deadline.ts';
import { answerWithin } from '../../optional-read.ts';
import type { StepContext } from './step.ts';

/** A source that leaves a request unanswered for this long counts as lost. */
const MAX_SILENCE = seconds(4);
const PROBE_INTERVAL = seconds(1);
/** One failed request must not cost the last writes. */
const MAX_ATTEMPTS = 3;

/** It reads what any server in the region's place may be asked, and does not queue behind a whole region's failover. */
async function probe(cluster: Cluster, clock: Clock, signal: AbortSignal): Promise<Observation | undefined> {
  const read = (bounded: AbortSignal) =>
    sharedClient(cluster).get(NAMESPACES, { name: 'kube-system' }, bounded, { isUrgent: true });
  const answer = await answerWithin(clock, MAX_SILENCE, signal, (bounded) =>
    withSecondAttempt(() => read(bounded), bounded),
  );
  return answer.kind === 'failed'
    ? { kind: 'failed', message: `${cluster.name} does not answer: ${answer.problem}` }
    : undefined;
}

/**
 * Ends `work` as soon as the source stops answering, or the step's time is up. Work that is merely slow continues.
 * @throws the errors of `work`
 */
export async function whileSourceAnswers(
  source: FenceTarget,
  { step, deps: { clock }, age }: StepContext,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<Observation>,
): Promise<Observation> {
  using stop = scopedAbort(signal);
  let probing = probe(source.cluster, clock, stop.signal);
  const watch = async (): Promise<Observation> => {
    for (;;) {
      const silent = await probing;
      if (silent !== undefined) return silent;
      await clock.sleep(PROBE_INTERVAL, stop.signal);
      probing = probe(source.cluster, clock, stop.signal);
    }
  };
  const attempt = async (): Promise<Observation> => {
    const left = millis(Math.max(MAX_SILENCE, Math.round(SOURCE_STEP_LIMIT - age)));
    const outcome = await outcomeOf(withinDeadline(clock, left, stop.signal, work), stop.signal);
    if (outcome.kind === 'done') return outcome.value;
    const isLate = outcome.from === 'deadline';
    const message = isLate ? `${source.cluster.name} is too slow` : outcome.error.message;
    return { kind: isLate || (step.attempts ?? 0) + 1 >= MAX_ATTEMPTS ? 'failed' : 'blocked', message };
  };
  const observation = await Promise.race([attempt(), watch()]);
  // The next run would begin to count the silence again.
  return observation.kind === 'waiting' ? ((await probing) ?? observation) : observation;
}
