/** Runs restic as a child process of the operator, within the memory that the container has left. */

import { isUtf8 } from 'node:buffer';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseJson } from '../../api/fields.ts';
import { REPLACES_TAG } from '../../domain/data/mover/repository.ts';
import { ifAccessible } from '../../mover-pod/files.ts';
import { intactReplacement } from '../../mover-pod/replacement.ts';
import { environmentOf, flagsOf } from '../../mover-pod/restic.ts';
import { onAbort } from '../../system/runtime/deadline.ts';
import { InspectError, NoSuchPathError } from './error.ts';
import type { ReadSnapshot, SnapshotRequest } from './read-files.ts';

class NoSuchSnapshotError extends InspectError {}

export const resticReader = (environment: NodeJS.ProcessEnv): ReadSnapshot =>
  async function* ({ command, path, snapshot, overlay, connection }, signal) {
    const run = (args: readonly string[], last: Buffer) =>
      runRestic({ args, last, connection }, environment, signal);
    const read = (id: string) =>
      command === 'tree'
        ? run(['cat', 'tree'], Buffer.concat([Buffer.from(`${id}:`), path]))
        : run(['dump', id], path);
    try {
      yield* read(overlay ?? snapshot);
    } catch (error) {
      if (!(error instanceof NoSuchSnapshotError)) throw error;
      const tagged = await text(
        run(['snapshots', '--json'], Buffer.from(`--tag=${REPLACES_TAG}${snapshot}`)),
      );
      const replacement = intactReplacement(parseJson(tagged));
      if (replacement === undefined) throw error;
      yield* read(replacement);
    }
  };

interface Run extends Pick<SnapshotRequest, 'connection'> {
  readonly args: readonly string[];
  readonly last: Buffer;
}

/** The bytes that are left below the container's limit. */
const freeMemory = (): number =>
  Math.min(process.constrainedMemory() || totalmem(), totalmem()) - process.memoryUsage.rss();

const NO_SUCH_SNAPSHOT = /^Fatal: (failed to|could not) find snapshot/m;
const NO_SUCH_PATH = /(not found in snapshot|, but is a "\w+"|: not found|: not a directory)$/;

/** Node.js encodes arguments as UTF-8, so a last argument with other bytes is passed through xargs. */
function startRestic(args: readonly string[], last: Buffer, env: NodeJS.ProcessEnv) {
  const isDirect = isUtf8(last);
  const child = isDirect
    ? spawn('restic', [...args, last.toString()], { env })
    : spawn('xargs', ['-0', 'restic', ...args], { env });
  child.stdin.on('error', (error) => child.emit('error', error)).end(isDirect ? undefined : last);
  const grandchild = (): number | undefined =>
    isDirect || child.exitCode !== null || child.signalCode !== null
      ? undefined
      : Number(ifAccessible(() => readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8'))) ||
        undefined;
  const kill = (): void => {
    const pid = grandchild();
    // xargs then reaps restic and exits.
    if (pid === undefined) child.kill('SIGKILL');
    else ifAccessible(() => process.kill(pid, 'SIGKILL'));
  };
  return { child, kill, pid: () => grandchild() ?? child.pid };
}

async function* runRestic(
  { args: command, last, ...source }: Run,
  environment: NodeJS.ProcessEnv,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  // restic is stopped beyond this, because the kernel would kill the operator with it.
  const memoryBytes = freeMemory() * 0.7;
  await using folder = await mkdtempDisposable(join(tmpdir(), 'antipode-inspect-'));
  const scratch = folder.path;
  const args = [...command, '--no-lock', '--no-cache', '--quiet', ...flagsOf(source, scratch)];
  const { child, kill, pid } = startRestic(args, last, environmentOf(source, scratch, environment));
  using running = new DisposableStack();
  running.defer(kill);
  let [output, problem] = ['', ''];
  child.stderr.on('data', (data) => (output = `${output}${String(data)}`.slice(-600)));
  child.on('error', (error) => (problem ||= `restic did not run to its end: ${error.message}. ${output}`));
  const closed = new Promise((resolve) => child.once('close', resolve));
  const watchdog = setInterval(() => {
    const status = ifAccessible(() => readFileSync(`/proc/${pid()}/status`, 'utf8')) ?? '';
    if (Number(/^RssAnon:\s*(\d+)/m.exec(status)?.[1] ?? 0) * 1024 < memoryBytes) return;
    problem =
      "the repository is too large for the operator's free memory: raise its memory limit, or restore the PVC with --copy-to";
    kill();
  }, 50);
  running.use(watchdog);
  const cancel = (): void => {
    problem = 'the request was cancelled';
    kill();
  };
  running.defer(onAbort(signal, cancel));
  yield* child.stdout;
  if ((await closed) === 0) return;
  if (problem === '' && NO_SUCH_SNAPSHOT.test(output))
    throw new NoSuchSnapshotError(`restic failed: ${output.trim()}`);
  if (problem === '' && NO_SUCH_PATH.test(output.trim())) throw new NoSuchPathError(output.trim());
  throw new InspectError(problem || `restic failed: ${output.trim()}`);
}
