/**
 * Lists and reads files of a mover's snapshot with restic, beside the operator. That needs no region, and no user gets
 * the credentials of the store. restic reads only the index, the folders on the path, and the file.
 */
import { posix } from 'node:path';
import type { FileEntry } from '../../domain/data/mover/file-list.ts';
import type { Connection } from '../../domain/data/mover/task.ts';
import { InspectError, NoSuchPathError } from './error.ts';
import { listedName } from './file-names.ts';
import { folderMark, mayBeArchive, type Peeked, peek } from './folder-archive.ts';
import { resolvePath } from './resolve-path.ts';
import { parseTree, type TreeNode } from './tree.ts';

export interface SnapshotRequest {
  readonly command: 'tree' | 'dump';
  readonly connection: Connection;
  readonly snapshot: string;
  /** Absolute, from the top of the volume. */
  readonly path: Buffer;
}

/** Yields the output of `restic cat tree` or `restic dump`. @throws NoSuchPathError, InspectError */
export type ReadSnapshot = (request: SnapshotRequest, signal: AbortSignal) => AsyncIterable<Uint8Array>;

export interface FileSource extends Pick<SnapshotRequest, 'connection' | 'snapshot'> {
  readonly readSnapshot: ReadSnapshot;
}

type Read = (command: SnapshotRequest['command'], path: Buffer) => AsyncIterable<Uint8Array>;

const readerOf =
  ({ readSnapshot, ...source }: FileSource, signal: AbortSignal): Read =>
  (command, path) =>
    readSnapshot({ ...source, command, path }, signal);

const cleaned = (path: string): string => posix.resolve('/', path);

/** Most paths are exact, and need only one run of restic. @returns undefined if this one must be resolved first */
async function readExact(
  command: SnapshotRequest['command'],
  path: string,
  read: Read,
): Promise<Peeked | undefined> {
  if (path.includes('\\x') || path.includes('\0')) return undefined;
  try {
    return await peek(read(command, Buffer.from(path)));
  } catch (error) {
    if (error instanceof NoSuchPathError) return undefined;
    throw error;
  }
}

/** A folder is read as a tar archive. @throws InspectError */
export async function* readFile(
  source: FileSource,
  typed: string,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const read = readerOf(source, signal);
  const exact = await readExact('dump', cleaned(typed), read);
  try {
    if (exact !== undefined && !mayBeArchive(exact.head)) return yield* exact.all;
  } finally {
    await exact?.close();
  }
  const { path, node } = await resolvePath(cleaned(typed), (folder) => parseTree(read('tree', folder)));
  if (node === undefined) yield folderMark();
  else if (node.type !== 'file')
    throw new InspectError(`${typed} is a special file (${node.type}), which has no content to download`);
  yield* read('dump', path);
}

/** Of a file, it lists that file. @throws InspectError */
export async function* listFolder(
  source: FileSource,
  typed: string,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const read = readerOf(source, signal);
  const exact = await readExact('tree', cleaned(typed), read);
  try {
    if (exact !== undefined) return yield* linesOf(cleaned(typed), parseTree(exact.all));
  } finally {
    await exact?.close();
  }
  const { path, node } = await resolvePath(cleaned(typed), (folder) => parseTree(read('tree', folder)));
  yield* node === undefined
    ? linesOf(listedName(path), parseTree(read('tree', path)))
    : linesOf(posix.dirname(listedName(path)), [node]);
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
