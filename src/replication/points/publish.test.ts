import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { TEST_KEY } from '../../../hack/harness/test-key.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { nativeEngine } from '../../../test/support/services.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { instant, toRfc3339 } from '../../domain/base/time.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import { PointDamagedError, type PublishedPoint } from '../engine.ts';
import type { PointSummary } from '../kept-points.ts';
import { objectDigest, sha256 } from '../objects/digest.ts';
import { writeArchive } from './archive.ts';
import { encryptedArchiveKey, manifestKey, nameStem, ownershipMarkerKey, pointName } from './layout.ts';
import { createManifestCache, listPoints } from './list.ts';
import {
  ARCHIVE_PART_BYTES,
  checkPoint,
  collectHalfWritten,
  HALF_WRITTEN_AGE,
  newestPoint,
  openPoint,
} from './points.ts';
import { freeName, MAX_BUFFERED_BYTES, type Publication, publish } from './publish.ts';

const START = instant(Date.parse('2026-11-23T12:00:00.000Z'));
const signal = new AbortController().signal;
const shop = { namespace: 'dr', name: 'shop', uid: 'u1' };
const noNames: ReadonlySet<string> = new Set();

let root: string;
let store: Store;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'antipode-points-'));
  store = directoryStore(root);
});
afterEach(() => rm(root, { recursive: true, force: true }));

const secret = (name: string, value: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace: 'shop', uid: 'x', resourceVersion: '7' },
  data: { value },
});

function publication(name: string, objects: readonly KubeObject[], minute = 0): Publication {
  const at = toRfc3339(instant(START + minute * 60_000));
  return {
    key: TEST_KEY,
    objects: objects.map((object) => ({ object, type: { resource: 'secrets', version: 'v1' } })),
    draft: {
      formatVersion: 1,
      name,
      scenario: shop,
      sourceRegion: 'eu-west',
      capturedAt: at,
      finishedAt: at,
      resourceVersions: {},
      objects: objects.map((object) => ({
        key: objectKey(object),
        apiVersion: object.apiVersion,
        digest: objectDigest(object),
        resourceVersion: '7',
        bytes: 1,
      })),
      leftOut: [],
      units: [],
      edges: [],
      longestPath: [],
      volumesWithoutData: [],
    },
  };
}

const publishIn = (into: Store, name: string, value: string, minute = 0): Promise<PublishedPoint> =>
  publish(publication(name, [secret('db', value)], minute), into, silent, signal);

const listed = async (scenario = shop): Promise<readonly PointSummary[]> =>
  (await listPoints({ store, manifests: createManifestCache(), log: silent }, scenario, signal)).points;
const names = async (): Promise<readonly string[]> => (await listed()).map(({ name }) => name);

/** A store that fails on its n-th write. A dead one also fails every later call, as if the process were killed. */
function failingAt(n: number, mode: 'once' | 'dead'): Store {
  let changes = 0;
  let failed = false;
  const change = async (work: () => Promise<void>): Promise<void> => {
    changes += 1;
    if (changes === n || (failed && mode === 'dead')) {
      failed = true;
      throw new StoreError('StoreFull', 'store directory has no space left');
    }
    await work();
  };
  return {
    location: store.location,
    get: (key, s) => store.get(key, s),
    getRange: (key, range, s) => store.getRange(key, range, s),
    putStream: (key, chunks, s) => change(() => store.putStream(key, chunks, s)),
    list: (prefix, s) =>
      failed && mode === 'dead' ? Promise.reject(new Error('dead')) : store.list(prefix, s),
    put: (key, body, s) => change(() => store.put(key, body, s)),
    create: async (key, body, s) => {
      let created = false;
      await change(async () => {
        created = await store.create(key, body, s);
      });
      return created;
    },
    copy: (from, to, s) => store.copy(from, to, s),
    remove: (key, s) => change(() => store.remove(key, s)),
  };
}

const WRITES = 3;

test('a published point is listed with its digest and opens with its objects unchanged', async () => {
  const published = await publishIn(store, 'dr-shop-1', 'aHVudGVyMg==');
  expect(await listed()).toMatchObject([{ name: 'dr-shop-1', objects: 1, digest: published.digest }]);
  expect(await newestPoint({ store, manifests: createManifestCache(), log: silent }, shop, signal)).toEqual(
    published,
  );
  const open = await openPoint(store, 'dr-shop-1', signal, published.digest);
  expect(open.digest).toBe(published.digest);
  expect(open.object('Secret/shop/db')).toEqual(secret('db', 'aHVudGVyMg=='));
});

const nothing = { removed: [], problems: [] };

test.each(Array.from({ length: WRITES }, (_, index) => index + 1))(
  'killed at write %i, a capture leaves no visible point and the former one intact; the rest is collected later',
  async (n) => {
    const former = await publishIn(store, 'dr-shop-1', 'eA==');

    await expect(publishIn(failingAt(n, 'dead'), 'dr-shop-2', 'eQ==', 1)).rejects.toThrow(StoreError);

    expect((await listed()).map(({ digest }) => digest)).toEqual([former.digest]);
    await expect(openPoint(store, 'dr-shop-1', signal, former.digest)).resolves.toBeDefined();
    await expect(openPoint(store, 'dr-shop-2', signal)).rejects.toThrow(PointDamagedError);
    const tooSoon = instant(START + 60_000 + HALF_WRITTEN_AGE);
    expect(await collectHalfWritten(store, shop, () => false, tooSoon, signal)).toEqual(nothing);
    const later = instant(tooSoon + 1);
    await collectHalfWritten(store, shop, () => false, later, signal);
    expect((await store.list('', signal)).filter((key) => key.includes('dr-shop-2'))).toEqual([]);
    expect(await names()).toEqual(['dr-shop-1']);
  },
);

test('a capture makes no more writes than those', async () => {
  await publishIn(failingAt(WRITES + 1, 'dead'), 'dr-shop-1', 'eA==');
  expect(await names()).toEqual(['dr-shop-1']);
});

test.each(Array.from({ length: WRITES }, (_, index) => index + 1))(
  'refused at write %i, a capture removes what it had written at once',
  async (n) => {
    await publishIn(store, 'dr-shop-1', 'eA==');
    const before = await store.list('', signal);
    await expect(publishIn(failingAt(n, 'once'), 'dr-shop-2', 'eQ==', 1)).rejects.toThrow('no space left');
    expect(await store.list('', signal)).toEqual(before);
  },
);

test('points are listed newest first, those of other scenarios never', async () => {
  await publishIn(store, 'dr-shop-20261123120000', 'eA==', 0);
  await publishIn(store, 'dr-shop-20261123120200', 'eA==', 2);
  await publishIn(store, 'dr-shop-20261123120100', 'eA==', 1);
  const other = publication('dr-shop-web-20261123120300', [secret('a', 'eA==')], 3);
  await publish(
    { ...other, draft: { ...other.draft, scenario: { ...shop, name: 'shop-web' } } },
    store,
    silent,
    signal,
  );
  expect(await names()).toEqual([
    'dr-shop-20261123120200',
    'dr-shop-20261123120100',
    'dr-shop-20261123120000',
  ]);
});

test('a recreated scenario finds its earlier points', async () => {
  await publishIn(store, 'dr-shop-1', 'eA==');
  expect(await listed({ ...shop, uid: 'another' })).toHaveLength(1);
});

test('a point that this process is writing is not collected, however old its ownership marker', async () => {
  await publishIn(failingAt(3, 'dead'), 'dr-shop-1', 'eA==').catch(() => undefined);
  const later = instant(START + 10 * HALF_WRITTEN_AGE);
  expect(await collectHalfWritten(store, shop, (name) => name === 'dr-shop-1', later, signal)).toEqual(
    nothing,
  );
  expect(await store.get(ownershipMarkerKey('dr-shop-1'), signal)).toBeDefined();
});

test.each([
  ['the archive', encryptedArchiveKey('dr-shop-1')],
  ['the manifest', manifestKey('dr-shop-1')],
])('a point with one changed byte in %s is damaged and never opened', async (_, key) => {
  const published = await publishIn(store, 'dr-shop-1', 'aHVudGVyMg==');
  const body = Buffer.from((await store.get(key, signal)) ?? []);
  for (const position of [0, Math.floor(body.length / 2), body.length - 2]) {
    const changed = Buffer.from(body);
    changed[position] = (changed[position] ?? 0) ^ 1;
    await store.put(key, changed, signal);
    const error: unknown = await openPoint(store, 'dr-shop-1', signal, published.digest).catch(
      (thrown: unknown) => thrown,
    );
    expect(error).toBeInstanceOf(PointDamagedError);
    expect(String(error)).toContain('dr-shop-1');
    expect(String(error)).not.toContain('aHVudGVyMg');
  }
});

test.each([
  ['the archive', encryptedArchiveKey('dr-shop-1')],
  ['the manifest', manifestKey('dr-shop-1')],
])('the integrity check passes until %s is changed or removed', async (_, key) => {
  const { digest } = await publishIn(store, 'dr-shop-1', 'eA==');
  const check = () => checkPoint(store, 'dr-shop-1', digest, signal);
  await expect(check()).resolves.toBeUndefined();
  await store.put(
    key,
    Buffer.concat([(await store.get(key, signal)) ?? Buffer.alloc(0), Buffer.from('x')]),
    signal,
  );
  await expect(check()).rejects.toThrow(PointDamagedError);
  await store.remove(key, signal);
  await expect(check()).rejects.toThrow(PointDamagedError);
});

test('a point without its archive is damaged', async () => {
  await publishIn(store, 'dr-shop-1', 'eA==');
  await store.remove(encryptedArchiveKey('dr-shop-1'), signal);
  await expect(openPoint(store, 'dr-shop-1', signal)).rejects.toThrow('its archive is missing');
});

test('a name in use gets a counter, even if its point was never published', async () => {
  const at = '2026-11-23T13:05:59.123Z';
  expect(await freeName(store, pointName(shop, at), noNames, signal)).toBe('dr-shop-20261123130559');
  await publishIn(store, 'dr-shop-20261123130559', 'eA==');
  await publishIn(failingAt(2, 'dead'), 'dr-shop-20261123130559-2', 'eA==').catch(() => undefined);
  expect(await freeName(store, pointName(shop, at), noNames, signal)).toBe('dr-shop-20261123130559-3');
});

const longNamed = (end: string) => ({
  namespace: 'n'.repeat(63),
  name: `${'s'.repeat(250)}${end}`,
  uid: 'u',
});

test('point names for the longest scenario names stay valid and distinct', async () => {
  const [one, other] = await Promise.all(
    ['a', 'b'].map((end) =>
      freeName(store, pointName(longNamed(end), '2026-11-23T13:05:59Z'), noNames, signal),
    ),
  );
  expect(one).not.toBe(other);
  expect(`${one}-resource-list.json.gz`.length).toBeLessThan(255);
  expect(one).toMatch(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/);
});

test.each([1, 44, 45, 46, 60, 179, 180, 181, 300])(
  'the points of a scenario whose name has %i characters are found by prefix, also under the Velero name limit',
  (length) => {
    const scenario = { namespace: 'dr', name: `${'shop-'.repeat(60).slice(0, length - 1)}x`, uid: 'u' };
    const at = '2026-11-23T13:05:59Z';
    const [usual, short] = [pointName(scenario, at), pointName(scenario, at, 60)];
    expect(usual.startsWith(nameStem(scenario))).toBe(true);
    expect(short.startsWith(nameStem(scenario))).toBe(true);
    expect(short.length).toBeLessThanOrEqual(60);
  },
);

describe('a large point', () => {
  const large = secret('db', randomBytes(ARCHIVE_PART_BYTES / 2 + 1000).toString('base64'));
  const streamed = (name: string): Publication => {
    const { draft, ...rest } = publication(name, [large]);
    const objects = draft.objects.map((object) => ({ ...object, bytes: MAX_BUFFERED_BYTES + 1 }));
    return { ...rest, draft: { ...draft, objects } };
  };
  const unreachable = new StoreError('StoreUnavailable', 'the store cannot be reached');

  test('is streamed with the same bytes as an archive built in memory, and opens unchanged', async () => {
    const { manifest, digest } = await publish(streamed('dr-shop-1'), store, silent, signal);
    expect(manifest.archive.bytes).toBeGreaterThan(ARCHIVE_PART_BYTES);
    expect(manifest.archive.sha256).toBe(sha256(await writeArchive(streamed('dr-shop-1').objects)));
    expect((await openPoint(store, 'dr-shop-1', signal, digest)).object(objectKey(large))).toEqual(large);
  });

  test('is copied within the store if its archive is unchanged', async () => {
    const { manifest: like } = await publish(streamed('dr-shop-1'), store, silent, signal);
    const withoutUploads = { ...store, putStream: () => Promise.reject(unreachable) };
    const { digest } = await publish({ ...streamed('dr-shop-2'), like }, withoutUploads, silent, signal);
    await expect(checkPoint(store, 'dr-shop-2', digest, signal)).resolves.toBeUndefined();
  });

  test('is damaged if its first part is changed, but not if the store fails halfway', async () => {
    await publish(streamed('dr-shop-1'), store, silent, signal);
    const failing: Store = {
      ...store,
      getRange: (key, range, s) =>
        range.offset > 0 ? Promise.reject(unreachable) : store.getRange(key, range, s),
    };
    await expect(openPoint(failing, 'dr-shop-1', signal)).rejects.toBe(unreachable);

    const body = Buffer.from((await store.get(encryptedArchiveKey('dr-shop-1'), signal)) ?? []);
    await store.put(encryptedArchiveKey('dr-shop-1'), body.fill(0, 20, 200), signal);
    await expect(openPoint(store, 'dr-shop-1', signal)).rejects.toThrow('its archive cannot be decrypted');
  });
});

test('an unwritable store is reported before the source is read', async () => {
  const refuse = () => Promise.reject(new StoreError('StoreReadOnly', 'mount its volume writable'));
  const unwritable = {
    location: 'file:///points',
    put: refuse,
    putStream: refuse,
    getRange: async () => undefined,
    create: refuse,
    copy: refuse,
    remove: refuse,
    get: async () => undefined,
    list: async () => [],
  };
  const spec = drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'] },
  });
  // Any request to the cluster fails the test.
  const regions = { source: partialCluster('eu-west', {}), recovery: undefined };
  const engine = nativeEngine({ store: unwritable, clock: manualClock(), log: silent });

  const captured = engine.capture(
    { namespace: 'dr', name: 'shop', uid: 'u' },
    spec,
    regions,
    new AbortController().signal,
  );

  await expect(captured).rejects.toThrow('mount its volume writable');
});
