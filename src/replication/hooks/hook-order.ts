/**
 * Runs hooks before and after the part of a capture that copies data. AfterCapture hooks, such as thawing a file
 * system, always run: even if a BeforeCapture hook failed, the copy failed, or the operator is stopping. They are
 * also retried for a while, because an application that stays frozen is down until the next capture.
 */

import { type HookSpec, isRestoreHook } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import {
  between,
  type Clock,
  type Millis,
  millis,
  minutes,
  parseDuration,
  seconds,
} from '../../domain/base/time.ts';
import { expiredFreezes, withUnfreezeHooks } from '../../domain/graph/kubevirt/freeze.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { DeadlineExceededError, orError, withDeadline } from '../../system/runtime/deadline.ts';
import { describeError, type Log } from '../../system/runtime/log.ts';
import { startHold } from './hold.ts';
import {
  failed,
  type HookOptions,
  type HookOutcome,
  isRetryableOutcome,
  noProgress,
  runHooks,
} from './run-hooks.ts';

export type HookedResult<T> =
  | { readonly kind: 'done'; readonly value: T; readonly warnings: readonly string[] }
  /** No recovery point may be published. If the work itself failed too, its error is the first message. */
  | { readonly kind: 'failed'; readonly messages: readonly string[] };

export interface CaptureHookDeps {
  readonly clock: Clock;
  readonly log: Log;
}

/** How long AfterCapture hooks are retried while their errors may be transient. */
const RETRY_TIMEOUT = minutes(1);
const INITIAL_BACKOFF = millis(500);
const MAX_BACKOFF = seconds(5);
/** Time for the AfterCapture hooks when the operator is stopping or has lost leadership. */
const SHUTDOWN_GRACE_PERIOD = seconds(10);
/** Timeout for each command during that grace period. */
const SHUTDOWN_COMMAND_TIMEOUT = seconds(5);

/**
 * @param work runs between the hooks, e.g. taking the snapshots
 * @throws what `work` throws, unless an AfterCapture hook failed too; the signal's reason
 */
export async function withCaptureHooks<T>(
  hooks: readonly HookSpec[],
  source: Cluster,
  deps: CaptureHookDeps,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<HookedResult<T>> {
  if (!hasCaptureHooks(hooks)) return { kind: 'done', value: await work(), warnings: [] };
  let before: readonly HookOutcome[] = [];
  let workResult: PromiseSettledResult<T> | undefined;
  const since = deps.clock.tick();
  const { hold, releaseAll } = heldHooks(source, deps.clock, signal);
  try {
    before = await runHooks('BeforeCapture', hooks, source, signal, { hold });
    if (failuresIn(before).length === 0) workResult = { status: 'fulfilled', value: await work() };
  } catch (error) {
    workResult = { status: 'rejected', reason: error };
  }
  const expired =
    workResult?.status === 'fulfilled' ? expiredFreezes(hooks, between(since, deps.clock.tick())) : [];
  before = [
    ...before,
    ...(await releaseAll()),
    ...expired.map(({ hook, problem }) => failed(hook, problem, false)),
  ];
  const after = await runAfterCapture(withUnfreezeHooks(hooks), source, deps.clock, signal);
  const failures = [...failuresIn(before), ...failuresIn(after)];
  if (signal.aborted && failures.length > 0)
    deps.log.warn({ cluster: source.name, failures }, 'hooks failed during a cancelled capture');
  if (workResult?.status === 'rejected') {
    signal.throwIfAborted();
    if (failures.length === 0) throw workResult.reason;
    return { kind: 'failed', messages: [describeError(workResult.reason), ...failures] };
  }
  if (workResult === undefined || failures.length > 0) return { kind: 'failed', messages: failures };
  return { kind: 'done', value: workResult.value, warnings: warningsIn([...before, ...after]) };
}

/** Keeps the held hooks of one capture. `releaseAll` returns a failure for each lock that did not last. */
function heldHooks(cluster: Cluster, clock: Clock, signal: AbortSignal) {
  const releases: (() => Promise<readonly HookOutcome[]>)[] = [];
  const hold: NonNullable<HookOptions['hold']> = async (pod, hook, timeout) => {
    const maxDuration = parseDuration(hook.hold?.maxDuration ?? '') ?? minutes(1);
    const request = { command: hook.command ?? [], timeout, maxDuration };
    const started = await startHold(pod, request, { cluster, clock }, signal);
    if (typeof started === 'string') return started;
    releases.push(async () => {
      const { problem } = await started.release();
      return problem === undefined ? [] : [failed(hook, problem, false)];
    });
    return undefined;
  };
  return { hold, releaseAll: async () => (await Promise.all(releases.map((release) => release()))).flat() };
}

/** Whether there are any BeforeCapture or AfterCapture hooks. */
export const hasCaptureHooks = (hooks: readonly HookSpec[]): boolean =>
  hooks.some((hook) => !isRestoreHook(hook));

async function runAfterCapture(
  hooks: readonly HookSpec[],
  source: Cluster,
  clock: Clock,
  signal: AbortSignal,
): Promise<readonly HookOutcome[]> {
  const progress = noProgress();
  /** Retries the hooks until no failure is retryable or time runs out. @throws the signal's reason */
  const retry = async (retryFor: Millis, until: AbortSignal, maxCommandTimeout?: Millis) => {
    const since = clock.tick();
    for (let backoff: Millis = INITIAL_BACKOFF; ; backoff = millis(Math.min(backoff * 2, MAX_BACKOFF))) {
      const outcomes = await runHooks('AfterCapture', hooks, source, until, { progress, maxCommandTimeout });
      const isLate = between(since, clock.tick()) + backoff > retryFor;
      if (isLate || !outcomes.some(isRetryableOutcome)) return outcomes;
      await clock.sleep(backoff, until);
    }
  };
  try {
    return await retry(RETRY_TIMEOUT, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  // The capture's signal is already aborted, so this attempt needs its own.
  const attempt = withDeadline(clock, SHUTDOWN_GRACE_PERIOD, new AbortController().signal, (bounded) =>
    retry(SHUTDOWN_GRACE_PERIOD, bounded, SHUTDOWN_COMMAND_TIMEOUT),
  );
  const result = await orError(attempt, DeadlineExceededError);
  if (!(result instanceof DeadlineExceededError)) return result;
  return [{ kind: 'failed', message: `AfterCapture hooks: ${result.message}`, again: true }];
}

const failuresIn = (outcomes: readonly HookOutcome[]): readonly string[] =>
  outcomes.flatMap(({ kind, message }) => (kind === 'failed' ? [message] : []));
const warningsIn = (outcomes: readonly HookOutcome[]): readonly string[] =>
  outcomes.flatMap(({ kind, message }) => (kind === 'warning' ? [message] : []));
