/**
 * Lists and reads files of a mover's snapshot with restic, beside the operator. That needs no region, and no user gets
 * the credentials of the store. restic reads only the index, the folders on the path, and the file.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { parseJson } from '../api/fields.ts';
import { fileEntry } from '../domain/mover/file-list.ts';
import type { Connection } from '../domain/mover/task.ts';
import { ifAccessible } from '../mover/files.ts';
import { environmentOf, flagsOf } from '../mover/restic.ts';
import { InspectError } from './error.ts';

export interface ChildProcesses {
  readonly environment: NodeJS.ProcessEnv;
  /** The bytes that are left below the container's limit. */
  readonly freeMemory: () => number;
}

export interface FileSource {
  readonly connection: Connection;
  readonly snapshot: string;
  readonly environment: NodeJS.ProcessEnv;
  /** restic is stopped beyond this, because the kernel would kill the operator with it. */
  readonly memoryBytes: number;
}

const cleaned = (path: string): string => posix.resolve('/', path);

/** A folder is read as a tar archive. @throws InspectError */
export const readFile = (source: FileSource, path: string, signal: AbortSignal): AsyncIterable<Uint8Array> =>
  runRestic('dump', cleaned(path), source, signal);

/** @throws InspectError */
export async function* listFolder(
  source: FileSource,
  path: string,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const folder = cleaned(path);
  let isFound = folder === '/';
  for await (const line of createInterface({
    input: Readable.from(runRestic('ls', folder, source, signal)),
  })) {
    const { data: entry } = fileEntry.safeParse(parseJson(line));
    if (entry === undefined) continue;
    isFound = true;
    if (entry.path !== folder || entry.type !== 'dir') yield Buffer.from(`${JSON.stringify(entry)}\n`);
  }
  if (!isFound)
    throw new InspectError(
      `${folder} is not in this recovery point. Paths start at the top of the volume, not at its mount point`,
    );
}

async function* runRestic(
  command: 'ls' | 'dump',
  path: string,
  source: FileSource,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const scratch = await mkdtemp(join(tmpdir(), 'antipode-inspect-'));
  const args = [
    command,
    '--no-lock',
    '--no-cache',
    '--quiet',
    ...(command === 'ls' ? ['--json'] : []),
    ...flagsOf(source, scratch),
    source.snapshot,
    path,
  ];
  const child = spawn('restic', args, {
    env: environmentOf(source, scratch, source.environment),
    stdio: ['ignore', 'pipe', 'pipe'],
    signal,
    killSignal: 'SIGKILL',
  });
  let [output, problem] = ['', ''];
  child.stderr.on('data', (data) => (output = `${output}${String(data)}`.slice(-600)));
  child.on('error', (error) => (problem ||= `restic did not run to its end: ${error.message}. ${output}`));
  const closed = new Promise((resolve) => child.once('close', resolve));
  const watchdog = setInterval(() => {
    const status = ifAccessible(() => readFileSync(`/proc/${child.pid}/status`, 'utf8')) ?? '';
    if (Number(/^RssAnon:\s*(\d+)/m.exec(status)?.[1] ?? 0) * 1024 < source.memoryBytes) return;
    problem =
      "the repository is too large for the operator's free memory: raise its memory limit, or restore the PVC with --copy-to";
    child.kill('SIGKILL');
  }, 50);
  try {
    yield* child.stdout;
    if ((await closed) !== 0) throw new InspectError(problem || `restic failed: ${output.trim()}`);
  } finally {
    clearInterval(watchdog);
    child.kill('SIGKILL');
    await rm(scratch, { recursive: true, force: true });
  }
}
