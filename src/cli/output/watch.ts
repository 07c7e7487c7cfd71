/**
 * Refreshes a command's output until interrupted. On a terminal it overwrites
 * the previous output line by line to avoid flicker. Otherwise
 * it prints the output again whenever it changes.
 */

import { seconds } from '../../domain/base/time.ts';
import { ifClusterIsLost } from '../../domain/executions/liveness/liveness.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { orError } from '../../system/runtime/deadline.ts';
import type { CliContext } from '../context.ts';
import { done, explainFailure, type Outcome, problem } from './outcome.ts';
import { line } from './table.ts';

const REFRESH_INTERVAL = seconds(2);

const HOME = '\u001b[H';
const CLEAR_LINE = '\u001b[K';
const CLEAR_BELOW = '\u001b[J';
/** Disables line wrapping, so that long lines do not push others off the screen. */
const OPEN = '\u001b[?7l\u001b[2J';
const CLOSE = '\u001b[?7h';

/** @returns immediately if the first result is a problem, otherwise when the user interrupts */
export async function watch(render: () => Promise<Outcome>, cli: CliContext): Promise<Outcome> {
  const { stdout, isTerminal, clock, signal } = cli;
  let outcome = await render();
  if (outcome.kind === 'problem') return outcome;
  if (isTerminal) stdout(OPEN);
  let last = '';
  try {
    while (!signal.aborted) {
      const text = textOf(outcome);
      if (isTerminal) stdout(frame(text, cli.rows()));
      else if (text !== last) stdout(last === '' ? text : `\n${text}`);
      last = text;
      await clock.sleep(REFRESH_INTERVAL, signal);
      outcome = await refresh(render, outcome, cli.name);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    if (isTerminal) stdout(CLOSE);
  }
  return done('');
}

const textOf = (outcome: Outcome): string => {
  const failure = outcome.kind === 'problem' ? `Not live: ${line(outcome.message)}\n` : '';
  const notes = (outcome.notes ?? []).map((note) => `note: ${line(note)}\n`);
  // The end of a long text does not fit on the screen.
  return [failure, outcome.text ?? '', ...notes].join('');
};

/** While the cluster is unreachable, the last output stays on screen and is marked as stale. */
async function refresh(render: () => Promise<Outcome>, before: Outcome, program: string): Promise<Outcome> {
  const outcome = await orError(render(), KubeError);
  if (!(outcome instanceof KubeError)) return outcome;
  return { ...problem(explainFailure(outcome)), text: before.text ?? '', notes: [ifClusterIsLost(program)] };
}

function frame(text: string, rows = Number.POSITIVE_INFINITY): string {
  const lines = text.trimEnd().split('\n');
  const room = Math.max(2, rows - 1);
  const seen =
    lines.length <= room ? lines : [...lines.slice(0, room - 1), `… ${lines.length - room + 1} more lines`];
  return `${HOME}${seen.map((one) => `${one}${CLEAR_LINE}\n`).join('')}${CLEAR_BELOW}`;
}
