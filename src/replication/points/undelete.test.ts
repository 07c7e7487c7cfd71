/** Undeletes the buckets of released versions, which have real restic repositories, on a server with useless times. */

import { createHash } from 'node:crypto';
import { assert, describe, expect, test } from 'vitest';
import { makePoint, shop } from '../../../test/e2e/store/support.ts';
import { Bucket, bucketStore } from '../../../test/simulation/data/bucket.ts';
import { released } from '../../../test/support/permit.ts';
import { RELEASED_BUCKETS, releasedBucket } from '../../../test/support/released.ts';
import { withKeyring } from '../../../test/support/store/keyring.ts';
import { withTag } from '../../../test/support/store/tagged-snapshot.ts';
import { type Instant, instant } from '../../domain/base/time.ts';
import {
  keyOfRepository,
  REPOSITORIES,
  REPOSITORY_MARKERS,
  repositoryPassword,
  snapshotKey,
} from '../../domain/data/mover/repository.ts';
import type { Keyring } from '../../domain/objects/point-format/recovery-key.ts';
import type { ScenarioName } from '../scenario.ts';
import { holdKey, MANIFESTS, manifestKey, nameOfKey } from './layout.ts';
import { writeManifest } from './manifest-file.ts';
import { erasePoint } from './publish.ts';
import { type OpenRepository, openRepository } from './restic-format.ts';
import { checkRollback, planRollback, rollBack } from './undelete.ts';

const { signal } = new AbortController();
const RANSOM = Buffer.from('ransom');
const digest = (body: Uint8Array) => createHash('sha256').update(body).digest('hex');

/** Deriving a repository's key is slow on purpose. */
const opened = new Map<string, ReturnType<OpenRepository>>();
const openOnce: OpenRepository = (file, password) => {
  const id = digest(file) + password;
  opened.set(id, opened.get(id) ?? openRepository(file, password));
  return opened.get(id) ?? 'damaged';
};

function aBucket(scenario: ScenarioName, keyring?: Keyring) {
  let time = 1;
  const bucket = new Bucket(() => (time = (time * 48_271) % 2_147_483_647));
  const plain = bucketStore(bucket, { bucket: 'dr', region: 'eu', forcePathStyle: true }, async (_, work) =>
    work(),
  );
  assert(plain.versions);
  const store = {
    ...(keyring ? withKeyring(plain, keyring) : plain),
    versions: plain.versions,
    openRepository: openOnce,
  };
  const { objects } = bucket;
  return {
    store,
    objects,
    keys: (part: string) => bucket.keys('').filter((key) => key.includes(part)),
    contents: () => Object.fromEntries([...objects].map(([key, body]) => [key, digest(body)])),
    /** Destroys every version, as is possible before they are locked. */
    purge: (key: string) => objects.delete(key) && objects.versions.delete(key),
    undelete: async (wanted?: string | Instant) => {
      const rollback = await planRollback(store, scenario, wanted, signal);
      assert(rollback);
      await rollBack(store, rollback, signal);
      return { ...rollback, problems: await checkRollback(store, rollback, signal) };
    },
  };
}

async function loaded(version: (typeof RELEASED_BUCKETS)[number]) {
  const { store, keyring, points } = await releasedBucket(version);
  const bucket = aBucket({ namespace: 'dr', name: `compat-${version}` }, keyring);
  for (const key of await store.list('', signal))
    bucket.objects.set(key, (await store.get(key, signal)) ?? RANSOM);
  return { ...bucket, points: points.map(({ name }) => name), before: bucket.contents() };
}

describe.each(RELEASED_BUCKETS)('the bucket of %s', (version) => {
  test('is left alone while it is intact', async () => {
    const { undelete } = await loaded(version);

    expect(await undelete()).toMatchObject({ restore: [], hide: [], problems: [], missing: [] });
  });

  test.each(['deleted', 'overwritten', 'overwritten and deleted'])(
    'returns after every file was %s',
    async (how) => {
      const { objects, keys, contents, before, undelete } = await loaded(version);
      if (how !== 'deleted') for (const key of keys('')) objects.set(key, RANSOM);
      if (how !== 'overwritten') objects.clear();

      expect(await undelete()).toMatchObject({ problems: [] });

      expect(contents()).toEqual(before);
      expect(await undelete()).toMatchObject({ restore: [], hide: [] });
    },
  );
});

test('any single file returns, except a hold, which may have been released', async () => {
  const { objects, keys, contents, before, undelete } = await loaded('816c95d6');

  for (const key of keys('').filter((one) => !one.includes('/holds/'))) {
    objects.delete(key);
    await undelete();
    expect(contents(), key).toEqual(before);
  }
});

test.each(['/config', '/keys/', '/snapshots/', '/index/', '/data/', '/archives/'])(
  'a point is reported as incomplete if no version of %s survives',
  async (part) => {
    const { objects, keys, purge, points, undelete } = await loaded('816c95d6');
    for (const key of keys(part)) purge(key);
    objects.clear();

    const { problems, earlier, missing } = await undelete();

    expect(problems).toHaveLength(part === '/archives/' ? 1 : 2);
    expect(earlier).toBe(points.at(-2));
    expect(missing).toEqual(points.slice(0, -1).toReversed());
    expect(keys(MANIFESTS)).toEqual([manifestKey(points.at(-1) ?? '')]);
  },
);

test('a pack that is lost and one that has a flipped bit are noticed alike', async () => {
  const packs = (await loaded('be941917')).keys('/data/');
  const noticed = async (damage: (body: Uint8Array) => Uint8Array | undefined) => {
    const found: string[] = [];
    for (const key of packs) {
      const { objects, purge, undelete } = await loaded('be941917');
      const body = damage(objects.get(key) ?? RANSOM);
      purge(key);
      if (body !== undefined) objects.set(key, body);
      if ((await undelete()).problems.length > 0) found.push(key);
    }
    return found;
  };

  const lost = await noticed(() => undefined);

  // The others belong only to earlier points.
  expect(lost.length).toBeGreaterThan(1);
  expect(await noticed((body) => body.map((byte, index) => (index === 20 ? byte ^ 1 : byte)))).toEqual(lost);
});

test('forged files, and a repository that was created in the emptied bucket, are hidden', async () => {
  const { objects, keys, contents, before, undelete } = await loaded('816c95d6');
  const [disk, files] = keys('/config').map((key) => key.slice(0, -'config'.length));
  assert(disk && files);
  const foreign = [...objects].filter(
    ([key]) => key.startsWith(disk) && /\/(config|index|snapshots)/.test(key),
  );
  objects.clear();
  for (const [key, body] of foreign) objects.set(key.replace(disk, files), body);
  for (const kind of ['keys', 'index', 'snapshots']) objects.set(`${files}${kind}/${digest(RANSOM)}`, RANSOM);

  expect(await undelete()).toMatchObject({ problems: [] });
  expect(contents()).toEqual(before);
});

test('choosing a point hides the later ones, until the newest is chosen again', async () => {
  const { keys, contents, before, points, undelete } = await loaded('816c95d6');

  expect(await undelete(points[1])).toMatchObject({ problems: [] });
  expect(keys(MANIFESTS).map(nameOfKey)).toEqual(points.slice(0, 2));
  await undelete();
  expect(contents()).toEqual(before);
});

describe('the files that a restore has replaced', () => {
  /** Adds such a snapshot to a repository of the points, or to one that no point uses, and empties the bucket. */
  async function undeleted(daysAgo: number, isUsed: boolean) {
    const { store, objects, keys, contents } = await loaded('816c95d6');
    const { point } =
      (await planRollback(store, { namespace: 'dr', name: 'compat-816c95d6' }, undefined, signal)) ?? {};
    const [restic, keyring] = [point?.manifest.volumes?.[0]?.restic, await store.keyring?.(signal)];
    assert(point && restic && keyring);
    const password = repositoryPassword(
      keyOfRepository(restic.repository, keyring).secret,
      restic.repository,
    );
    const repository = isUsed ? restic.repository : `${restic.repository}-unused`;
    objects.set(REPOSITORY_MARKERS + repository, new Uint8Array());
    for (const key of isUsed ? [] : keys(`${REPOSITORIES}${restic.repository}/`))
      objects.set(key.replace(restic.repository, repository), objects.get(key) ?? RANSOM);
    const reader = openOnce(objects.get(keys(`${repository}/keys/`)[0] ?? '') ?? RANSOM, password);
    assert(typeof reader === 'object');
    const file = reader.retagged(objects.get(snapshotKey(repository, restic.snapshot)) ?? RANSOM, 'none');
    assert(file);
    objects.set(snapshotKey(repository, digest(file)), file);
    const replacedAt = Date.parse(point.manifest.capturedAt) - daysAgo * 86_400_000;
    const snapshot: typeof reader.snapshot = (body) => {
      const found = reader.snapshot(body);
      return found && digest(body) === digest(file) ? { ...found, replacedAt } : found;
    };
    const open: OpenRepository = (key, given) => {
      const found = openOnce(key, password);
      return typeof found === 'object' ? { ...found, snapshot } : openOnce(key, given);
    };
    objects.clear();
    const rollback = await planRollback(
      { ...store, openRepository: open },
      point.manifest.scenario,
      undefined,
      signal,
    );
    assert(rollback);
    await rollBack(store, rollback, signal);
    const hasRepository =
      keys(`${repository}/data/`).length > 0 && REPOSITORY_MARKERS + repository in contents();
    return { hasSnapshot: snapshotKey(repository, digest(file)) in contents(), hasRepository };
  }

  test.for([true, false])('return for their undo, if a point uses their repository: %s', async (isUsed) => {
    expect(await undeleted(29, isUsed)).toEqual({ hasSnapshot: true, hasRepository: true });
  });

  test.for([true, false])(
    'stay deleted once expired, if a point uses their repository: %s',
    async (isUsed) => {
      expect(await undeleted(31, isUsed)).toEqual({ hasSnapshot: false, hasRepository: isUsed });
    },
  );
});

describe('the upload of a volume that was set aside', () => {
  /** Replaces the newest point's snapshot with one that names it, and empties the bucket. */
  async function replaced() {
    const bucket = await loaded('816c95d6');
    const { store, objects, keys, purge, undelete } = bucket;
    const [restic, keyring] = [
      (await undelete()).point.manifest.volumes?.[0]?.restic,
      await store.keyring?.(signal),
    ];
    assert(restic && keyring);
    const { repository, snapshot } = restic;
    const password = repositoryPassword(keyOfRepository(repository, keyring).secret, repository);
    const keyFile = objects.get(keys(`${repository}/keys/`)[0] ?? '') ?? RANSOM;
    const lost = snapshotKey(repository, snapshot);
    const upload = (...args: [tag: string, more?: object]) => {
      const file = withTag(objects.get(lost) ?? RANSOM, keyFile, password, ...args);
      objects.set(snapshotKey(repository, digest(file)), file);
      purge(lost);
      objects.clear();
      return snapshotKey(repository, digest(file));
    };
    return { ...bucket, snapshot, upload };
  }

  test('returns, and makes its point complete', async () => {
    const { snapshot, upload, undelete, contents } = await replaced();
    const key = upload(`replaces=${snapshot}`);

    expect(await undelete()).toMatchObject({ problems: [], missing: [] });
    expect(contents()).toHaveProperty([key]);
  });

  test.for([
    ['replaces another snapshot', () => ['replaces=other']],
    ['has lost files in a repair', (id: string) => [`replaces=${id}`, { original: 'upload' }]],
    ['has lost its data', (id: string) => [`replaces=${id}`, { tree: 'lost' }]],
  ] satisfies [string, (id: string) => [string, object?]][])('does not if it %s', async ([, change]) => {
    const { snapshot, upload, undelete, contents } = await replaced();
    const [tag, more] = change(snapshot);
    const key = upload(tag, more);

    expect((await undelete()).problems).toEqual([expect.stringContaining('has no intact version')]);
    expect(contents()).not.toHaveProperty([key]);
  });
});

describe('pruned points', () => {
  const spec = {
    source: { region: 'a' },
    recovery: { region: 'b' },
    resources: { namespaces: ['shop'] },
    objectives: { rpo: '1m', rto: '10m' },
    replication: { keep: 2, retention: { hourly: 0, daily: 0 } },
  };

  /** Five points, a minute apart. The first is held, and the next two have been pruned. */
  async function pruned() {
    const bucket = aBucket(shop);
    const names: string[] = [];
    for (const minute of [0, 1, 2, 3, 4]) {
      const { manifest } = await makePoint(bucket.store, minute * 60_000, 'value', signal);
      await writeManifest(bucket.store, { ...manifest, scenarioRecord: { spec } }, undefined, signal);
      names.push(manifest.name);
    }
    bucket.objects.set(holdKey(names[0] ?? ''), Buffer.from('{"reason":"audit"}'));
    for (const name of names.slice(1, 3)) await erasePoint(bucket.store, released(name), signal);
    return { ...bucket, names };
  }

  test('stay deleted, in an intact bucket and in an emptied one', async () => {
    const { objects, contents, undelete } = await pruned();
    const before = contents();

    expect(await undelete()).toMatchObject({ restore: [], hide: [] });
    objects.clear();
    await undelete();
    expect(contents()).toEqual(before);
  });

  test('stay deleted, and a held one returns, after a capture into the emptied bucket', async () => {
    const { store, objects, keys, names, undelete } = await pruned();
    objects.clear();
    const { manifest } = await makePoint(store, 5 * 60_000, 'value', signal);
    await writeManifest(store, { ...manifest, scenarioRecord: { spec } }, undefined, signal);

    expect(await undelete()).toMatchObject({ missing: [] });
    expect(keys(MANIFESTS).map(nameOfKey)).toEqual([names[0], names[4], manifest.name]);
  });

  test('return on request, by their capture time', async () => {
    const { keys, names, undelete } = await pruned();

    expect(await undelete(instant(150_000))).toMatchObject({
      point: { manifest: { name: names[2] } },
      problems: [],
    });
    expect(keys(MANIFESTS).map(nameOfKey)).toEqual(names.slice(0, 3));
  });
});
