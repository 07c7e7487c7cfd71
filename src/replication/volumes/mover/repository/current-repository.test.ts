import { expect, test } from 'vitest';
import { Bucket, bucketStore } from '../../../../../test/simulation/data/bucket.ts';
import { manualClock } from '../../../../../test/support/manual-clock.ts';
import { aKey, keyringOf } from '../../../../../test/support/store/keyring.ts';
import { store as storeSpec } from '../../../../api/v1alpha1/dr-scenario-store.ts';
import { REPOSITORIES } from '../../../../domain/data/mover/repository.ts';
import type { Keyring } from '../../../../domain/objects/point-format/recovery-key.ts';
import { recentReads } from '../../../../system/store/recent-reads.ts';
import { StoreError } from '../../../../system/store/store.ts';
import { currentRepository, whyNotWritable } from './current-repository.ts';

const { signal } = new AbortController();
const [FIRST, SECOND] = ['dr.shop/shop.files', 'dr.shop/r2-.shop.files'];
const [old, fresh] = [await aKey(), await aKey()];

function aMover(keys: Keyring['keys'], objectLock?: { period: string }) {
  const bucket = new Bucket(() => 1);
  const s3 = { bucket: 'points', region: 'eu', forcePathStyle: true };
  const keyring = keyringOf(keys);
  const mover = {
    store: bucketStore(bucket, s3, async (_, work) => work()),
    bucket: storeSpec.parse({ s3: { ...s3, objectLock } }),
    secrets: async () => ({ key: btoa(keys.map(({ secret }) => secret).join('\n')) }),
  };
  bucket.objects.set(`${REPOSITORIES}${FIRST}/config`, Buffer.from('config'));
  return {
    objects: bucket.objects,
    current: (last?: string) =>
      currentRepository({ repository: FIRST, isNamedAfterPvc: true }, last, { mover, keyring }, signal),
    refusal: (repository: string) => whyNotWritable(repository, mover, signal),
  };
}

test('after a rotation, only the repository of the new key takes data', async () => {
  const { current, refusal } = aMover([fresh, old]);

  expect(await current(FIRST)).toBe(`${FIRST}--${fresh.id.slice(-8)}`);
  expect(await refusal(await current(FIRST))).toBeUndefined();
  expect(await refusal(FIRST)).toBeDefined();
});

test.each([{ period: '1h' }, undefined])(
  'a deleted repository keeps its path while it has versions, with the lock %j',
  async (lock) => {
    const { objects, current, refusal } = aMover([old], lock);
    expect([await current(), await refusal(FIRST)]).toEqual([FIRST, undefined]);

    objects.clear();

    expect([await current(FIRST), await refusal(SECOND)]).toEqual([SECOND, undefined]);
    expect(await refusal(FIRST)).toBeDefined();
  },
);

test('copies stay in the replacement once the first repository is back', async () => {
  expect(await aMover([old], { period: '1h' }).current(SECOND)).toBe(SECOND);
});

test('a repository that restic has created since the last read does not count as deleted', async () => {
  const bucket = new Bucket(() => 1);
  const s3 = { bucket: 'points', region: 'eu', forcePathStyle: true };
  const store = recentReads(manualClock())(bucketStore(bucket, s3, async (_, work) => work()));
  const access = { mover: { store, bucket: storeSpec.parse({ s3 }) }, keyring: keyringOf([old]) };
  const current = () =>
    currentRepository({ repository: FIRST, isNamedAfterPvc: true }, undefined, access, signal);
  await current();

  bucket.objects.set(`${REPOSITORIES}${FIRST}/config`, Buffer.from('config'));

  expect(await current()).toBe(FIRST);
});

test('with the default lock, an outage does not make a deleted repository look new', async () => {
  const s3 = { bucket: 'points', region: 'eu', forcePathStyle: true };
  const store = bucketStore(new Bucket(() => 1), s3, async (_, work) => work());
  const refusal = (code: StoreError['code'], hasVersions: boolean) => {
    const list = () => Promise.reject(new StoreError(code, code));
    const versions = store.versions && { ...store.versions, list };
    const history = async () => ({ hasVersions, lockMode: undefined });
    const mover = { bucket: storeSpec.parse({ s3 }), secrets: async () => undefined };
    return whyNotWritable(
      FIRST,
      { ...mover, store: { ...store, history, ...(versions && { versions }) } },
      signal,
    );
  };

  await expect(refusal('StoreUnavailable', true)).rejects.toThrow('StoreUnavailable');
  expect(await refusal('StoreUnavailable', false)).toBeUndefined();
  expect(await refusal('StoreReadOnly', true)).toBeUndefined();
});
