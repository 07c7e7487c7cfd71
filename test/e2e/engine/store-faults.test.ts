/**
 * Tests a store directory that is really full, and one that really becomes read-only. The directory is a small tmpfs in
 * a private mount namespace, so nothing stays mounted however the test ends. Requires root or unprivileged user
 * namespaces, and fails instead of skipping without them.
 */
import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'antipode-full-'));
});
afterEach(() => rm(directory, { recursive: true, force: true }));

interface Outcome {
  readonly code: string;
  readonly message: string;
  readonly points: readonly string[];
  readonly left: readonly string[];
}

/** @param meanwhile a shell command to run after the first point is published and before the second is attempted */
async function run(meanwhile: string): Promise<Outcome> {
  const script = join(import.meta.dirname, 'broken-store.ts');
  const child = `${process.execPath} ${script} ${directory}`;
  const shell = [
    `mount -t tmpfs -o size=128k tmpfs ${directory}`,
    // When the child prints "published", the shell runs the command and replies "go".
    `mkfifo ${directory}.in`,
    `exec 3<>${directory}.in`,
    `${child} <&3 | while read -r line; do case "$line" in published) ${meanwhile}; echo go >&3;; *) echo "$line";; esac; done`,
  ].join(' && ');
  const namespaceFlags = process.getuid?.() === 0 ? ['-m'] : ['-Urm'];
  const started = spawn('unshare', [...namespaceFlags, 'sh', '-c', shell], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  let problems = '';
  started.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  started.stderr.on('data', (chunk: Buffer) => (problems += chunk.toString()));
  await new Promise((resolve, reject) => started.on('close', resolve).on('error', reject));
  await rm(`${directory}.in`, { force: true });
  if (output === '') throw new Error(`no result: ${problems}`);
  return JSON.parse(output) as Outcome;
}

test('a full directory fails the capture with a remedy, keeps the previous point and leaves no partial files', async () => {
  const outcome = await run('true');
  expect(outcome).toMatchObject({ code: 'StoreFull', points: ['dr-shop-1'], left: [] });
  expect(outcome.message).toContain(directory);
  expect(outcome.message).toContain('spec.replication.keep');
});

test('a directory that becomes read-only fails the capture with a remedy, and the previous point still opens', async () => {
  const outcome = await run(`mount -o remount,ro ${directory}`);
  expect(outcome).toMatchObject({ code: 'StoreReadOnly', points: ['dr-shop-1'], left: [] });
  expect(outcome.message).toContain('mount its volume writable');
});
