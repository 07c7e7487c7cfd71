import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import {
  BLOCK,
  fileOf,
  INDEX_ENTRY,
  MANIFEST_FILE,
  SCRIPT_FILE,
} from '../../domain/data/mover/block-image.ts';
import { ASSEMBLY_SCRIPT } from './assembly-script.ts';

const block = (text: string | number) => Buffer.alloc(BLOCK, text);

/** @param layers the content of each layer, by block number */
function snapshotWith(bytes: number, layers: Record<number, Buffer>[]) {
  const folder = mkdtempSync(join(tmpdir(), 'antipode-assemble-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const write = (file: string, content: string | Buffer) => {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), content);
  };
  write(SCRIPT_FILE, ASSEMBLY_SCRIPT);
  write(MANIFEST_FILE, JSON.stringify({ format: 1, bytes }));
  for (const [id, blocks] of layers.entries()) {
    const numbers = Object.keys(blocks).map(Number);
    const layer = { id, zone: 0 };
    const index = Buffer.alloc(numbers.length * INDEX_ENTRY);
    for (const [entry, number] of numbers.entries()) index.writeUInt32LE(number, entry * INDEX_ENTRY);
    write(fileOf(layer, 'index'), index);
    write(fileOf(layer, 'data'), Buffer.concat(Object.values(blocks)));
  }
  const assemble = () => {
    execFileSync('perl', [SCRIPT_FILE, 'disk.img'], { cwd: folder, stdio: 'pipe' });
    return readFileSync(join(folder, 'disk.img'));
  };
  return { write, assemble };
}

test('later layers win, other blocks are zero, and the image has the size of the device', () => {
  const { assemble } = snapshotWith(3 * BLOCK + 512, [{ 0: block('a'), 2: block('b') }, { 2: block('c') }]);

  expect(assemble().equals(Buffer.concat([block('a'), block(0), block('c'), Buffer.alloc(512)]))).toBe(true);
});

test.each([
  [MANIFEST_FILE, /the size is missing/],
  [fileOf({ id: 0, zone: 0 }, 'data'), /its data is incomplete/],
  ['disk.img', /name a new file/],
])('the script fails if %s has other content', (file, message) => {
  const { write, assemble } = snapshotWith(BLOCK, [{ 0: block('a') }]);
  write(file, 'other');

  expect(assemble).toThrow(message);
});
