import { linkSync, mkdtempSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { WHOLE } from '../domain/data/mover/rotation.ts';
import { failure, type RestoreOperation } from '../domain/data/mover/task.ts';
import { fingerprintOf } from './fingerprint.ts';
import type { Restic, ResticRun } from './restic.ts';
import { type RestorePlace, restore } from './restore.ts';

const LISTED = { code: 0, fileErrors: [], output: '' } as unknown as ResticRun;
const STALLED = { ...LISTED, code: null, stopped: failure('Stalled', 'connection refused') };

test('a volume whose whole comparison lost the store can be handed over without it', async () => {
  const volume = mkdtempSync(join(tmpdir(), 'antipode-restore-'));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  writeFileSync(join(volume, 'ledger'), 'balance: 42');
  const fingerprint = fingerprintOf({ root: volume, skipped: [] });
  const compare = { kind: 'Compare', snapshot: 'a', base: 'a', fingerprint } as RestoreOperation;
  const place = {
    volume,
    restic: async ([command]) => (command === 'cat' ? LISTED : STALLED),
  } as RestorePlace;

  expect(await restore({ ...compare, reread: WHOLE }, place)).toMatchObject({ reason: 'Stalled' });

  expect(await restore(compare, place)).toMatchObject({ kind: 'Restored', fingerprint });
});

test('after a pass that failed to write a hard-linked file, neither the retry nor the next mover trusts it', async () => {
  const volume = mkdtempSync(join(tmpdir(), 'antipode-restore-'));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  const [ledger, snapshotTime] = [join(volume, 'ledger'), new Date('2027-01-01')];
  const links: number[] = [];
  const restic: Restic = async () => {
    if (links.length > 0) return STALLED;
    writeFileSync(ledger, 'balance: \0\0');
    linkSync(ledger, join(volume, 'link'));
    utimesSync(ledger, snapshotTime, snapshotTime);
    const fileErrors = [{ path: '/ledger', message: 'the pack does not exist' }];
    return { ...LISTED, code: 1, fileErrors, damage: failure('RepositoryDamaged', 'a pack is gone') };
  };
  const place = {
    volume,
    restic: (args) => restic(args).finally(() => links.push(statSync(ledger).nlink)),
  } as RestorePlace;

  const result = await restore({ kind: 'Compare', snapshot: 'a', base: 'a' } as RestoreOperation, place);

  expect(result).toMatchObject({ reason: 'Stalled' });
  expect(links).toEqual([2, 1]);
  expect(statSync(ledger).mtime).not.toEqual(snapshotTime);
});

test.for([undefined, 'a', 'b'])(
  'a volume that holds %s stays as it is while the store is down',
  async (base) => {
    const volume = mkdtempSync(join(tmpdir(), 'antipode-restore-'));
    onTestFinished(() => rmSync(volume, { recursive: true }));
    writeFileSync(join(volume, 'ledger'), 'balance: 42');
    linkSync(join(volume, 'ledger'), join(volume, 'link'));
    const restic: Restic = async () => STALLED;

    const result = await restore(
      { snapshot: 'b', base } as RestoreOperation,
      { volume, restic } as RestorePlace,
    );

    expect([result, statSync(join(volume, 'ledger')).nlink]).toEqual([STALLED.stopped, 2]);
  },
);
