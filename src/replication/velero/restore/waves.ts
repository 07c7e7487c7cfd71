/**
 * Batches concurrent restore requests into waves. Velero runs one Restore at a time and each takes seconds, so units
 * that start together share a Restore, and requests that arrive in the meantime go into the next.
 */
import { type Clock, millis } from '../../../domain/base/time.ts';
import { deferred } from '../../../system/runtime/disposal.ts';

export interface Waves<Context, Answer> {
  /** @returns the result of the wave that included these keys. @throws the error of that wave */
  join(keys: readonly string[], signal: AbortSignal, context: Context): Promise<Answer>;
}

/** Units that start together arrive within this time of each other. */
const BATCH_WINDOW = millis(50);

interface Waiting<Context, Answer> extends PromiseWithResolvers<Answer> {
  readonly context: Context;
  readonly keys: readonly string[];
  readonly signal: AbortSignal;
}

/**
 * @param run restores all of these objects. Every caller in the wave receives the same result.
 * @param isSame whether callers with these contexts can share a wave
 */
export function createWaves<Context, Answer>(
  clock: Clock,
  run: (keys: readonly string[], signal: AbortSignal, context: Context) => Promise<Answer>,
  isSame: (a: Context, b: Context) => boolean = Object.is,
): Waves<Context, Answer> {
  let waiting: Waiting<Context, Answer>[] = [];
  let isRunning = false;
  const runNext = async (context: Context): Promise<void> => {
    const wave = waiting.filter((caller) => isSame(caller.context, context));
    waiting = waiting.filter((caller) => !isSame(caller.context, context));
    // One caller's abort must not cancel the wave for the others.
    const signals = wave.map(({ signal }) => signal);
    const keys = [...new Set(wave.flatMap((caller) => caller.keys))];
    try {
      const answer = await run(keys, allAborted(signals), context);
      for (const { resolve } of wave) resolve(answer);
    } catch (error) {
      for (const { reject } of wave) reject(error);
    }
  };
  const drain = async (): Promise<void> => {
    isRunning = true;
    using _ = deferred(() => (isRunning = false));
    // This sleep cannot be aborted, because the signals belong to the individual callers.
    await clock.sleep(BATCH_WINDOW, new AbortController().signal);
    while (waiting[0] !== undefined) await runNext(waiting[0].context);
  };
  return {
    join: async (keys, signal, context) => {
      signal.throwIfAborted();
      const caller = { ...Promise.withResolvers<Answer>(), context, keys, signal };
      waiting.push(caller);
      if (!isRunning) drain().catch(caller.reject);
      return caller.promise;
    },
  };
}

/** Returns a signal that aborts once all of `signals` have aborted. */
function allAborted(signals: readonly AbortSignal[]): AbortSignal {
  const [only] = signals;
  if (only !== undefined && signals.every((signal) => signal === only)) return only;
  const all = new AbortController();
  const check = (): void => {
    if (signals.every(({ aborted }) => aborted)) all.abort(only?.reason);
  };
  for (const signal of signals) signal.addEventListener('abort', check, { once: true });
  check();
  return all.signal;
}
