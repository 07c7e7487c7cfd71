import { mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { checkDisk } from './disk-check.ts';
import { fingerprintOf } from './fingerprint.ts';

test('the check changes nothing in a volume, and fails if its mount is gone', () => {
  const root = mkdtempSync(join(tmpdir(), 'antipode-disk-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  mkdirSync(join(root, 'books'));
  writeFileSync(join(root, 'books/ledger'), 'balance: 42');
  symlinkSync('missing', join(root, 'link'));
  const state = () => {
    const { uid, gid, mode, mtimeMs } = statSync(root);
    return [uid, gid, mode, mtimeMs, fingerprintOf({ root, skipped: [] })];
  };
  const before = state();

  checkDisk(root);

  expect(state()).toEqual(before);
  rmSync(root, { recursive: true });
  expect(() => checkDisk(root)).toThrow('ENOENT');
});
