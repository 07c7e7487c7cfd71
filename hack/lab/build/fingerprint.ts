/** Computes the cache key of a build from the module's files, the compiler version and the flags. */
import { createHash } from 'node:crypto';

export interface SourceFile {
  /** The path inside the module, separated by `/`. */
  readonly path: string;
  readonly content: Buffer;
}

/** @returns 64 hexadecimal digits; the order of `files` does not matter, that of `flags` does */
export function fingerprint(input: {
  readonly files: readonly SourceFile[];
  /** The output of `go version`. */
  readonly compiler: string;
  readonly flags: readonly string[];
}): string {
  const hash = createHash('sha256');
  // Each part is prefixed with its length, so different inputs cannot concatenate to the same bytes.
  const add = (part: string | Buffer) => {
    const bytes = Buffer.from(part);
    hash.update(`${bytes.length}\n`).update(bytes);
  };
  add(input.compiler);
  for (const flag of input.flags) add(flag);
  const files = input.files.toSorted((a, b) => (a.path < b.path ? -1 : 1));
  for (const file of files) {
    add(file.path);
    add(file.content);
  }
  return hash.digest('hex');
}
