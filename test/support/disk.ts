/** Files that stand for block devices. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, openSync, writeSync } from 'node:fs';
import type { ByteRange } from '../../hack/lab/csi-driver/metadata-server.ts';

export function writeAt(disk: string, offset: number, data: Buffer): void {
  const file = openSync(disk, 'r+');
  writeSync(file, data, 0, data.length, offset);
  closeSync(file);
}

/** Overwrites blocks of 4 KiB with random data. @returns them as tracking would report them */
export const scribble = (disk: string, blocks: Iterable<number>): readonly ByteRange[] =>
  [...new Set(blocks)]
    .toSorted((a, b) => a - b)
    .map((block) => {
      writeAt(disk, block * 4096, randomBytes(4096));
      return { offset: block * 4096, size: 4096 };
    });

export const checksumOf = (disk: string): string =>
  execFileSync('sh', ['-c', 'cksum <"$0"', disk], { encoding: 'utf8' });
