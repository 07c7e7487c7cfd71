/**
 * Reads and writes the records of a scenario's moves. Each DRScenario object has one file that the operator writes and
 * one that `antipode recover` writes, so writers do not overwrite each other. With a recovery key, they are signed.
 */
import { createPublicKey } from 'node:crypto';
import { type MoveRecord, moveRecord } from '../../api/move-record.ts';
import { inParallel } from '../../kube/parallel.ts';
import { envelopeOf, isSignedBy, signedEnvelope } from '../../report/envelope.ts';
import { currentKey, isSegment, type Store } from '../../store/store.ts';
import type { ScenarioIdentity, ScenarioName } from '../scenario.ts';
import { moveRecordFolder } from './layout.ts';
import { jsonFile, signingKeyOf } from './manifest-file.ts';
import { parseJson } from './ownership-marker.ts';

const PAYLOAD_TYPE = 'application/vnd.antipode.move+json';
const PARALLEL_READS = 8;

export type RecordWriter = 'operator' | 'recover';

const keyOf = (scenario: ScenarioIdentity, writer: RecordWriter): string =>
  `${moveRecordFolder(scenario)}${scenario.uid}-${writer}.json`;

export interface StoredMoves {
  readonly records: readonly MoveRecord[];
  /** The keys of the files that are damaged, or not signed with an installed key. */
  readonly unusable: readonly string[];
}

/** Includes the records of earlier scenarios with this name, and of other installations. @throws StoreError, KubeError */
export async function listMoveRecords(
  store: Store,
  scenario: ScenarioName,
  signal: AbortSignal,
): Promise<StoredMoves> {
  const keys = (await store.list(moveRecordFolder(scenario), signal)).filter((key) =>
    key.split('/').every(isSegment),
  );
  const records = await inParallel(keys, PARALLEL_READS, (key) => readRecord(store, key, scenario, signal));
  return {
    records: records.filter((record) => record !== undefined),
    unusable: keys.filter((_, index) => records[index] === undefined),
  };
}

/** @returns undefined if the file is missing or unusable. @throws StoreError, KubeError */
export const readMoveRecord = (
  store: Store,
  scenario: ScenarioIdentity,
  writer: RecordWriter,
  signal: AbortSignal,
): Promise<MoveRecord | undefined> => readRecord(store, keyOf(scenario, writer), scenario, signal);

/** Also replaces a file that is damaged or signed with an earlier key. @throws StoreError, KubeError */
export async function writeMoveRecord(
  store: Store,
  record: MoveRecord,
  writer: RecordWriter,
  signal: AbortSignal,
): Promise<void> {
  const path = keyOf(record.scenario, writer);
  const [key, stored] = await Promise.all([currentKey(store, signal), store.get(path, signal)]);
  const plain = jsonFile(moveRecord.parse(record));
  const file = key === undefined ? plain : jsonFile(signedEnvelope(PAYLOAD_TYPE, plain, signingKeyOf(key)));
  if (stored === undefined || Buffer.compare(stored, file) !== 0) await store.put(path, file, signal);
}

async function readRecord(
  store: Store,
  path: string,
  { namespace, name }: ScenarioName,
  signal: AbortSignal,
): Promise<MoveRecord | undefined> {
  const file = await store.get(path, signal);
  if (file === undefined) return undefined;
  const keyring = await store.keyring?.(signal);
  const envelope = envelopeOf(parseJson(file));
  const isTrusted =
    keyring === undefined ||
    (envelope?.payloadType === PAYLOAD_TYPE &&
      keyring.keys.some((key) => isSignedBy(envelope, createPublicKey(signingKeyOf(key).key))));
  const record = isTrusted ? moveRecord.safeParse(parseJson(envelope?.payload ?? file)).data : undefined;
  return record?.scenario.namespace === namespace && record.scenario.name === name ? record : undefined;
}
