/** What every store guarantees. It runs against the real servers and against the simulator's bucket. */

import { randomBytes } from 'node:crypto';
import { assert, expect, test } from 'vitest';
import { laterBy, minutes } from '../../../src/domain/base/time.ts';
import { sha256 } from '../../../src/replication/objects/digest.ts';
import { openPoint } from '../../../src/replication/points/points.ts';
import { erasePoint } from '../../../src/replication/points/publish.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { inParallel } from '../../../src/system/runtime/parallel.ts';
import { createRateLimiter } from '../../../src/system/store/rate-limit.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { released } from '../../support/permit.ts';
import { aKey, keyringOf, withKeyring } from '../../support/store/keyring.ts';
import { makePoint } from './support.ts';

const { signal } = new AbortController();
const MIB = 1024 * 1024;
const bytes = (text: string) => Buffer.from(text);
const textOf = (body: Uint8Array | undefined) => body && Buffer.from(body).toString();

/** @param aStore returns an empty store with a prefix of its own */
export function describeStore(aStore: () => Store): void {
  test.each([0, 1, 17 * MIB])('returns the %i bytes of the latest put', async (size) => {
    const [store, body] = [aStore(), randomBytes(size)];
    await store.put('a/file.tar.gz', bytes('earlier'), signal);
    await store.put('a/file.tar.gz', body, signal);

    expect(sha256((await store.get('a/file.tar.gz', signal)) ?? bytes('missing'))).toBe(sha256(body));
  });

  test('treats a missing key as absent', async () => {
    const store = aStore();
    await store.remove('none', signal);

    expect(await store.get('none', signal)).toBeUndefined();
    expect(await store.getRange('none', { offset: 0, length: 1 }, signal)).toBeUndefined();
    expect(await store.copy('none', 'copy', signal)).toBe(false);
    expect(await store.list('', signal)).toEqual([]);
  });

  test('reads ranges, also across and beyond the end', async () => {
    const store = aStore();
    await store.put('digits', bytes('0123456789'), signal);
    const range = async (offset: number, length: number) =>
      textOf(await store.getRange('digits', { offset, length }, signal));

    expect([await range(0, 1), await range(2, 3), await range(8, 5), await range(10, 5)]).toEqual([
      '0',
      '234',
      '89',
      '',
    ]);
  });

  test('lists only its own keys with the prefix, sorted and across pages', async () => {
    const store = aStore();
    const keys = Array.from({ length: 1010 }, (_, index) => `a/b-${index}`);
    await inParallel([...keys, 'a/c', 'ab'], 8, (key) => store.put(key, bytes('x'), signal));
    await aStore().put('a/b-other', bytes('x'), signal);

    expect(await store.list('a/b-', signal)).toEqual(keys.toSorted());
  });

  test('creates a key once', async () => {
    const store = aStore();

    expect(await store.create('marker', bytes('first'), signal)).toBe(true);
    expect(await store.create('marker', bytes('second'), signal)).toBe(false);
    expect(textOf(await store.get('marker', signal))).toBe('first');
  });

  test('keeps a copy when the original is removed', async () => {
    const store = aStore();
    await store.put('a/original', bytes('content'), signal);

    expect(await store.copy('a/original', 'b/copy', signal)).toBe(true);
    await store.remove('a/original', signal);

    expect(await store.copy('a/original', 'c/copy', signal)).toBe(false);
    expect(await store.list('', signal)).toEqual(['b/copy']);
    expect(textOf(await store.get('b/copy', signal))).toBe('content');
  });

  test('stores a stream whole, and nothing of one that fails', async () => {
    const [store, part, failure] = [aStore(), randomBytes(3 * MIB), new Error('the source failed')];
    async function* chunks(fails: boolean) {
      for (let count = 0; count < 7; count += 1) yield part;
      if (fails) throw failure;
    }

    await store.putStream('whole.tar.gz', chunks(false), signal);
    await expect(store.putStream('broken', chunks(true), signal)).rejects.toThrow(failure.message);

    expect(await store.list('', signal)).toEqual(['whole.tar.gz']);
    expect(sha256((await store.get('whole.tar.gz', signal)) ?? bytes(''))).toBe(
      sha256(Buffer.concat(Array(7).fill(part))),
    );
  });

  test('writes through the rate limiter, and leaves nothing when aborted', async () => {
    const [store, body, stop] = [aStore(), randomBytes(300_000), new AbortController()];
    const limiter = createRateLimiter(10 * MIB, systemClock);
    let taken = 0;
    const counting = (abortAt: number): typeof limiter => ({
      ...limiter,
      take: (count, until) => {
        taken += count;
        if (taken > abortAt) stop.abort(new Error('stopped'));
        return limiter.take(count, until);
      },
    });

    await store.put('paced', body, signal, counting(Number.POSITIVE_INFINITY));
    expect(taken).toBe(body.length);
    await expect(store.put('aborted', body, stop.signal, counting(400_000))).rejects.toThrow('stopped');

    expect(await store.list('', signal)).toEqual(['paced']);
    expect(await store.get('paced', signal).then((stored) => stored && sha256(stored))).toBe(sha256(body));
  });

  test('rejects a key that leaves the store', async () => {
    await expect(aStore().put('../outside', bytes('x'), signal)).rejects.toMatchObject({
      code: 'InvalidKey',
    });
  });

  test('holds an encrypted recovery point until it is erased', async () => {
    const store = withKeyring(aStore(), keyringOf([await aKey()]));
    const { manifest, digest } = await makePoint(store, 0, 'value', signal);

    expect(await openPoint(store, manifest.name, signal)).toMatchObject({ digest });
    await erasePoint(store, released(manifest.name), signal);
    expect(await store.list('', signal)).toEqual([]);
  });
}

export function describeVersions(aStore: () => Promise<Store>): void {
  test('a versioned bucket keeps overwritten and deleted objects, and restores them', async () => {
    const store = await aStore();
    const { versions } = store;
    assert(versions);
    for (const text of ['first', 'second']) await store.put('a/key', bytes(text), signal);
    await store.put('b/key', bytes('other'), signal);
    await store.remove('a/key', signal);

    const listed = await versions.list('a/', signal);
    const [second, first] = listed.filter(({ isDeleteMarker }) => !isDeleteMarker);
    assert(first && second);
    expect(listed).toHaveLength(3);
    expect(listed.filter(({ isLatest }) => isLatest)).toMatchObject([{ key: 'a/key', isDeleteMarker: true }]);
    expect(textOf(await versions.get(second, signal))).toBe('second');
    expect(await store.list('a/', signal)).toEqual([]);

    await versions.restore(first, signal);
    await versions.lock(first, 'Governance', laterBy(first.at, minutes(10)), signal);
    expect(textOf(await store.get('a/key', signal))).toBe('first');
    expect(await versions.list('a/', signal)).toHaveLength(4);
  });

  test('a versioned bucket lists its versions across pages', async () => {
    const store = await aStore();
    const keys = Array.from({ length: 335 }, (_, index) => `a/${index}`);
    await inParallel(keys, 8, async (key) => {
      for (const text of ['first', 'second']) await store.put(key, bytes(text), signal);
      await store.remove(key, signal);
    });

    const listed = (await store.versions?.list('a/', signal)) ?? [];

    expect(
      listed.map(({ key, isLatest, isDeleteMarker }) => `${key} ${isLatest} ${isDeleteMarker}`).toSorted(),
    ).toEqual(
      keys.flatMap((key) => [`${key} false false`, `${key} false false`, `${key} true true`]).toSorted(),
    );
  });
}

interface FailingBucket {
  readonly store: Store;
  readonly fill: () => unknown;
  readonly disconnect: () => unknown;
}

export function describeOutages(aBucket: () => Promise<FailingBucket>): void {
  test('a full bucket rejects only uploads, and an unreachable one everything', async () => {
    const { store, fill, disconnect } = await aBucket();
    await store.put('key', bytes('x'), signal);

    fill();
    await expect(store.put('new', bytes('x'), signal)).rejects.toMatchObject({ code: 'StoreFull' });
    await expect(store.create('new', bytes('x'), signal)).rejects.toMatchObject({ code: 'StoreFull' });
    await expect(store.copy('key', 'new', signal)).rejects.toMatchObject({ code: 'StoreFull' });
    await store.remove('key', signal);
    expect(await store.list('', signal)).toEqual([]);

    disconnect();
    await expect(store.get('key', signal)).rejects.toMatchObject({ code: 'StoreUnavailable' });
  });
}
