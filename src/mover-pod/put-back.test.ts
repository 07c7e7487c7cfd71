import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { failure, type PutBackOperation } from '../domain/data/mover/task.ts';
import { putBack } from './put-back.ts';
import { EXIT, type Restic, type ResticRun } from './restic.ts';

const DONE = { code: 0, summary: { num_errors: 0 }, fileErrors: [], output: '' } as unknown as ResticRun;
const FAILED = { ...DONE, code: EXIT.failed };
const DAMAGED = { ...FAILED, damage: failure('RepositoryDamaged', 'a pack is gone') };
const CHANGED = { kind: 'PutBack', hasChanged: true };

/** Puts `/ledger` back from the snapshot `a`. @param answer replaces the usual result of a command */
async function putBackLedger(answer: (...command: Parameters<Restic>) => ResticRun | undefined) {
  const volume = realpathSync(mkdtempSync(join(tmpdir(), 'antipode-put-back-')));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  const restic: Restic = async (args, options) => {
    const run = answer(args, options);
    if (run !== undefined) return run;
    if (args[0] === 'ls') options?.onLine?.(JSON.stringify({ path: '/ledger', type: 'file', size: 2 }));
    const target = args.find((arg) => arg.startsWith('--target='))?.slice('--target='.length);
    if (target === undefined) return DONE;
    mkdirSync(target, { recursive: true });
    writeFileSync(join(target, 'ledger'), '42');
    return DONE;
  };
  const operation = { id: 'restore1', path: '/ledger', source: { snapshot: 'a' } } as PutBackOperation;
  const result = await putBack(operation, { volume, restic, keeper: restic });
  return { result, hasLedger: existsSync(join(volume, 'ledger')) };
}

test('a missing repository is not created, because a first copy may be creating it too', async () => {
  let exists = false;

  const outcome = await putBackLedger(([command = '']) => {
    exists ||= command === 'init';
    return exists || !['cat', 'backup'].includes(command) ? undefined : { ...DONE, code: EXIT.noRepository };
  });

  expect(outcome).toMatchObject({ result: { reason: 'NoRepository' }, hasLedger: false });
});

test.for(['ls', 'restore'])('data that a prune moves during %s is no damage', async (reading) => {
  let reads = 0;

  const outcome = await putBackLedger(([command]) =>
    command === reading && (reads += 1) === 1 ? DAMAGED : undefined,
  );

  expect(outcome).toEqual({ result: CHANGED, hasLedger: true });
});

test('damage that shows twice is reported, and no file changes', async () => {
  const outcome = await putBackLedger(([command]) => (command === 'restore' ? DAMAGED : undefined));

  expect(outcome).toEqual({ result: DAMAGED.damage, hasLedger: false });
});

test('an index that lists only unneeded packs of a full bucket is no damage', async () => {
  const { result } = await putBackLedger(([command]) => (command === 'check' ? DAMAGED : undefined));

  expect(result).toMatchObject({ reason: 'ResticFailed' });
});

test('the upload of a volume that was set aside stands in for the lost snapshot', async () => {
  const outcome = await putBackLedger((args, options) => {
    if (args.includes('--tag=replaces=a')) options?.onLine?.(JSON.stringify([{ id: 'b' }]));
    return args[1] === 'a' ? FAILED : undefined;
  });

  expect(outcome).toEqual({ result: CHANGED, hasLedger: true });
});
