/**
 * How a waiting mover gets its tasks: as lines of JSON, through one connection to its standard input and output. That
 * connection is never renewed. Without it the mover finishes its tasks and ends as any other does, with the last
 * result as its termination message. So only one process can ever give it work. Pure.
 */
import { z } from 'zod';
import { parseJson } from '../../../api/fields.ts';
import { seconds } from '../../base/time.ts';
import { failure, type MoverResult, moverProgress, moverResult } from './task.ts';

/** The task file of a Pod that starts without a task. Earlier images reject it. */
export const NO_TASK = { waits: true } as const;
/** Each side sends this line to show that it is there. */
export const HEARTBEAT = '{}';
export const HEARTBEAT_INTERVAL = seconds(10);

/** A mover counts ticks instead of time, so that a blocked event loop does not look like a silent operator. */
export const TICK = seconds(5);
const SILENT_TICKS = { beforeContact: 2, afterContact: 6 };

/** The rest is parsed when it runs, so that an unknown task gets an answer. */
const numberedTask = z.looseObject({ taskId: z.number() });
export type NumberedTask = z.infer<typeof numberedTask>;

export const moverAnswer = z.union([
  z.object({ taskId: z.number(), result: moverResult }),
  moverProgress.extend({ taskId: z.number() }),
]);

export const asksToWait = (taskFile: unknown): boolean =>
  z.union([numberedTask, z.object({ waits: z.literal(true) })]).safeParse(taskFile).success;

export type LastResult = MoverResult & { readonly taskId?: number };

export interface MoverHost {
  run(task: NumberedTask, onResult: (result: MoverResult) => void): void;
  print(line: string): void;
  exit(last: LastResult): void;
}

export interface TaskServer {
  readonly onLine: (line: string) => void;
  readonly onTick: () => void;
  /** Takes no more tasks, and exits when the running ones have ended. */
  readonly finish: () => void;
}

/** The mover's side. */
export function serveTasks(taskFile: unknown, host: MoverHost): TaskServer {
  let last: LastResult = failure('Interrupted', 'the Pod got no task');
  let [running, silentTicks, hasContact, isFinishing] = [0, 0, false, false];
  let lastAnswer: string | undefined;
  const finish = (): void => {
    if (isFinishing) return;
    isFinishing = true;
    if (running === 0) host.exit(last);
  };
  const start = (input: unknown): void => {
    const { data: task } = numberedTask.safeParse(input);
    if (task === undefined) return;
    running += 1;
    host.run(task, (result) => {
      running -= 1;
      last = { ...result, taskId: task.taskId };
      lastAnswer = JSON.stringify({ taskId: task.taskId, result });
      host.print(lastAnswer);
      // The cause may be in this Pod's mounts or cache.
      isFinishing ||= result.kind === 'Failed';
      if (isFinishing && running === 0) host.exit(last);
    });
  };
  start(taskFile);
  return {
    finish,
    onLine: (line) => {
      if (isFinishing) return;
      start(parseJson(line));
      // The first task may have ended before the operator was listening.
      if (!hasContact) host.print(lastAnswer ?? HEARTBEAT);
      // During a task, the last line of the log is its progress.
      else if (running === 0) host.print(HEARTBEAT);
      [hasContact, silentTicks] = [true, 0];
    },
    onTick: () => {
      silentTicks += 1;
      if (silentTicks >= SILENT_TICKS[hasContact ? 'afterContact' : 'beforeContact']) finish();
    },
  };
}
