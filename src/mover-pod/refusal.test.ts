import { expect, test } from 'vitest';
import { refusalCounter } from './refusal.ts';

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
