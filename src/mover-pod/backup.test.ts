import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { instant } from '../domain/base/time.ts';
import type { BackupOperation } from '../domain/data/mover/task.ts';
import { findDestruction } from '../domain/data/points/volume-destruction.ts';
import { type BackupPlace, backUp } from './backup.ts';
import { walk } from './files.ts';
import type { Restic, ResticRun } from './restic.ts';

const overlay = { snapshot: 'b', paths: ['queue'] };

test.for<[string, BackupOperation['busy']]>([
  ['a whole copy', undefined],
  ['a copy without its busy folders', { limit: 10, last: { snapshot: 'a', overlay } }],
])('%s is not the last good one if files were deleted before restic read them', async ([, busy]) => {
  const scratch = mkdtempSync(join(tmpdir(), 'antipode-backup-'));
  onTestFinished(() => rmSync(scratch, { recursive: true }));
  const volume = join(scratch, 'volume');
  for (const [folder, count] of Object.entries({ queue: 1, 2026: 40, 2027: 40 })) {
    mkdirSync(join(volume, folder), { recursive: true });
    for (let index = 0; index < count; index += 1) writeFileSync(join(volume, folder, String(index)), 'x');
  }
  const remove = (folder: string) => rmSync(join(volume, folder), { recursive: true });
  const copy = async (point: string, at: number, meanwhile?: () => void) => {
    const restic: Restic = async (args) => {
      meanwhile?.();
      const skipped = args.includes(`--exclude=${volume}/queue`) ? ['queue'] : [];
      const files = [...walk({ root: volume, skipped })].filter(({ stats }) => stats.isFile());
      const bytes = files.reduce((sum, { stats }) => sum + stats.size, 0);
      const summary = { snapshot_id: 'c', total_files_processed: files.length, total_bytes_processed: bytes };
      return { code: 0, summary, fileErrors: [] } as unknown as ResticRun;
    };
    const place = { volume, scratch, restic, onWarning: () => undefined } as unknown as BackupPlace;
    const result = await backUp({ kind: 'Backup', point, owner: 'u', endedHosts: [], busy }, place);
    if (result.kind !== 'BackedUp' || result.sample === undefined) throw new Error(JSON.stringify(result));
    return { point, at: instant(at), bytes: result.bytes, sample: result.sample };
  };

  const before = await copy('before', 1);
  const during = await copy('during', 2, () => remove('2026'));
  remove('2027');
  writeFileSync(join(volume, 'queue/0'), '');
  const after = await copy('after', 3);

  expect(findDestruction([during, before], after)).toMatchObject({ point: 'before' });
  expect([before.bytes, before.sample.files, during.bytes, during.sample.files]).toEqual([81, 81, 41, 41]);
});

test.for([
  [100, ''],
  [60, ''],
  [100, '.locked'],
  [60, '.locked'],
] as const)(
  'a copy is not the last good one if %i of 100 files were encrypted meanwhile, with the suffix %j',
  async ([count, suffix]) => {
    const scratch = mkdtempSync(join(tmpdir(), 'antipode-backup-'));
    onTestFinished(() => rmSync(scratch, { recursive: true }));
    const volume = join(scratch, 'volume');
    mkdirSync(volume);
    const paths = Array.from({ length: 100 }, (_, index) => join(volume, String(index)));
    for (const path of paths) writeFileSync(path, Buffer.alloc(1000, 'order '));
    const encrypt = (some: readonly string[]) => {
      for (const path of some) {
        if (suffix !== '') rmSync(path);
        writeFileSync(path + suffix, createHash('shake256', { outputLength: 1016 }).update(path).digest());
      }
    };
    const copy = async (point: string, at: number, meanwhile: readonly string[] = []) => {
      const restic: Restic = async () => {
        encrypt(meanwhile);
        const summary = { snapshot_id: 'c', total_files_processed: 100, total_bytes_processed: 100_000 };
        return { code: 0, summary, fileErrors: [] } as unknown as ResticRun;
      };
      const place = { volume, scratch, restic, onWarning: () => undefined } as unknown as BackupPlace;
      const result = await backUp({ kind: 'Backup', point, owner: 'u', endedHosts: [] }, place);
      if (result.kind !== 'BackedUp' || result.sample === undefined) throw new Error(JSON.stringify(result));
      return { point, at: instant(at), bytes: result.bytes, sample: result.sample };
    };

    const before = await copy('before', 1);
    const during = await copy('during', 2, paths.slice(0, count));
    encrypt(paths.slice(count));
    const after = await copy('after', 3);

    expect(findDestruction([during, before], after)).toMatchObject({ point: 'before' });
    // The source may be lost before another copy.
    expect(findDestruction([before], during)?.point).toBe(count === paths.length ? 'before' : undefined);
  },
);
