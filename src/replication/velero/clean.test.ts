import { afterEach, beforeEach, expect, test } from 'vitest';
import { shop, type VeleroWorld, veleroWorld } from '../../../test/support/velero/world.ts';
import { minutes } from '../../domain/base/time.ts';
import { KubeError } from '../../system/kube/errors.ts';
import type { PruneRequest } from '../kept-points.ts';
import { archiveKey, manifestKey } from '../points/layout.ts';

const { signal } = new AbortController();
let world: VeleroWorld;
beforeEach(async () => {
  world = await veleroWorld();
});
afterEach(() => world.remove());

const keepOne: PruneRequest = {
  listed: [],
  policy: { keep: 1, maxAge: undefined, hourly: 0, daily: 0, weekly: 0, monthly: 0 },
  verified: new Set(),
  use: async () => ({ inUse: new Map(), offered: new Set(), undecided: undefined }),
};

async function captured(): Promise<string> {
  const result = await world.capture();
  if (result.kind !== 'captured') throw new Error(JSON.stringify(result));
  await world.clock.advance(minutes(90));
  return result.point.manifest.name;
}

const has = async (key: string): Promise<boolean> => (await world.store.get(key, signal)) !== undefined;
const deletionRequests = () =>
  world.source.objects
    .filter(({ kind }) => kind === 'DeleteBackupRequest')
    .map(({ metadata }) => metadata.name);

test('if the deletion request fails, the point is unpublished, keeps its files so that snapshots do not leak, and is retried', async () => {
  const old = await captured();
  await captured();
  const refused = new KubeError('TooManyRequests', 'eu-west: asks for less', { cluster: 'eu-west' });
  world.source.refusal = { verb: 'create', error: refused };

  await world.engine().prune(shop, keepOne, signal);

  expect(await has(manifestKey(old))).toBe(false);
  expect(await has(archiveKey(old))).toBe(true);
  expect(deletionRequests()).toEqual([]);
  world.source.refusal = undefined;
  await world.engine().prune(shop, keepOne, signal);
  expect(deletionRequests()).toEqual([old]);
});

test('the files of a point that Velero in the source does not know are removed directly', async () => {
  const old = await captured();
  await captured();
  const index = world.source.objects.findIndex(({ metadata }) => metadata.name === old);
  world.source.objects.splice(index, 1);

  await world.engine().prune(shop, keepOne, signal);

  expect(await has(manifestKey(old))).toBe(false);
  expect(await has(archiveKey(old))).toBe(false);
});

test('a backup whose manifest is lost is reported as missing, and deleted only once its point is no longer listed', async () => {
  const old = await captured();
  await captured();
  await world.store.remove(manifestKey(old), signal);

  const { missing } = await world.engine().prune(shop, { ...keepOne, listed: [{ name: old }] }, signal);

  expect(missing?.points).toEqual([old]);
  expect(deletionRequests()).toEqual([]);
  expect(await has(archiveKey(old))).toBe(true);
  expect((await world.engine().prune(shop, keepOne, signal)).missing).toBeUndefined();
  expect(deletionRequests()).toEqual([old]);
});

test('a listed point whose backup was deleted through Velero is removed and not reported as missing', async () => {
  const old = await captured();
  await captured();
  for (const key of await world.store.list(`velero/backups/${old}/`, signal))
    await world.store.remove(key, signal);

  const { missing, removed } = await world
    .engine()
    .prune(shop, { ...keepOne, listed: [{ name: old, claimsWithData: 1 }] }, signal);

  expect(missing).toBeUndefined();
  expect(removed).toEqual([old]);
  expect(await has(manifestKey(old))).toBe(false);
});

test.each([
  ['a failed', { phase: 'Processed', errors: ['the bucket is read-only'] }],
  ['an interrupted', { phase: 'InProgress' }],
])(
  '%s deletion is requested again after ten minutes, although the backup is still in phase Deleting',
  async (_what, status) => {
    const old = await captured();
    await captured();
    await world.engine().prune(shop, keepOne, signal);
    const creationTimestamp = new Date(world.clock.now()).toISOString();
    const oldObjects = world.source.objects.filter(({ metadata }) => metadata.name === old);
    for (const { kind } of oldObjects)
      setStatus(kind, old, kind === 'Backup' ? { phase: 'Deleting' } : status, {
        creationTimestamp,
      });

    await world.engine().prune(shop, keepOne, signal);
    expect(deletionRequests()).toEqual([old]);
    expect(requestOf(old)?.['status']).toEqual(status);
    await world.clock.advance(minutes(11));
    await world.engine().prune(shop, keepOne, signal);

    expect(deletionRequests()).toEqual([old]);
    expect(requestOf(old)?.['status']).toBeUndefined();
  },
);

const requestOf = (name: string) =>
  world.source.objects.find(({ kind, metadata }) => kind === 'DeleteBackupRequest' && metadata.name === name);

function setStatus(kind: string, name: string, status: object, metadata: object): void {
  const { objects } = world.source;
  const index = objects.findIndex((object) => object.kind === kind && object.metadata.name === name);
  const object = objects[index];
  if (object === undefined) throw new Error(`there is no ${kind} ${name}`);
  objects[index] = { ...object, status, metadata: { ...object.metadata, ...metadata } };
}
