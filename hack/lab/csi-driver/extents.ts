/** Tracks changes on a reflink file system: two snapshots differ where their files use different physical blocks. */
import { execFile } from 'node:child_process';
import { statSync } from 'node:fs';
import { promisify } from 'node:util';
import type { ByteRange } from './metadata-server.ts';

const UNIT = 4096;

/** By block of the file: its physical block, or 0 for a hole. */
async function addressesOf(file: string): Promise<Uint32Array> {
  const { stdout } = await promisify(execFile)('filefrag', ['-es', `-b${UNIT}`, file], {
    maxBuffer: 2 ** 29,
  });
  const addresses = new Uint32Array(Math.ceil(statSync(file).size / UNIT));
  for (const [line, ...fields] of stdout.matchAll(/^ *\d+: *(\d+)\.\. *(\d+): *(\d+).*/gm)) {
    if (line.includes('unwritten')) continue;
    const [first = 0, last = 0, physical = 0] = fields.map(Number);
    for (let block = first; block <= last; block += 1) addresses[block] = physical + block - first;
  }
  return addresses;
}

/** Without `base`, the allocated ranges. */
export async function changedExtents(file: string, base: string | undefined): Promise<readonly ByteRange[]> {
  const [now, before] = await Promise.all([
    addressesOf(file),
    base === undefined ? undefined : addressesOf(base),
  ]);
  const ranges: ByteRange[] = [];
  for (let block = 0; block < now.length; block += 1) {
    const start = block;
    while (block < now.length && now[block] !== (before?.[block] ?? 0)) block += 1;
    if (block > start) ranges.push({ offset: start * UNIT, size: (block - start) * UNIT });
  }
  return ranges;
}
