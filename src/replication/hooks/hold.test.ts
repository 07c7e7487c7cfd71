import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { localShell } from '../../../test/support/hooks/local-shell.ts';
import { hooks, never, pod, region } from '../../../test/support/hooks/region.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { millis, minutes } from '../../domain/base/time.ts';
import { areQuiesced, preparingHook } from '../../domain/data/volumes/pvc-users.ts';
import { systemClock } from '../../system/clock.ts';
import { startHold } from './hold.ts';
import { withCaptureHooks } from './hook-order.ts';

const folder = mkdtempSync(join(tmpdir(), 'antipode-hold-'));
const LOCK = join(folder, 'lock');
afterAll(() => rmSync(folder, { recursive: true }));

const LOCKING = 'touch "$LOCK"; echo antipode-held; cat; rm "$LOCK"';
const untilUnlocked = () => vi.waitUntil(() => !existsSync(LOCK), { timeout: 10_000 });

function capture<T>(script: string, work: () => Promise<T>, maxDuration = '1m', signal = never) {
  const { cluster } = region([pod('db-0')], localShell({ LOCK }));
  const held = hooks({ command: ['sh', '-c', script], hold: { maxDuration } });
  return withCaptureHooks(held, cluster, { clock: systemClock, log: silent }, signal, work);
}

test('the lock is held during the copy and released after it', async () => {
  expect(await capture(LOCKING, async () => existsSync(LOCK))).toMatchObject({ kind: 'done', value: true });
  expect(existsSync(LOCK)).toBe(false);
});

test('what a command prints at its end outlasts hours of empty lines', async () => {
  const { cluster } = region([pod('db-0')], localShell({}));
  const command = ['sh', '-c', "echo antipode-held; yes '' | head -n 10000; cat >/dev/null; echo label"];
  const request = { command, timeout: minutes(1), maxDuration: minutes(1) };
  const target = { namespace: 'shop', name: 'db-0', container: 'db' };

  const hold = await startHold(target, request, { cluster, clock: systemClock }, never);

  expect(typeof hold === 'object' && (await hold.release()).lines).toEqual(['label']);
});

test('a release that gets no answer is given up, and the lock does not count', async () => {
  const { cluster } = region([pod('db-0')], localShell({}));
  const exec: typeof cluster.exec = (_pod, { onLine }) => {
    onLine?.('antipode-held');
    return new Promise(() => undefined);
  };
  const request = { command: [], timeout: minutes(1), maxDuration: minutes(600), releaseTimeout: millis(10) };
  const target = { namespace: 'shop', name: 'db-0', container: 'db' };

  const hold = await startHold(target, request, { cluster: { ...cluster, exec }, clock: systemClock }, never);

  expect(typeof hold === 'object' && (await hold.release()).problem).toContain('db-0');
  expect(typeof hold === 'object' && (await hold.ended).problem).toContain('db-0');
});

test('the lock is released if the copy throws', async () => {
  await expect(capture(LOCKING, () => Promise.reject(new Error('no space')))).rejects.toThrow('no space');
  expect(existsSync(LOCK)).toBe(false);
});

test.each([
  ['reads', LOCKING],
  ['ignores', `trap 'rm "$LOCK"' TERM; touch "$LOCK"; echo antipode-held; sleep 60`],
])(
  'the deadline ends a command that %s its input, and fails the capture',
  { timeout: 15_000 },
  async (_how, script) => {
    expect(await capture(script, untilUnlocked, '1s')).toEqual({
      kind: 'failed',
      messages: [expect.stringContaining('deadline of 1s')],
    });
  },
);

test('a lost connection releases the lock and fails the capture', async () => {
  const connection = new AbortController();
  const disconnect = () => {
    connection.abort();
    return untilUnlocked();
  };

  expect(await capture(LOCKING, disconnect, '1m', connection.signal)).toEqual({
    kind: 'failed',
    messages: [expect.stringContaining('lost its lock')],
  });
});

test.each([
  ['true', 'antipode-held'],
  ['echo denied >&2; exit 3', 'denied'],
  ['echo antipode-held; cat; exit 4', 'exit code 4'],
])('the command "%s" fails the capture', async (script, cause) => {
  expect(await capture(script, async () => true)).toEqual({
    kind: 'failed',
    messages: [expect.stringContaining(cause)],
  });
});

test.each([
  ['a command that has ended', hooks({}), 'Hook', false],
  ['a command that another undoes', hooks({}, { when: 'AfterCapture' }), 'Hook', true],
  ['a held command', hooks({ hold: { maxDuration: '1m' } }), 'HeldHook', true],
  [
    'a held command that may fail',
    hooks({ hold: { maxDuration: '1m' }, onFailure: 'Continue' }),
    undefined,
    false,
  ],
])('whether %s makes a copy consistent', (_what, given, kind, isQuiesced) => {
  const users = [pod('db-0', 'Running', { labels: { app: 'db' } })];

  expect([preparingHook(users, given), areQuiesced(users, given)]).toEqual([kind, isQuiesced]);
});
