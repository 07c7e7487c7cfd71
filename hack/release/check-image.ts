/**
 * `make test-image` pipes this into the image's Node.js, so it can import only types from the repository. It starts
 * each program, and has the mover copy and restore a file tree and a disk. Under QEMU, it checks another architecture.
 */
import { deepEqual } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import type { MoverResult, MoverTask } from '../../src/domain/data/mover/task.ts';

const DISK_BYTES = 8 * 2 ** 20;
const OWNER = { point: 'check', owner: 'check', endedHosts: [] };
const run = (program: string, ...args: string[]): string => execFileSync(program, args, { encoding: 'utf8' });

/** Runs one task in a new working directory, in which `path` is mounted under the name `mount`. */
function mover(mount: 'volume' | 'device', path: string, operation: MoverTask['operation']): MoverResult {
  const cwd = fs.mkdtempSync('/tmp/pod');
  for (const name of ['task', 'scratch']) fs.mkdirSync(`${cwd}/${name}`);
  fs.symlinkSync(path, `${cwd}/${mount}`);
  const connection = { url: `/tmp/${mount}-repository`, password: 'check' };
  const task: MoverTask = { version: 2, connection, operation, stallMillis: 600_000 };
  fs.writeFileSync(`${cwd}/task/task.json`, JSON.stringify(task));
  execFileSync(process.execPath, ['/app/dist/mover/main.js'], { cwd });
  return JSON.parse(fs.readFileSync(`${cwd}/result`, 'utf8'));
}

function describeFile(path: string): object {
  const stats = fs.lstatSync(path);
  const content = stats.isFile()
    ? fs.readFileSync(path)
    : stats.isSymbolicLink()
      ? fs.readlinkSync(path)
      : '';
  return {
    mode: stats.mode,
    owner: [stats.uid, stats.gid],
    content: createHash('sha256').update(content).digest('hex'),
    attributes: run('getfattr', '--no-dereference', '--absolute-names', '--only-values', '--dump', path),
  };
}

const describeTree = (root: string): object[] =>
  ['.', ...fs.readdirSync(root, { recursive: true, encoding: 'utf8' }).toSorted()].map((name) => ({
    name,
    ...describeFile(`${root}/${name}`),
  }));

function checkFiles(): void {
  for (const folder of ['/tmp/source/data', '/tmp/restored']) fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync('/tmp/source/data/table', randomBytes(DISK_BYTES), { mode: 0o640 });
  fs.chownSync('/tmp/source/data/table', 999, 998);
  fs.symlinkSync('data/table', '/tmp/source/link');
  for (const path of ['/tmp/source', '/tmp/source/data/table'])
    run('setfattr', '-n', 'user.a', '-v', 'b', path);

  const copy = mover('volume', '/tmp/source', { kind: 'Backup', ...OWNER });
  if (copy.kind !== 'BackedUp' || copy.root === undefined) throw new Error(JSON.stringify(copy));
  const { snapshot, root } = copy;
  mover('volume', '/tmp/restored', { kind: 'Restore', snapshot, root, mustBeEmpty: true, hasSeed: false });

  deepEqual(describeTree('/tmp/restored'), describeTree('/tmp/source'));
}

function checkBlocks(): void {
  fs.writeFileSync('/tmp/source.img', randomBytes(DISK_BYTES));
  fs.writeFileSync('/tmp/restored.img', Buffer.alloc(DISK_BYTES));

  const copy = mover('device', '/tmp/source.img', { kind: 'BackupBlocks', ...OWNER });
  if (copy.kind !== 'BackedUp') throw new Error(JSON.stringify(copy));
  const { snapshot, bytes } = copy;
  mover('device', '/tmp/restored.img', { kind: 'RestoreBlocks', snapshot, bytes, held: [], hasSeed: false });

  deepEqual(describeFile('/tmp/restored.img'), describeFile('/tmp/source.img'));
}

for (const bundle of ['main', 'console-server']) run(process.execPath, `/app/dist/${bundle}.js`, '--help');
for (const program of ['sync', 'xargs']) run(program, '--version');
for (const program of ['restic', 'rclone']) console.log(run(program, 'version').split('\n')[0]);
checkFiles();
checkBlocks();
console.log(`${process.arch}: the restored files and blocks equal their source`);
