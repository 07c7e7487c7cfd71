import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { instant } from '../domain/base/time.ts';
import { withOverlay } from '../domain/data/databases/online-backup.ts';
import { describeDestruction } from '../domain/data/points/volume-destruction.ts';
import type { ResticCopy } from '../domain/objects/point-format/point.ts';
import { type BackupPlace, backUp } from './backup.ts';
import { walk } from './files.ts';
import { saveOverlay, uploadOmitted } from './overlay.ts';
import type { Restic, ResticRun } from './restic.ts';

const COMMON = { point: 'p', owner: 'u', endedHosts: [] };

/** A volume with a database, 20 uploads and an excluded cache. It is copied before and after `change`. */
async function copiedAround(change: (volume: string) => void) {
  const scratch = mkdtempSync(join(tmpdir(), 'antipode-overlay-'));
  onTestFinished(() => rmSync(scratch, { recursive: true }));
  const volume = join(scratch, 'volume');
  for (const [folder, count] of Object.entries({ db: 1, uploads: 20, cache: 20 })) {
    mkdirSync(join(volume, folder), { recursive: true });
    for (let index = 0; index < count; index += 1)
      writeFileSync(join(volume, folder, String(index)), 'x'.repeat(folder === 'db' ? 10 : 1000));
  }
  let excluded: readonly string[] = [];
  const restic: Restic = async (args) => {
    excluded = ['db', 'uploads', 'cache'].filter((name) => args.includes(`--exclude=${volume}/${name}`));
    const files = [...walk({ root: volume, skipped: excluded })].filter(({ stats }) => stats.isFile());
    const bytes = files.reduce((sum, { stats }) => sum + stats.size, 0);
    const summary = { snapshot_id: 'a', total_files_processed: files.length, total_bytes_processed: bytes };
    return { code: 0, summary, fileErrors: [] } as unknown as ResticRun;
  };
  const place = { volume, scratch, restic, onWarning: () => undefined } as unknown as BackupPlace;
  const base = (await backUp(
    { ...COMMON, kind: 'Backup', exclude: ['cache'] },
    place,
  )) as object as ResticCopy;
  change(volume);
  const part = { paths: ['db'], files: {}, omitted: ['db', 'cache'] };
  const result = await saveOverlay({ ...COMMON, ...part, kind: 'BackupOverlay', base: 'a' }, place);
  if (result.kind !== 'BackedUp') throw new Error(JSON.stringify(result));
  return { base, copy: withOverlay({ ...part, base }, result, 0), excluded };
}

function contentOf({ sample, bytes }: ResticCopy) {
  if (sample === undefined) throw new Error('the copy has no sample');
  return { sample, bytes, at: instant(0) };
}

test('a point shows the loss of files that were deleted while the database beside them was copied', async () => {
  const { base, copy } = await copiedAround((volume) => rmSync(join(volume, 'uploads'), { recursive: true }));

  expect(describeDestruction(contentOf(base), contentOf(copy))).toContain('to 1 file');
});

test('the size and the sample cover the database, which the last snapshot omits', async () => {
  const { base, copy, excluded } = await copiedAround(() => undefined);

  expect(contentOf(copy)).toEqual(contentOf(base));
  expect(excluded).toEqual(['db', 'cache']);
});

/** The rest of a repair's copy, whose base omits `wal`. @param code the exit code of its upload */
async function afterBase(hasLog: boolean, code = 0) {
  const scratch = realpathSync(mkdtempSync(join(tmpdir(), 'antipode-overlay-')));
  onTestFinished(() => rmSync(scratch, { recursive: true }));
  const volume = join(scratch, 'volume');
  mkdirSync(join(volume, hasLog ? 'wal' : ''), { recursive: true });
  if (hasLog) writeFileSync(join(volume, 'wal', '1'), 'commit');
  const uploaded: string[] = [];
  const restic: Restic = async (_, { cwd = '' } = {}) => {
    uploaded.push(readFileSync(join(cwd, 'wal', '1'), 'utf8'));
    return { code, summary: { snapshot_id: 'b' }, fileErrors: [], output: '' } as unknown as ResticRun;
  };
  const place = { volume, scratch, restic, copies: new Map(), onWarning: () => undefined };
  const base = { kind: 'BackedUp', snapshot: 'a', bytes: 0, bytesUploaded: 0, wasFullRead: true } as const;
  const operation = { ...COMMON, kind: 'Backup' as const, omit: ['wal'] };
  return { ...(await uploadOmitted(base, operation, place as unknown as BackupPlace)), uploaded };
}

test('a repair uploads the log that its copy omits, and keeps no snapshot of it', async () => {
  expect(await afterBase(true)).toMatchObject({ snapshot: 'a', uploaded: ['commit'], discard: ['b'] });
});

test('a repair removes no snapshot if that upload fails, but goes on without a log', async () => {
  expect(await afterBase(true, 1)).toMatchObject({ kind: 'Failed' });
  expect(await afterBase(false)).toMatchObject({ kind: 'BackedUp', snapshot: 'a' });
});
