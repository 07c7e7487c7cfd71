/** Reads and writes the record of whether a scenario owns its application. Most scenarios never need one. */
import type { OwnerRecord } from '../../api/owner-record.ts';
import type { Store } from '../../system/store/store.ts';
import { isSameName, type ScenarioName } from '../scenario.ts';
import { recordPrefix } from './layout.ts';
import { ensureRecord, readRecord } from './record-file.ts';
import { RECORDS } from './records.ts';

const ownerKey = (scenario: ScenarioName): string => `${recordPrefix(RECORDS.owner, scenario)}state.json`;

/** A file that was copied from another scenario counts as unreadable. @throws StoreError, KubeError */
export async function readOwnerRecord(
  store: Store,
  scenario: ScenarioName,
  signal: AbortSignal,
): Promise<OwnerRecord | 'unreadable' | undefined> {
  const record = await readRecord(store, RECORDS.owner, ownerKey(scenario), signal);
  return typeof record !== 'object' || isSameName(record.scenario, scenario) ? record : 'unreadable';
}

/** A deletion keeps its first time, and the state that preceded it. @throws StoreError, KubeError */
export async function recordOwnership(
  store: Store,
  scenario: ScenarioName,
  state: Pick<OwnerRecord, 'ownership' | 'deletedAt'>,
  signal: AbortSignal,
): Promise<void> {
  const stored = await readOwnerRecord(store, scenario, signal);
  if ((stored ?? state.ownership ?? state.deletedAt) === undefined) return;
  const kept = state.deletedAt !== undefined && typeof stored === 'object' ? stored : {};
  const record = { version: 1, scenario, ...state, ...kept } as const;
  await ensureRecord(store, RECORDS.owner, ownerKey(scenario), record, signal);
}
