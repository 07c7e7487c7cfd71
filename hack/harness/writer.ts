/**
 * The lab's database. It appends rows to a file in a volume's directory, and syncs each row before acknowledging it,
 * so that data loss can be measured. It runs in the test's process, which therefore still knows the acknowledged rows
 * after the region is lost.
 */
import { type FileHandle, mkdir, open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Acknowledged, formatRow, nextRow, parseRows, type Row, type Rows } from './writer-rows.ts';

export const ROWS_FILE = 'rows.csv';

export interface WriterOptions {
  /** The target rate. A slow disk lowers it. */
  readonly rowsPerSecond: number;
}

export interface Writer {
  /** The durable rows, oldest first. The array grows as rows are written. */
  readonly acknowledged: readonly Acknowledged[];
  /** Resolves when this many rows are acknowledged. @throws if the writer stops or fails first */
  reached(rows: number): Promise<void>;
  /** Resolves when the current write has finished. @throws the error that stopped the writer earlier, if any */
  stop(): Promise<void>;
}

/**
 * Appends to any existing rows, like a database that starts on a restored volume. A partial last line is removed.
 * @throws Error if existing rows are corrupt or missing
 */
export async function startWriter(directory: string, options: WriterOptions): Promise<Writer> {
  await mkdir(directory, { recursive: true });
  const found = await readRows(directory);
  if (found.corrupt.length > 0 || found.firstMissing !== undefined) {
    throw new Error(
      `the rows in ${directory} are damaged: lines ${found.corrupt.join(', ') || 'none'} corrupt, first missing ${found.firstMissing ?? 'none'}`,
    );
  }
  const file = await open(join(directory, ROWS_FILE), 'a');
  await file.truncate(found.wholeBytes);
  const acknowledged: Acknowledged[] = [];
  const waiting = new Set<() => void>();
  const ending = new AbortController();
  const done = writeRows(file, found.last, options, ending.signal, (row) => {
    acknowledged.push(row);
    for (const check of waiting) check();
  });
  // `stop` and `reached` report the error. Avoid an unhandled rejection until then.
  done.catch(() => undefined);
  return {
    acknowledged,
    reached: (rows) => {
      const enough = new Promise<void>((resolve) => {
        const check = () => {
          if (acknowledged.length < rows) return;
          waiting.delete(check);
          resolve();
        };
        waiting.add(check);
        check();
      });
      const ended = done.then(() => {
        if (acknowledged.length < rows) throw new Error(`the writer ended after ${acknowledged.length} rows`);
      });
      return Promise.race([enough, ended]);
    },
    stop: async () => {
      ending.abort();
      await done;
    },
  };
}

/** Reads the rows in a directory. A missing file counts as empty. */
export async function readRows(directory: string): Promise<Rows> {
  try {
    return parseRows(await readFile(join(directory, ROWS_FILE), 'utf8'));
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return parseRows('');
    throw error;
  }
}

async function writeRows(
  file: FileHandle,
  last: Row | undefined,
  { rowsPerSecond }: WriterOptions,
  ending: AbortSignal,
  acknowledge: (row: Acknowledged) => void,
): Promise<void> {
  const started = performance.now();
  let previous = last;
  try {
    for (let written = 0; ; written++) {
      // Schedule from the start time, so that one slow write does not lower the rate.
      const due = started + (written * 1000) / rowsPerSecond - performance.now();
      await pause(Math.max(0, due), undefined, { signal: ending }).catch(() => undefined);
      if (ending.aborted) return;
      const row = nextRow(previous, Date.now());
      await file.appendFile(formatRow(row));
      await file.datasync();
      acknowledge({ ...row, acknowledgedAt: Date.now() });
      previous = row;
    }
  } finally {
    await file.close();
  }
}
