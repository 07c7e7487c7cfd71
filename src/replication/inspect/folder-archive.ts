/** Lets a client tell the tar archive of a folder from a file that is a tar archive, so that it can name the download. */
import { closing } from '../../system/runtime/disposal.ts';

const BLOCK = 512;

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

/** tar stops at the two empty blocks that end an archive. Of two entries with one name, it extracts the later. */
export async function* joinArchives(
  first: AsyncIterable<Uint8Array>,
  second: AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  let held = Buffer.alloc(0);
  for await (const chunk of first) {
    const bytes = Buffer.concat([held, chunk]);
    held = bytes.subarray(-2 * BLOCK);
    yield bytes.subarray(0, -2 * BLOCK);
  }
  yield* second;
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
