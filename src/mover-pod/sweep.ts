/** Selects the next files that a copy reads although they look unchanged. */
import type { Sweep } from '../domain/data/mover/task.ts';

/** restic tests every pattern against every file. */
export const PATTERN_LIMIT = 200;
/** The position must fit into the Pod's termination message. A shortened one only repeats some files. */
const POSITION_BYTES = 150;

/**
 * Returns a restic pattern with one character per byte. Special characters become `*` instead of being escaped:
 * matching too many files only costs time. restic would trim a final Unicode space.
 */
export const patternFor = (path: Buffer): string =>
  path.toString('latin1').replaceAll(/[^\w./\x80-\xff-]+|(?<=[\x80-\xff])$/g, '*');

/** Positions sort in the order of the walk, in which `a/z` comes before `a.txt`. */
const positionOf = (path: Buffer): string => path.toString('latin1').replaceAll('/', '\0');

/** It continues from a name instead of an offset, so that deleting files cannot make it skip others. */
export class Sweeper {
  #position: string;
  #patterns = new Set<string>();
  #maxLength = Number.POSITIVE_INFINITY;
  readonly #untilBytes: number;
  /** The size of the selected files. */
  bytes = 0;

  constructor({ after, untilBytes }: Sweep) {
    this.#position = Buffer.from(after, 'base64').toString('latin1');
    this.#untilBytes = untilBytes ?? Number.POSITIVE_INFINITY;
  }

  /** @param offset the size of all files before this one */
  add(path: Buffer, offset: number, size: number): void {
    if (offset >= this.#untilBytes || positionOf(path) <= this.#position) return;
    this.#position = positionOf(path);
    this.bytes += size;
    this.#patterns.add(this.#shortened(patternFor(path)));
    // Neighbours share prefixes, so those match few other files.
    while (this.#patterns.size > PATTERN_LIMIT) {
      this.#maxLength = Math.max(...[...this.#patterns].map(({ length }) => length)) - 1;
      this.#patterns = new Set([...this.#patterns].map((pattern) => this.#shortened(pattern)));
    }
  }

  #shortened(pattern: string): string {
    return pattern.length <= this.#maxLength
      ? pattern
      : pattern.slice(0, this.#maxLength - 1).replace(/\*?$/, '*');
  }

  get patterns(): readonly string[] {
    return [...this.#patterns];
  }

  get position(): string {
    return Buffer.from(this.#position.slice(0, POSITION_BYTES), 'latin1').toString('base64');
  }
}
