/** Runs a failover's steps in its source, which may hang or be lost at any moment. A failed one is omitted. */

import { millis, seconds } from '../../../domain/base/time.ts';
import { SOURCE_STEP_LIMIT } from '../../../domain/journal/pacing.ts';
import type { Observation } from '../../../domain/journal/reducer.ts';
import type { FenceTarget } from '../../../recovery/fencing/fence.ts';
import { fenceName } from '../../../recovery/fencing/policy.ts';
import { ADMISSION_POLICIES } from '../../../system/kube/resource-types.ts';
import { outcomeOf, withSecondAttempt } from '../../../system/request-outcome.ts';
import { FINISHED, linkAbort, withinDeadline } from '../../../system/runtime/deadline.ts';
import { answerWithin } from '../../optional-read.ts';
import type { StepContext } from './step.ts';

/** A source that leaves a request unanswered for this long counts as lost. */
const MAX_SILENCE = seconds(3);
const PROBE_INTERVAL = seconds(1);
/** One failed request must not cost the last writes. */
const MAX_ATTEMPTS = 3;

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
  const stop = new AbortController();
  const unlink = linkAbort(signal, stop);
  const probe = (bounded: AbortSignal) =>
    withSecondAttempt(
      () => source.cluster.get(ADMISSION_POLICIES, { name: fenceName(source.scenario) }, bounded),
      bounded,
    );
  const watch = async (): Promise<Observation> => {
    for (;;) {
      const answer = await answerWithin(clock, MAX_SILENCE, stop.signal, probe);
      if (answer.kind === 'failed')
        return { kind: 'failed', message: `${source.cluster.name} does not answer: ${answer.problem}` };
      await clock.sleep(PROBE_INTERVAL, stop.signal);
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
  try {
    return await Promise.race([attempt(), watch()]);
  } finally {
    stop.abort(FINISHED);
    unlink();
  }
}
