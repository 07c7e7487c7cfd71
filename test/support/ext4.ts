/** ext4 in a file, with e2fsprogs as the authority on its free space. */
import { execFileSync } from 'node:child_process';
import type { Range } from '../../src/domain/data/mover/block-image.ts';
import { Device } from '../../src/mover-pod/blocks/device.ts';
import { freeRanges } from '../../src/mover-pod/blocks/ext4.ts';

export const shell = (script: string, input = ''): string =>
  execFileSync('sh', ['-ec', script], {
    input,
    encoding: 'utf8',
    stdio: 'pipe',
    env: { PATH: '/usr/sbin:/sbin:/usr/bin:/bin' },
  });

export const makeExt4 = (disk: string, options = ''): string =>
  shell(`mkfs.ext4 -qF -b 4096 -N 2048 -J size=4 -E nodiscard,lazy_journal_init=1 ${options} ${disk}`);

export const debugfs = (disk: string, ...commands: string[]): string =>
  shell(`debugfs -w -f - ${disk}`, `${commands.join('\n')}\n`);

/** @param isDirty before a replay, checksums may not match, so dumpe2fs fails after printing everything */
export const freeInBitmaps = (disk: string, isDirty = false): readonly Range[] =>
  (shell(`dumpe2fs ${disk} || ${isDirty}`).match(/^ {2}Free blocks: .*/gm) ?? [])
    .flatMap((line) => [...line.matchAll(/(\d+)(?:-(\d+))?/g)])
    .map(([, first, last = first]) => ({ start: Number(first), end: Number(last) + 1 }));

export async function freeForMover(disk: string): Promise<readonly Range[]> {
  const device = await Device.open(disk, 'read');
  try {
    return await freeRanges(device);
  } finally {
    await device[Symbol.asyncDispose]();
  }
}
