/**
 * Runs a command that keeps a lock during a copy. A wrapper in the Pod (profiles/hold.sh) enforces the deadline, so the
 * lock is released even if this process is killed or cut off. The lock counts only if the wrapper confirms that it lasted.
 */

import { between, type Clock, formatDuration, type Millis, millis, seconds } from '../../domain/base/time.ts';
import { HOLD_SCRIPT } from '../../domain/data/databases/built-in.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { waitAtMost } from '../../system/runtime/deadline.ts';
import { describeError } from '../../system/runtime/log.ts';
import { describeExecError, type ExecTarget, problemOf } from './exec-problems.ts';

export interface HoldRequest {
  readonly command: readonly string[];
  /** How long the command may take to get its lock. */
  readonly timeout: Millis;
  /** Counted from the start of the command. */
  readonly maxDuration: Millis;
  /** How long a release may take, if `maxDuration` is too long to wait for a lost node or connection. */
  readonly releaseTimeout?: Millis;
  /** How to raise `maxDuration`. */
  readonly remedy?: string;
}

export interface Released {
  /** Undefined if the lock lasted until it was released. */
  readonly problem: string | undefined;
  /** From the start of the command to its end, which is at least as long as the lock. */
  readonly took: Millis;
  /** What the command has printed. */
  readonly lines: readonly string[];
}

export interface Hold extends Pick<Released, 'lines'> {
  /** Resolves when the command ends, which may be before its release, or is given up. Never rejects. */
  readonly ended: Promise<Released>;
  /** Idempotent, and never rejects. */
  release(): Promise<Released>;
}

/** Time for the command to end after its deadline. A client may need seconds just to start. */
const GRACE_PERIOD = seconds(30);
/** Empty lines do not count: a backup prints one each second, and its label after all of them. */
const MAX_LINES = 2000;
const [HELD, RELEASED, ENDED] = ['antipode-held', 'antipode-released', 'antipode-ended'] as const;

/** @returns the hold once the lock is taken, or why it was not. @throws the signal's reason, which also releases it */
export async function startHold(
  pod: ExecTarget,
  { command, timeout, maxDuration, releaseTimeout, remedy = 'raise the deadline' }: HoldRequest,
  { cluster, clock }: { readonly cluster: Cluster; readonly clock: Clock },
  signal: AbortSignal,
): Promise<Hold | string> {
  const since = clock.tick();
  const [locked, input] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const seen: { isHeld?: true; isReleased?: true; code?: number } = {};
  const lines: string[] = [];
  const onLine = (line: string): void => {
    if (seen.code !== undefined) return;
    if (line.trim() === HELD) {
      seen.isHeld = true;
      locked.resolve();
    } else if (line === RELEASED) seen.isReleased = true;
    else if (line.startsWith(ENDED)) {
      seen.code = Number(line.slice(ENDED.length));
      input.resolve();
    } else if (line !== '' && lines.length < MAX_LINES) lines.push(line);
  };
  const request = {
    container: pod.container,
    command: ['sh', '-c', HOLD_SCRIPT, 'antipode', String(Math.ceil(maxDuration / 1000)), ...command],
    timeout: millis(maxDuration + GRACE_PERIOD),
    input: input.promise.then(() => '\n'),
    onLine,
  };
  const ended = cluster
    .exec(pod, request, signal)
    .then(
      (result) => {
        const output = result.output.replaceAll(/antipode-(held|released|ended \d+)/g, '').trim();
        return problemOf(
          pod,
          seen.code === undefined ? result : { kind: 'exited', code: seen.code, output },
          request.timeout,
        );
      },
      (error: unknown) => (error instanceof KubeError ? describeExecError(error) : describeError(error)),
    )
    .then((problem) => ({ problem, took: millis(Math.round(between(since, clock.tick()))) }));
  await waitAtMost(clock, timeout, Promise.race([locked.promise, ended]), signal);
  if (!seen.isHeld) {
    input.resolve();
    let end: Omit<Released, 'lines'> | undefined;
    const noted = ended.then((value) => (end = value));
    // The command may still get its lock, which must not overlap with that of the next member.
    await waitAtMost(clock, seconds(10), noted, signal);
    if (end !== undefined && end.took >= maxDuration)
      return `did not get its lock in Pod ${pod.name} by the deadline of ${formatDuration(maxDuration)}: ${remedy}`;
    return (
      end?.problem ?? `did not print the line ${HELD} within ${formatDuration(timeout)} in Pod ${pod.name}`
    );
  }
  const released = ended.then(({ problem, took }) => {
    if (seen.isReleased) return { problem, took, lines };
    const early =
      took >= maxDuration
        ? `reached the deadline of ${formatDuration(maxDuration)} in Pod ${pod.name} before the copy was complete: ${remedy}${problem === undefined ? '' : `. It ${problem}`}`
        : `lost its lock before the copy was complete: ${problem ?? `it ended in Pod ${pod.name} without waiting for its standard input to close`}`;
    return { problem: early, took, lines };
  });
  const unanswered = input.promise.then(async () => {
    if (releaseTimeout === undefined) return released;
    await waitAtMost(clock, releaseTimeout, released, new AbortController().signal);
    const problem = `did not end within ${formatDuration(releaseTimeout)} of its release in Pod ${pod.name}`;
    return { problem, took: between(since, clock.tick()), lines };
  });
  const outcome = Promise.race([released, unanswered]);
  const release = (): Promise<Released> => {
    input.resolve();
    return outcome;
  };
  return { lines, ended: outcome, release };
}
