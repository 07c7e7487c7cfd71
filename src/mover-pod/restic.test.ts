import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { manualClock } from '../../test/support/manual-clock.ts';
import { moverTask } from '../domain/data/mover/task.ts';
import { createRestic, flagsOf, refusalCounter } from './restic.ts';

const RACE =
  'unable to open cache: readVersion: readVersion: strconv.ParseUint: parsing "": invalid syntax\nits\nstack\ntrace';

test.each([
  ['is repeated if another was creating the cache', RACE, 1, { code: 0, runs: 2 }],
  ['fails if the cache stays unreadable', RACE, 9, { code: 1, runs: 2 }],
  ['is not repeated for another error', 'Access Denied', 1, { code: 1, runs: 1 }],
])('a restic command %s', async (_, error, failures, expected) => {
  const directory = mkdtempSync(join(tmpdir(), 'antipode-restic-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const script = `#!/bin/sh\necho >>runs\n[ $(wc -l <runs) -gt ${failures} ] || { echo '${error}' >&2; exit 1; }\n`;
  writeFileSync(join(directory, 'restic'), script, { mode: 0o755 });
  const task = moverTask.parse({
    version: 2,
    connection: { url: directory, password: 'secret' },
    operation: { kind: 'Provision' },
    stallMillis: 1000,
  });
  const restic = createRestic(task, directory, {
    directory,
    environment: { PATH: `${directory}:/usr/bin:/bin` },
    clock: manualClock(),
    onProgress: () => {},
    onWarning: () => {},
    signal: new AbortController().signal,
  });

  const { code } = await restic(['backup']);

  expect({ code, runs: readFileSync(join(directory, 'runs')).length }).toEqual(expected);
});

const retry = (answer: string, file = 'lock/0a1b2c3d4e') =>
  `Save(<${file}>) returned error, retrying after 1.2s: client.PutObject: ${answer}`;

test.each([
  ['Error response code QuotaExceeded.', 3, 'BucketFull'],
  ['Storage backend has reached its minimum free drive threshold.', 3, 'BucketFull'],
  ['Cannot upload files, storage cap exceeded.', 3, 'BucketFull'],
  ['Your account is suspended.', 7, 'ResticFailed'],
  ['Put "https://s3.example.com/quota/locks/0a": dial tcp: connection refused', 20, undefined],
])('%s: after %d attempts, the failure is %s', (answer, attempts, reason) => {
  const count = refusalCounter();
  const reasons = Array.from({ length: attempts }, () => count(retry(answer))?.reason);

  expect(reasons.slice(-2)).toEqual([undefined, reason]);
});

test('a server that refuses many files once is only busy', () => {
  const count = refusalCounter();

  for (let file = 0; file < 20; file += 1) expect(count(retry('Slow down', `data/${file}`))).toBeUndefined();
});

test.each([
  ['https://s3.eu-west-1.amazonaws.com', 'IPv4', true],
  ['https://s3.cn-north-1.amazonaws.com.cn', 'IPv4', true],
  ['https://s3.eu-west-1.amazonaws.com', 'IPv6', false],
  ['https://s3.dualstack.eu-west-1.amazonaws.com', 'IPv4', false],
  ['https://minio.example.com', 'IPv4', false],
])('restic keeps the host %s in a Pod with %s: %s', (server, family, isKept) => {
  const connection = { url: `s3:${server}/bucket/repository`, password: '' };
  const addresses = [
    { family: 'IPv4', internal: true },
    { family, internal: false },
  ];

  const flags = flagsOf({ connection }, '', () => ({ eth0: addresses }));

  expect(flags.includes('--option=s3.disable-dualstack=true')).toBe(isKept);
});
