/** Feeds damaged and oversized files to the parsers of binary and stored formats. None may crash, hang or exceed its limit. */
import { createCipheriv, scryptSync } from 'node:crypto';
import {
  closeSync,
  mkdtempSync,
  openSync,
  readSync,
  rmSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { poly1305 } from '@noble/ciphers/_poly1305.js';
import * as fc from 'fast-check';
import { pack } from 'tar-stream';
import { describe, expect, onTestFinished, test } from 'vitest';
import { TEST_KEY } from '../../hack/harness/test-key.ts';
import { instant } from '../../src/domain/base/time.ts';
import {
  BLOCK,
  blockImage,
  LAYER_BLOCKS,
  newImage,
  without,
  zonesOf,
} from '../../src/domain/data/mover/block-image.ts';
import { formatOf, HEAD_BLOCKS } from '../../src/domain/data/mover/disk-format.ts';
import { keyFileText, parseKeyFile } from '../../src/domain/objects/point-format/recovery-key.ts';
import { Device } from '../../src/mover-pod/blocks/device.ts';
import { freeRanges } from '../../src/mover-pod/blocks/ext4.ts';
import { PointDamagedError } from '../../src/replication/engine.ts';
import { InspectError } from '../../src/replication/inspect/error.ts';
import { parseTree } from '../../src/replication/inspect/read-files.ts';
import { sha256 } from '../../src/replication/objects/digest.ts';
import { eachObject } from '../../src/replication/points/archive.ts';
import { parseManifestFile, sealedManifest } from '../../src/replication/points/manifest-file.ts';
import { jsonFile } from '../../src/replication/points/record-file.ts';
import { cheapKeyFor, KEY_LIMITS, openRepository } from '../../src/replication/points/restic-format.ts';
import { FileHistory, planRepository } from '../../src/replication/points/undelete-repository.ts';
import { unpackJson } from '../../src/replication/velero/results/results.ts';
import { lastErrors } from '../../src/replication/velero/results/velero-log.ts';
import { surveyRepository } from '../../src/replication/volumes/mover/repository/survey.ts';
import { createSlots } from '../../src/system/runtime/slots.ts';
import type { Version } from '../../src/system/store/store.ts';
import { manifestOf } from './execution/manifest.ts';
import { debugfs, makeExt4, shell } from './ext4.ts';
import { silent } from './silent-log.ts';
import { directoryStore } from './store/directory-store.ts';
import { keyringOf } from './store/keyring.ts';

const MIB = 2 ** 20;

/** Variants of a file with some bytes replaced, and perhaps without its end. */
const damaged = (file: Uint8Array): fc.Arbitrary<Buffer> =>
  fc
    .tuple(
      fc.array(fc.tuple(fc.nat(file.length - 1), fc.nat(255)), { maxLength: 4 }),
      fc.option(fc.nat(file.length), { freq: 2, nil: undefined }),
    )
    .map(([changes, end]) => {
      const bytes = Buffer.from(file);
      for (const [at, value] of changes) bytes[at] = value;
      return bytes.subarray(0, end);
    });

const extreme = fc.oneof(
  fc.constantFrom(-1, 0, 1, 2 ** 15, 2 ** 16 - 1, 2 ** 20, 2 ** 31, 2 ** 32 - 1, 2 ** 53 - 1),
  fc.nat(2000),
);

/** gzip reads joined frames as one stream, so this is small and quick to make. */
const repeated = (frame: Buffer, count: number): Buffer =>
  Buffer.concat(Array.from({ length: count }, () => frame));

describe("restic's format", () => {
  const [password, salt, master] = ['secret', Buffer.alloc(64, 1), Buffer.alloc(64, 2)];
  const cost = { N: 16, r: 1, p: 1 };

  function seal(plain: Uint8Array, key: Buffer = master): Buffer {
    const nonce = Buffer.alloc(16, 3);
    const text = createCipheriv('aes-256-ctr', key.subarray(0, 32), nonce).update(plain);
    const pad = createCipheriv('aes-128-ecb', key.subarray(32, 48), null).update(nonce);
    return Buffer.concat([nonce, text, poly1305(text, Buffer.concat([key.subarray(48), pad]))]);
  }
  const part = (start: number, end: number) => master.subarray(start, end).toString('base64');
  const masterFile = jsonFile({ encrypt: part(0, 32), mac: { k: part(32, 48), r: part(48, 64) } });
  const keyFile = (fields: object = {}, content: Uint8Array = masterFile) =>
    jsonFile({
      ...cost,
      salt: salt.toString('base64'),
      data: seal(content, scryptSync(password, salt, 64, cost)).toString('base64'),
      ...fields,
    });
  const blob = { id: 'b', offset: 0, length: 40 };
  const document = jsonFile({ tree: 't', packs: [{ id: 'p', blobs: [blob] }], nodes: [{ subtree: 's' }] });

  function readAll(file: Buffer, key = keyFile()): readonly unknown[] {
    const reader = openRepository(key, password);
    if (typeof reader === 'string') return [];
    const compressed = { ...blob, length: file.length, uncompressed_length: 1 };
    return [reader.index(file), reader.snapshot(file), reader.tree(file, compressed)].filter(Boolean);
  }

  test.for([
    ['replaced-by=restore1', Date.UTC(2027, 0, 1, 9)],
    ['point=p', undefined],
  ] as const)('a snapshot with the tag %s has files that were replaced at %s', ([tag, replacedAt]) => {
    const file = jsonFile({ tree: 't', tags: [tag], time: '2027-01-01T10:00:00.000123456+01:00' });
    expect(readAll(seal(file))).toEqual([{ trees: ['t'], data: [], replacedAt }]);
  });

  test('a damaged key file, or one with a damaged master key, opens nothing or all', async () => {
    const files = fc.oneof(
      damaged(keyFile()),
      damaged(masterFile).map((content) => keyFile({}, content)),
      fc.constant(keyFile({}, jsonFile({ encrypt: '', mac: { k: '', r: '' } }))),
    );
    expect(readAll(seal(document))).toHaveLength(2);
    await fc.assert(fc.property(files, (key) => [0, 2].includes(readAll(seal(document), key).length)));
  });

  test('a key file with a cost that restic never chooses is damaged, and is not tried', async () => {
    const costs = fc
      .record({ N: extreme, r: extreme, p: extreme })
      .filter(({ N, r, p }) => Math.min(N, r, p) < 1 || N * r * p > 2 ** 23);
    await fc.assert(
      fc.asyncProperty(costs, async (one) => {
        expect(openRepository(keyFile(one), password)).toBe('damaged');
        expect(await cheapKeyFor(keyFile(one), password)).toBeUndefined();
      }),
      { examples: [[{ N: 2 ** 18, r: 8, p: 1024 }]] },
    );
  });

  test('undelete tries the cheap key and the oldest costly ones, however many were added', async () => {
    const forged = Array.from({ length: 100 }, (_, index) => keyFile({ N: 2 ** 15, r: 8, p: 32, index }));
    const files = [...forged, keyFile()];
    const listed = files.map((file, index) => ({
      key: `antipode/volumes/r/keys/${sha256(file)}`,
      id: String(index),
      at: instant(index),
      isDeleteMarker: false,
      isLatest: true,
    }));
    const unused = () => Promise.reject(new Error('unexpected'));
    const get = async ({ id }: Version) => files[Number(id)] ?? new Uint8Array();
    const versions = { get, list: unused, restore: unused, lock: unused };
    const history = new FileHistory(listed, versions, new AbortController().signal);
    const tried: number[] = [];

    await planRepository({ repository: 'r', password, snapshots: [] }, history, (file) => {
      tried.push(files.indexOf(file));
      return 'other-password';
    });

    expect(tried).toEqual([...Array.from({ length: KEY_LIMITS.costlyFiles }).keys(), forged.length]);
  });

  test('undelete tries the original key although it was overwritten after others were added', async () => {
    const original = keyFile({ N: 2 ** 15, r: 8, p: 4 });
    const forged = Array.from({ length: 30 }, (_, index) => keyFile({ N: 2 ** 15, r: 8, p: 32, index }));
    const files = [original, ...forged, Buffer.from('overwritten')];
    const listed = files.map((file, index) => ({
      key: `antipode/volumes/r/keys/${sha256(index === files.length - 1 ? original : file)}`,
      id: String(index),
      at: instant(index),
      isDeleteMarker: false,
      isLatest: index > 0,
    }));
    const unused = () => Promise.reject(new Error('unexpected'));
    const get = async ({ id }: Version) => files[Number(id)] ?? new Uint8Array();
    const versions = { get, list: unused, restore: unused, lock: unused };
    const history = new FileHistory(listed, versions, new AbortController().signal);
    const tried: Uint8Array[] = [];

    await planRepository({ repository: 'r', password, snapshots: [] }, history, (file) => {
      tried.push(file);
      return 'other-password';
    });

    expect(tried).toContain(original);
  });

  test.each([
    ['the cheap key', cost],
    ["restic's key", { N: 32, r: 1, p: 1 }],
  ])('with %s, a survey deletes the key files that would stall restic, and no others', async (_name, own) => {
    const { signal } = new AbortController();
    const path = mkdtempSync(join(tmpdir(), 'antipode-keys-'));
    onTestFinished(() => rmSync(path, { recursive: true }));
    const [store, folder] = [directoryStore(path), 'antipode/volumes/dr.shop/shop.data/'];
    const keyOf = (file: Uint8Array) => `${folder}keys/${sha256(file)}`;
    const data = seal(masterFile, scryptSync(password, salt, 64, own)).toString('base64');
    const kept = [keyFile({ ...own, data }), keyFile({ N: 64 })];
    const forged = Array.from({ length: 200 }, (_, index) => keyFile({ N: 2 ** 18, r: 8, p: 1024, index }))
      .toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
      .slice(0, KEY_LIMITS.costlyFiles);
    await store.put(`${folder}config`, seal(document), signal);
    for (const file of [...kept, ...forged]) await store.put(keyOf(file), file, signal);
    const mover = { store, slots: createSlots(), format: { openRepository, cheapKeyFor }, log: silent };
    const access = { mover, connection: () => ({ url: '', password }) };

    await surveyRepository({ repository: 'dr.shop/shop.data' }, access, signal);

    const left = await store.list(`${folder}keys/`, signal);
    expect([...kept, ...forged].filter((file) => left.includes(keyOf(file))).map(keyOf)).toEqual(
      kept.map(keyOf),
    );
  });

  test('an index, snapshot or folder that was damaged before or after its encryption is read or refused', async () => {
    const packed = zstdCompressSync(document);
    const plain = fc.oneof(...[document, packed, Buffer.concat([Buffer.of(2), packed])].map(damaged));
    const files = fc.oneof(
      damaged(seal(document)),
      plain.map((one) => seal(one)),
    );
    await fc.assert(
      fc.property(files, (file) => {
        expect(readAll(file).length).toBeLessThanOrEqual(2);
      }),
    );
  });

  test('an index that unpacks to more than its limit is damaged', () => {
    const padded = Buffer.concat([document, Buffer.alloc(129 * MIB, ' ')]);
    expect(readAll(seal(Buffer.concat([Buffer.of(2), zstdCompressSync(padded)])))).toEqual([]);
  });

  test('a damaged or endless folder listing is read or refused', async () => {
    const listing = jsonFile({ nodes: [{ name: 'a\\"b', type: 'file', mtime: '', content: ['c'] }] });
    const read = (chunks: Iterable<Uint8Array>) =>
      Array.fromAsync(parseTree(Readable.from(chunks))).catch((error: unknown) => error);
    await fc.assert(
      fc.asyncProperty(damaged(listing), fc.nat(listing.length), async (file, cut) => {
        const outcome = await read([file.subarray(0, cut), file.subarray(cut)]);
        return Array.isArray(outcome) || outcome instanceof InspectError;
      }),
    );
    const endless = Array.from({ length: 64 }, () => Buffer.alloc(MIB / 4, 'a'));
    expect(await read([Buffer.from('{"nodes":[{"name":"'), ...endless])).toBeInstanceOf(InspectError);
  });
});

test('the manifest of a block image is refused, or describes a bounded amount of work', async () => {
  const layers = fc.array(fc.record({ id: extreme, zone: extreme, blocks: extreme }), { maxLength: 1 });
  const skipped = fc.array(fc.record({ start: extreme, end: extreme }), { maxLength: 3 });
  await fc.assert(
    fc.property(fc.record({ bytes: extreme, layers, skipped }), (fields) => {
      const { data: image } = blockImage.safeParse({ ...newImage(0), ...fields });
      if (image === undefined) return;
      expect(without(zonesOf(image.bytes), image.skipped).length).toBeLessThan(2000);
      expect(image.layers.every(({ blocks }) => blocks >= 0 && blocks <= LAYER_BLOCKS)).toBe(true);
    }),
    { numRuns: 300 },
  );
});

test('damaged ext4 metadata gives ordered ranges within the device, and reads no more than the device has', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'antipode-ext4-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [disk, blocks] = [join(folder, 'disk'), 2 ** 16];
  writeFileSync(disk, '');
  truncateSync(disk, blocks * BLOCK);
  makeExt4(disk);
  shell(`dd if=${disk} of=${disk}.logged bs=${BLOCK} skip=1 count=1`);
  debugfs(disk, 'journal_open', `journal_write -b 1 ${disk}.logged`, 'journal_close');
  const located = debugfs(disk, 'imap <8>', 'bmap <8> 0');
  const [, inodes, offset] = /block (\d+), offset (\w+)/.exec(located) ?? [];
  const journal = Number(/(\d+)\s*$/.exec(located)?.[1]) * BLOCK;
  const words = (start: number, count: number) => fc.nat(count - 1).map((index) => start + 4 * index);
  // The superblock, the descriptors, the journal's extents, its header, and its first transaction.
  const places = fc.oneof(
    words(1024, 64),
    words(BLOCK, 32),
    words(Number(inodes) * BLOCK + Number(offset) + 40, 9),
    words(journal, 11),
    words(journal + BLOCK, 8),
  );
  const [file, device] = [openSync(disk, 'r+'), await Device.open(disk, 'read')];
  onTestFinished(() => device[Symbol.asyncDispose]().finally(() => closeSync(file)));
  const read = device.read.bind(device);
  let blocksRead = 0;
  device.read = (ranges) => {
    for (const { start, end } of ranges) blocksRead += end - start;
    expect(blocksRead).toBeLessThan(blocks);
    return read(ranges);
  };
  expect(await freeRanges(device)).not.toEqual([]);

  await fc.assert(
    fc.asyncProperty(fc.array(fc.tuple(places, extreme, fc.boolean()), { maxLength: 3 }), async (changes) => {
      const originals = changes.map(([at, value, isBigEndian]) => {
        const [before, after] = [Buffer.alloc(4), Buffer.alloc(4)];
        readSync(file, before, 0, 4, at);
        after.writeUInt32LE(value >>> 0);
        writeSync(file, isBigEndian ? after.swap32() : after, 0, 4, at);
        return { at, before };
      });
      blocksRead = 0;
      try {
        const edges = [0, ...(await freeRanges(device)).flatMap(({ start, end }) => [start, end]), blocks];
        expect(edges).toEqual(edges.toSorted((a, b) => a - b));
      } finally {
        for (const { at, before } of originals.toReversed()) writeSync(file, before, 0, 4, at);
      }
    }),
    // A log that begins beyond its end, in a journal with a second extent beyond the device.
    { numRuns: 150, examples: [[beyondTheDevice(Number(inodes) * BLOCK + Number(offset) + 40, journal)]] },
  );
});

const beyondTheDevice = (root: number, journal: number): [number, number, boolean][] => [
  [root, 0x2_f3_0a, false],
  [root + 24, 2000, false],
  [root + 28, 1, false],
  [root + 32, 2 ** 20, false],
  [journal + 20, 2000, true],
  [journal + 28, 2001, true],
];

test('any start of a device has a format', async () => {
  const signed = Buffer.alloc(1100).fill('\u0053\u00EF', 1080, 1082, 'latin1');
  await fc.assert(
    fc.property(fc.oneof(damaged(signed), damaged(Buffer.alloc(128, 'XFSB'))), (head) => {
      expect(formatOf(Buffer.concat([head], HEAD_BLOCKS * BLOCK)).content).toBeDefined();
    }),
  );
});

test('an archive with an object above the limit is damaged, and the object is not read', async () => {
  const tar = pack();
  const secret = JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } });
  tar.entry({ name: 'resources/secrets/namespaces/shop/a.json' }, secret.padEnd(65 * MIB));
  tar.finalize();
  const archive = gzipSync(await buffer(tar), { level: 1 });

  const outcome = await eachObject([archive], () => {}).catch((error: unknown) => error);

  expect(outcome).toBeInstanceOf(PointDamagedError);
  expect(String(outcome)).toContain('shop/a.json');
});

test("Velero's results and logs are read or refused when they are damaged or unpack without end", async () => {
  const packed = gzipSync('{"level":"error","msg":"failed"}');
  await fc.assert(
    fc.asyncProperty(damaged(packed), async (file) => {
      expect(['object', 'undefined']).toContain(typeof unpackJson(file));
      expect((await lastErrors(file)).length).toBeLessThan(2);
    }),
  );
  expect(
    unpackJson(Buffer.concat([packed, repeated(gzipSync(Buffer.alloc(MIB, ' ')), 129)])),
  ).toBeUndefined();
});

test('a damaged manifest is never valid with other content, and a damaged recovery key gives no other key', async () => {
  const manifest = manifestOf({ units: ['ConfigMap/shop/a'] });
  const [plain, keyring] = [jsonFile(manifest), keyringOf([TEST_KEY])];
  const sealed = await sealedManifest(plain, TEST_KEY);
  const intact = await parseManifestFile(manifest.name, sealed, keyring);
  expect(intact.kind).toBe('valid');
  const [manifests, keys] = [fc.oneof(damaged(plain), damaged(sealed)), Buffer.from(keyFileText([TEST_KEY]))];
  await fc.assert(
    fc.asyncProperty(manifests, damaged(keys), async (file, keyFile) => {
      const read = await parseManifestFile(manifest.name, file, keyring);
      expect(read.kind === 'valid' ? read : intact).toEqual(intact);
      const opened = await parseKeyFile(keyFile);
      expect(typeof opened === 'string' ? [TEST_KEY] : opened.keys).toEqual([TEST_KEY]);
    }),
    { numRuns: 50 },
  );
});
