/** restic needs memory for each file that it writes in one run, so a volume with very many is filled in batches. */
import { literalPattern } from './files.ts';
import type { Restic } from './restic.ts';

/** restic needs about 1.4 kB. The rest is for its index, and for the files that it only compares. */
const MEMORY_PER_FILE = 5000;
/** Each character of a boundary becomes an argument. */
const MAX_BOUNDARY = 200;

/** Patterns for the paths that sort before `path`. */
function before(path: string): readonly string[] {
  const characters = Array.from(path.slice(0, MAX_BOUNDARY));
  return characters.flatMap((character, index) =>
    character === '/'
      ? []
      : `${literalPattern(characters.slice(0, index).join(''))}[^\\${character}-\u{10FFFF}]*`,
  );
}

/**
 * Each batch omits only what the one before it selects, and the last selects everything. Together they thus cover every
 * file, whatever the boundaries are.
 * @returns the include patterns of each batch, or none if one run is enough
 */
export async function batchesOf(
  { snapshot, files = 0 }: { readonly snapshot: string; readonly files?: number | undefined },
  restic: Restic,
  memoryBytes = Number.POSITIVE_INFINITY,
): Promise<readonly (readonly string[])[]> {
  const size = Math.ceil(memoryBytes / MEMORY_PER_FILE);
  if (files <= size) return [];
  const selected: (readonly string[])[] = [];
  let count = 0;
  const onLine = (line: string): void => {
    if (!line.startsWith('/')) return;
    count += 1;
    if (count % size === 0) selected.push(before(line));
  };
  // If this fails, the last batch is large, and reports the cause.
  await restic(['ls', snapshot, '--no-lock'], { progress: {}, onLine });
  return [...selected, ['/*']].map((patterns, index) => [
    ...patterns,
    ...(selected[index - 1] ?? []).map((pattern) => `!${pattern}`),
  ]);
}
