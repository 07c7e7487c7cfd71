/** The mover stores the busy folders of a volume as an overlay, with real restic and a local repository. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, assert, beforeAll, beforeEach, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import {
  type MoverOptions,
  PASSWORD,
  pathWithRestic,
  startMover,
} from '../../../hack/harness/mover-process.ts';
import type { MoverResult } from '../../../src/domain/data/mover/task.ts';
import { changeSilently, dataPacks } from '../../support/restic-repository.ts';
import { listTree } from './tree.ts';

type Copy = Extract<MoverResult, { kind: 'BackedUp' }>;

const home = fs.mkdtempSync(join(tmpdir(), 'antipode-busy-'));
const fresh = () => fs.mkdtempSync(join(home, 'd'));
const [BUSY, LIMIT, NO_ID] = ['site/new', 100, '0'.repeat(64)];
const DAMAGED = { kind: 'Failed', reason: 'RepositoryDamaged' };
let [PATH, repository, source, target] = ['', '', '', ''];

const shell = (script: string, cwd = source) => {
  const env = { PATH, RESTIC_REPOSITORY: repository, RESTIC_PASSWORD: PASSWORD, RESTIC_CACHE_DIR: fresh() };
  return execFileSync('bash', ['--norc', '-ec', script], { cwd, env, encoding: 'utf8' });
};
const run = (operation: object, options?: MoverOptions) =>
  startMover({ path: PATH, home, repository }, operation, { volume: source, ...options }).result();
const filesIn = (folder: string) =>
  fs
    .globSync('**/????????*', { cwd: join(repository, folder) })
    .map((name) => join(repository, folder, name));

const backupOf = (more: object) => ({
  kind: 'Backup',
  integrity: 'Check',
  point: 'p',
  owner: 'u',
  endedHosts: [],
  reuse: {},
  ...more,
});
const busyIn = (...paths: string[]) => ({
  busy: { limit: LIMIT, last: { snapshot: NO_ID, overlay: { snapshot: NO_ID, paths } } },
});
/** As if the node's clock had stepped back, no file counts as recent. */
const after = ({ snapshot, overlay, digest }: Copy, sweep: object = { untilBytes: 0 }) => ({
  busy: { limit: LIMIT, last: { snapshot, overlay } },
  previous: snapshot,
  reuse: { digest },
  parent: { snapshot, rereadSince: Number.MAX_SAFE_INTEGER, sweep: { after: '', ...sweep } },
});

async function backUp(more: object, options?: MoverOptions): Promise<Copy> {
  const result = await run(backupOf(more), options);
  assert(result.kind === 'BackedUp', JSON.stringify(result));
  return result;
}

async function expectRestored({ snapshot, overlay, root }: Copy, more: object = {}) {
  const operation = { kind: 'Restore', snapshot, overlay, root, mustBeEmpty: false, hasSeed: false, ...more };
  const result = await run(operation, { volume: target });
  assert(result.kind === 'Restored', JSON.stringify(result));
  expect(listTree(target)).toBe(listTree(source));
  return { base: snapshot, held: { fingerprint: result.fingerprint, paths: overlay?.paths ?? [] } };
}

/** Runs a script around the commands of restic whose arguments match. `$run` runs that command. */
function around(pattern: string, script: string): MoverOptions {
  const spy = fresh();
  const text = `#!/bin/bash\nPATH='${PATH}'\nrun() { restic "\${args[@]}"; }\nargs=("$@")\ncase "$*" in ${pattern}) ${script};; *) run;; esac`;
  fs.writeFileSync(join(spy, 'restic'), text, { mode: 0o755 });
  return { wrapper: ['env', `PATH=${spy}:${PATH}`] };
}

beforeAll(async () => {
  PATH = await pathWithRestic();
}, ADD_ON_TIMEOUT_MS);
beforeEach(() => {
  [repository, source, target] = [join(fresh(), 'repository'), fresh(), fresh()];
  shell(`mkdir -p site/{old,new} logs; head -c 900000 /dev/urandom > site/old/film
    echo first > site/new/page; echo line > logs/today`);
});
afterAll(() => void execFileSync('rm', ['-rf', home]));

test('the other files are copied again if they change at any time, or their daily read must end', async () => {
  const first = await backUp(busyIn(BUSY));
  shell('echo second > site/new/page');

  const kept = await backUp(after(first, { untilBytes: 1 }));
  expect(kept).toMatchObject({ snapshot: first.snapshot, sweptTo: '', sample: { files: 3 } });
  const held = await expectRestored(kept);
  expect((await backUp(after(kept, {}))).snapshot).not.toBe(first.snapshot);

  changeSilently(join(source, 'site/old/film'));
  await expectRestored(await backUp(after(kept)), held);
});

test('an unchanged volume keeps both snapshots, unless the overlay is lost', async () => {
  const first = await backUp(busyIn(BUSY));

  expect(await backUp(after(first))).toMatchObject({ overlay: first.overlay, isUnchanged: true });

  fs.rmSync(join(repository, 'snapshots', first.overlay?.snapshot ?? ''));
  await expectRestored(await backUp(after(first)));
});

test("the point's own snapshot of the other files need not exist before the copy", async () => {
  const first = await backUp(busyIn(BUSY));
  const next = { ...after(first), previous: NO_ID };
  expect(await backUp(next)).toMatchObject({ snapshot: first.snapshot, isUnchanged: true });
  shell('echo second > site/new/page; mkdir site/new/.antipode-copy.a1');

  const changed = await backUp(next);

  expect(changed.snapshot).toBe(NO_ID);
  expect(shell(`restic ls ${changed.overlay?.snapshot}`)).not.toContain('.antipode-copy');
});

test('no point relies on a snapshot whose folders are damaged, and a repair heals it', async () => {
  await backUp({});
  const before = new Set(filesIn('data'));
  const first = await backUp(busyIn(BUSY));
  // The snapshot comes before its overlay, and needed only new folders.
  const [folders = ''] = filesIn('data')
    .filter((pack) => !before.has(pack))
    .toSorted((a, b) => fs.statSync(a).mtimeMs - fs.statSync(b).mtimeMs);
  fs.writeFileSync(folders, Buffer.alloc(fs.statSync(folders).size));
  shell('echo second > site/new/page');

  expect(await run(backupOf(after(first)))).toMatchObject(DAMAGED);

  await expectRestored(await backUp({ ...after(first), reuse: {}, integrity: 'Repair' }));
});

test('no point relies on a snapshot whose data the index has lost', async () => {
  const first = await backUp(busyIn(BUSY));
  for (const pack of dataPacks(repository)) fs.rmSync(pack);
  shell('restic repair index; echo second > site/new/page');

  expect(await run(backupOf(after(first)))).toMatchObject(DAMAGED);
});

test.for([
  ['deleted while it is read', '*overlay=*', `rm -r ${BUSY}; run`],
  // With a file that has vanished too, restic's exit code does not show the missing folder.
  [
    'renamed after the other files were read',
    'backup*--exclude=*/site/new*|*overlay=*',
    String.raw`run; code=$?; case "$*" in
      *overlay=*) echo '{"message_type":"error","error":{"message":"lstat logs/x: no such file or directory"},"item":"logs/x"}' >&2;;
      *) [ $code = 0 ] && mv ${BUSY} site/done;; esac; exit $code`,
  ],
] as const)('a busy folder that is %s leads to a copy without an overlay', async ([, pattern, script]) => {
  const copy = await backUp(busyIn('logs', BUSY), around(pattern, script));

  expect(copy.overlay).toBeUndefined();
  expect(fs.readdirSync(join(repository, 'snapshots')).toSorted()).toEqual(
    [copy.snapshot, ...(copy.discard ?? [])].toSorted(),
  );
  await expectRestored(copy);
});

test('nothing is read through a link that has replaced the folder above a busy one', async () => {
  const outside = fresh();
  shell('mkdir new; head -c 2000000 /dev/urandom > new/credentials', outside);
  const swap = `run && mv site moved && ln -s ${outside} site`;
  await backUp({});

  await expectRestored(await backUp(busyIn(BUSY), around('backup*--exclude=*/site/new*', swap)));

  expect(dataPacks(repository)).toHaveLength(1);
});

test('a refresh deletes the other files if only an empty busy folder is left', async () => {
  const first = await backUp(busyIn('logs'));
  await expectRestored(first);
  shell('rm -r site logs/today');

  await expectRestored(await backUp(after(first)));
});

test('the result fits into a termination message beside large attributes of the top directory', async () => {
  const names = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(240));
  shell(`mkdir ${names.join(' ')}; setfattr -n user.a -v ${'x'.repeat(2200)} .`);

  expect(JSON.stringify(await backUp(busyIn(...names))).length).toBeLessThan(3600);
});

test('files are put back from both snapshots, and that is undone', async () => {
  const { snapshot, overlay } = await backUp(busyIn(BUSY));
  const original = listTree(source);
  const keeper = { url: repository, password: PASSWORD };
  const putBack = (id: string, path: string, from: object = { snapshot, overlay }) =>
    run({ kind: 'PutBack', id: id.repeat(8), path, source: from, keeper });

  shell('rm -r site');
  const damaged = listTree(source);
  expect(await putBack('a', '/site')).toEqual({ kind: 'PutBack', hasChanged: true });
  expect(listTree(source)).toBe(original);
  await putBack('b', '/site', { undo: 'aaaaaaaa' });
  expect(listTree(source)).toBe(damaged);

  for (const path of ['/site/new/page', '/site/old']) await putBack('c', path);
  expect(listTree(source)).toBe(original);
  expect(await putBack('d', '/site/new/other')).toMatchObject({ reason: 'PathUnusable' });
});
