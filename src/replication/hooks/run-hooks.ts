/**
 * Runs the user's hook commands, around a capture or after a restore, in every matching running Pod and reports the
 * outcome of each hook. The effects of a hook that fails partway are not undone.
 */
import type { HookSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { counted, firstLines } from '../../domain/base/first-few.ts';
import { type Millis, millis, parseDuration, seconds } from '../../domain/base/time.ts';
import { unfreezeTimeoutOf } from '../../domain/graph/kubevirt/freeze.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { VMI_ACTIONS } from '../../system/kube/resource-types.ts';
import { isRejection } from '../../system/request-outcome.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { describeExecError, problemOf } from './exec-problems.ts';
import { type HookExecTarget, MAX_LISTED_HOOK_PODS, podsFor } from './pods.ts';

export type When = HookSpec['when'];

/** The outcome of one hook. `message` starts with the hook's name. */
export type HookOutcome =
  | { readonly kind: 'succeeded'; readonly message: string }
  /** It failed, but its `onFailure` is Continue. */
  | { readonly kind: 'warning'; readonly message: string; readonly again: boolean }
  /** `again`: a retry may succeed, because the command did not get to run in every Pod. */
  | { readonly kind: 'failed'; readonly message: string; readonly again: boolean };

/** Results kept across retries, so that a command that has finished, successfully or not, never runs twice. */
export interface HookProgress {
  readonly hooks: Map<string, HookOutcome>;
  /** By hook and Pod. */
  readonly pods: Map<string, PodResult>;
}

export const noProgress = (): HookProgress => ({ hooks: new Map(), pods: new Map() });

export interface HookOptions {
  /** Results of earlier attempts. This attempt adds its own, even if it throws. Default: none. */
  readonly progress?: HookProgress;
  /** Caps the timeout of each command. */
  readonly maxCommandTimeout?: Millis | undefined;
  /** Starts a hook that has `hold`, and returns why it got no lock, if so. */
  readonly hold?: (pod: HookExecTarget, hook: HookSpec, timeout: Millis) => Promise<string | undefined>;
}

/** The number of Pods a hook runs in at once. They should all be frozen at about the same moment. */
const CONCURRENCY = 8;

/**
 * Runs the hooks for `when` in order and stops at the first failure. AfterCapture hooks all run regardless, because
 * each has something to undo.
 * @param hooks with the namespaces that `cluster` uses
 * @throws the signal's reason; API errors become outcomes
 */
export async function runHooks(
  when: When,
  hooks: readonly HookSpec[],
  cluster: Cluster,
  signal: AbortSignal,
  { progress = noProgress(), ...options }: HookOptions = {},
): Promise<readonly HookOutcome[]> {
  const outcomes: HookOutcome[] = [];
  for (const hook of hooks) {
    if (hook.when !== when) continue;
    signal.throwIfAborted();
    const known = progress.hooks.get(keyOf(hook));
    const outcome = known ?? (await runHook(hook, cluster, { ...options, progress }, signal));
    if (!isRetryableOutcome(outcome)) progress.hooks.set(keyOf(hook), outcome);
    outcomes.push(outcome);
    if (outcome.kind === 'failed' && when !== 'AfterCapture') break;
  }
  return outcomes;
}

export const isRetryableOutcome = (outcome: HookOutcome): boolean =>
  outcome.kind !== 'succeeded' && outcome.again;

/** The key includes the selector, because one hook may run for several Pod templates with different labels. */
const keyOf = ({ name, podSelector }: HookSpec): string => JSON.stringify([name, podSelector]);

async function runHook(
  hook: HookSpec,
  cluster: Cluster,
  { progress, maxCommandTimeout, hold }: HookOptions & { readonly progress: HookProgress },
  signal: AbortSignal,
): Promise<HookOutcome> {
  const timeout = millis(
    Math.min(parseDuration(hook.timeout) ?? seconds(30), maxCommandTimeout ?? Number.POSITIVE_INFINITY),
  );
  let results: readonly PodResult[];
  try {
    const selection = await podsFor(hook, cluster, signal);
    if ('problem' in selection && selection.isIdle && hook.freezeGuest !== undefined)
      return withoutGuests(hook, selection.problem);
    if ('problem' in selection) return failed(hook, selection.problem, selection.again);
    results = await inParallel(selection.pods, CONCURRENCY, async (pod) => {
      if (hook.hold !== undefined && hold !== undefined)
        return { problem: await hold(pod, hook, timeout), again: false, isTerminating: false };
      const key = `${keyOf(hook)} ${pod.uid}`;
      const result = progress.pods.get(key) ?? (await runIn(pod, hook, timeout, cluster, signal));
      if (!result.again) progress.pods.set(key, result);
      return result;
    });
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof KubeError)) throw error;
    return failed(hook, error.message, !isRejection(error));
  }
  return summarise(hook, results);
}

/** A stopped VM has nothing to freeze, so it must not fail the capture. The warning reveals a wrong selector. */
const withoutGuests = ({ name, when }: HookSpec, problem: string): HookOutcome =>
  when === 'BeforeCapture'
    ? { kind: 'warning', message: `hook ${name}: no guest was frozen, because ${problem}`, again: false }
    : { kind: 'succeeded', message: `hook ${name}: no guest is running` };

function summarise(hook: HookSpec, results: readonly PodResult[]): HookOutcome {
  const hasLivePod = results.some(({ isTerminating }) => !isTerminating);
  // A failure in a terminating Pod counts only if it is retryable or there is no other Pod.
  const problems = results.filter(
    ({ problem, again, isTerminating }) => problem !== undefined && (again || !isTerminating || !hasLivePod),
  );
  if (problems.length === 0)
    return { kind: 'succeeded', message: `hook ${hook.name}: done in ${counted(results.length, 'Pod')}` };
  const messages = problems.flatMap(({ problem }) => problem ?? []);
  // An AfterCapture hook is retried if that may help in any Pod, whatever happened in the others.
  const again = hook.when === 'AfterCapture' ? problems.some(isRetryable) : problems.every(isRetryable);
  return failed(hook, firstLines(messages, MAX_LISTED_HOOK_PODS).join('; '), again);
}

const isRetryable = ({ again }: PodResult): boolean => again;

export function failed({ name, onFailure }: HookSpec, problem: string, again: boolean): HookOutcome {
  const message = `hook ${name}: ${problem}`;
  return { kind: onFailure === 'Continue' ? 'warning' : 'failed', message, again };
}

interface PodResult {
  /** Undefined if the command succeeded. */
  readonly problem: string | undefined;
  readonly again: boolean;
  readonly isTerminating: boolean;
}

async function runIn(
  pod: HookExecTarget,
  hook: HookSpec,
  timeout: Millis,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<PodResult> {
  const { namespace, name, container, isTerminating } = pod;
  const { command } = hook;
  if (command === undefined)
    return { ...(await freezeOrUnfreeze(pod, hook, timeout, cluster, signal)), isTerminating };
  try {
    const request = { container, command, timeout, isRelease: hook.when === 'AfterCapture' };
    const result = await cluster.exec({ namespace, name }, request, signal);
    return { problem: problemOf(pod, result, timeout), again: false, isTerminating };
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof KubeError)) throw error;
    // A Pod that has disappeared since it was listed may have a replacement.
    const again = !isRejection(error) || error.code === 'NotFound';
    return { problem: describeExecError(error), again, isTerminating };
  }
}

const DONE: Omit<PodResult, 'isTerminating'> = { problem: undefined, again: false };

/**
 * Freezes and unfreezes the file systems of a KubeVirt guest, through the launcher Pod's VirtualMachineInstance.
 * Freezes the guest for a BeforeCapture hook, and unfreezes it otherwise. Both are idempotent.
 */
async function freezeOrUnfreeze(
  { namespace, name: pod, instance: name }: HookExecTarget,
  hook: HookSpec,
  timeout: Millis,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<Omit<PodResult, 'isTerminating'>> {
  const isFreeze = hook.when === 'BeforeCapture';
  if (name === undefined) {
    const problem = `Pod ${pod} does not run a virtual machine: change podSelector to match only launcher Pods`;
    return isFreeze ? { problem, again: false } : DONE;
  }
  const subresource = isFreeze ? 'freeze' : 'unfreeze';
  // KubeVirt reads a Go duration, which has no days.
  const body = isFreeze ? { unfreezeTimeout: `${Math.ceil(unfreezeTimeoutOf(hook) / 1000)}s` } : {};
  try {
    await cluster.putSubresource(
      VMI_ACTIONS,
      { namespace, name },
      { subresource, body, timeout, isRelease: !isFreeze },
      signal,
    );
    return DONE;
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof KubeError)) throw error;
    // An instance that is gone or no longer running is not frozen.
    if (!isFreeze && (error.code === 'NotFound' || error.code === 'Conflict')) return DONE;
    const remedy =
      error.denial === 'rbac'
        ? `Set hooks.enabled=true in the chart's release in ${cluster.name}`
        : 'Check that the QEMU guest agent runs in it';
    const problem = `could not ${subresource} the guest of ${name}: ${error.message}. ${remedy}`;
    return { problem, again: !isRejection(error) };
  }
}
