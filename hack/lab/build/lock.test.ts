import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { thisProcess } from '../processes/process-identity.ts';
import { withLock } from './lock.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'lock-test-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

test('runs all concurrent callers, one at a time', async () => {
  let working = 0;
  let maxConcurrent = 0;
  let done = 0;

  await Promise.all(
    Array.from({ length: 4 }, () =>
      withLock(directory, {}, async () => {
        working += 1;
        maxConcurrent = Math.max(maxConcurrent, working);
        await new Promise(setImmediate);
        working -= 1;
        done += 1;
      }),
    ),
  );

  expect({ maxConcurrent, done }).toEqual({ maxConcurrent: 1, done: 4 });
});

test('a lock whose holder is dead is taken over at once', async () => {
  // The PID exists, but with a different start time.
  writeFileSync(join(directory, '7'), JSON.stringify({ pid: process.pid, started: '1' }));
  let waited = false;

  const result = await withLock(directory, { onWait: () => (waited = true) }, async () => 'worked');

  expect({ result, waited }).toEqual({ result: 'worked', waited: false });
});

test('waits for a live holder until the caller aborts', async () => {
  writeFileSync(join(directory, '3'), JSON.stringify(thisProcess()));
  const giveUp = new AbortController();

  const waiting = withLock(
    directory,
    { signal: giveUp.signal, onWait: () => giveUp.abort() },
    async () => 'worked',
  );

  await expect(waiting).rejects.toThrow(/abort/i);
  expect(readdirSync(directory)).toEqual(['3']);
});

test('stops waiting once the holder has done the work', async () => {
  writeFileSync(join(directory, '3'), JSON.stringify(thisProcess()));

  expect(await withLock(directory, { isDone: () => true }, async () => 'went on')).toBe('went on');
});

test('the lock is released when the work throws', async () => {
  await expect(withLock(directory, {}, () => Promise.reject(new Error('no')))).rejects.toThrow('no');

  expect(await withLock(directory, {}, async () => 'worked')).toBe('worked');
});
