/** Block copies of file systems, with real restic and e2fsprogs. Files stand for the devices. */
import { expect, onTestFinished, test } from 'vitest';
import { blockCount, includes, without } from '../../../src/domain/data/mover/block-image.ts';
import { sampledRanges } from '../../../src/mover-pod/blocks/samples.ts';
import { blockMover } from '../../support/block-mover.ts';
import { scribble, writeAt } from '../../support/disk.ts';
import { debugfs, freeForMover, freeInBitmaps, makeExt4, shell } from '../../support/ext4.ts';

const BYTES = 384 * 2 ** 20;
const MOUNTED = { fileSystem: { type: 'ext4', isInUse: true } };

async function aMover(bytes = BYTES) {
  const mover = await blockMover(bytes);
  onTestFinished(mover.end);
  return mover;
}

/** Commits a transaction that allocates a block of the first group, and leaves the bitmap on the disk as it is. */
function allocateInJournal(disk: string, block: number, journalOptions = '-c -v 3'): void {
  const bitmap = /Block bitmap at (\d+)/.exec(shell(`dumpe2fs ${disk}`))?.[1];
  shell(`cp --sparse=always ${disk} ${disk}.later`);
  debugfs(`${disk}.later`, `setb ${block}`);
  shell(`for at in 1 ${bitmap}; do dd if=${disk}.later bs=4k skip=$at count=1; done >${disk}.logged`);
  debugfs(disk, `jo ${journalOptions}`, `jw -b 1,${bitmap} ${disk}.logged`, 'jc');
}

test.for([
  ['', '-c -v 3'],
  ['', ''],
  ['-O ^64bit,^metadata_csum,uninit_bg', ''],
])(
  'a block that only the journal has allocated is not free (mkfs %s, journal %s)',
  async ([options, journal]) => {
    const { source } = await aMover();
    makeExt4(source, options);
    allocateInJournal(source, 20_000, journal);
    expect(includes(freeInBitmaps(source), 20_000)).toBe(true);

    const free = await freeForMover(source);

    shell(`e2fsck -y -E journal_only ${source}`);
    expect(includes(freeInBitmaps(source), 20_000)).toBe(false);
    expect(without(free, freeInBitmaps(source))).toEqual([]);
    expect(includes(free, 20_008)).toBe(true);
  },
);

test.for([
  'feature fast_commit',
  'feature meta_bg',
  'feature bigalloc',
  'feature -has_journal',
  'ssv state 3',
  'zap_block -f <8> 0',
  'zap_block 1',
])('nothing counts as free after %s', async (change) => {
  const { source } = await aMover();
  makeExt4(source);
  expect(blockCount(await freeForMover(source))).toBeGreaterThan(50_000);
  debugfs(source, change);
  expect(await freeForMover(source)).toEqual([]);
});

test('random free space is neither stored nor overwritten, until it is allocated without a tracked write', async () => {
  const { source, copy, fill, aDisk } = await aMover();
  const target = aDisk();
  const noise = [...sampledRanges(BYTES).map(({ start }) => start), 9000, 30_000];
  scribble(source, noise);
  scribble(target, [...noise, 8999]);
  makeExt4(source);
  const blocksAt = (disk: string, at: number) => shell(`dd if=${disk} bs=4k skip=${at} count=2 | cksum`);
  const untouched = blocksAt(target, 30_000);
  const first = await copy(undefined, undefined, MOUNTED);
  expect(await fill(target, first.snapshot)).toMatchObject({
    differsFromSource: false,
    disk: { content: 'FileSystem' },
  });
  expect(blocksAt(target, 8999)).not.toBe(blocksAt(source, 8999));

  allocateInJournal(source, 9000);
  const metadata = without([{ start: 0, end: BYTES / 4096 }], freeInBitmaps(source));
  const reported = metadata.map(({ start, end }) => ({ offset: start * 4096, size: (end - start) * 4096 }));
  const second = await copy(first.snapshot, reported, { ...MOUNTED, sweep: { after: '' } });
  await fill(target, second.snapshot, { held: [first.snapshot], reread: { index: 0, count: 1 } });

  expect(second.wasFullRead).toBe(false);
  expect(blocksAt(target, 8999)).toBe(blocksAt(source, 8999));
  expect(blocksAt(target, 30_000)).toBe(untouched);
});

test('a blank device or an archive is not copied as the file system of a running Pod', async () => {
  const { source, startCopy, copy } = await aMover(2 ** 20);
  const unused = { fileSystem: { type: 'ext4', isInUse: false } };
  expect(await startCopy(undefined, undefined, MOUNTED).result()).toMatchObject({ reason: 'NoFileSystem' });
  expect(await copy(undefined, undefined, unused)).toMatchObject({ bytesChanged: 0 });
  writeAt(source, 257, Buffer.from('ustar'));
  expect(await startCopy(undefined, undefined, unused).result()).toMatchObject({ reason: 'NoFileSystem' });
});
