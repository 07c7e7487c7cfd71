import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, matchesGlob } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { failure, type PutBackOperation } from '../domain/data/mover/task.ts';
import { putBack } from './put-back.ts';
import { EXIT, type Restic, type ResticRun } from './restic.ts';

const DONE = { code: 0, summary: { num_errors: 0 }, fileErrors: [], output: '' } as unknown as ResticRun;
const FAILED = { ...DONE, code: EXIT.failed };
const DAMAGED = { ...FAILED, damage: failure('RepositoryDamaged', 'a pack is gone') };
const CHANGED = { kind: 'PutBack', hasChanged: true };

/** Puts `/ledger` back from the snapshot `a`. @param answer replaces the usual result of a command */
async function putBackLedger(
  answer: (...command: Parameters<Restic>) => ResticRun | undefined,
  source: PutBackOperation['source'] = { snapshot: 'a' },
) {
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
  const operation = { id: 'restore1', path: '/ledger', source } as PutBackOperation;
  const result = await putBack(operation, { volume, restic, keeper: restic, earlier: [] });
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

test('the files beside a database come from their own snapshot, or else from the upload that names the base', async () => {
  const source = { snapshot: 'a', otherFiles: { snapshot: 'later', omitted: ['db'] } };
  const withOnly = (stored: string) =>
    putBackLedger((args, options) => {
      if (args.includes('--tag=replaces=a')) options?.onLine?.(JSON.stringify([{ id: 'upload' }]));
      return args[0] === 'ls' && args[1] !== stored ? FAILED : undefined;
    }, source);

  expect(await withOnly('later')).toEqual({ result: CHANGED, hasLedger: true });
  expect(await withOnly('upload')).toEqual({ result: CHANGED, hasLedger: true });
});

/** Undoes a restore. Each repository lists its snapshots, in which `/ledger` has the snapshot's ID, or is an exit code. */
async function undoFrom(...repositories: readonly (readonly object[] | number)[]) {
  const volume = realpathSync(mkdtempSync(join(tmpdir(), 'antipode-put-back-')));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  writeFileSync(join(volume, 'ledger'), 'restored');
  const [keeper = async () => FAILED, ...earlier] = repositories.map(
    (snapshots): Restic =>
      async ([command, id = '', target = ''], options) => {
        if (typeof snapshots === 'number') return { ...DONE, code: snapshots };
        if (command === 'snapshots') options?.onLine?.(JSON.stringify(snapshots));
        if (command !== 'restore') return DONE;
        if (!snapshots.some((one) => 'id' in one && one.id === id)) return FAILED;
        const files = join(target.slice('--target='.length), 'files');
        mkdirSync(files, { recursive: true });
        writeFileSync(join(files, 'ledger'), id);
        return DONE;
      },
  );
  const operation = { id: 'restore2', path: '/ledger', source: { undo: 'restore1' } } as PutBackOperation;
  const result = await putBack(operation, { volume, restic: keeper, keeper, earlier });
  return { result, ledger: readFileSync(join(volume, 'ledger'), 'utf8') };
}

const FIRST = { id: 'first', time: '2027-01-01T10:00:00Z' };
const SECOND = { id: 'second', time: '2027-01-01T10:01:00Z' };
const REMNANT = { ...FIRST, id: 'remnant', original: 'first' };

test.for([
  ['an earlier repository', [[], [FIRST]]],
  ['two repositories', [[SECOND], [FIRST]]],
  ['two earlier repositories', [[], [FIRST], [SECOND]]],
  ['a repository beside unusable ones', [[FIRST], EXIT.noRepository, EXIT.wrongPassword]],
  ['a snapshot that a later repair has healed', [[REMNANT, FIRST]]],
] as const)('an undo returns the file that was replaced first, from %s', async ([, repositories]) => {
  expect(await undoFrom(...repositories)).toEqual({ result: CHANGED, ledger: 'first' });
});

test.for([
  ['a repository cannot be read', [[SECOND], EXIT.failed], 'ResticFailed'],
  ['a repair has cut its files short', [[REMNANT]], 'PathUnusable'],
] as const)('an undo changes nothing if %s', async ([, repositories, reason]) => {
  expect(await undoFrom(...repositories)).toMatchObject({ result: { reason }, ledger: 'restored' });
});

test('a folder with more files than restic has memory for is downloaded in batches', async () => {
  const volume = realpathSync(mkdtempSync(join(tmpdir(), 'antipode-put-back-')));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  const names = Array.from('abcdefghij');
  const paths = names.map((name) => `/mail/${name}`);
  const matches = (path: string, pattern: string): boolean =>
    path.startsWith(`${pattern}/`) || matchesGlob(path, pattern.replace('\\', '').replace('\u{10FFFF}', '~'));
  const restic: Restic = async (args, options) => {
    for (const path of args[0] === 'ls' ? ['/mail', ...paths] : [])
      options?.onLine?.(args.includes('--json') ? JSON.stringify({ path }) : path);
    if (args[0] !== 'restore') return DONE;
    const values = (flag: string) =>
      args.flatMap((arg) => (arg.startsWith(flag) ? arg.slice(flag.length) : []));
    const [target = ''] = values('--target=');
    const written = paths
      .filter(
        (path) => values('--include=').findLast((one) => matches(path, one.replace('!', '')))?.[0] === '/',
      )
      .filter((path) => !existsSync(target + path));
    if (written.length > 4) return { ...DONE, code: null };
    mkdirSync(join(target, 'mail'), { recursive: true });
    for (const path of written) writeFileSync(target + path, '');
    return DONE;
  };
  const operation = { id: 'restore1', path: '/mail', source: { snapshot: 'a' } } as PutBackOperation;

  const result = await putBack(operation, {
    volume,
    restic,
    keeper: restic,
    earlier: [],
    memoryBytes: 20_000,
  });

  expect(result).toEqual(CHANGED);
  expect(readdirSync(join(volume, 'mail'))).toEqual(names);
});
