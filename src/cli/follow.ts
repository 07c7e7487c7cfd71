/** Follows an execution to its end, with a line for each step that ended. */
import type { StepStatus } from '../api/v1alpha1/dr-execution.ts';
import { hasEnded } from '../domain/execution/ended.ts';
import { describeStep } from '../domain/execution/step-kinds.ts';
import { spanOf } from '../domain/execution/step-span.ts';
import { elapsed, seconds } from '../domain/time.ts';
import type { Cluster } from '../kube/cluster.ts';
import { KubeError } from '../kube/errors.ts';
import { EXECUTIONS, executionOf, type ReadExecution } from './read-overview.ts';
import type { ScenarioKey } from './read-scenario.ts';
import { span } from './span.ts';
import type { Surroundings } from './surroundings.ts';
import { line } from './terminal-escape.ts';

const PAUSE = seconds(1);

export type Followed =
  | { readonly kind: 'ended'; readonly execution: ReadExecution }
  /** The user has interrupted; it goes on. */
  | { readonly kind: 'left' }
  /** Somebody has deleted it. */
  | { readonly kind: 'gone' };

/**
 * @param tell is given whole lines
 * @throws KubeError when the cluster refuses; while it does not answer, it is asked again
 */
export async function follow(
  objective: Cluster,
  key: ScenarioKey,
  { clock, signal }: Pick<Surroundings, 'clock' | 'signal'>,
  tell: (text: string) => void,
): Promise<Followed> {
  const told = new Set<string>();
  let said = '';
  const say = (text: string): void => {
    if (text !== said) tell(`${text}\n`);
    said = text;
  };
  try {
    for (;;) {
      const object = await readPatiently(objective, key, signal, say);
      if (object === undefined) return { kind: 'gone' };
      const execution = object === 'silent' ? undefined : executionOf(object);
      if (execution !== undefined) {
        const { steps = [], message } = execution.status;
        if (steps.length === 0 && message !== undefined && !hasEnded(execution)) say(line(message));
        for (const step of steps) {
          if (step.finishedAt === undefined || told.has(step.id)) continue;
          told.add(step.id);
          tell(`${stepLine(step)}\n`);
        }
        if (hasEnded(execution)) return { kind: 'ended', execution };
      }
      await clock.sleep(PAUSE, signal);
    }
  } catch (error) {
    if (signal.aborted) return { kind: 'left' };
    throw error;
  }
}

async function readPatiently(
  objective: Cluster,
  key: ScenarioKey,
  signal: AbortSignal,
  say: (text: string) => void,
) {
  try {
    return await objective.get(EXECUTIONS, key, signal);
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError) || error.retry === 'never') throw error;
    say(`No contact, it is tried again: ${line(error.message)}`);
    return 'silent';
  }
}

function stepLine(step: StepStatus): string {
  const worked = spanOf(step);
  const took = worked === undefined ? '' : ` in ${span(elapsed(worked.from, worked.to))}`;
  const why = step.phase === 'Succeeded' || step.message === undefined ? '' : `: ${line(step.message)}`;
  const word =
    { Succeeded: 'done', Failed: 'FAILED', Skipped: 'skipped' }[step.phase as string] ?? step.phase;
  return `${(step.finishedAt ?? '').slice(11, 19)}  ${line(describeStep(step))}: ${word}${took}${why}`;
}
