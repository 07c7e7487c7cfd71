/** The mover puts files back into a volume that is in use, with real restic and a local repository. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import {
  type MoverOptions,
  PASSWORD,
  pathWithRestic,
  startMover,
} from '../../../hack/harness/mover-process.ts';
import { listTree, writeTree } from './tree.ts';

const home = fs.mkdtempSync(join(tmpdir(), 'antipode-put-back-'));
const fresh = () => fs.mkdtempSync(join(home, 'd'));
const CHANGED = { kind: 'PutBack', hasChanged: true };
const DAY = 24 * 3600_000;
let [PATH, repository, volume, snapshot, original] = ['', '', '', '', ''];

const shell = (script: string) => execFileSync('bash', ['-ec', script], { cwd: volume, encoding: 'utf8' });
const start = (operation: object, options?: MoverOptions) =>
  startMover({ path: PATH, home, repository }, operation, { volume, ...options });
const operationOf = (id: string, path: string, source: object = { snapshot }) => ({
  kind: 'PutBack',
  id: id.padEnd(8, '0'),
  path,
  source,
  keeper: { url: repository, password: PASSWORD },
});
const putBack = (path: string, options?: MoverOptions) => start(operationOf('a', path), options).result();
const undo = (id: string, undone: string, path: string) =>
  start(operationOf(id, path, { undo: undone.padEnd(8, '0') })).result();

/** Runs a script in place of one command of restic. */
function instead(command: string, script: string): MoverOptions {
  const spy = fresh();
  const text = `#!/bin/bash\nPATH="${PATH}"\nif [ "$1" = ${command} ]; then ${script}; fi\nexec restic "$@"\n`;
  fs.writeFileSync(join(spy, 'restic'), text, { mode: 0o755 });
  return { wrapper: ['env', `PATH=${spy}:${PATH}`] };
}

beforeAll(async () => {
  PATH = await pathWithRestic();
}, ADD_ON_TIMEOUT_MS);
beforeEach(async () => {
  [repository, volume] = [join(fresh(), 'repository'), fresh()];
  writeTree(volume);
  // A listing has the number of links, which a partial restore need not keep.
  shell('rm run-too');
  original = listTree(volume);
  const result = await start({ kind: 'Backup', point: 'p', owner: 'u', endedHosts: [] }).result();
  if (result.kind !== 'BackedUp') throw new Error(JSON.stringify(result));
  snapshot = result.snapshot;
});
afterAll(() => void execFileSync('rm', ['-rf', home]));

test('a file returns with its folders, owner, mode and time, and only a path of the point is accepted', async () => {
  shell('rm -r private');

  expect(await putBack('/private/résumé [final]*.txt')).toEqual(CHANGED);
  expect(listTree(volume)).toBe(original);
  expect(await putBack('/photos')).toEqual({ kind: 'PutBack', hasChanged: false });
  for (const path of ['/missing', '/latest/1.jpg'])
    expect(await putBack(path)).toMatchObject({ reason: 'PathUnusable' });
  expect(listTree(volume)).toBe(original);
});

test('the files beside a database return as they were after its copy, and that is undone', async () => {
  shell('cd photos/2026; rm 1.jpg; echo later | tee 2.jpg added');
  const [later, omitted] = [listTree(join(volume, 'photos')), ['private']];
  const common = { point: 'p', owner: 'u', endedHosts: [], base: snapshot, paths: [], files: {} };
  const added = await start({ ...common, kind: 'BackupOverlay', omitted }).result();
  if (added.kind !== 'BackedUp') throw new Error(JSON.stringify(added));
  const source = { snapshot, otherFiles: { snapshot: added.snapshot, omitted } };
  shell('rm -r photos');

  expect(await start(operationOf('a', '/photos', source)).result()).toEqual(CHANGED);
  expect(listTree(join(volume, 'photos'))).toBe(later);
  expect(await undo('b', 'a', '/photos')).toEqual(CHANGED);
  expect(fs.existsSync(join(volume, 'photos'))).toBe(false);
});

test('a folder is merged, an undo and its undo are exact, and the replaced files expire after 30 days', async () => {
  shell(`cd photos/2026; rm 1.jpg; echo new > added; mkdir 3.dir; mv 3.jpg 3.dir/; mv 3.dir 3.jpg
    cp -p 2.jpg ../time; head -c 40000 /dev/zero > 2.jpg; touch -r ../time 2.jpg; rm ../time
    cd ../..; chmod 777 private; chmod 644 run; rm -r empty latin1-* dangling; ln -sfn /etc latest`);
  const [damaged, inode] = [listTree(volume), shell('stat -c %i photos/2026/4.jpg')];
  const withoutAdded = () => listTree(volume).replaceAll(/^.*\/added\b.*\n/gm, '');

  expect(await putBack('/photos')).toEqual(CHANGED);
  expect(shell('stat -c %i photos/2026/4.jpg')).toBe(inode);
  expect(await putBack('/')).toEqual(CHANGED);
  expect(withoutAdded()).toBe(original);
  const restored = listTree(volume);
  expect(restored).toContain('photos/2026/added');

  expect(await undo('b', 'a', '/')).toEqual(CHANGED);
  expect(listTree(volume)).toBe(damaged);
  expect(await undo('c', 'b', '/')).toEqual(CHANGED);
  expect(listTree(volume)).toBe(restored);

  const snapshots = fs.readdirSync(join(repository, 'snapshots'));
  const pruneAfter = (days: number) =>
    start({ kind: 'Forget', snapshots, keep: ['p'], owner: 'u', asOf: Date.now() + days * DAY }).result();
  expect(await pruneAfter(29)).toMatchObject({ forgotten: 0 });
  expect(await pruneAfter(31)).toMatchObject({ remaining: 1 });
  expect(await undo('d', 'a', '/')).toMatchObject({ reason: 'PathUnusable' });
});

test('more files than one download takes all return, and are all removed by an undo', async () => {
  shell('mkdir many; cd many; seq 1100 | xargs touch');
  const copy = await start({ kind: 'Backup', point: 'q', owner: 'u', endedHosts: [] }).result();
  shell('rm many/*');

  expect(await start(operationOf('a', '/many', copy)).result()).toEqual(CHANGED);
  expect(fs.readdirSync(join(volume, 'many'))).toHaveLength(1100);
  expect(await undo('b', 'a', '/many')).toEqual(CHANGED);
  expect(fs.readdirSync(join(volume, 'many'))).toEqual([]);
});

/** Copies the volume after a script, and returns a function that puts a path of that copy back. */
async function copiedAfter(script: string) {
  shell(script);
  const copy = await start({ kind: 'Backup', point: 'q', owner: 'u', endedHosts: [] }).result();
  return (path: string) => start(operationOf('a', path, copy)).result();
}

test('an older file with the same modification time is replaced', async () => {
  const restore = await copiedAfter(
    'mkdir v1 app; echo 1 > v1/main; touch -d @1 v1/*; sleep 0.1; echo 2 > app/main; touch -d @1 app/*',
  );
  shell('rm -r app; mv v1 app');

  expect(await restore('/app')).toEqual(CHANGED);
  expect(shell('cat app/main')).toBe('2\n');
});

test("a file that only the kubelet's chmod has touched stays, so its writer loses nothing", async () => {
  shell('chmod -R u+r photos');
  const file = fs.openSync(join(volume, 'photos/2026/1.jpg'), 'a');

  await putBack('/photos');
  fs.writeSync(file, 'appended');
  fs.closeSync(file);

  expect(shell('tail -c 8 photos/2026/1.jpg')).toBe('appended');
});

test('a name with a replacement character returns without the other files of its folder', async () => {
  const restore = await copiedAfter('mkdir d; cd d; touch a caf\uFFFD z');
  shell('rm d/a d/caf*');

  expect(await restore('/d/caf\uFFFD')).toEqual(CHANGED);
  expect(fs.readdirSync(join(volume, 'd'))).toEqual(['caf\uFFFD', 'z']);
});

test('the files of a database that no profile has found are refused', async () => {
  const restore = await copiedAfter(String.raw`mkdir -p pg/base app; touch pg/PG_VERSION pg/base/1 app/logo
    printf 'SQLite format 3\0' | tee app/state app/gone app/upload; touch app/state-wal`);
  shell('echo new | tee -a pg/base/1 app/state app/gone-wal; rm app/{state-wal,gone,upload,logo}');
  const live = listTree(volume);

  for (const path of ['/pg', '/pg/base/1', '/app', '/app/state', '/app/state-wal', '/app/gone'])
    expect(await restore(path), path).toMatchObject({ reason: 'PathUnusable' });
  expect(listTree(volume)).toBe(live);
  for (const path of ['/app/logo', '/app/upload']) expect(await restore(path)).toEqual(CHANGED);
});

test('nothing is replaced while the repository lacks data that the undo would rely on', async () => {
  const packs = () => shell(`find ${repository}/data -type f`).split('\n');
  const before = packs();
  await copiedAfter('echo changed > run');
  for (const pack of packs().filter((one) => !before.includes(one))) fs.rmSync(pack);

  expect(await putBack('/run')).toMatchObject({ reason: 'RepositoryDamaged' });
  expect(shell('cat run')).toBe('changed\n');
});

test('an undo refuses a path outside the volume in a list that the application has written', async () => {
  const outside = fresh();
  const list = '.antipode-restore/x0000000/added';
  shell(`mkdir -p $(dirname ${list}); printf '/../%s\\0' $(basename ${outside}) > ${list}`);

  expect(await undo('b', 'x', '/')).toMatchObject({ reason: 'PathUnusable' });
  expect(fs.existsSync(outside)).toBe(true);
});

test('a loop of links is refused', async () => {
  shell('rm -r photos; ln -s photos photos');

  expect(await putBack('/photos/2026/1.jpg')).toMatchObject({ reason: 'PathUnusable' });
});

test('a link in the live volume is never followed', async () => {
  const outside = fresh();
  shell(`rm -r photos; ln -s ${outside} photos; ln -s ${outside} .antipode-restore; touch ${outside}/new`);
  expect(await putBack('/photos')).toMatchObject({ reason: 'PathUnusable' });
  shell('rm .antipode-restore');

  expect(await putBack('/photos/2026/1.jpg')).toMatchObject({ reason: 'PathUnusable' });
  expect(await putBack('/photos')).toEqual(CHANGED);

  expect(listTree(volume)).toBe(original);
  expect(fs.readdirSync(outside)).toEqual(['new']);
});

test('after a kill, the replaced files stay on the volume, out of its copies, until an undo returns them', async () => {
  shell('echo changed > run; rm -r private');
  const damaged = listTree(volume);

  await start(operationOf('a', '/'), instead('restore', 'restic "$@"; kill -9 $PPID; exit')).outcome();
  expect(shell('cat run')).toBe('changed\n');
  await start(operationOf('a', '/'), instead('backup', 'kill -9 $PPID; exit')).outcome();
  expect(shell('cat run .antipode-restore/*/files/run')).toBe('#!/bin/shchanged\n');
  const copy = await start({ kind: 'Backup', point: 'q', owner: 'u', endedHosts: [] }).result();
  const listing = `PATH=${PATH} RESTIC_PASSWORD=${PASSWORD} restic --no-cache -r ${repository} ls`;
  expect(shell(`${listing} ${'snapshot' in copy ? copy.snapshot : ''}`)).not.toContain('/.antipode-restore');

  expect(await undo('b', 'a', '/')).toEqual(CHANGED);
  expect(listTree(volume)).toBe(damaged);
});

test('nothing changes if the volume lacks room, or the bucket takes no writes', async () => {
  const small = fresh();
  const confined = `mount -t tmpfs -o size=1m none ${small}`;
  expect(await putBack('/photos', { volume: small, confined })).toMatchObject({ reason: 'VolumeFull' });

  shell('echo changed > run');
  const damaged = listTree(volume);
  expect(await putBack('/run', instead('cat', 'exit 1'))).toMatchObject({ reason: 'ResticFailed' });
  expect(listTree(volume)).toBe(damaged);
});
