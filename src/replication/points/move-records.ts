/**
 * Reads and writes the records of a scenario's moves. Each DRScenario object has one file that the operator writes and
 * one that `antipode recover` writes, so writers do not overwrite each other. With a recovery key, they are signed.
 */
import { isDeepStrictEqual } from 'node:util';
import type { MoveRecord } from '../../api/move-record.ts';
import type { Store } from '../../system/store/store.ts';
import { isSameName, type ScenarioIdentity, type ScenarioName } from '../scenario.ts';
import { recordPrefix } from './layout.ts';
import { ensureRecord, listRecords, readRecord, writeRecord } from './record-file.ts';
import { RECORDS } from './records.ts';

export type RecordWriter = 'operator' | 'recover';

export const moveKey = (scenario: ScenarioIdentity, writer: RecordWriter): string =>
  `${recordPrefix(RECORDS.move, scenario)}${scenario.uid}-${writer}.json`;

export interface StoredMoves {
  /** By key. */
  readonly records: ReadonlyMap<string, MoveRecord>;
  /** The files that are damaged, or not signed with an installed key, each with what it claims, if that is readable. */
  readonly unusable: ReadonlyMap<string, MoveRecord | undefined>;
}

/** Includes the records of earlier scenarios with this name, and of other installations. @throws StoreError, KubeError */
export async function listMoveRecords(
  store: Store,
  scenario: ScenarioName,
  signal: AbortSignal,
): Promise<StoredMoves> {
  const records = new Map<string, MoveRecord>();
  const unusable = new Map<string, MoveRecord | undefined>();
  for (const file of await listRecords(store, RECORDS.move, recordPrefix(RECORDS.move, scenario), signal)) {
    // A signature does not cover the key, so a file may have been copied from another scenario's folder.
    if (file.state === 'valid' && isSameName(file.value.scenario, scenario))
      records.set(file.key, file.value);
    else unusable.set(file.key, file.state === 'valid' ? undefined : file.claimed);
  }
  return { records, unusable };
}

/** @returns undefined if the file is missing or unusable. @throws StoreError, KubeError */
export async function readMoveRecord(
  store: Store,
  scenario: ScenarioIdentity,
  writer: RecordWriter,
  signal: AbortSignal,
): Promise<MoveRecord | undefined> {
  const record = await readRecord(store, RECORDS.move, moveKey(scenario, writer), signal);
  return record !== undefined && isSameName(record.scenario, scenario) ? record : undefined;
}

/** Also replaces a file that is damaged or signed with an earlier key. @throws StoreError, KubeError */
export const writeMoveRecord = (
  store: Store,
  record: MoveRecord,
  writer: RecordWriter,
  signal: AbortSignal,
): Promise<void> => ensureRecord(store, RECORDS.move, moveKey(record.scenario, writer), record, signal);

/**
 * Rewrites the unusable files that were readable before, which also signs them when the first key is installed.
 * @throws StoreError, KubeError
 */
export async function repairMoveRecords(
  store: Store,
  scenario: ScenarioName,
  seen: StoredMoves['records'],
  signal: AbortSignal,
): Promise<void> {
  for (const [key, claimed] of (await listMoveRecords(store, scenario, signal)).unusable) {
    const record = seen.get(key);
    if (record !== undefined && isDeepStrictEqual(claimed ?? record, record))
      await writeRecord(store, RECORDS.move, key, record, signal);
  }
}
