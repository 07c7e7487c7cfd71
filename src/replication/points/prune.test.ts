import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { TEST_KEY } from '../../../hack/harness/test-key.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { type ManualClock, manualClock } from '../../../test/support/manual-clock.ts';
import { type AllServices, nativeEngine } from '../../../test/support/services.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { type Clock, type Instant, instant, minutes, type Tick, toRfc3339 } from '../../domain/base/time.ts';
import type { RetentionPolicy } from '../../domain/data/points/retention.ts';
import type { Log } from '../../system/runtime/log.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import type { ListedPoint, PointUse, PruneRequest } from '../kept-points.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import {
  archiveKey,
  backupKey,
  ENCRYPTED_ARCHIVES,
  encryptedArchiveKey,
  manifestKey,
  ownershipMarkerKey,
  pointName,
} from './layout.ts';
import { freeName, publish } from './publish.ts';

const START = Date.parse('2026-11-23T12:00:00.000Z');
const DAY = 86_400_000;
const signal = new AbortController().signal;
const shop: ScenarioIdentity = { namespace: 'dr', name: 'shop', uid: 'uid-1' };

let root: string;
let store: Store;
let warnings: string[];
let wall: { at: Instant };
const clock: Clock = {
  now: () => wall.at,
  tick: () => 0 as Tick,
  yield: async () => undefined,
  sleep: () => Promise.reject(new Error('nothing here sleeps')),
};
const log: Log = {
  debug: () => {},
  info: () => {},
  warn: (_, message) => void warnings.push(message),
  error: () => {},
};
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'antipode-prune-'));
  store = directoryStore(root);
  warnings = [];
  wall = { at: instant(START + DAY) };
});
afterEach(() => rm(root, { recursive: true, force: true }));

interface Operator {
  readonly scenario: ScenarioIdentity;
  readonly objective: string;
}
const noNames: ReadonlySet<string> = new Set();
const here: Operator = { scenario: shop, objective: 'cluster-1' };
/** A scenario of the same name in another objective cluster. */
const elsewhere: Operator = { scenario: { ...shop, uid: 'uid-2' }, objective: 'cluster-2' };

async function pointAt(
  minute: number,
  { scenario, objective }: Operator = here,
  into = store,
): Promise<string> {
  const at = toRfc3339(instant(START + minute * 60_000));
  const name = await freeName(into, pointName(scenario, at), noNames, signal);
  await publishAs(name, at, { scenario, objective }, into);
  return name;
}

function publishAs(name: string, at: string, { scenario, objective }: Operator, into = store) {
  const draft = {
    formatVersion: 1 as const,
    name,
    scenario,
    objective,
    sourceRegion: 'eu-west',
    capturedAt: at,
    finishedAt: at,
    resourceVersions: {},
    objects: [],
    leftOut: [],
    units: [],
    edges: [],
    longestPath: [],
    volumesWithoutData: [],
  };
  return publish({ draft, objects: [], key: TEST_KEY }, into, log, signal);
}

const engineOf = ({ objective }: Operator, on = store): AllServices =>
  nativeEngine({ store: on, clock, log, objective });

const nothing: PointUse = { inUse: new Map(), offered: new Set(), undecided: undefined };
const keep = (count: number): RetentionPolicy => ({
  keep: count,
  hourly: 0,
  daily: 0,
  weekly: 0,
  monthly: 0,
  maxAge: undefined,
});
const request = (use: () => Partial<PointUse> = () => ({}), count = 1): PruneRequest => ({
  listed: [],
  policy: keep(count),
  verified: new Set(),
  use: async () => ({ ...nothing, ...use() }),
});

const pruneAs = (operator: Operator, asked: PruneRequest) =>
  engineOf(operator).prune(operator.scenario, asked, signal);
const namesFor = async (operator = here): Promise<readonly string[]> =>
  (await engineOf(operator).list(operator.scenario, signal)).map(({ name }) => name);

describe('a prune', () => {
  test('keeps a point that only the store holds, although a RecoveryPoint was there at the start', async () => {
    const names = [await pointAt(0, here), await pointAt(1, here), await pointAt(2, here)];
    await engineOf(here).hold(names[0] ?? '', 'audit', signal);

    const { removed } = await pruneAs(here, { ...request(), withObject: new Set(names) });

    expect(removed).toEqual([names[1]]);
  });

  test('removes all files of the points that retention drops, and lists the others', async () => {
    const [first, second, third] = [await pointAt(0), await pointAt(1), await pointAt(2)];
    const { kept, removed } = await pruneAs(here, request(undefined, 2));
    expect(removed).toEqual([first]);
    expect(kept.map(({ name }) => name)).toEqual([third, second]);
    expect((await store.list('', signal)).filter((key) => key.includes(first))).toEqual([]);
    expect(await namesFor()).toEqual([third, second]);
  });

  test('does not query point usage if there is nothing to remove', async () => {
    await pointAt(0);
    const asked: PruneRequest = { ...request(), use: () => Promise.reject(new Error('asked')) };
    expect((await pruneAs(here, asked)).removed).toEqual([]);
  });

  test('unlists a point first, and removes it only once the published status omits it', async () => {
    const [old, newest] = [await pointAt(0), await pointAt(1)];
    const first = await pruneAs(
      here,
      request(() => ({ offered: new Set([old, newest]) })),
    );
    expect(first).toMatchObject({ removed: [], kept: [{ name: newest }] });
    expect(await namesFor()).toEqual([newest, old]);
    const second = await pruneAs(
      here,
      request(() => ({ offered: new Set([newest]) })),
    );
    expect(second.removed).toEqual([old]);
  });

  test('keeps a point that an execution chose while the prune was running', async () => {
    const [oldest, old, newest] = [await pointAt(0), await pointAt(1), await pointAt(2)];
    let looks = 0;
    const use = () => {
      looks += 1;
      return looks < 3 ? {} : { inUse: new Map([[oldest, 'DRExecution shop-1']]) };
    };
    expect((await pruneAs(here, request(use))).removed).toEqual([old]);
    expect(await namesFor()).toEqual([newest, oldest]);
  });

  test('stops when a new execution has yet to choose its point', async () => {
    const names = [await pointAt(0), await pointAt(1), await pointAt(2)];
    let looks = 0;
    const use = () => {
      looks += 1;
      return looks < 3 ? {} : { undecided: 'DRExecution shop-1' };
    };
    expect((await pruneAs(here, request(use))).removed).toEqual([names[1]]);
    const { kept, removed } = await pruneAs(
      here,
      request(() => ({ undecided: 'DRExecution shop-1' })),
    );
    expect(removed).toEqual([]);
    expect(kept.map(({ name }) => name)).toEqual([names[2], names[0]]);
  });

  test('keeps listing a point that is in use, however old', async () => {
    const [old, newest] = [await pointAt(0), await pointAt(1)];
    const { kept } = await pruneAs(
      here,
      request(() => ({ inUse: new Map([[old, 'DRExecution shop-1']]) })),
    );
    expect(kept.map(({ name }) => name)).toEqual([newest, old]);
  });
});

describe('when the store refuses to delete one point, a prune', () => {
  const refusing = (stuck: string): Store => ({
    ...store,
    remove: (key, stop) =>
      key.includes(stuck)
        ? Promise.reject(new StoreError('StoreReadOnly', 'the object is locked'))
        : store.remove(key, stop),
  });

  test('removes the others and reports the error', async () => {
    const [first, second, third] = [await pointAt(0), await pointAt(1), await pointAt(2)];
    const { kept, removed, problems } = await engineOf(here, refusing(second)).prune(shop, request(), signal);
    expect(removed).toEqual([first]);
    expect(kept.map(({ name }) => name)).toEqual([third]);
    expect(problems).toEqual([`recovery point ${second}: the object is locked`]);
  });

  test('also continues if that point was never published', async () => {
    await halfWritten('dr-shop-half', here);
    await halfWritten('dr-shop-other', here);
    const old = await pointAt(0);
    await pointAt(1);
    const pruned = await engineOf(here, refusing('dr-shop-half')).prune(shop, request(), signal);
    expect(pruned.removed).toEqual([old]);
    expect(pruned.problems).toEqual(['recovery point dr-shop-half: the object is locked']);
    expect(await store.get(ownershipMarkerKey('dr-shop-other'), signal)).toBeUndefined();
    expect(await store.get(ownershipMarkerKey('dr-shop-half'), signal)).toBeDefined();
  });
});

describe('operators that share a bucket, each with a scenario of the same name', () => {
  test("see each other's points and never remove them", async () => {
    const theirs = [await pointAt(0, elsewhere), await pointAt(1, elsewhere)];
    const ours = [await pointAt(2), await pointAt(3)];
    const { kept, removed } = await pruneAs(here, request());
    expect(removed).toEqual([ours[0]]);
    expect(kept.map(({ name }) => name)).toEqual([ours[1], theirs[1], theirs[0]]);
    expect((await pruneAs(elsewhere, request())).removed).toEqual([theirs[0]]);
  });

  test("never collect each other's incomplete points, however old", async () => {
    await pointAt(0, elsewhere);
    await halfWritten('dr-shop-theirs', elsewhere);
    await halfWritten('dr-shop-ours', here);
    wall.at = instant(START + 30 * DAY);
    await pruneAs(here, request());
    expect(await store.get(ownershipMarkerKey('dr-shop-ours'), signal)).toBeUndefined();
    expect(await store.get(ownershipMarkerKey('dr-shop-theirs'), signal)).toBeDefined();
    expect(await store.get(archiveKey('dr-shop-theirs'), signal)).toBeDefined();
  });

  test('collect the leftovers of a recreated scenario in their own cluster', async () => {
    const former = { ...here, scenario: { ...shop, uid: 'former' } };
    const old = await pointAt(0, former);
    await halfWritten('dr-shop-former', former);
    const newest = await pointAt(1);
    expect((await pruneAs(here, request())).removed).toEqual([old]);
    expect(await namesFor()).toEqual([newest]);
    expect(await store.get(ownershipMarkerKey('dr-shop-former'), signal)).toBeUndefined();
  });

  test('write under different names in the same second', async () => {
    const at = toRfc3339(instant(START));
    expect(await pointAt(0, here)).not.toBe(await pointAt(0, elsewhere));
    expect(await freeName(store, pointName(shop, at), noNames, signal)).toMatch(/-3$/);
  });

  test('do not disturb the operator that reserved the name first', async () => {
    const at = toRfc3339(instant(START));
    const name = await freeName(store, pointName(shop, at), noNames, signal);
    const won = await publishAs(name, at, here);
    await expect(publishAs(name, at, elsewhere)).rejects.toThrow('another operator is writing');
    expect((await engineOf(here).open(name, signal)).digest).toBe(won.digest);
    expect(won.manifest.objective).toBe('cluster-1');
  });

  test('detect before publishing that a server without conditional writes gave both the name', async () => {
    const at = toRfc3339(instant(START));
    const lax: Store = {
      ...store,
      create: async (key, body, stop) => {
        await store.put(key, body, stop);
        return true;
      },
    };
    const name = await freeName(lax, pointName(shop, at), noNames, signal);
    // The other operator takes the name while our archive is uploading.
    const overtaken: Store = {
      ...lax,
      put: async (key, body, stop) => {
        if (key === encryptedArchiveKey(name)) await publishAs(name, at, elsewhere, lax);
        await lax.put(key, body, stop);
      },
    };
    await expect(publishAs(name, at, here, overtaken)).rejects.toThrow('another operator is writing');
    expect(await namesFor(elsewhere)).toEqual([name]);
    expect(await engineOf(elsewhere).open(name, signal)).toMatchObject({
      manifest: { objective: 'cluster-2' },
    });
  });

  test('remove nothing under a name if it is unknown whether the reservation succeeded', async () => {
    const at = toRfc3339(instant(START));
    await publishAs('dr-shop-1', at, elsewhere);
    const unclear: Store = {
      ...store,
      create: () => Promise.reject(new StoreError('StoreUnavailable', 'lost')),
    };
    await expect(publishAs('dr-shop-1', at, here, unclear)).rejects.toThrow('lost');
    expect(await namesFor(elsewhere)).toEqual(['dr-shop-1']);
    await engineOf(elsewhere).open('dr-shop-1', signal);
  });

  test('recognise their own ownership marker when the response to its write was lost', async () => {
    const at = toRfc3339(instant(START));
    const forgetful: Store = {
      ...store,
      create: async (key, body, stop) => {
        await store.create(key, body, stop);
        return false;
      },
    };
    await publishAs('dr-shop-1', at, here, forgetful);
    expect(await namesFor()).toEqual(['dr-shop-1']);
  });
});

describe('with a Velero on the same bucket', () => {
  test('a point whose archive was deleted is unlisted, logged once and cleaned up', async () => {
    const [lost, good] = [await pointAt(0), await pointAt(1)];
    await store.remove(encryptedArchiveKey(lost), signal);
    const engine = engineOf(here);
    expect((await engine.list(shop, signal)).map(({ name }) => name)).toEqual([good]);
    expect((await engine.list(shop, signal)).map(({ name }) => name)).toEqual([good]);
    expect(
      warnings.filter((text) => text.includes('the archive of a recovery point is missing')),
    ).toHaveLength(1);
    const held = await engine.prune(
      shop,
      request(() => ({ inUse: new Map([[lost, 'DRExecution shop-1']]) })),
      signal,
    );
    expect(held.removed).toEqual([]);
    expect((await engine.prune(shop, request(), signal)).removed).toEqual([lost]);
    expect(await store.get(manifestKey(lost), signal)).toBeUndefined();
  });

  test('a backup that Velero created is never adopted, overwritten or removed', async () => {
    const at = toRfc3339(instant(START));
    const name = await freeName(store, pointName(shop, at), noNames, signal);
    const theirs = Buffer.from(JSON.stringify({ kind: 'Backup', metadata: { name, labels: {} } }));
    await store.put(backupKey(name), theirs, signal);
    await store.put(archiveKey(name), theirs, signal);
    expect(await freeName(store, pointName(shop, at), noNames, signal)).toBe(`${name}-2`);
    // This holds even if an older ownership marker of ours has the same name.
    await store.put(ownershipMarkerKey(name), claimOf(here), signal);
    wall.at = instant(START + 30 * DAY);
    await pruneAs(here, request());
    expect(await store.get(ownershipMarkerKey(name), signal)).toBeUndefined();
    expect(await store.list(`velero/backups/${name}/`, signal)).toEqual([archiveKey(name), backupKey(name)]);
  });
});

test('a manifest is read only once while it exists', async () => {
  await pointAt(0);
  await pointAt(1);
  const reads: string[] = [];
  const counting: Store = {
    ...store,
    get: (key, stop) => {
      reads.push(key);
      return store.get(key, stop);
    },
  };
  const engine = engineOf(here, counting);
  const found = await engine.list(shop, signal);
  expect(await engine.list(shop, signal)).toEqual(found);
  expect(reads).toHaveLength(2);
});

test('points from another objective cluster are foreign, and those of a recreated scenario are ours', async () => {
  const ours = await pointAt(0, { ...here, scenario: { ...shop, uid: 'former' } });
  const theirs = await pointAt(1, elsewhere);

  expect(await engineOf(here).list(shop, signal)).toMatchObject([
    { name: theirs, foreign: true, objective: 'cluster-2', sourceRegion: 'eu-west' },
    { name: ours, objective: 'cluster-1' },
  ]);
  const [, own] = await engineOf(here).list(shop, signal);
  expect(own).not.toHaveProperty('foreign');
});

function claimOf({ scenario, objective }: Operator): Uint8Array {
  return Buffer.from(JSON.stringify({ startedAt: toRfc3339(instant(START)), scenario, objective }));
}

async function halfWritten(name: string, operator: Operator): Promise<void> {
  await store.put(ownershipMarkerKey(name), claimOf(operator), signal);
  await store.put(archiveKey(name), Buffer.from('half'), signal);
}

describe('missing', () => {
  const volume = { claim: 'PersistentVolumeClaim/shop/db', strategy: 'SnapshotHandle' as const, reason: '' };

  let manual: ManualClock;
  beforeEach(() => {
    manual = manualClock();
  });

  /** @param data whether the point contains PVC data */
  async function pointOf(data: 'with data' | 'objects only', scenario = shop): Promise<ListedPoint> {
    await manual.advance(minutes(120));
    const at = toRfc3339(manual.now());
    const name = `dr-shop-${at.replaceAll(/\D/g, '').slice(0, 14)}`;
    const volumes = data === 'with data' ? { volumes: [volume], recoveryRegion: 'eu-north' } : {};
    const { archive: _, ...draft } = manifestOf({ name, scenario, capturedAt: at, ...volumes });
    await publish({ draft, objects: [], key: TEST_KEY }, store, silent, signal);
    return { name, claimsWithData: data === 'with data' ? 1 : 0 };
  }

  async function lose(which: (key: string) => boolean): Promise<void> {
    for (const key of await store.list('', signal)) if (which(key)) await store.remove(key, signal);
  }

  /** Prunes three hours later, as a freshly started operator. */
  async function prune(listed: readonly ListedPoint[], count = 5) {
    await manual.advance(minutes(180));
    const pruning: PruneRequest = {
      listed,
      policy: { keep: count, hourly: 0, daily: 0, weekly: 0, monthly: 0, maxAge: undefined },
      verified: new Set(),
      use: async () => ({ inUse: new Map(), offered: new Set(), undecided: undefined }),
    };
    return nativeEngine({ store, clock: manual, log: silent }).prune(shop, pruning, signal);
  }

  const has = async (key: string): Promise<boolean> => (await store.get(key, signal)) !== undefined;

  describe('a store that was emptied', () => {
    test('reports listed points with data as missing, with the store and the remedy', async () => {
      const lost = [await pointOf('with data'), await pointOf('with data')];
      await lose(() => true);
      const after = await pointOf('with data');

      const { kept, missing } = await prune(lost);

      expect(kept.map(({ name }) => name)).toEqual([after.name]);
      expect(missing?.points).toEqual(lost.map(({ name }) => name));
      expect(missing?.message).toContain(lost[0]?.name);
      expect(missing?.message).toContain(store.location);
      expect(missing?.message).toContain('antipode.dev/points-gone');
    });

    test('reports a point listed by an earlier version that did not record whether it has data', async () => {
      const { name } = await pointOf('objects only');
      await lose(() => true);

      expect((await prune([{ name }])).missing?.points).toEqual([name]);
    });

    test('does not report points without volume data', async () => {
      const lost = await pointOf('objects only');
      await lose(() => true);

      expect((await prune([lost])).missing).toBeUndefined();
    });

    test('lists the points again when they return', async () => {
      const point = await pointOf('with data');

      const { kept, missing } = await prune([point]);

      expect(kept.map(({ name }) => name)).toEqual([point.name]);
      expect(missing).toBeUndefined();
    });
  });

  describe('a missing manifest', () => {
    test('keeps the files of a listed point however old they are, because the manifest may return', async () => {
      const lost = await pointOf('objects only');
      await lose((key) => key === manifestKey(lost.name));

      const { missing } = await prune([lost]);

      expect(missing?.points).toEqual([lost.name]);
      expect(await has(encryptedArchiveKey(lost.name))).toBe(true);
      expect(await has(ownershipMarkerKey(lost.name))).toBe(true);
    });

    test('lets the files be removed once the point is no longer listed', async () => {
      const lost = await pointOf('objects only');
      await lose((key) => key === manifestKey(lost.name));

      expect((await prune([])).missing).toBeUndefined();

      expect(await store.list('', signal)).toEqual([]);
    });
  });

  describe('a missing archive', () => {
    test('keeps the manifest of a listed point with data, because it references the snapshots', async () => {
      const lost = await pointOf('with data');
      await lose((key) => key.startsWith(ENCRYPTED_ARCHIVES));

      const { removed, missing } = await prune([lost]);

      expect(missing?.points).toEqual([lost.name]);
      expect(removed).toEqual([]);
      expect(await has(manifestKey(lost.name))).toBe(true);
    });

    test('removes the manifest too if the point is no longer listed or has no data', async () => {
      const given = await pointOf('with data');
      const bare = await pointOf('objects only');
      await lose((key) => key.startsWith(ENCRYPTED_ARCHIVES));

      const { removed, missing } = await prune([bare]);

      expect(missing).toBeUndefined();
      expect([...removed].toSorted()).toEqual([given.name, bare.name]);
    });
  });

  test('points removed by retention are never reported as missing', async () => {
    const [old, newest] = [await pointOf('with data'), await pointOf('with data')];

    // The status is one capture behind.
    const { removed, missing } = await prune([old, newest], 1);

    expect(removed).toEqual([old.name]);
    expect(missing).toBeUndefined();
  });

  test('a point of another operator is listed as foreign', async () => {
    const theirs = await pointOf('with data', { ...shop, uid: 'uid-of-another' });
    const ours = await pointOf('with data');

    const { kept } = await prune([ours]);

    expect(kept.map(({ name, foreign }) => [name, foreign])).toEqual([
      [ours.name, undefined],
      [theirs.name, true],
    ]);
  });
});
