/** Damages, deletes, locks and undeletes every declared JSON record. */
import { describe, expect, test } from 'vitest';
import { makePoint, shop } from '../../../test/e2e/store/support.ts';
import { Bucket, bucketStore } from '../../../test/simulation/data/bucket.ts';
import { aPublishedReport } from '../../../test/support/report/published.ts';
import { aKey, keyringOf, withKeyring } from '../../../test/support/store/keyring.ts';
import { instant } from '../../domain/base/time.ts';
import { recordPrefix } from './layout.ts';
import { lockPoints } from './object-lock.ts';
import { listRecords, readRecord, renewSignatures, writeRecord } from './record-file.ts';
import { type JsonRecord, RECORDS, recordKey } from './records.ts';
import { openRepository } from './restic-format.ts';
import { planRollback, rollBack } from './undelete.ts';

type Kinds = typeof RECORDS;
type Name = { [K in keyof Kinds]: Kinds[K] extends { schema: unknown } ? K : never }[keyof Kinds];

/** A new kind does not compile until it has an example. */
const EXAMPLES: Record<Name, object> = {
  ownershipMarker: { scenario: shop, startedAt: '2026-03-01T12:00:00Z' },
  hold: { reason: 'audit' },
  confirmation: { digest: 'sha256:1', at: '2026-03-01T12:00:00Z' },
  move: { version: 1, scenario: shop, epoch: 6 },
  owner: { version: 1, scenario: { namespace: 'dr', name: 'shop' }, deletedAt: '2026-03-01T12:00:00Z' },
  reading: { execution: 'uid', encrypted: 'YWdl' },
  report: aPublishedReport().record,
  repositoryHealth: { damage: 'a pack is missing' },
};

const DAMAGE: Record<string, (file: Uint8Array) => Uint8Array> = {
  empty: () => new Uint8Array(),
  truncated: (file) => file.subarray(0, file.length / 2),
  zeroed: (file) => new Uint8Array(file.length),
  null: () => Buffer.from('null'),
  'a list': () => Buffer.from('[1]'),
};

const { signal } = new AbortController();
const [key, nextKey] = [await aKey(), await aKey()];

/** A bucket with a point, and a record that was written after it. */
async function stored(kind: JsonRecord, value: object) {
  let now = 0;
  const bucket = new Bucket(() => (now += 1000));
  const locked: string[] = [];
  const { versions, ...plain } = bucketStore(
    bucket,
    { bucket: 'dr', region: 'eu', forcePathStyle: true },
    async (call, work) => {
      if (call.verb === 'lock') locked.push(call.key);
      return work();
    },
  );
  if (versions === undefined) throw new Error('the bucket has no versions');
  const store = { ...withKeyring(plain, keyringOf([key])), versions, openRepository };
  const point = (await makePoint(store, 0, 'value', signal)).manifest.name;
  const path = recordKey(kind, kind.scope === 'point' ? point : `${kind.scope(shop)}one`);
  await writeRecord(store, kind, path, value, signal);
  const undelete = async () => {
    const rollback = await planRollback(store, shop, undefined, signal);
    if (rollback !== undefined) await rollBack(store, rollback, signal);
    return rollback?.restore.length;
  };
  return {
    objects: bucket.objects,
    store,
    point,
    path,
    locked,
    undelete,
    read: () => readRecord(store, kind, path, signal),
  };
}

describe.each(Object.keys(EXAMPLES) as Name[])('a %s record', (name) => {
  const [kind, value]: [JsonRecord, object] = [RECORDS[name], EXAMPLES[name]];

  test.each(Object.entries(DAMAGE))(
    'that is %s reads as declared, is named, and can be undeleted',
    async (_, damage) => {
      const { objects, store, path, read, undelete } = await stored(kind, value);
      objects.set(path, damage(objects.get(path) ?? new Uint8Array()));

      expect(await read()).toEqual(kind.ifUnreadable);
      expect(await listRecords(store, kind, recordPrefix(kind, shop), signal)).toEqual([
        { key: path, state: 'unreadable' },
      ]);
      expect([await undelete(), await read(), await undelete()]).toEqual([1, value, 0]);
    },
  );

  test('is locked, and returns after the bucket was emptied', async () => {
    const { objects, store, point, path, locked, read, undelete } = await stored(kind, value);
    const settings = { period: '1h', mode: 'Compliance' } as const;

    await lockPoints(
      store.versions,
      { scenario: shop, settings, points: [point] },
      new Map(),
      instant(0),
      signal,
    );
    objects.clear();
    await undelete();

    expect(locked).toContain(path);
    expect(await read()).toEqual(value);
  });

  test('outlives the key with which it was written', async () => {
    const { store, path } = await stored(kind, value);

    await renewSignatures(withKeyring(store, keyringOf([nextKey, key])), shop, signal);

    expect(await readRecord(withKeyring(store, keyringOf([nextKey])), kind, path, signal)).toEqual(value);
  });
});

test('an undeleted repository is no longer marked as lost', async () => {
  const { store, path, read, undelete } = await stored(RECORDS.repositoryHealth, { bytes: 1 });
  await writeRecord(store, RECORDS.repositoryHealth, path, { isLost: true, damage: 'no config' }, signal);

  await undelete();

  expect(await read()).toEqual({ bytes: 1 });
});
