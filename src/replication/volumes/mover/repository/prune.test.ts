import { expect, test } from 'vitest';
import { Bucket, bucketStore } from '../../../../../test/simulation/data/bucket.ts';
import { released } from '../../../../../test/support/permit.ts';
import { makeRoom } from './prune.ts';

const { signal } = new AbortController();
const FOLDER = 'antipode/volumes/dr.shop/shop.files/';
const [expired, kept] = ['a'.repeat(64), 'b'.repeat(64)];
const FILES = [`data/aa/${expired}`, `data/bb/${kept}`, `snapshots/${expired}`, `snapshots/${kept}`];

async function inFullBucket(more: readonly string[], isVersioned = false) {
  const bucket = new Bucket(() => 1);
  for (const file of [...FILES, ...more]) bucket.objects.set(FOLDER + file, Buffer.from(file));
  bucket.isFull = true;
  const store = bucketStore(bucket, { bucket: 'dr', region: 'eu', forcePathStyle: true }, async (_, work) =>
    work(),
  );
  const { versions: _, ...unversioned } = store;
  const obstacle = await makeRoom(
    isVersioned ? store : unversioned,
    { repository: 'dr.shop/shop.files', before: [expired, kept] },
    released({ snapshots: ['aaaaaaaa'], packs: ['aaaaaaaa'] }),
    signal,
  );
  return {
    isFreed: obstacle === undefined,
    gone: FILES.filter((file) => !bucket.objects.has(FOLDER + file)),
  };
}

test('the expired snapshots and their packs are deleted without a write', async () => {
  expect(await inFullBucket([])).toEqual({ isFreed: true, gone: [FILES[0], FILES[2]] });
});

test.for(['locks', 'snapshots'])('nothing is deleted beside a copy that shows in %s', async (folder) => {
  expect(await inFullBucket([`${folder}/${'c'.repeat(64)}`])).toEqual({ isFreed: false, gone: [] });
});

test('the packs stay where deleting them would free nothing', async () => {
  expect(await inFullBucket([], true)).toEqual({ isFreed: false, gone: [FILES[2]] });
});
