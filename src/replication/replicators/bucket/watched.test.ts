import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { instant, minutes } from '../../../domain/base/time.ts';
import type { Bucket, BucketObject } from './bucket-access.ts';
import { firstMissing, gapFinder } from './watched.ts';

const { signal } = new AbortController();
const [BEFORE, WRITTEN, CANARY, AFTER] = [instant(1000), instant(2000), instant(3000), instant(4000)];

type Stored = BucketObject & { readonly version: string | undefined };
const stored = (key: string, changes: Partial<Stored> = {}): Stored => ({
  key,
  size: 5,
  etag: 'original',
  storageClass: 'STANDARD',
  modifiedAt: WRITTEN,
  version: 'v2',
  ...changes,
});
const encrypted = (key: string, changes: Partial<Stored> = {}) => stored(key, { etag: 'opaque', ...changes });

/** Each page has one object. */
const bucketOf = (objects: readonly Stored[]): Bucket => ({
  location: 's3://test',
  readNumber: async () => undefined,
  writeNumber: async () => undefined,
  versionOf: async (key) => objects.find((object) => object.key === key)?.version,
  page: async (token) => {
    const end = Number(token ?? 0) + 1;
    return { objects: objects.slice(end - 1, end), next: end < objects.length ? String(end) : undefined };
  },
});

test.for([
  ['differs only in its ETag is complete', [encrypted('b')], undefined],
  ['the rule has skipped is missing', [], 'b'],
  ['is older is missing', [encrypted('b', { modifiedAt: BEFORE })], 'b'],
  ['has another size is missing', [encrypted('b', { size: 6 })], 'b'],
] as const)('under KMS, a copy that %s', async ([, copies, missing]) => {
  const from = bucketOf([stored('a'), stored('b'), stored('c')]);
  const to = bucketOf([encrypted('a'), ...copies, encrypted('c')]);

  const gap = await gapFinder(from, to, manualClock())(CANARY, signal);

  expect(gap).toEqual(missing === undefined ? { count: 0 } : { count: 1, oldest: stored(missing) });
  expect(await firstMissing(from, to, CANARY, signal)).toBe(missing);
});

test.for([
  ['v2', 'v1'],
  [undefined, undefined],
])(
  'under KMS, a planned move waits for a recent copy of the same time with the versions %s and %s',
  async ([own, copied]) => {
    const [from, to] = [
      bucketOf([stored('a', { version: own })]),
      bucketOf([encrypted('a', { version: copied })]),
    ];
    expect(await firstMissing(from, to, CANARY, signal)).toBe('a');
  },
);

test('an object that is newer than the canary counts only in the comparison an hour later', async () => {
  const clock = manualClock();
  const findGap = gapFinder(bucketOf([stored('a', { modifiedAt: AFTER })]), bucketOf([]), clock);
  expect(await findGap(CANARY, signal)).toMatchObject({ count: 0 });

  await clock.advance(minutes(59));
  expect(await findGap(AFTER, signal)).toMatchObject({ count: 0 });
  await clock.advance(minutes(1));
  expect(await findGap(AFTER, signal)).toMatchObject({ count: 1 });
});
