import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { type Store, StoreError } from '../../../system/store/store.ts';
import { lastErrors, redact, withLog } from './velero-log.ts';

const errorsIn = (...lines: readonly string[]) =>
  lastErrors(gzipSync(lines.map((line) => `${line}\n`).join('')));
const info =
  'time="2026-01-02T03:04:05Z" level=info msg="Backed up 7 items" logSource="pkg/backup/backup.go:1"';
const error = (msg: string, rest = '') =>
  `time="2026-01-02T03:04:05Z" level=error msg="${msg}" backup=velero/b ${rest}logSource="pkg/backup/backup.go:1"`;

describe('the errors of a log', () => {
  test('contain the message and error, without the source and time', async () => {
    expect(
      await errorsIn(info, error('Error backing up item', 'error="no class for \\"ebs\\"" name=data ')),
    ).toEqual(['Error backing up item: no class for "ebs"']);
  });

  test('are read from JSON too', async () => {
    const line = { level: 'error', msg: 'Error backing up item', 'error.message': 'no class' };

    expect(
      await errorsIn(JSON.stringify({ ...line, level: 'warning' }), JSON.stringify(line), '{odd'),
    ).toEqual(['Error backing up item: no class']);
  });

  test('are the last three that differ', async () => {
    expect(await errorsIn(...['a', 'b', 'c', 'd', 'b'].map((msg) => error(msg)))).toEqual(['c', 'd', 'b']);
  });

  test('are short', async () => {
    const [only = ''] = await errorsIn(error('too long '.repeat(200)));

    expect(only.length).toBeLessThan(310);
  });

  test('contain no object content', async () => {
    const json = 'denied: {\\"data\\":{\\"password\\":\\"hunter2\\"}}';

    expect(await errorsIn(error(json))).toEqual(['denied: …']);
  });

  test('are read from a truncated log', async () => {
    const noise = Array.from({ length: 5000 }, (__, index) => `${info} ${index * 7919}`);
    const whole = gzipSync([error('early'), ...noise].join('\n'));

    expect(await lastErrors(whole.subarray(0, whole.byteLength / 2))).toEqual(['early']);
    expect(await lastErrors(Buffer.from('not packed'))).toEqual([]);
  });
});

describe('a reason', () => {
  const { signal } = new AbortController();
  const storeWith = (get: () => Promise<Uint8Array | undefined>): Store => {
    const unexpected = (): never => {
      throw new Error('only read');
    };
    const calls = { put: unexpected, create: unexpected, copy: unexpected, list: unexpected };
    return {
      location: 's3://points',
      ...calls,
      putStream: unexpected,
      getRange: unexpected,
      remove: unexpected,
      get,
    };
  };
  const withLogFrom = (get: () => Promise<Uint8Array | undefined>) =>
    withLog('it failed: no class', 'log', storeWith(get), signal);

  test('is followed by the other errors in the log', async () => {
    const log = gzipSync([error('no class'), error('no bucket')].join('\n'));

    expect(await withLogFrom(async () => log)).toBe('it failed: no class; last errors in its log: no bucket');
  });

  test('is not repeated if the log has it with a plugin suffix', async () => {
    const log = gzipSync(error('no class, plugin: velero.io/csi-pvc-backupper'));

    expect(await withLogFrom(async () => log)).toBe('it failed: no class');
  });

  test('is returned alone without a log, and is kept if the log is unreadable', async () => {
    expect(await withLogFrom(async () => undefined)).toBe('it failed: no class');
    const unreachable = new StoreError('StoreUnavailable', 's3://points: no route');
    expect(await withLogFrom(() => Promise.reject(unreachable))).toBe(
      'it failed: no class; its log cannot be read: s3://points: no route',
    );
  });
});

test.each([
  ['an object as Go prints it', 'patch failed: map[data:map[password:hunter2]]', 'patch failed: …'],
  ['an object as JSON', 'denied: {"data":{"password":"hunter2"}} hunter2', 'denied: …'],
  ['a signature', 'Put "https://s3/points/b?X-Amz-Signature=abc": EOF', 'Put "https://s3/points/b": EOF'],
  ['encoded data', `Invalid value: ${'aHVudGVy/Mg1'.repeat(5)}==: odd`, 'Invalid value: …: odd'],
  ['a key', `with ${'0123456789abcdef'.repeat(4)}`, 'with …'],
])('removes possible secrets: %s', (_, text, shown) => {
  expect(redact(text, 100)).toBe(shown);
});

test.each([
  'persistentvolumeclaims/shop/datavolumeofthedatabase is not there',
  'error restoring customresourcedefinitions.apiextensions.k8s.io/widgets.shop.example.com: is forbidden',
  'backup dr-shop-20260102030405-0123456789abcdef and claim 1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed',
])('keeps names and sentences: %s', (text) => {
  expect(redact(text, 200)).toBe(text);
});

test('truncates long text', () => {
  expect(redact('too long', 4)).toBe('too…');
});
