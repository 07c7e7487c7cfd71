import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { WHOLE } from '../domain/mover/rotation.ts';
import { failure, type RestoreOperation } from '../domain/mover/task.ts';
import { fingerprintOf } from './fingerprint.ts';
import type { ResticRun } from './restic.ts';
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
    restic: async ([command]) => (command === 'ls' ? LISTED : STALLED),
  } as RestorePlace;

  expect(await restore({ ...compare, reread: WHOLE }, place)).toMatchObject({ reason: 'Stalled' });

  expect(await restore(compare, place)).toMatchObject({ kind: 'Restored', fingerprint });
});
