/** Random changes to a file tree. An edit names an entry by its position, so it applies to any tree. */
import { isUtf8 } from 'node:buffer';
import { createCipheriv } from 'node:crypto';
import * as fs from 'node:fs';
import * as fc from 'fast-check';

/** One character is one byte. `\xe9` is not valid UTF-8. */
const NAMES = [
  'a',
  'a.b',
  '[a]*?',
  '!\\x',
  ' -\n',
  'caf\xe9',
  '\xe9\x9b\xaa',
  '$HOME',
  '#x ',
  'n'.repeat(255),
];
const MIB = 2 ** 20;

const position = fc.nat(99);
const name = fc.constantFrom(...NAMES);
/** restic cuts a file about every MiB, so only the larger ones have parts in several packs. */
const size = fc.constantFrom(0, 1, 5000, 5000, MIB, 3 * MIB, 6 * MIB, 9 * MIB);
/** Few values, so that files share content. */
const content = fc.nat(30);
/** The file keeps its modification time, as after `cp -p` or `rsync`. */
const keepsTime = fc.boolean();
const place = { folder: position, name };
const edit = <Kind extends string, Fields>(
  kind: Kind,
  fields: { [K in keyof Fields]: fc.Arbitrary<Fields[K]> },
) => fc.record(fields, { noNullPrototype: true }).map((values) => ({ kind, ...values }));

export const write = edit('write', { ...place, size, content, keepsTime, isLinked: fc.boolean() });
export const append = edit('append', { file: position, size, content, keepsTime });
export const remove = edit('remove', { entry: position });

export const anyEdit = fc.oneof(
  { arbitrary: write, weight: 3 },
  { arbitrary: append, weight: 3 },
  { arbitrary: edit('link', { file: position, ...place }), weight: 3 },
  { arbitrary: remove, weight: 2 },
  { arbitrary: edit('overwrite', { file: position, percent: position, content, keepsTime }), weight: 2 },
  edit('resize', { file: position, size: fc.constantFrom(0, 100, 2 * MIB, 12 * MIB), keepsTime }),
  edit('sparse', { ...place, percent: position, content }),
  edit('separate', { file: position }),
  edit('rename', { entry: position, ...place }),
  edit('folder', place),
  edit('symlink', { ...place, target: fc.constantFrom('.', '..', '/nowhere', ...NAMES) }),
  edit('chmod', { entry: position, mode: fc.constantFrom(0o700, 0o755, 0o2770, 0o4755) }),
);
export type Edit = typeof anyEdit extends fc.Arbitrary<infer Value> ? Value : never;

const raw = (path: string) => Buffer.from(path, 'latin1');

const bytesOf = (seed: number, length: number) =>
  createCipheriv('aes-128-ctr', Buffer.alloc(16, seed), Buffer.alloc(16)).update(Buffer.alloc(length));

function entriesIn(folder: string): { path: string; stats: fs.Stats }[] {
  return fs
    .readdirSync(raw(folder), 'latin1')
    .toSorted()
    .flatMap((entry) => {
      const path = `${folder}/${entry}`;
      const stats = fs.lstatSync(raw(path));
      return [{ path, stats }, ...(stats.isDirectory() ? entriesIn(path) : [])];
    });
}

/** The folders that a second snapshot can have: their path is text, and no file in them has another name. */
export const separableFolders = (root: string): string[] =>
  entriesIn(root)
    .filter(({ path, stats }) => stats.isDirectory() && isUtf8(raw(path)))
    .filter(({ path }) => entriesIn(path).every(({ stats }) => !stats.isFile() || stats.nlink === 1))
    .map(({ path }) => raw(path.slice(root.length + 1)).toString());

/** Gives the edits folders of several depths to work in. */
export function writeSmallTree(root: string): void {
  for (const folder of ['a/a', 'a/[a]*?', 'a.b', '!\\x/#x ']) {
    fs.mkdirSync(`${root}/${folder}`, { recursive: true });
    for (const file of ['$HOME', ' -\n']) fs.writeFileSync(`${root}/${folder}/${file}`, folder);
  }
}

function writeAt(path: Buffer, offset: number, bytes: Buffer): void {
  const file = fs.openSync(path, 'r+');
  fs.writeSync(file, bytes, 0, bytes.length, offset);
  fs.closeSync(file);
}

const LONG_AGO = 1_500_000_000;

/** Does nothing if the tree has no entry that the edit fits. */
export function applyEdit(root: string, change: Edit): void {
  const entries = entriesIn(root);
  const pick = (index: number, fits: (stats: fs.Stats) => boolean) => {
    const fitting = entries.filter(({ stats }) => fits(stats));
    return fitting[index % fitting.length]?.path;
  };
  const folders = [root, ...entries.filter(({ stats }) => stats.isDirectory()).map(({ path }) => path)];
  const from =
    'file' in change
      ? pick(change.file, (stats) => stats.isFile())
      : 'entry' in change
        ? pick(change.entry, (stats) => change.kind !== 'chmod' || !stats.isSymbolicLink())
        : '';
  const to = 'folder' in change ? `${folders[change.folder % folders.length]}/${change.name}` : '';
  if (from === undefined || to.length > 2000) return;
  if (from && to && (`${from}/`.startsWith(`${to}/`) || to.startsWith(`${from}/`))) return;
  if (to) fs.rmSync(raw(to), { recursive: true, force: true });
  const changed = raw(to || from);
  apply(change, raw(from), raw(to));
  if ('keepsTime' in change && change.keepsTime) fs.utimesSync(changed, LONG_AGO, LONG_AGO);
  if (change.kind !== 'write' || !change.isLinked) return;
  const link = raw(`${root}/link-${change.content}`);
  fs.rmSync(link, { force: true });
  fs.linkSync(changed, link);
}

function apply(change: Edit, from: Buffer, to: Buffer): void {
  switch (change.kind) {
    case 'write':
      return fs.writeFileSync(to, bytesOf(change.content, change.size));
    case 'append':
      return fs.appendFileSync(from, bytesOf(change.content, change.size));
    case 'overwrite':
      return writeAt(
        from,
        Math.floor((fs.statSync(from).size * change.percent) / 100),
        bytesOf(change.content, 9),
      );
    case 'resize':
      return fs.truncateSync(from, change.size);
    case 'sparse':
      fs.writeFileSync(to, '');
      fs.truncateSync(to, 10 * MIB);
      return writeAt(to, change.percent * 100_000, bytesOf(change.content, 5000));
    case 'link':
      return fs.linkSync(from, to);
    case 'separate': {
      const [bytes, { mode, mtime }] = [fs.readFileSync(from), fs.statSync(from)];
      fs.rmSync(from);
      fs.writeFileSync(from, bytes, { mode });
      return fs.utimesSync(from, mtime, mtime);
    }
    case 'remove':
      return fs.rmSync(from, { recursive: true });
    case 'rename':
      return fs.renameSync(from, to);
    case 'folder':
      return fs.mkdirSync(to);
    case 'symlink':
      return fs.symlinkSync(raw(change.target), to);
    case 'chmod':
      return fs.chmodSync(from, change.mode);
  }
}
