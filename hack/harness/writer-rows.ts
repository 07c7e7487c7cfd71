/**
 * Formats, parses and compares the rows of the lab's database. `writer.ts` does the I/O. Each row's checksum covers
 * the row and its predecessor's checksum. That reveals any missing, altered or misplaced row, and two databases are
 * identical if their last checksums are equal.
 */
import { createHash } from 'node:crypto';

export interface Row {
  /** Starts at 1, without gaps. */
  readonly number: number;
  /** Unix milliseconds, taken just before the write. */
  readonly writtenAt: number;
  /** SHA-256, in hex, of the predecessor's checksum, the number and the time. */
  readonly checksum: string;
}

/** A row that is durable and was acknowledged to the client. */
export interface Acknowledged extends Row {
  /** Unix milliseconds. A snapshot must contain the rows that were acknowledged before it was taken. */
  readonly acknowledgedAt: number;
}

export interface Rows {
  /** The number of complete, unaltered rows. */
  readonly rows: number;
  /** The last of those rows. */
  readonly last: Row | undefined;
  /** When the last row was written, in Unix milliseconds. Undefined if there are no rows. */
  readonly lastRowAt: number | undefined;
  /** The lowest row number that is missing although a higher one is present. */
  readonly firstMissing: number | undefined;
  /** The numbers, from 1, of lines that are malformed, out of order or fail their checksum. */
  readonly corrupt: readonly number[];
  /** The length of the complete lines in bytes, which is the offset of a partial last line. */
  readonly wholeBytes: number;
}

/** The data loss, measured against the rows that the original database acknowledged. */
export interface Loss {
  /** The number of acknowledged rows that are missing. */
  readonly rows: number;
  /** The time from the last recovered row to the last acknowledged row, or 0 if nothing was lost. */
  readonly milliseconds: number;
  /** The last recovered row has a different checksum, so the recovered rows are not a prefix of the written ones. */
  readonly differs: boolean;
}

const ROW = /^([1-9]\d*),(\d+),([0-9a-f]{64})$/;

export function nextRow(previous: Row | undefined, writtenAt: number): Row {
  const number = (previous?.number ?? 0) + 1;
  return { number, writtenAt, checksum: checksumOf(previous?.checksum ?? '', number, writtenAt) };
}

export function formatRow({ number, writtenAt, checksum }: Row): string {
  return `${number},${writtenAt},${checksum}\n`;
}

/** Ignores an unterminated last line, which was still being written and was never acknowledged. */
export function parseRows(text: string): Rows {
  const lines = text.split('\n');
  const torn = lines.pop() ?? '';
  const corrupt: number[] = [];
  let rows = 0;
  let last: Row | undefined;
  /** The previous row, even if it is corrupt, because the next checksum depends on it. */
  let previous: Row | undefined;
  let firstMissing: number | undefined;
  for (const [index, line] of lines.entries()) {
    const row = parseRow(line);
    const due = (previous?.number ?? 0) + 1;
    if (row === undefined || row.number < due) {
      corrupt.push(index + 1);
      continue;
    }
    // A checksum cannot be verified if the preceding row is missing.
    const matches = row.checksum === checksumOf(previous?.checksum ?? '', row.number, row.writtenAt);
    previous = row;
    if (row.number > due) firstMissing ??= due;
    else if (!matches) {
      corrupt.push(index + 1);
      continue;
    }
    rows += 1;
    last = row;
  }
  const wholeBytes = Buffer.byteLength(text) - Buffer.byteLength(torn);
  return { rows, last, lastRowAt: last?.writtenAt, firstMissing, corrupt, wholeBytes };
}

/** @param acknowledged all rows that the database acknowledged, in order */
export function lossOf(acknowledged: readonly Acknowledged[], found: Rows): Loss {
  const lastThere = found.last?.number ?? 0;
  const lost = acknowledged.filter((row) => row.number > lastThere);
  const last = acknowledged.at(-1);
  const since = found.lastRowAt ?? acknowledged[0]?.writtenAt ?? 0;
  const same = acknowledged.find((row) => row.number === lastThere);
  return {
    rows: lost.length,
    milliseconds: lost.length === 0 || last === undefined ? 0 : last.writtenAt - since,
    differs: same !== undefined && same.checksum !== found.last?.checksum,
  };
}

function parseRow(line: string): Row | undefined {
  const [, number, writtenAt, checksum] = ROW.exec(line) ?? [];
  if (number === undefined || writtenAt === undefined || checksum === undefined) return undefined;
  return { number: Number(number), writtenAt: Number(writtenAt), checksum };
}

function checksumOf(previous: string, number: number, writtenAt: number): string {
  return createHash('sha256').update(`${previous},${number},${writtenAt}`).digest('hex');
}
