/** Encrypted and signed recovery points in a directory store. */

import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { base64, makePoint, shop, silent } from '../../../test/e2e/store/support.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { nativeEngine } from '../../../test/support/services.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { aKey, keyringOf, withKeyring, withoutKey } from '../../../test/support/store/keyring.ts';
import { textAt } from '../../api/fields.ts';
import { systemClock } from '../../system/clock.ts';
import { encrypt } from '../../system/store/age.ts';
import type { Store } from '../../system/store/store.ts';
import { encryptedArchiveKey, manifestKey } from './layout.ts';
import { parseManifestFile, pointDigest, sealedManifest } from './manifest-file.ts';
import { ARCHIVE_PART_BYTES, openPoint } from './points.ts';
import { jsonFile } from './record-file.ts';

const { signal } = new AbortController();
const [key, otherKey] = [await aKey(), await aKey()];
const home = await mkdtemp(join(tmpdir(), 'antipode-signed-'));
const HOUR = 3_600_000;
let plain: Store;
let store: Store;

beforeEach(async () => {
  plain = withoutKey(directoryStore(await mkdtemp(join(home, 'store'))));
  store = withKeyring(plain, keyringOf([key]));
});
afterAll(() => rm(home, { recursive: true }));

async function valueIn(from: Store, name: string) {
  const point = await openPoint(from, name, signal);
  return textAt(point.object(point.manifest.objects[0]?.key ?? ''), 'data', 'value');
}
const nameOf = async (to: Store, hour: number, value = 'value') =>
  (await makePoint(to, hour * HOUR, value, signal)).manifest.name;
const fileOf = async (file: string) => Buffer.from((await plain.get(file, signal)) ?? []);
const engineOn = (on: Store) => nativeEngine({ store: on, clock: systemClock, log: silent });
const keepOne = {
  listed: [],
  policy: { keep: 1, hourly: 0, daily: 0, weekly: 0, monthly: 0, maxAge: undefined },
  use: async () => ({ inUse: new Map(), offered: new Set<string>(), undecided: undefined }),
};

test.each([
  ['small', 'value'],
  ['larger than a download part', randomBytes(ARCHIVE_PART_BYTES).toString('hex')],
])('a point that is %s opens with its key, and has no Velero files', async (_, value) => {
  const name = await nameOf(store, 1, value);

  expect((await valueIn(store, name)) === base64(value)).toBe(true);
  expect(await plain.list('velero/', signal)).toEqual([]);
  expect((await fileOf(encryptedArchiveKey(name))).toString('latin1')).toMatch(/^age-encryption.org\/v1\n/);
});

// Do not update these messages when the current ones change.
test("an earlier release's warnings are sorted on reading, and its signature and digest stay valid", async () => {
  const excluded = 'spec.resources excludes 1 object that p1 has: Secret/shop/token';
  const cycle =
    'a likely needs b (rule: field), but this dependency is ignored because it would create a cycle: a -> b -> a';
  const manifest = manifestOf({ warnings: ['another', cycle, excluded] });
  const stored = jsonFile(manifest);

  const file = await parseManifestFile(manifest.name, await sealedManifest(stored, key), keyringOf([key]));

  expect(file).toMatchObject({
    kind: 'valid',
    point: {
      digest: pointDigest(stored),
      manifest: { warnings: ['another', excluded], exclusionWarnings: [excluded], orderWarnings: [cycle] },
    },
  });
});

const TAMPERING: Record<string, (name: string, other: string) => Promise<unknown>> = {
  'a flipped bit in the archive': async (name) => {
    const archive = await fileOf(encryptedArchiveKey(name));
    archive.writeUInt8(archive.readUInt8(archive.length - 20) ^ 1, archive.length - 20);
    await plain.put(encryptedArchiveKey(name), archive, signal);
  },
  'a truncated archive': async (name) =>
    plain.put(encryptedArchiveKey(name), (await fileOf(encryptedArchiveKey(name))).subarray(0, 190), signal),
  'the archive of another point': (name, other) =>
    plain.copy(encryptedArchiveKey(other), encryptedArchiveKey(name), signal),
  'all files of another point': async (name, other) => {
    for (const keyOf of [encryptedArchiveKey, manifestKey])
      await plain.copy(keyOf(other), keyOf(name), signal);
  },
  'a manifest that was encrypted with the public key': async (name) => {
    const { manifest } = await openPoint(store, name, signal);
    const payload = Buffer.from(await encrypt(jsonFile({ ...manifest, sequence: 9 }), key)).toString(
      'base64',
    );
    await plain.put(
      manifestKey(name),
      jsonFile({ ...JSON.parse(String(await fileOf(manifestKey(name)))), payload }),
      signal,
    );
  },
  'an unsigned replacement': async (name) => {
    await plain.remove(`antipode/claims/${name}.json`, signal);
    await makePoint(plain, HOUR, 'edited', signal, { name });
  },
};

test.each(Object.entries(TAMPERING))('a point with %s is refused', async (_, tamper) => {
  const name = await nameOf(store, 1);
  await tamper(name, await nameOf(store, 2, 'other'));

  await expect(openPoint(store, name, signal)).rejects.toMatchObject({ code: 'PointDamaged' });
});

test('an unsigned point opens once its digest is trusted, and is pruned like any other', async () => {
  const { manifest, digest } = await makePoint(plain, HOUR, 'old', signal);
  const newer = await nameOf(store, 2);

  await expect(openPoint(store, manifest.name, signal)).rejects.toThrow(`key trust ${digest}`);
  expect(await valueIn(withKeyring(plain, keyringOf([key], [digest])), manifest.name)).toBe(base64('old'));
  const { removed } = await engineOn(store).prune(
    shop,
    { ...keepOne, verified: new Set([manifest.name, newer]) },
    signal,
  );
  expect(removed).toEqual([manifest.name]);
});

test.each([
  ['a wrong key', () => withKeyring(plain, keyringOf([otherKey]))],
  ['no key', () => plain],
])('with %s, the error names the right key and nothing is pruned', async (_, open) => {
  const names = [await nameOf(plain, 1), await nameOf(plain, 2), await nameOf(store, 3)];
  const before = await plain.list('', signal);
  const error = { code: 'StoreMisconfigured', message: expect.stringContaining(key.id) };

  await expect(openPoint(open(), names[2] ?? '', signal)).rejects.toMatchObject(error);
  await expect(
    engineOn(open()).prune(shop, { ...keepOne, verified: new Set(names) }, signal),
  ).rejects.toMatchObject(error);
  expect(await plain.list('', signal)).toEqual(before);
});

test('after a rotation both points open, and the old key alone opens only the old one', async () => {
  const rotated = withKeyring(plain, keyringOf([otherKey, key]));
  const [before, after] = [await nameOf(store, 1, 'before'), await nameOf(rotated, 2, 'after')];

  expect([await valueIn(rotated, before), await valueIn(rotated, after)]).toEqual(
    ['before', 'after'].map(base64),
  );
  await expect(openPoint(store, after, signal)).rejects.toThrow(otherKey.id);
  const retired = await engineOn(withKeyring(plain, keyringOf([otherKey]))).list(shop, signal);
  expect(retired.map(({ name }) => name)).toEqual([after]);
});
