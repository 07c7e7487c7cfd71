/** The entry point of a mover Pod. Progress goes to the log, and the result to the termination message. */
import { writeFileSync } from 'node:fs';
import { failure, type MoverResult, PATHS } from '../domain/data/mover/task.ts';
import { asksToWait } from '../domain/data/mover/waiting.ts';
import { systemClock } from '../system/clock.ts';
import type { MoverContext } from './restic.ts';
import { readTaskFile, runTask } from './run-task.ts';
import { runSuccessiveTasks } from './successive-tasks.ts';

const stop = new AbortController();
process.once('SIGTERM', () => stop.abort());

async function run(context: MoverContext): Promise<MoverResult> {
  const task = readTaskFile(context);
  return asksToWait(task) ? runSuccessiveTasks(task, context, process) : runTask(context, task);
}

const result = await run({
  directory: process.cwd(),
  environment: process.env,
  clock: systemClock,
  onProgress: (progress) => process.stdout.write(`${JSON.stringify(progress)}\n`),
  onWarning: (message) => process.stderr.write(`${message}\n`),
  signal: stop.signal,
}).catch((error: unknown) => failure('ResticFailed', String(error)));

writeFileSync(PATHS.result, JSON.stringify(result));
process.stderr.write(`${JSON.stringify(result)}\n`);
process.exitCode = result.kind === 'Failed' ? 1 : 0;
