/** Joins the tar archive of a folder from several snapshots, and marks it so that a client can tell it from a file. */
import { closing } from '../../system/runtime/disposal.ts';

const BLOCK = 512;
const padded = (size: number): number => Math.ceil(size / BLOCK) * BLOCK;

/** A global pax header with a comment, as `git archive` writes. tar skips it. */
export function folderMark(): Buffer {
  const comment = '27 comment=antipode folder\n';
  const mark = Buffer.alloc(2 * BLOCK);
  mark.write('pax_global_header');
  mark.write(comment.length.toString(8).padStart(11, '0'), 124);
  mark.write('        g', 148);
  mark.write('ustar\u000000', 257);
  const checksum = mark.reduce((sum, byte) => sum + byte, 0);
  mark.write(`${checksum.toString(8).padStart(6, '0')}\0`, 148);
  mark.write(comment, BLOCK);
  return mark;
}

/** An archive without entries has only zeros. */
export const mayBeArchive = (head: Buffer): boolean =>
  head.toString('latin1', 257, 262) === 'ustar' || head.equals(Buffer.alloc(2 * BLOCK));

/** Reads an entry's headers, as restic writes them. @returns undefined until they are complete */
function entryAt(bytes: Buffer): { readonly path: string; readonly length: number } | undefined {
  const field = (at: number, length: number) => bytes.toString('utf8', at, at + length).replace(/\0.*/s, '');
  const sizeAt = (header: number): number => Number.parseInt(field(header + 124, 12), 8) || 0;
  // A pax header comes first if the path or the size does not fit. Its records are `LENGTH KEY=VALUE\n`.
  const start = field(156, 1) === 'x' ? BLOCK + padded(sizeAt(0)) : 0;
  if (bytes.length < start + BLOCK) return undefined;
  const pax = new Map<string, string>();
  for (let at = BLOCK, length = 0; at < start; at += length || start) {
    length = Number.parseInt(field(at, 20), 10) || 0;
    const [, key = '', value = ''] = /^\d+ (path|size)=(.*)\n$/s.exec(field(at, length)) ?? [];
    pax.set(key, value);
  }
  const path = pax.get('path') ?? `${field(start + 345, 155)}/${field(start, 100)}`;
  const size = Number(pax.get('size') ?? sizeAt(start));
  return { path: path.replace(/^\/|\/$/g, ''), length: start + BLOCK + padded(size) };
}

type Part = { readonly bytes: AsyncIterable<Uint8Array>; readonly supplies: (path: string) => boolean };

/** Keeps the entries that each archive supplies, and only one end mark. A single part is unchanged: it may be a file. */
export async function* joinArchives(parts: readonly Part[]): AsyncIterable<Uint8Array> {
  for (const { bytes, supplies } of parts) {
    if (parts.length === 1) return yield* bytes;
    let [rest, left, isKept] = [Buffer.alloc(0), 0, false];
    for await (const chunk of bytes)
      for (rest = Buffer.concat([rest, chunk]); rest.length > 0;) {
        const entry = left === 0 ? entryAt(rest) : undefined;
        if (entry !== undefined) [left, isKept] = [entry.length, entry.path !== '' && supplies(entry.path)];
        if (left === 0) break;
        const piece = rest.subarray(0, left);
        [rest, left] = [rest.subarray(left), left - piece.length];
        if (isKept) yield piece;
      }
  }
  yield Buffer.alloc(2 * BLOCK);
}

/** Disposing of it stops the source. */
export interface Peeked extends AsyncDisposable {
  /** As long as the mark, unless the data is shorter. */
  readonly head: Buffer;
  /** Includes the head. */
  readonly all: AsyncIterable<Uint8Array>;
}

/** @throws what the source throws before the head is complete */
export async function peek(source: AsyncIterable<Uint8Array>): Promise<Peeked> {
  const iterator = source[Symbol.asyncIterator]();
  let start = Buffer.alloc(0);
  while (start.length < 2 * BLOCK) {
    const next = await iterator.next();
    if (next.done === true) break;
    start = Buffer.concat([start, next.value]);
  }
  async function* all(): AsyncIterable<Uint8Array> {
    yield start;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return closing({ head: start.subarray(0, 2 * BLOCK), all: all(), close: async () => iterator.return?.() });
}
