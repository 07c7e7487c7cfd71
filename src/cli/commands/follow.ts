/** Follows an execution until it finishes, printing a line for each finished step and for each step that is waiting. */

import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { withoutRepeatedCauses } from '../../domain/base/first-few.ts';
import { between, elapsed, type Millis, millis, seconds, toRfc3339 } from '../../domain/base/time.ts';
import { ifClusterIsLost } from '../../domain/executions/liveness/liveness.ts';
import { spanOf } from '../../domain/executions/report/critical-path.ts';
import { hasEnded } from '../../domain/records/journal/ended.ts';
import { describeStep } from '../../domain/records/journal/step-kinds.ts';
import { isQueuedMember } from '../../domain/views/region/group.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { EXECUTIONS } from '../../system/kube/resource-types.ts';
import { isRejection } from '../../system/request-outcome.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { executionOf, type ReadExecution } from '../connection/read-overview.ts';
import type { ScenarioKey } from '../connection/read-scenario.ts';
import type { CliContext } from '../context.ts';
import { span } from '../output/durations.ts';
import { line } from '../output/table.ts';
import { groupProgress } from '../region/progress.ts';

/** Polls delay the end of a command by a twentieth of its duration, within these bounds. */
const pollInterval = (followed: Millis): Millis => millis(Math.min(1000, Math.max(100, followed / 20)));
/** Most steps finish sooner, and need no line of their own. */
const WAITING_AFTER = seconds(5);
/** Progress figures change with every poll. */
const WAITING_REPEAT = seconds(15);

export type Followed =
  | { readonly kind: 'ended'; readonly execution: ReadExecution }
  /** The user interrupted the command. The execution continues. */
  | { readonly kind: 'left' }
  /** The DRExecution was deleted. */
  | { readonly kind: 'gone' };

/**
 * @param print receives complete lines
 * @throws KubeError if the request is rejected; an unreachable cluster is retried
 */
export async function follow(
  objective: Cluster,
  key: ScenarioKey,
  { clock, name, signal }: Pick<CliContext, 'clock' | 'name' | 'signal'>,
  print: (text: string) => void,
  whileWaiting?: () => Promise<void>,
): Promise<Followed> {
  const printedSteps = new Set<string>();
  const waitingLines = createWaitingLines(clock);
  const summarize = groupProgress(clock, print);
  const since = clock.tick();
  let lastLine = '';
  const printIfChanged = (text: string): void => {
    if (text !== lastLine) print(`${text}\n`);
    lastLine = text;
  };
  try {
    for (;;) {
      const object = await orError(objective.get(EXECUTIONS, key, signal), KubeError, signal);
      if (object instanceof KubeError) {
        if (isRejection(object)) throw object;
        printIfChanged(
          `Cannot reach the API server, retrying: ${line(object.message)}\n  ${ifClusterIsLost(name)}`,
        );
      }
      if (object === undefined) return { kind: 'gone' };
      const execution = object instanceof KubeError ? undefined : executionOf(object);
      if (execution !== undefined) {
        const { steps = [], message } = execution.status;
        if (steps.length === 0 && message !== undefined && !hasEnded(execution))
          printIfChanged(line(message));
        const listed = summarize(steps);
        for (const step of listed) {
          if (step.finishedAt === undefined || printedSteps.has(step.id)) continue;
          printedSteps.add(step.id);
          print(`${stepLine(step)}\n`);
          // There is still time to cancel.
          if (step.kind === 'Prepare') for (const note of step.notes ?? []) print(`warning: ${line(note)}\n`);
        }
        if (hasEnded(execution)) return { kind: 'ended', execution };
        for (const text of waitingLines(listed)) print(`${text}\n`);
        // A paused execution, or one that waits for approval of its DNS switch, has no running step.
        const isIdle = steps.length > 0 && steps.every(({ phase }) => phase !== 'Running');
        if (isIdle && message) printIfChanged(line(message));
      }
      if (!(object instanceof KubeError)) await whileWaiting?.();
      await clock.sleep(pollInterval(between(since, clock.tick())), signal);
    }
  } catch (error) {
    if (signal.aborted) return { kind: 'left' };
    throw error;
  }
}

/** Returns a function that lists the steps whose reason for waiting is new. */
function createWaitingLines(clock: CliContext['clock']): (steps: readonly StepStatus[]) => readonly string[] {
  const known = new Map<string, { readonly printAt: number; readonly message?: string }>();
  return (steps) =>
    steps.flatMap((step) => {
      if (step.phase !== 'Running' || isQueuedMember(step)) return [];
      const now = clock.tick();
      const last = known.getOrInsertComputed(step.id, () => ({ printAt: now + WAITING_AFTER }));
      const { message = 'in progress' } = step;
      if (now < last.printAt || message === last.message) return [];
      known.set(step.id, { printAt: now + WAITING_REPEAT, message });
      return [
        `${toRfc3339(clock.now()).slice(11, 19)}  ${line(describeStep(step))}: waiting: ${line(withoutRepeatedCauses(message))}`,
      ];
    });
}

function stepLine(step: StepStatus): string {
  const stepSpan = spanOf(step);
  const took = stepSpan === undefined ? '' : ` in ${span(elapsed(stepSpan.from, stepSpan.to))}`;
  const why = step.phase === 'Succeeded' || step.message === undefined ? '' : `: ${line(step.message)}`;
  const word =
    { Succeeded: 'done', Failed: 'FAILED', Skipped: 'skipped' }[step.phase as string] ?? step.phase;
  return `${(step.finishedAt ?? '').slice(11, 19)}  ${line(describeStep(step))}: ${word}${took}${why}`;
}
