/** Reads a directory in the container of another operator Pod. Its image has no shell and no tar, but it has Node.js. */
import { createHash } from 'node:crypto';
import { type Clock, minutes, seconds } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { pollUntil } from '../../system/runtime/poll.ts';
import { type ByteRange, isSegment, type Store } from '../../system/store/store.ts';

export interface Directory extends Pick<Store, 'location' | 'getRange'> {
  readonly keys: (signal: AbortSignal) => Promise<readonly string[]>;
}

/** Prints a listing or a range as lines of base64, and then its SHA-256, because exec can drop the end of an output. */
const PROGRAM = `
const fs = require('node:fs'), { join, relative } = require('node:path');
const [root, key, offset, length] = process.argv.slice(1);
const orMissing = (read) => {
  try { return read(); } catch (error) { if (error.code !== 'ENOENT') throw error; }
};
const walk = (folder) => (orMissing(() => fs.readdirSync(folder, { withFileTypes: true })) ?? []).flatMap((entry) => {
  const path = join(folder, entry.name);
  return entry.isDirectory() ? walk(path) : entry.isFile() ? [relative(root, path)] : [];
});
const range = () => {
  const part = Buffer.alloc(Number(length));
  return part.subarray(0, fs.readSync(fs.openSync(join(root, key)), part, 0, part.length, Number(offset)));
};
const bytes = key === undefined ? Buffer.from(walk(root).join('\\n')) : orMissing(range);
console.log(bytes === undefined ? 'missing' : [
  ...(bytes.toString('base64').match(/.{1,1000}/g) ?? []),
  require('node:crypto').createHash('sha256').update(bytes).digest('hex'),
].join('\\n'));
`;

/** The container restarts when it loses its Lease. */
const RESTART_TIMEOUT = minutes(1);

export class UnreadablePodError extends Error {
  override readonly name = 'UnreadablePodError';
}

/** Every method throws UnreadablePodError. */
export function podDirectory(
  pod: { readonly namespace: string; readonly name: string },
  root: string,
  { objective, clock }: { readonly objective: Pick<Cluster, 'exec'>; readonly clock: Clock },
): Directory {
  const location = `${root} of Pod ${pod.name}`;
  const attempt = async (args: readonly string[], signal: AbortSignal) => {
    const lines: string[] = [];
    const request = {
      container: 'operator',
      command: ['/usr/local/bin/node', '--input-type=commonjs', '-e', PROGRAM, root, ...args],
      timeout: minutes(1),
      onLine: (line: string) => lines.push(line),
    };
    const result = await objective.exec(pod, request, signal);
    if (result.kind === 'not-started') return result.message;
    if (result.kind === 'timed-out') return 'the command timed out';
    if (result.code !== 0) return `the command exited with ${result.code}: ${result.output}`;
    const last = lines.pop();
    if (last === 'missing') return { bytes: undefined };
    const bytes = Buffer.from(lines.join(''), 'base64');
    return createHash('sha256').update(bytes).digest('hex') === last ? { bytes } : 'the output is incomplete';
  };
  const read = (args: readonly string[], signal: AbortSignal) =>
    pollUntil({ clock, interval: seconds(2) }, signal, async (elapsed) => {
      const answer = await orError(attempt(args, signal), KubeError);
      const result = answer instanceof KubeError ? answer.message : answer;
      if (typeof result !== 'string') return result;
      if (elapsed < RESTART_TIMEOUT) return undefined;
      throw new UnreadablePodError(
        `${location} cannot be read: ${result}. If that Pod cannot run any more, give up its recovery points with: kubectl -n ${pod.namespace} delete pod ${pod.name}`,
      );
    });
  return {
    location,
    keys: async (signal) =>
      String((await read([], signal)).bytes ?? '')
        .split('\n')
        .filter((key) => key.split('/').every(isSegment)),
    getRange: async (key: string, { offset, length }: ByteRange, signal: AbortSignal) =>
      (await read([key, `${offset}`, `${length}`], signal)).bytes,
  };
}
