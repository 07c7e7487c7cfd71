/**
 * Lists and reads files of a mover's snapshot with restic, beside the operator. That needs no region, and no user gets
 * the credentials of the store. restic reads only the index, the folders on the path, and the file.
 */
import { posix } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../../api/fields.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { isWithin } from '../../domain/base/paths.ts';
import { type FileEntry, fileEntry } from '../../domain/data/mover/file-list.ts';
import type { Connection } from '../../domain/data/mover/task.ts';
import type { CopySnapshots } from '../../domain/objects/point-format/copy-records.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { InspectError, NoSuchPathError } from './error.ts';
import { listedName, nameMatcher, unquotedName } from './file-names.ts';
import { folderMark, joinArchives, mayBeArchive, type Peeked, peek } from './folder-archive.ts';

// Parses folders as restic stores them, and resolves paths through them. Unlike the output of `restic ls`, they have
// exact names and link targets.

const treeNode = fileEntry
  .pick({ type: true, size: true, mtime: true })
  .extend({ name: z.string(), linktarget: z.string().default(''), linktarget_raw: z.string().optional() })
  .transform(({ name, linktarget, linktarget_raw: raw, ...rest }) => ({
    ...rest,
    name: unquotedName(name),
    target: raw === undefined ? Buffer.from(linktarget) : Buffer.from(raw, 'base64'),
  }));
type TreeNode = z.infer<typeof treeNode>;

/** In `{"nodes":[{`. */
const NODE_DEPTH = 3;
/** An extended attribute has at most 64 KiB. */
const MAX_NODE_LENGTH = 2 ** 20;

const unknownEntry = (): InspectError =>
  new InspectError('restic listed an entry in an unknown format: restore the PVC with --copy-to');

/**
 * A folder is one JSON value of any size, so only one entry is held at a time, without its list of blobs.
 * @throws InspectError
 */
export async function* parseTree(json: AsyncIterable<Uint8Array>): AsyncIterable<TreeNode> {
  const decoder = new TextDecoder();
  let [depth, node, unfinished] = [0, '', ''];
  for await (const chunk of json) {
    if (node.length + unfinished.length > MAX_NODE_LENGTH) throw unknownEntry();
    const text = unfinished + decoder.decode(chunk, { stream: true });
    unfinished = '';
    for (const { 0: token, index } of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[^"[\]{}]+|./gs)) {
      if (token === '"') {
        unfinished = text.slice(index);
        break;
      }
      const before = depth;
      if (token === '{' || token === '[') depth += 1;
      if (token === '}' || token === ']') depth -= 1;
      if (before === NODE_DEPTH || depth === NODE_DEPTH) node += token;
      if (before !== NODE_DEPTH || depth >= NODE_DEPTH) continue;
      const { data } = treeNode.safeParse(parseJson(node));
      if (data === undefined) throw unknownEntry();
      node = '';
      yield data;
    }
  }
}

/** Each costs a run of restic. */
const MAX_LINKS = 8;

export interface Resolved {
  readonly path: Buffer;
  /** Undefined for a folder. */
  readonly node: TreeNode | undefined;
}

const pathOf = (nodes: readonly TreeNode[]): Buffer =>
  Buffer.from(`/${nodes.map(({ name }) => name.toString('latin1')).join('/')}`, 'latin1');

const namesIn = (path: string): string[] => path.split('/').filter((name) => name !== '' && name !== '.');

/**
 * Finds the entry of a snapshot that a typed path means, through links and other spellings of its names.
 * @throws InspectError
 */
async function resolvePath(
  typed: string,
  readFolder: (path: Buffer) => AsyncIterable<TreeNode>,
): Promise<Resolved> {
  const remaining = namesIn(typed);
  const walked: TreeNode[] = [];
  const links: string[] = [];
  const notFound = (): InspectError =>
    new InspectError(
      `${[`${typed} is not in this recovery point`, ...new Set(links)].join('; ')}. Paths start at the top of the volume, not at its mount point`,
    );
  const isFolder = (): boolean => (walked.at(-1)?.type ?? 'dir') === 'dir';
  for (let name = remaining.shift(); name !== undefined; name = remaining.shift()) {
    if (!isFolder()) throw notFound();
    const node = name === '..' ? walked.pop() : await bestMatch(name, readFolder(pathOf(walked)));
    if (node === undefined) throw notFound();
    if (node.type === 'symlink') {
      const target = listedName(node.target);
      links.push(`${listedName(pathOf([...walked, node]))} is a link to ${target}`);
      // What an absolute link means depends on where a Pod mounts the volume.
      if (target.startsWith('/') || links.length > MAX_LINKS) throw notFound();
      remaining.unshift(...namesIn(target));
    } else if (name !== '..') walked.push(node);
  }
  return { path: pathOf(walked), node: isFolder() ? undefined : walked.at(-1) };
}

async function bestMatch(name: string, nodes: AsyncIterable<TreeNode>): Promise<TreeNode | undefined> {
  const rankOf = nameMatcher(name);
  const byRank = new Map<number, TreeNode[]>();
  for await (const node of nodes) {
    const rank = rankOf(node.name);
    if (rank === 0) return node;
    if (rank > 0) byRank.getOrInsert(rank, []).push(node);
  }
  const best = byRank.get(Math.min(...byRank.keys())) ?? [];
  if (best.length <= 1) return best[0];
  const names = best.map((node) => listedName(node.name));
  throw new InspectError(`${name} matches ${firstFew(names, 3)}: copy the name from kubectl dr files`);
}

export interface SnapshotRequest {
  readonly command: 'tree' | 'dump';
  readonly connection: Connection;
  readonly snapshot: string;
  /** It is read instead, unless it is lost and `snapshot` has a replacement. */
  readonly overlay?: string | undefined;
  /** Absolute, from the top of the volume. */
  readonly path: Buffer;
}

/** Yields the output of `restic cat tree` or `restic dump`. @throws NoSuchPathError, InspectError */
export type ReadSnapshot = (request: SnapshotRequest, signal: AbortSignal) => AsyncIterable<Uint8Array>;

export interface FileSource extends CopySnapshots, Pick<SnapshotRequest, 'connection'> {
  readonly readSnapshot: ReadSnapshot;
}

/** The snapshot that a restore takes this path from. The others lack it, or have it from another moment. */
function snapshotWith(name: string, { snapshot, overlay, otherFiles }: CopySnapshots): string {
  if (overlay && isWithin(name, overlay.paths)) return overlay.snapshot;
  return otherFiles && !isWithin(name, otherFiles.omitted) ? otherFiles.snapshot : snapshot;
}

/** A folder has a part in each snapshot that a path below it is taken from. */
function partsOf(command: SnapshotRequest['command'], path: Buffer, source: FileSource, signal: AbortSignal) {
  const { readSnapshot, connection, snapshot, overlay, otherFiles } = source;
  const name = path.toString('utf8', 1);
  const below = [...(overlay?.paths ?? []), ...(otherFiles?.omitted ?? [])].filter(
    (one) => name === '' || isWithin(one, [name]),
  );
  const needed = new Set([name, ...below].map((one) => snapshotWith(one, source)));
  return [...needed].map((id) => ({
    bytes: readSnapshot({ connection, snapshot, overlay: id, command, path }, signal),
    supplies: (entry: string) => snapshotWith(entry, source) === id,
  }));
}

async function* entriesOf(folder: Buffer, source: FileSource, signal: AbortSignal): AsyncIterable<TreeNode> {
  for (const { bytes, supplies } of partsOf('tree', folder, source, signal))
    for await (const node of parseTree(bytes))
      if (supplies(posix.join(String(folder), String(node.name)).slice(1))) yield node;
}

const cleaned = (path: string): string => posix.resolve('/', path);

/** Most paths are exact, and need only one run of restic. @returns undefined if this one must be resolved first */
async function readExact(
  path: string,
  read: (path: Buffer) => AsyncIterable<Uint8Array>,
): Promise<Peeked | undefined> {
  if (path.includes('\\x') || path.includes('\0')) return undefined;
  const peeked = await orError(peek(read(Buffer.from(path))), NoSuchPathError);
  return peeked instanceof NoSuchPathError ? undefined : peeked;
}

/** A folder is read as a tar archive. @throws InspectError */
export async function* readFile(
  source: FileSource,
  typed: string,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const dump = (path: Buffer) => joinArchives(partsOf('dump', path, source, signal));
  {
    await using exact = await readExact(cleaned(typed), dump);
    if (exact !== undefined && !mayBeArchive(exact.head)) return yield* exact.all;
  }
  const { path, node } = await resolvePath(cleaned(typed), (folder) => entriesOf(folder, source, signal));
  if (node === undefined) yield folderMark();
  else if (node.type !== 'file')
    throw new InspectError(`${typed} is a special file (${node.type}), which has no content to download`);
  yield* dump(path);
}

/** Of a file, it lists that file. @throws InspectError */
export async function* listFolder(
  source: FileSource,
  typed: string,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const list = (folder: Buffer) => linesOf(listedName(folder), entriesOf(folder, source, signal));
  await using exact = await readExact(cleaned(typed), list);
  if (exact !== undefined) return yield* exact.all;
  const { path, node } = await resolvePath(cleaned(typed), (folder) => entriesOf(folder, source, signal));
  yield* node === undefined ? list(path) : linesOf(posix.dirname(listedName(path)), [node]);
}

async function* linesOf(
  folder: string,
  nodes: AsyncIterable<TreeNode> | Iterable<TreeNode>,
): AsyncIterable<Uint8Array> {
  for await (const { name, target, ...rest } of nodes) {
    const entry: FileEntry = {
      path: posix.join(folder, listedName(name)),
      ...rest,
      ...(rest.type === 'symlink' && { target: listedName(target) }),
    };
    yield Buffer.from(`${JSON.stringify(entry)}\n`);
  }
}
