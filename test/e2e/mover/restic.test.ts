/** Tests the mover program with real restic and a local repository, on the cases that restic alone gets wrong. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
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
import { waitFor } from '../../../hack/harness/wait.ts';
import type { MoverResult } from '../../../src/domain/data/mover/task.ts';
import { fingerprintOf } from '../../../src/mover-pod/fingerprint.ts';
import { changeSilently, dataPacks } from '../../support/restic-repository.ts';
import { listTree, writeTree } from './tree.ts';

const home = fs.mkdtempSync(join(tmpdir(), 'antipode-mover-'));
const fresh = () => fs.mkdtempSync(join(home, 'd'));
let PATH: string;
let repository: string;
let source: string;
let target: string;
type Copy = Extract<MoverResult, { kind: 'BackedUp' }>;

const start = (operation: object, options?: MoverOptions) =>
  startMover({ path: PATH, home, repository }, operation, options);
const backupOf = (more: object = {}) => ({ kind: 'Backup', point: 'p', owner: 'u', endedHosts: [], ...more });
const restoreOf = ({ snapshot, root }: Copy, more: object = {}) => ({
  kind: 'Restore',
  snapshot,
  root,
  mustBeEmpty: false,
  hasSeed: false,
  ...more,
});
const pruneOf = (...keep: string[]) => ({
  kind: 'Forget',
  snapshots: fs.readdirSync(join(repository, 'snapshots')),
  keep,
  owner: 'u',
  asOf: Date.now(),
});

async function backUp(more?: object): Promise<Copy> {
  const result = await start(backupOf(more), { volume: source }).result();
  if (result.kind !== 'BackedUp') throw new Error(JSON.stringify(result));
  return result;
}

async function expectRestored(copy: Copy, more?: object, options?: MoverOptions): Promise<number> {
  const result = await start(restoreOf(copy, more), { volume: target, ...options }).result();
  if (result.kind !== 'Restored') throw new Error(JSON.stringify(result));
  expect(listTree(target)).toBe(listTree(source));
  return result.bytesWritten;
}

const untilLocked = () =>
  waitFor({ what: 'a lock', seconds: 60, every: 10 }, async () =>
    fs.readdirSync(join(repository, 'locks')).find((name) => /^[0-9a-f]{64}$/.test(name)),
  );

beforeAll(async () => {
  PATH = await pathWithRestic();
}, ADD_ON_TIMEOUT_MS);
beforeEach(() => {
  [repository, source, target] = [join(fresh(), 'repository'), fresh(), fresh()];
  writeTree(source);
});
afterAll(() => void execFileSync('rm', ['-rf', home]));

test('a volume with too many files for its memory is filled and repaired in batches', async () => {
  for (const name of ['[a]-^\\b', '!c*', '雪'])
    for (let index = 0; index < 30; index += 1)
      fs.writeFileSync(join(source, `${name}${index}`), `content of file ${index}`);
  fs.linkSync(join(source, 'photos/2026/1.jpg'), join(source, 'zebra.jpg'));
  const copy = await backUp();
  const log = join(fresh(), 'runs');
  const spy = fresh();
  const script = `#!/bin/bash\nset -o pipefail\nPATH="${PATH}" GOMEMLIMIT=off restic "$@" | tee -a ${log}\n`;
  fs.writeFileSync(join(spy, 'restic'), script, { mode: 0o755 });
  const options = { task: { memoryBytes: 25 * 5000 }, wrapper: ['env', `PATH=${spy}:${PATH}`] };

  await expectRestored(copy, { files: 195, mustBeEmpty: true }, options);

  const summaries = fs.readFileSync(log, 'utf8').match(/"summary".*"files_restored":\d+/g) ?? [];
  const written = summaries.map((line) => Number(line.split(':').at(-1)));
  expect(written.length).toBeGreaterThan(7);
  expect(Math.max(...written)).toBeLessThan(35);

  for (const name of ['!c*0', 'photos/2026/50.jpg', '雪9']) changeSilently(join(target, name));
  fs.writeFileSync(join(target, 'photos/extra'), 'not in the snapshot');
  await expectRestored(copy, { files: 195 }, options);
});

test("a driver's folder does not make a volume used, and is not deleted", async () => {
  const volume = fresh();
  fs.writeFileSync(join(source, 'file'), 'data');
  fs.mkdirSync(join(volume, '[trash]'));
  const operation = restoreOf(await backUp({ hasNewInodes: true }), {
    mustBeEmpty: true,
    serverFolders: ['[trash]'],
  });

  expect(await start(operation, { volume }).result()).toMatchObject({ kind: 'Restored' });
  expect(fs.readdirSync(volume)).toEqual(expect.arrayContaining(['[trash]', 'file']));
});

test('a refresh makes the volume equal to the snapshot, and writes only what changed', async () => {
  const first = await backUp();
  fs.mkdirSync(join(target, 'lost+found'));
  expect(await start(restoreOf(first, { mustBeEmpty: true }), { volume: target }).result()).toMatchObject({
    kind: 'Restored',
  });
  fs.rmdirSync(join(target, 'lost+found'));
  expect(listTree(target)).toBe(listTree(source));

  changeSilently(join(source, 'photos/2026/7.jpg'));
  fs.rmSync(join(source, 'photos/2026/8.jpg'));
  fs.rmSync(join(source, 'private'), { recursive: true });
  fs.symlinkSync('empty', join(source, 'private'));
  fs.rmSync(join(source, 'latest'));
  fs.mkdirSync(join(source, 'latest'));
  execFileSync('sh', ['-c', 'cp -p run copy && mv copy run-too'], { cwd: source });
  const second = await backUp();

  expect(second.bytesUploaded).toBeLessThan(first.bytesUploaded / 20);
  expect(await expectRestored(second, { base: first.snapshot })).toBeLessThan(first.bytes / 20);
});

/** @returns the paths whose inodes the refresh to a new copy has written */
async function writtenAfter(change: string): Promise<string[]> {
  const first = await backUp();
  await expectRestored(first);
  const held = { fingerprint: fingerprintOf({ root: target, skipped: [] }), paths: [] };
  const stamp = join(fresh(), 'stamp');
  execFileSync('sh', ['-ec', `touch ${stamp}; ${change}`], { cwd: source });
  await expectRestored(await backUp(), { base: first.snapshot, held, needsTrial: true });
  const written = execFileSync('find', ['.', '-mindepth', '1', '-cnewer', stamp], { cwd: target });
  return String(written).trim().split('\n').toSorted();
}

test('a refresh of an intact volume writes only the changed paths and their folders', async () => {
  const metadataIn = (cwd: string) =>
    String(execFileSync('sh', ['-c', 'stat -c %y photos photos/2026 private; getfattr -d empty'], { cwd }));

  const written = await writtenAfter(
    'echo >> photos/2026/7.jpg; rm private/*; setfattr -n user.a -v b empty; ln -sfn empty latest',
  );

  expect(written).toEqual([
    './empty',
    './latest',
    './photos',
    './photos/2026',
    './photos/2026/7.jpg',
    './private',
  ]);
  expect(metadataIn(target)).toBe(metadataIn(source));
});

test('a file stays hard-linked when the folder of one name is renamed', async () => {
  fs.linkSync(join(source, 'run'), join(source, 'private/run'));

  expect(await writtenAfter('mv private moved')).toContain('./run');
});

test('a refresh heals a volume that no longer has its fingerprint', async () => {
  expect(await writtenAfter(`touch new; rm ${target}/photos/2026/9.jpg`)).toContain('./photos/2026/9.jpg');
});

test('restic deletes nothing in a folder that it cannot read', async () => {
  await backUp();
  const indexes = fs.readdirSync(join(repository, 'index'));
  fs.writeFileSync(join(source, 'later'), 'only the top directory changes');
  const copy = await backUp();
  await expectRestored(copy);
  for (const name of indexes) fs.rmSync(join(repository, 'index', name));

  const result = await start(restoreOf(copy, { base: copy.snapshot }), { volume: target }).result();

  expect(result).toMatchObject({ reason: 'RepositoryDamaged' });
  expect(fs.readdirSync(join(target, 'photos/2026'))).toHaveLength(100);
});

test('a volume of unknown content is compared byte by byte', async () => {
  const copy = await backUp();
  await expectRestored(copy);
  changeSilently(join(target, 'photos/2026/7.jpg'));
  fs.rmSync(join(target, 'latest'));
  fs.mkdirSync(join(target, 'latest/stray'), { recursive: true });

  await expectRestored(copy);
});

test('an empty volume is copied, and restoring it empties the target', async () => {
  const full = await backUp();
  await expectRestored(full);
  await expectRestored(full, { base: full.snapshot });
  source = fresh();
  fs.mkdirSync(join(source, 'lost+found'));
  const empty = await backUp();
  fs.rmdirSync(join(source, 'lost+found'));

  await expectRestored(empty);
  await expectRestored(empty, { base: empty.snapshot });
  fs.mkdirSync(join(source, 'only-a-directory'));
  const next = await backUp();
  await expectRestored(next, { base: empty.snapshot });
  await expectRestored(next, { base: next.snapshot });
});

const summaryOf = (snapshot: string) =>
  JSON.parse(
    execFileSync('restic', ['-r', repository, '--no-cache', 'cat', 'snapshot', snapshot], {
      env: { PATH, RESTIC_PASSWORD: PASSWORD },
      encoding: 'utf8',
    }),
  ).summary;

test('in a large volume, recently modified files are read although they look unchanged', async () => {
  fs.writeFileSync(join(source, 'large'), '');
  fs.truncateSync(join(source, 'large'), 129 * 2 ** 20);
  fs.utimesSync(join(source, 'large'), 1, 1);
  const first = await backUp();

  const sweep = { after: '', untilBytes: 0 };
  const second = await backUp({ parent: { snapshot: first.snapshot, rereadSince: 2000, sweep } });

  expect(second).toMatchObject({ wasFullRead: false, discard: [expect.any(String)] });
  expect(summaryOf(second.snapshot).files_unmodified).toBe(1);
  await expectRestored(second);
  expect(fs.statSync(join(target, 'large')).blocks).toBeLessThan(1000);
});

test('a sweep finds every silent change in steps, also while files behind it are deleted', async () => {
  source = fresh();
  fs.mkdirSync(join(source, 'a'));
  const names = [
    ...Array.from({ length: 900 }, (_, index) => `a/${String.fromCodePoint(0x4e00 + index)}`),
    'a.txt',
    'b [1] $HOME',
    'c\u3000',
  ];
  const write = (text: string) => {
    for (const name of names) {
      fs.writeFileSync(join(source, name), text);
      fs.utimesSync(join(source, name), 1, 1);
    }
  };
  write('1');
  fs.writeFileSync(join(source, 'large'), '');
  fs.truncateSync(join(source, 'large'), 129 * 2 ** 20);
  let copy = await backUp();
  write('2');
  const filesReadUntil = async (untilBytes?: number) => {
    const sweep = { after: copy.sweptTo ?? '', untilBytes };
    copy = await backUp({
      hasNewInodes: true,
      parent: { snapshot: copy.snapshot, rereadSince: Number.MAX_SAFE_INTEGER, sweep },
    });
    return summaryOf(copy.snapshot).files_new;
  };

  const first = await filesReadUntil(300);
  for (const name of names.slice(0, 250)) fs.rmSync(join(source, name));

  // The names share their prefix in groups of 64.
  expect([first, await filesReadUntil(550), await filesReadUntil()]).toEqual([320, 576, 104]);
  await expectRestored(copy);
});

test('a new volume is seeded from an old one, which stays unchanged', async () => {
  const seed = fresh();
  execFileSync('cp', ['-a', `${source}/.`, seed]);
  fs.writeFileSync(join(seed, 'unreplicated'), 'written after the last copy');
  changeSilently(join(seed, 'photos/2026/7.jpg'));
  const [before, copy] = [listTree(seed), await backUp()];

  expect(await expectRestored(copy, { hasSeed: true }, { seed })).toBeLessThan(copy.bytes / 20);
  expect(listTree(seed)).toBe(before);
});

test('a file that cannot be read fails the copy, and its incomplete snapshot is to be discarded', async () => {
  // Root can read any mode, but not a path that is longer than PATH_MAX.
  const name = 'd'.repeat(250);
  execFileSync('bash', ['-c', `for i in $(seq 17); do mkdir ${name} && cd ${name}; done`], { cwd: source });

  expect(await start(backupOf(), { volume: source }).result()).toMatchObject({
    reason: 'Unreadable',
    discard: [expect.any(String)],
  });
});

test('a wrong key, a volume with foreign files and a full volume each have their reason', async () => {
  const copy = await backUp();
  const task = { connection: { url: repository, password: 'wrong' } };
  expect(await start(backupOf(), { volume: source, task }).result()).toMatchObject({ reason: 'WrongKey' });

  fs.writeFileSync(join(target, 'theirs'), 'kept');
  expect(await start(restoreOf(copy, { mustBeEmpty: true }), { volume: target }).result()).toMatchObject({
    reason: 'VolumeNotEmpty',
  });
  expect(fs.readdirSync(target)).toEqual(['theirs']);

  const confined = `mount -t tmpfs -o size=1m tmpfs ${target}`;
  expect(await start(restoreOf(copy), { volume: target, confined }).result()).toMatchObject({
    reason: 'VolumeFull',
  });
});

test('pruning frees the data of deleted points only, and a killed prune does not block the next backup', async () => {
  fs.writeFileSync(join(source, 'temporary'), randomBytes(8_000_000));
  await backUp({ point: 'old' });
  fs.rmSync(join(source, 'temporary'));
  const killed = start(pruneOf(), { confined: 'hostname prune-a-1' });
  await untilLocked();
  await killed.kill('SIGKILL');

  expect(await start(backupOf(), { volume: source }).result()).toMatchObject({ reason: 'Locked' });
  const kept = await backUp({ point: 'new', endedHosts: ['prune-a'] });

  expect(await start(pruneOf('new')).result()).toMatchObject({ kind: 'Pruned', forgotten: 1, remaining: 1 });
  expect(
    Number.parseInt(execFileSync('du', ['-sb', join(repository, 'data')], { encoding: 'utf8' }), 10),
  ).toBeLessThan(7_000_000);
  await expectRestored(kept);
});

test('a Pod that is deleted releases its lock', async () => {
  await backUp();
  fs.writeFileSync(join(source, 'slow'), randomBytes(8_000_000));
  const mover = start(backupOf(), { volume: source, task: { bytesPerSecond: 100_000 } });
  await untilLocked();

  await mover.kill('SIGTERM');

  expect(await mover.result()).toMatchObject({ kind: 'Failed' });
  expect(fs.readdirSync(join(repository, 'locks'))).toEqual([]);
});

test('a prune that runs late keeps the snapshots of newer points', async () => {
  await backUp({ point: 'old' });
  await backUp({ point: 'kept' });
  const task = pruneOf('kept');
  fs.writeFileSync(join(source, 'later'), randomBytes(100_000));
  const later = await backUp({ point: 'later' });

  expect(await start(task).result()).toMatchObject({ kind: 'Pruned', forgotten: 1, remaining: 2 });
  await expectRestored(later);
});

async function copyOfNewFile(point: string, { losesPacks = false } = {}): Promise<Copy> {
  const before = new Set(fs.existsSync(repository) ? dataPacks(repository) : []);
  source = fresh();
  fs.writeFileSync(join(source, point), randomBytes(500_000));
  const copy = await backUp({ point });
  if (losesPacks) for (const pack of dataPacks(repository)) if (!before.has(pack)) fs.rmSync(pack);
  return copy;
}

test('a prune succeeds although the packs of an expired point are missing', async () => {
  await copyOfNewFile('expired', { losesPacks: true });
  const kept = await copyOfNewFile('kept');

  expect(await start(pruneOf('kept')).result()).toMatchObject({ kind: 'Pruned', forgotten: 1 });
  await expectRestored(kept);
});

test('a prune leaves the index as it is while the packs of a kept point are missing', async () => {
  await copyOfNewFile('expired');
  await copyOfNewFile('kept', { losesPacks: true });
  const indexes = fs.readdirSync(join(repository, 'index'));

  expect(await start(pruneOf('kept')).result()).toMatchObject({ reason: 'RepositoryDamaged' });
  expect(fs.readdirSync(join(repository, 'index'))).toEqual(indexes);
});

test('a comparison repairs missing, truncated and stray files, and downloads nothing else', async () => {
  const copy = await backUp();
  await expectRestored(copy);
  fs.rmSync(join(target, 'private'), { recursive: true });
  fs.truncateSync(join(target, 'photos/2026/7.jpg'), 10);
  execFileSync('touch', ['-r', join(source, 'photos/2026/7.jpg'), join(target, 'photos/2026/7.jpg')]);
  fs.writeFileSync(join(target, 'stray'), '');

  expect(await expectRestored(copy, { kind: 'Compare', base: copy.snapshot })).toBeLessThan(copy.bytes / 20);
});

test('a hard-linked file is complete although a pack was missing during the first pass', async () => {
  fs.writeFileSync(join(source, 'ledger'), randomBytes(10 * 2 ** 20));
  await backUp();
  const earlier = new Set(dataPacks(repository));
  fs.appendFileSync(join(source, 'ledger'), randomBytes(2 ** 20));
  fs.linkSync(join(source, 'ledger'), join(source, 'ledger.link'));
  const copy = await backUp();
  const [pack, spy] = [dataPacks(repository).find((path) => !earlier.has(path)), fresh()];
  const script = `#!/bin/sh
    export PATH='${PATH}'
    [ "$1" = restore ] && [ ! -e ${spy}/code ] || exec restic "$@"
    mv ${pack} ${spy}/pack; restic "$@"; echo $? > ${spy}/code; mv ${spy}/pack ${pack}; exit $(cat ${spy}/code)`;
  fs.writeFileSync(join(spy, 'restic'), script, { mode: 0o755 });

  await expectRestored(copy, { mustBeEmpty: true }, { wrapper: ['env', `PATH=${spy}:${PATH}`] });

  expect(fs.readFileSync(join(spy, 'code'), 'utf8')).toBe('1\n');
});

test('a comparison with a snapshot whose directories cannot be read leaves the volume as it is', async () => {
  await backUp();
  const indexes = fs.readdirSync(join(repository, 'index'));
  fs.writeFileSync(join(source, 'later'), 'only the top directory changes');
  const copy = await backUp();
  await expectRestored(copy);
  for (const name of indexes) fs.rmSync(join(repository, 'index', name));

  const result = await start(restoreOf(copy, { kind: 'Compare', base: copy.snapshot, needsTrial: true }), {
    volume: target,
  }).result();

  expect(result).toMatchObject({ kind: 'Failed' });
  expect(listTree(target)).toBe(listTree(source));
});

test.for([
  ['reads without reporting progress', 'head -c 5M /dev/zero', { kind: 'Restored' }],
  ['does nothing', 'true', { reason: 'Stalled' }],
] as const)('restic stalls only if it reads nothing: it %s', async ([, work, expected]) => {
  const [copy, programs] = [await backUp(), fresh()];
  // A process is credited with what its finished children have read.
  const script = `#!/bin/sh\nfor i in $(seq 30); do ${work} >/dev/null; sleep 0.2; done`;
  fs.writeFileSync(join(programs, 'restic'), script, { mode: 0o755 });
  const place = { path: `${programs}:${PATH}`, home, repository };

  const mover = startMover(place, restoreOf(copy), { volume: target, task: { stallMillis: 3000 } });

  expect(await mover.result()).toMatchObject(expected);
});

test.for(['known', 'unknown'])(
  'a changed sparse file keeps its holes in a volume of %s content',
  async (content) => {
    fs.writeFileSync(join(source, 'disk'), randomBytes(100_000));
    fs.truncateSync(join(source, 'disk'), 64 * 2 ** 20);
    const first = await backUp();
    await expectRestored(first);
    changeSilently(join(source, 'disk'));

    await expectRestored(await backUp(), content === 'known' ? { base: first.snapshot } : {});

    expect(fs.statSync(join(target, 'disk')).blocks * 512).toBeLessThan(16 * 2 ** 20);
  },
);

test('storage that refuses chown gets the files without their owners, but no other error is excused', async () => {
  const copy = await backUp();
  const wrapper = process.getuid?.() === 0 ? ['setpriv', '--bounding-set=-chown', '--inh-caps=-chown'] : [];
  const restoreInto = (volume: string) =>
    start(restoreOf(copy, { root: { ...copy.root, uid: 1234 } }), { volume, wrapper }).result();
  const withoutOwners = (root: string) => listTree(root).replaceAll(/ \d+:\d+ /g, ' ');

  expect(await restoreInto(target)).toMatchObject({ kind: 'Restored', lacksOwners: true });
  expect(withoutOwners(target)).toBe(withoutOwners(source));

  execFileSync('find', [join(repository, 'data'), '-type', 'f', '-size', '+500k', '-delete']);
  expect(await restoreInto(fresh())).toMatchObject({ reason: 'RepositoryDamaged' });
});

test("a file server's snapshot folder is neither copied nor deleted, but an application's folder of that name is copied", async () => {
  source = fresh();
  fs.writeFileSync(join(source, 'file'), 'data');
  const served = (volume: string) => {
    const folder = join(volume, '.snapshot');
    const confined = `mkdir ${folder} && mount -t tmpfs tmpfs ${folder} && echo old >${folder}/hourly && mount -o remount,bind,ro ${folder}`;
    return { volume, confined };
  };
  const copy = await start(backupOf(), served(source)).result();
  if (copy.kind !== 'BackedUp') throw new Error(JSON.stringify(copy));

  expect(copy.bytes).toBe('data'.length);
  await expectRestored(copy, { mustBeEmpty: true }, served(target));

  fs.writeFileSync(join(source, '.snapshot/state'), 'written by the application');
  await expectRestored(await backUp(), { base: copy.snapshot });
});

test('the top directory keeps its ACLs and extended attributes, and loses those that were removed', async () => {
  const attributesIn = (cwd: string) =>
    execFileSync('getfattr', ['--dump', '--match=^(user|system)', '.', 'run'], { cwd, encoding: 'utf8' });
  execFileSync('setfacl', ['-m', 'u:4321:rwx,d:u:4321:rwx', source]);
  execFileSync('setfattr', ['-n', 'user.a=b', '-v', 'c', source]);
  await expectRestored(await backUp());
  expect(attributesIn(target)).toBe(attributesIn(source));

  execFileSync('setfattr', ['-x', 'user.a=b', source]);
  // A file that is downloaded again must not inherit the default ACL.
  for (const name of ['run', 'run-too']) fs.rmSync(join(target, name));
  await expectRestored(await backUp());
  expect(attributesIn(target)).toBe(attributesIn(source));
});

test('the slices of a volume together compare all of its content, and each only its own part', async () => {
  const copy = await backUp();
  await expectRestored(copy);
  for (const name of fs.readdirSync(join(target, 'photos/2026')))
    changeSilently(join(target, 'photos/2026', name));
  const slice = (index: number) => ({ base: copy.snapshot, reread: { index, count: 2 } });
  await start(restoreOf(copy, slice(0)), { volume: target }).result();
  expect(listTree(target)).not.toBe(listTree(source));
  await expectRestored(copy, slice(1));
});

test('a repair heals the snapshots whose data the source has, and lets pruning go on beside the others', async () => {
  const healed = await backUp({ point: 'a' });
  fs.writeFileSync(join(source, 'gone'), randomBytes(300_000));
  const lost = await backUp({ point: 'b' });
  fs.rmSync(join(source, 'gone'));
  for (const pack of dataPacks(repository)) fs.rmSync(pack);
  const refused = await start(backupOf({ integrity: 'Check' }), { volume: source }).result();
  expect(refused).toMatchObject({ reason: 'RepositoryDamaged', discard: [expect.any(String)] });
  for (const id of ('discard' in refused && refused.discard) || [])
    fs.rmSync(join(repository, 'snapshots', id));

  expect(await backUp({ point: 'c', integrity: 'Repair' })).toMatchObject({ wasRepaired: true });

  expect(fs.readdirSync(join(repository, 'snapshots'))).not.toContain(lost.snapshot);
  const pruned = await start(pruneOf('a', 'b')).result();
  expect(pruned).toMatchObject({
    forgotten: 1,
    remaining: 2,
    bytes: expect.toSatisfy((bytes) => bytes > healed.bytesUploaded / 2),
  });
  expect(await start({ kind: 'Check', slice: { index: 0, count: 1 } }).result()).toEqual({ kind: 'Checked' });
  await expectRestored(healed);
});

test('a copy is unchanged only if it has the content and metadata of the previous one', async () => {
  const first = await backUp();
  expect((await backUp({ previous: first.snapshot })).isUnchanged).toBe(true);
  expect((await backUp({ previous: 'f'.repeat(64) })).isUnchanged).toBeUndefined();
  fs.chmodSync(join(source, 'photos/2026/7.jpg'), 0o400);
  await backUp();
  const changed = await backUp({ previous: first.snapshot });
  expect([changed.bytesUploaded, changed.isUnchanged]).toEqual([0, undefined]);
});

test('a local copy that a stopped container has left is not copied', async () => {
  source = fresh();
  for (const folder of ['.antipode-copy.a1', 'db/mysql/.antipode-copy.b2', 'db/my.antipode-copy.c3']) {
    fs.mkdirSync(join(source, folder), { recursive: true });
    fs.writeFileSync(join(source, folder, 'table'), 'rows');
  }

  const copy = await start(backupOf({}), { volume: source }).result();

  if (copy.kind !== 'BackedUp') throw new Error(JSON.stringify(copy));
  expect(copy).toMatchObject({ bytes: 4, sample: { files: 1 } });
  expect(await start(restoreOf(copy), { volume: target }).result()).toMatchObject({ kind: 'Restored' });
  expect(fs.readdirSync(target, { recursive: true, encoding: 'utf8' }).toSorted()).toEqual([
    'db',
    'db/my.antipode-copy.c3',
    'db/my.antipode-copy.c3/table',
    'db/mysql',
  ]);
});

test("a database's local copy is stored as the whole volume, unless it is behind a link", async () => {
  const volume = fresh();
  fs.writeFileSync(join(volume, 'live'), 'torn');
  source = join(volume, '.antipode-copy.a1/image');
  fs.mkdirSync(join(source, 'cache'), { recursive: true, mode: 0o700 });
  fs.writeFileSync(join(source, 'table'), 'rows');
  fs.symlinkSync(home, join(volume, 'link'));
  const run = (from: string) => start(backupOf({ from, exclude: ['cache'] }), { volume }).result();

  const copy = await run('.antipode-copy.a1/image');

  if (copy.kind !== 'BackedUp') throw new Error(JSON.stringify(copy));
  expect(await start(restoreOf(copy), { volume: target }).result()).toMatchObject({ kind: 'Restored' });
  expect(fs.readdirSync(target)).toEqual(['table']);
  expect(copy).toMatchObject({ sample: { files: 1 }, root: { mode: fs.statSync(volume).mode & 0o7777 } });
  for (const from of ['link', 'gone']) expect(await run(from)).toMatchObject({ reason: 'Unreadable' });
});
