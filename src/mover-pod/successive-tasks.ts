/** Runs the tasks of a waiting mover, each as if it had a new Pod. domain/data/mover/waiting.ts has the protocol. */
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { numberAt, textAt } from '../api/fields.ts';
import { failure, type MoverResult, PATHS, volumeMountOf } from '../domain/data/mover/task.ts';
import { type LastResult, type NumberedTask, serveTasks, TICK } from '../domain/data/mover/waiting.ts';
import { checkDisk } from './disk-check.ts';
import { ifAccessible } from './files.ts';
import type { MoverContext } from './restic.ts';
import { runTask } from './run-task.ts';

/** Below the Pod's request of 64 MiB. Node.js has had time to shrink its heap after these ticks without a task. */
const IDLE_MEMORY = { kibibytes: 56 * 1024, afterTicks: 4 };

const aboutProcess = (file: string): string =>
  ifAccessible(() => readFileSync(`/proc/self/${file}`, 'utf8')) ?? '';
const ownKibibytes = (): number => Number(/^RssAnon:\s*(\d+)/m.exec(aboutProcess('status'))?.[1] ?? 0);

/** A mount follows a folder that is renamed or deleted on the node, and is then no longer the volume. */
const mountedFolders = (directory: string): string =>
  aboutProcess('mountinfo')
    .split('\n')
    .map((line) => line.split(' ').slice(3, 5))
    .filter(([, target]) => target?.startsWith(join(directory, PATHS.volume)))
    .join();

export function runSuccessiveTasks(
  taskFile: unknown,
  context: MoverContext,
  { stdin, stdout }: Pick<NodeJS.Process, 'stdin' | 'stdout'>,
): Promise<LastResult> {
  const print = (line: string): void => void stdout.write(`${line}\n`);
  const folders = mountedFolders(context.directory);
  let [running, idleTicks] = [0, 0];
  return new Promise((resolve) => {
    const server = serveTasks(taskFile, {
      print,
      run: (task, onResult) => {
        [running, idleTicks] = [running + 1, 0];
        const onProgress = (progress: object): void =>
          print(JSON.stringify({ ...progress, taskId: task.taskId }));
        void runAndClear(task, { ...context, onProgress })
          .catch((error: unknown) => failure('ResticFailed', String(error)))
          .finally(() => (running -= 1))
          .then(onResult);
      },
      exit: (last) => {
        clearInterval(ticker);
        stdin.destroy();
        resolve(last);
      },
    });
    const ticker = setInterval(() => {
      if (running === 0) idleTicks += 1;
      if (idleTicks >= IDLE_MEMORY.afterTicks && ownKibibytes() > IDLE_MEMORY.kibibytes) server.finish();
      server.onTick();
    }, TICK);
    createInterface({ input: stdin })
      .on('line', (line) =>
        mountedFolders(context.directory) === folders ? server.onLine(line) : server.finish(),
      )
      .on('close', server.finish);
    context.signal.addEventListener('abort', server.finish);
  });
}

/**
 * A cache hides damage in the bucket, so each side keeps only what the other reads for every recovery point: copies
 * still read the whole index, and refreshes the new snapshot. Neither keeps any packs.
 */
async function runAndClear(task: NumberedTask, context: MoverContext): Promise<MoverResult> {
  const volume = volumeMountOf(numberAt(task, 'volumeIndex'));
  const scratch = join(PATHS.scratch, volume);
  mkdirSync(join(context.directory, scratch), { recursive: true });
  const isCopy = textAt(task, 'operation', 'kind')?.startsWith('Backup') === true;
  // With a fingerprint, a fill may only walk the volume.
  if (!isCopy && textAt(task, 'operation', 'fingerprint')) checkDisk(join(context.directory, volume));
  const result = await runTask(context, task, { volume, scratch });
  removeExcept(join(context.directory, scratch), ['cache', '*', isCopy ? 'snapshots' : 'index']);
  return result;
}

function removeExcept(folder: string, [kept, ...below]: readonly string[]): void {
  if (kept === undefined) return;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory() && (kept === '*' || kept === entry.name)) removeExcept(path, below);
    else rmSync(path, { recursive: true, force: true });
  }
}
