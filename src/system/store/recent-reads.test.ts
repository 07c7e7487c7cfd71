import { expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { seconds } from '../../domain/base/time.ts';
import { recently, recentReads } from './recent-reads.ts';
import { refusingStore, type Store, StoreError } from './store.ts';

const { signal } = new AbortController();
const DENIED = refusingStore('s3://points/', new StoreError('StoreUnauthorized', 'denied'));

function aBucket(first = Uint8Array.of(1)) {
  const clock = manualClock();
  const bucket: { body: Uint8Array | undefined } = { body: first };
  const plain: Store = {
    ...DENIED,
    get: async () => {
      const { body } = bucket;
      await clock.sleep(seconds(1), signal);
      return body;
    },
    put: async (_key, body) => {
      bucket.body = body;
    },
    remove: async () => {
      bucket.body = undefined;
    },
  };
  const withRecall = recentReads(clock);
  const store = withRecall(plain);
  const read = async (age: Parameters<typeof recently>[1], key = 'a') => {
    const reading = recently(store, age).get(key, signal);
    await clock.advance(seconds(1));
    return (await reading)?.[0];
  };
  return { clock, bucket, store, read, withRecall };
}

test('a change by something else is seen after the accepted age', async () => {
  const { clock, bucket, read } = aBucket();
  await read('none');
  bucket.body = Uint8Array.of(2);

  expect(await read('followUp')).toBe(1);
  await clock.advance(seconds(58));
  expect(await read('followUp')).toBe(2);
  bucket.body = undefined;
  expect(await read('none')).toBeUndefined();
});

test('an own write is seen at once, also if it overtakes a read', async () => {
  const { store, read } = aBucket();
  const slow = read('none');
  await store.put('a', Uint8Array.of(2), signal);

  expect(await slow).toBe(1);
  expect(await read('followUp')).toBe(2);
  await store.remove('a', signal);
  expect(await read('followUp')).toBeUndefined();
});

test('a store with other credentials gets nothing that was read', async () => {
  const { read, withRecall } = aBucket();
  await read('none');

  await expect(recently(withRecall(DENIED), 'followUp').get('a', signal)).rejects.toThrow('denied');
});

test('a large file is not remembered', async () => {
  const { bucket, read } = aBucket(new Uint8Array(100_000));
  await read('none');
  bucket.body = Uint8Array.of(2);

  expect(await read('followUp')).toBe(2);
});

test('an own write that overtakes a read is seen although many other files follow it', async () => {
  const { store, read } = aBucket();
  const slow = read('none');
  const keys = ['a', ...Array.from({ length: 300 }, (_, index) => `other-${index}`)];
  await Promise.all(keys.map((key) => store.put(key, Uint8Array.of(2), signal)));

  expect(await slow).toBe(1);
  expect(await read('followUp')).toBe(2);
});
