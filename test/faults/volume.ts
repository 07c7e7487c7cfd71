/** The database's data in a volume: two files, or on a block volume the ledger followed by the rows. */
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ROWS_FILE, readRows } from '../../hack/harness/writer.ts';
import { formatRow, parseRows, type Row, type Rows } from '../../hack/harness/writer-rows.ts';
import { DISK_FILE } from '../../hack/lab/csi-driver/state.ts';
import { writeAt } from '../support/disk.ts';

/** It never changes, so that only a check can notice damage to its copies. */
export const LEDGER = randomBytes(300 * 4096);
/** The middle of such a disk is in the ledger. */
export const DISK_SIZE = '2Mi';

const isDisk = (volume: string): boolean => existsSync(join(volume, DISK_FILE));

export const ledgerFile = (volume: string): string => join(volume, isDisk(volume) ? DISK_FILE : 'ledger');

export function writeLedger(volume: string): void {
  if (isDisk(volume)) writeAt(ledgerFile(volume), 0, LEDGER);
  else writeFileSync(ledgerFile(volume), LEDGER);
}

export function hasLedger(volume: string): boolean {
  const file = ledgerFile(volume);
  return (
    existsSync(file) &&
    readFileSync(file)
      .subarray(0, isDisk(volume) ? LEDGER.length : undefined)
      .equals(LEDGER)
  );
}

function textOnDisk(volume: string): string {
  const disk = readFileSync(join(volume, DISK_FILE));
  return disk.toString('latin1', LEDGER.length, disk.indexOf(0, LEDGER.length));
}

export const rowsIn = async (volume: string): Promise<Rows> =>
  isDisk(volume) ? parseRows(textOnDisk(volume)) : readRows(volume);

export async function appendRow(volume: string, row: Row): Promise<void> {
  if (isDisk(volume))
    writeAt(
      join(volume, DISK_FILE),
      LEDGER.length + textOnDisk(volume).lastIndexOf('\n') + 1,
      Buffer.from(formatRow(row)),
    );
  else await appendFile(join(volume, ROWS_FILE), formatRow(row));
}

export function emptyVolume(volume: string): void {
  if (isDisk(volume))
    writeAt(join(volume, DISK_FILE), 0, Buffer.alloc(statSync(join(volume, DISK_FILE)).size));
  else for (const entry of readdirSync(volume)) rmSync(join(volume, entry), { recursive: true, force: true });
}
