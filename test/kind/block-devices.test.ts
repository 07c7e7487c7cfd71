/** Compares what the mover reads from a device with what the kernel does. It needs root and loop devices, but no cluster. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { blockCount, without } from '../../src/domain/data/mover/block-image.ts';
import { whyUnmountable } from '../../src/domain/data/mover/disk-format.ts';
import { Device } from '../../src/mover-pod/blocks/device.ts';
import { freeForMover, freeInBitmaps, makeExt4, shell } from '../support/ext4.ts';

vi.setConfig({ testTimeout: 300_000 });

function aDisk(size: string) {
  const home = mkdtempSync(join(tmpdir(), 'antipode-device-'));
  const [disk, mount] = [join(home, 'disk'), join(home, 'mount')];
  shell(`truncate -s ${size} ${disk}; mkdir ${mount}`);
  onTestFinished(() => {
    shell(
      `if mountpoint -q ${mount}; then umount ${mount}; fi; losetup -nO NAME -j ${disk} | xargs -r losetup -d`,
    );
    rmSync(home, { recursive: true });
  });
  return { disk, mount };
}

test.for([
  ['mkfs.xfs -q -s size=512', 512, true],
  ['mkfs.xfs -q -s size=512', 4096, false],
  ['mkfs.xfs -q -s size=4096', 512, true],
  ['mkfs.ext4 -q -b 1024', 4096, false],
  ['mkfs.ext4 -q -b 4096', 4096, true],
] as const)('after %s, sectors of %i bytes can be mounted: %s', async ([mkfs, sectorBytes, mounts]) => {
  const { disk, mount } = aDisk('300M');
  const loop = shell(`${mkfs} ${disk}; losetup --find --show --sector-size ${sectorBytes} ${disk}`).trim();
  const device = await Device.open(loop, 'read');
  const format = await device.format();
  await device[Symbol.asyncDispose]();

  expect(format).toMatchObject({ content: 'FileSystem', sectorBytes });
  expect(whyUnmountable('ext4', format) === undefined).toBe(mounts);
  expect(shell(`mount ${loop} ${mount} && echo true || echo false`).trim()).toBe(String(mounts));
});

test.for([
  ['that wraps around', '', 6],
  ['of the largest default size', '-J size=1024', 1],
] as const)(
  'the free space of a mounted ext4 stays free after the replay of a journal %s',
  async ([, options, rounds]) => {
    const { disk, mount } = aDisk('16G');
    const snapshot = `${disk}.snapshot`;
    makeExt4(disk, options);
    shell(`mount -o loop,noinit_itable ${disk} ${mount}`);
    let onlyInJournal = 0;
    for (let round = 0; round < rounds; round += 1) {
      shell(`cd ${mount}; rm -rf *-1?
      for n in $(seq 25); do mkdir ${round}-$n; fallocate -l $((n * 3))M ${round}-$n/file; sync ${round}-$n/file; done
      cp --sparse=always ${disk} ${snapshot}`);
      const [free, stale] = [await freeForMover(snapshot), freeInBitmaps(snapshot, true)];
      shell(`e2fsck -y -E journal_only ${snapshot}`);
      const replayed = freeInBitmaps(snapshot);

      expect(without(free, replayed)).toEqual([]);
      expect(blockCount(free)).toBeGreaterThan(0.7 * blockCount(replayed));
      onlyInJournal += blockCount(without(stale, replayed));
    }
    expect(onlyInJournal).toBeGreaterThan(0);
  },
);
