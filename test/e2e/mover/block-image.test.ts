/** Block copies with real restic. Files stand for the devices. */
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../hack/harness/wait.ts';
import { blocksIn, ZONE_BLOCKS } from '../../../src/domain/data/mover/block-image.ts';
import { blockMover } from '../../support/block-mover.ts';
import { checksumOf, scribble, writeAt } from '../../support/disk.ts';
import { dataPacks } from '../../support/restic-repository.ts';
import { randomFrom } from '../volumes/random.ts';

const MIB = 2 ** 20;
const every = (step: number, count: number, first = 0) =>
  Array.from({ length: count }, (_, index) => first + index * step);

/** Its size is no multiple of the block size, and its data takes two batches. */
async function aCopiedDisk() {
  const mover = await blockMover(40 * MIB + 512, { scratchBytes: 64 * MIB });
  onTestFinished(mover.end);
  writeAt(mover.source, 0, randomBytes(24 * MIB));
  writeAt(mover.source, 40 * MIB, randomBytes(512));
  const expectSame = (disk: string) => expect(checksumOf(disk)).toBe(checksumOf(mover.source));
  return { ...mover, expectSame, first: (await mover.copy()).snapshot };
}

test('a copy and a refresh transfer the changed blocks, and stock tools restore it without its parents', async () => {
  const { source, first, copy, fill, aDisk, expectSame, keepOnly, restic, home } = await aCopiedDisk();
  const target = aDisk();
  writeAt(target, 20 * MIB, randomBytes(10 * MIB));
  await fill(target, first);
  expectSame(target);

  scribble(source, every(31, 300));
  writeAt(source, 4096, Buffer.alloc(8192));
  const compared = await copy(first);
  const tracked = await copy(compared.snapshot, scribble(source, every(17, 300)));
  expect([compared, tracked]).toMatchObject([
    { wasFullRead: true, bytesChanged: 302 * 4096 },
    { wasFullRead: false, bytesChanged: 300 * 4096 },
  ]);
  expect(compared.bytesUploaded + tracked.bytesUploaded).toBeLessThan(620 * 4096);

  expect(await keepOnly(tracked.snapshot)).toMatchObject({ remaining: 1 });
  expect((await fill(target, tracked.snapshot, { held: [first] })).bytesWritten).toBeLessThan(620 * 4096);
  expectSame(target);
  restic('restore', tracked.snapshot, '--target', join(home, 'plain'));
  execFileSync('perl', ['plain/assemble.pl', 'disk.img'], { cwd: home });
  expectSame(join(home, 'disk.img'));
});

test('tracking may report each block alone, and no message when nothing has changed', async () => {
  const { source, copy, fill, aDisk, end } = await blockMover(4 * MIB, {}, 4096);
  onTestFinished(end);
  const first = await copy();
  writeAt(source, MIB, randomBytes(2 * MIB));

  const changed = await copy(first.snapshot, [{ offset: MIB, size: 2 * MIB }]);
  const unchanged = await copy(changed.snapshot, []);

  expect([changed, unchanged]).toMatchObject([
    { wasFullRead: false, bytesChanged: 2 * MIB },
    { wasFullRead: false, bytesChanged: 0 },
  ]);
  const target = aDisk();
  await fill(target, unchanged.snapshot);
  expect(checksumOf(target)).toBe(checksumOf(source));
});

test('verification finds a range that tracking omitted, and a list that breaks off is not used', async () => {
  const { source, first, copy, fill, aDisk, expectSame } = await aCopiedDisk();
  const wrong = await copy(first, scribble(source, [5, 3001, 9001]).slice(0, 1), {
    sweep: { after: '', untilBytes: 4 * MIB },
  });
  expect(wrong).toMatchObject({ wasFullRead: false, bytesChanged: 4096 });
  const healed = await copy(wrong.snapshot, [], { sweep: { after: wrong.sweptTo, untilBytes: 16 * MIB } });
  expect(healed).toMatchObject({ omittedAt: 3001 * 4096, bytesChanged: 2 * 4096 });

  const ranges = scribble(source, every(3, 600));
  function* breaking() {
    yield* ranges.slice(0, 300);
    throw new Error('the base snapshot is gone');
  }
  const last = await copy(healed.snapshot, breaking());
  expect(last).toMatchObject({ wasFullRead: true, trackingError: expect.stringContaining('is gone') });
  const target = aDisk();
  await fill(target, last.snapshot);
  expectSame(target);
});

test('a clone is copied with the data of its template, and the samples show a gap in tracking or in an image', async () => {
  const { source, copy, fill, aDisk, restic, home, end } = await blockMover(4 * MIB);
  onTestFinished(end);
  writeAt(source, 0, randomBytes(4 * MIB));
  const first = await copy(undefined, [{ offset: 0, size: MIB }]);
  expect(first).toMatchObject({ bytesChanged: 4 * MIB, isDense: true });

  scribble(source, [1, 2, 3]);
  const second = await copy(first.snapshot, []);
  expect(second).toMatchObject({ omittedAt: 4096, bytesChanged: 3 * 4096 });
  expect(second.bytesUploaded).toBeLessThan(5 * 4096);

  // Like a first copy of 0.3.0, this has the fingerprint of the source without its blocks.
  const image = JSON.parse(restic('dump', second.snapshot, 'image.json'));
  writeFileSync(join(home, 'image.json'), JSON.stringify({ ...image, layers: [], samples: undefined }));
  const incomplete = JSON.parse(restic('backup', '--json', '--quiet', 'image.json')).snapshot_id;
  expect(await fill(aDisk(), incomplete)).toMatchObject({ differsFromSource: true });
});

test('merges bound the layers, and a device with a mixture of copies reaches any of them', async () => {
  const { source, first, copy, fill, aDisk, expectSame, restic } = await aCopiedDisk();
  const [target, original] = [aDisk(), checksumOf(source)];
  await fill(target, first);
  const random = randomFrom(1);
  const snapshots = [first];
  for (let cycle = 0; cycle < 7; cycle += 1) {
    const changed = scribble(
      source,
      Array.from({ length: 4000 }, () => Math.floor(random() * 6144)),
    );
    const { snapshot, bytesUploaded } = await copy(snapshots.at(-1), changed);
    expect(bytesUploaded).toBeLessThan(1.6 * 4096 * changed.length);
    snapshots.push(snapshot);
    if (cycle === 2) writeAt(target, 0, readFileSync(source).subarray(0, 9 * MIB));
  }
  const last = snapshots.at(-1) ?? '';
  expect(blocksIn(JSON.parse(restic('dump', last, 'image.json')).layers)).toBeLessThan(2.2 * 6144);
  expect((await fill(target, last, { held: [first, snapshots[3]] })).reread).toBeUndefined();
  expectSame(target);
  await fill(target, first, { held: [first, last] });
  expect(checksumOf(target)).toBe(original);
});

test('a mover that is killed between two batches of a merge or a refresh leaves nothing wrong', async () => {
  const { source, first, copy, fill, startCopy, startFill, aDisk, expectSame, repository } =
    await aCopiedDisk();
  const target = aDisk();
  await fill(target, first);
  // They fill less than a batch, so the first upload happens during the merge.
  const changed = scribble(source, every(1, 3500));
  const count = () => readdirSync(join(repository, 'snapshots')).length;
  const [before, copying] = [count(), startCopy(first, changed)];
  await waitFor(
    { what: 'the first batch', seconds: 60, every: 10 },
    async () => count() > before || undefined,
  );
  await copying.kill('SIGKILL');
  scribble(source, every(1, 3000, 7000));
  const { snapshot } = await copy(first);

  const [{ mtimeMs }, filling] = [statSync(target), startFill(target, snapshot, { held: [first] })];
  await waitFor(
    { what: 'the first write', seconds: 60, every: 10 },
    async () => statSync(target).mtimeMs > mtimeMs || undefined,
  );
  await filling.kill('SIGKILL');
  expect(checksumOf(target)).not.toBe(checksumOf(source));
  await fill(target, snapshot, { held: [first, snapshot] });
  expectSame(target);
});

test('a wiped or altered device is noticed, and a seed saves most of the download', async () => {
  const { first, fill, startFill, aDisk, expectSame } = await aCopiedDisk();
  const target = aDisk();
  const known = { held: [first], fingerprint: (await fill(target, first)).fingerprint };
  expect(await fill(target, first, known)).toMatchObject({ bytesWritten: 0 });
  expect(await startFill(aDisk(), first, known).result()).toEqual({ kind: 'Differs' });
  scribble(target, [6001]);
  await fill(target, first, { ...known, reread: { index: 0, count: 2 } });
  expect(await startFill(target, first, { ...known, reread: { index: 1, count: 2 } }).result()).toEqual({
    kind: 'Differs',
  });

  const seeded = aDisk();
  expect((await fill(seeded, first, {}, { seedDevice: target })).bytesWritten).toBeLessThan(9 * MIB);
  expectSame(seeded);
});

test('a resized device is read whole, and needs a target of its size', async () => {
  const { source, first, copy, fill, startFill, aDisk, expectSame } = await aCopiedDisk();
  truncateSync(source, 64 * MIB);
  scribble(source, [16_000]);
  const grown = await copy(first, []);
  expect(grown).toMatchObject({ bytes: 64 * MIB, bytesChanged: 4096 });
  expect(await startFill(aDisk(), grown.snapshot).result()).toMatchObject({ reason: 'VolumeFull' });
  truncateSync(source, 8 * MIB);
  const target = aDisk(8 * MIB);
  await fill(target, (await copy(grown.snapshot, [])).snapshot);
  expectSame(target);
});

test('a lost layer fails the next copy and writes nothing, until a repair', async () => {
  const mover = await blockMover(5 * 2 ** 30);
  onTestFinished(mover.end);
  const { source, copy, startCopy, startFill, aDisk, repository, restic } = mover;
  const first = (await copy(undefined, scribble(source, every(1, 9000)))).snapshot;
  const packs = dataPacks(repository);
  const { snapshot } = await copy(first, scribble(source, [1]));
  for (const pack of packs) rmSync(pack);
  // Now restic would store the placeholder of the layer in its place.
  restic('repair', 'index');

  expect(await startCopy(snapshot, scribble(source, [2])).result()).toMatchObject({
    reason: 'RepositoryDamaged',
    discard: [expect.any(String)],
  });
  expect(await startFill(aDisk(), snapshot).result()).toMatchObject({
    reason: 'RepositoryDamaged',
    isUnwritten: true,
  });
  expect(await copy(snapshot, [], { integrity: 'Repair' })).toMatchObject({
    wasRepaired: true,
    bytesChanged: 9000 * 4096,
  });
  restic('check', '--read-data');
});

test('blocks on both sides of the boundary between two zones are restored', async () => {
  const { source, copy, fill, aDisk, end } = await blockMover(17 * 2 ** 30);
  onTestFinished(end);
  const first = (await copy(undefined, scribble(source, every(1, 2000, ZONE_BLOCKS - 1000)))).snapshot;
  const { snapshot } = await copy(first, scribble(source, [ZONE_BLOCKS - 1, ZONE_BLOCKS]));
  const target = aDisk();
  await fill(target, snapshot);
  expect(spawnSync('cmp', ['-i', '16000M', '-n', '800M', source, target]).status).toBe(0);
});
