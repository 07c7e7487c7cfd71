/** Runs restic as a child process of the operator, within the memory that the container has left. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { ifAccessible } from '../mover/files.ts';
import { environmentOf, flagsOf } from '../mover/restic.ts';
import { InspectError } from './error.ts';
import type { ReadSnapshot, SnapshotRequest } from './read-files.ts';

export const resticReader =
  (environment: NodeJS.ProcessEnv): ReadSnapshot =>
  (request, signal) =>
    runRestic(request, environment, signal);

/** The bytes that are left below the container's limit. */
const freeMemory = (): number =>
  Math.min(process.constrainedMemory() || totalmem(), totalmem()) - process.memoryUsage.rss();

async function* runRestic(
  { command, path, ...source }: SnapshotRequest,
  environment: NodeJS.ProcessEnv,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  // restic is stopped beyond this, because the kernel would kill the operator with it.
  const memoryBytes = freeMemory() * 0.7;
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
    env: environmentOf(source, scratch, environment),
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
    if (Number(/^RssAnon:\s*(\d+)/m.exec(status)?.[1] ?? 0) * 1024 < memoryBytes) return;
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
