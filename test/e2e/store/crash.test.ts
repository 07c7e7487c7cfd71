/**
 * Kills the operator at each store call in turn, while it publishes a point and while it prunes. Runs on a directory and
 * on a real S3 server. The points are synthetic, so no cluster is involved.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureS3, type LabS3 } from '../../../hack/harness/s3.ts';
import type { PruneRequest } from '../../../src/replication/kept-points.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { type AllServices, nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { getLab } from '../lab.ts';
import { bucketStore, KilledError, killedAt, makePoint, shop, silent, wallClock } from './support.ts';

const MINUTE = 60_000;
/** There are dozens of kills, and each needs its own capture or prune. */
const TEST_TIMEOUT = 20 * MINUTE;
const START = Date.parse('2026-11-23T12:00:00Z');
const signal = new AbortController().signal;

let server: LabS3;
let root: string;
beforeAll(async () => {
  server = await ensureS3(await getLab());
  await server.makeBucket('crash');
  root = await mkdtemp(join(tmpdir(), 'antipode-crash-'));
}, ADD_ON_TIMEOUT_MS);
afterAll(() => rm(root, { recursive: true, force: true }));

let folders = 0;
/** Each call returns an empty store. */
const stores: Readonly<Record<string, () => Store>> = {
  'a directory': () => directoryStore(join(root, `${(folders += 1)}`)),
  'an S3 server': () => bucketStore(server, 'crash', { prefix: `run-${(folders += 1)}` }),
};

const keepTwo = (verified: readonly string[]): PruneRequest => ({
  listed: [],
  policy: { keep: 2, hourly: 0, daily: 0, weekly: 0, monthly: 0, maxAge: undefined },
  verified: new Set(verified),
  use: async () => ({ inUse: new Map(), offered: new Set(), undecided: undefined }),
});

const engineOn = (store: Store, now = START + 10 * MINUTE): AllServices =>
  nativeEngine({ store, clock: wallClock(now), log: silent, objective: 'cluster-1' });

/** Opens every point and returns the names. @throws if a point is damaged */
async function openable(store: Store): Promise<readonly string[]> {
  const engine = engineOn(store);
  const points = await engine.list(shop, signal);
  for (const { name } of points) await engine.open(name, signal);
  return points.map(({ name }) => name);
}

/** Returns the keys in the store that belong to no listed point. */
async function orphanedKeys(store: Store): Promise<readonly string[]> {
  const names = await openable(store);
  const keys = await store.list('', signal);
  return keys.filter(
    (key) => !names.some((name) => key.endsWith(`/${name}.json`) || key.endsWith(`/${name}.tar.gz.age`)),
  );
}

describe.each(Object.keys(stores))('an operator on %s', (kind) => {
  const open = stores[kind] ?? (() => Promise.reject(new Error(kind)) as never);

  test.each(['before', 'after'] as const)(
    'killed %s any call of a capture, keeps the previous point, lists no partial point, and the next capture succeeds',
    async (moment) => {
      const store = open();
      let interrupted = 0;
      for (let n = 1; ; n += 1) {
        const at = START + n * 10 * MINUTE;
        const former = await makePoint(store, at, `former ${n}`, signal);
        const dying = killedAt(store, n, moment);
        const outcome = await makePoint(dying, at + MINUTE, `killed ${n}`, signal).catch(
          (error: unknown) => error,
        );
        const names = await openable(store);
        expect(names).toContain(former.manifest.name);
        if (outcome instanceof KilledError) interrupted += 1;
        else if (outcome instanceof Error) throw outcome;
        const next = await makePoint(store, at + 2 * MINUTE, `next ${n}`, signal);
        expect((await openable(store))[0]).toBe(next.manifest.name);
        // Stop once the capture makes fewer than n calls, which means that every call has been tested.
        if (dying.calls() < n) break;
        await engineOn(store, at + 180 * MINUTE).prune(shop, keepTwo([next.manifest.name]), signal);
        expect(await orphanedKeys(store)).toEqual([]);
        expect(await openable(store)).toHaveLength(2);
      }
      expect(interrupted).toBeGreaterThan(8);
    },
    TEST_TIMEOUT,
  );

  test.each(['before', 'after'] as const)(
    'killed %s any call of a prune, loses no retained point and lists no partial point, and the next prune completes',
    async (moment) => {
      const store = open();
      let interrupted = 0;
      for (let n = 1; ; n += 1) {
        const at = START + n * 10 * MINUTE;
        const made: string[] = [];
        for (let minute = 0; minute < 3; minute += 1)
          made.push((await makePoint(store, at + minute * MINUTE, `${n}`, signal)).manifest.name);
        const [, older = '', newest = ''] = made;
        const dying = killedAt(store, n, moment);
        const request = keepTwo([newest]);
        const outcome = await engineOn(dying)
          .prune(shop, request, signal)
          .catch((error: unknown) => error);
        expect(await openable(store)).toEqual(expect.arrayContaining([newest, older]));
        if (outcome instanceof KilledError) interrupted += 1;
        else if (outcome instanceof Error) throw outcome;
        await engineOn(store, at + 180 * MINUTE).prune(shop, request, signal);
        expect(await openable(store)).toEqual([newest, older]);
        expect(await orphanedKeys(store)).toEqual([]);
        if (dying.calls() < n) break;
      }
      expect(interrupted).toBeGreaterThan(12);
    },
    TEST_TIMEOUT,
  );
});
