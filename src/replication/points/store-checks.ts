/** Checks that a store accepts writes, and that its server encrypts them as requested. */
import { orError } from '../../system/runtime/deadline.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { manifestKey, writeCheckKey } from './layout.ts';

/**
 * Checks that a store is writable. Otherwise a full or read-only store, a wrong bucket or wrong credentials would only
 * show up at the end of a long first capture.
 * @throws StoreError
 */
export async function checkStoreWritable(
  store: Store,
  scenario: ScenarioIdentity,
  signal: AbortSignal,
): Promise<void> {
  const key = writeCheckKey(scenario);
  await store.put(key, Buffer.from('Antipode can write here.\n'), signal);
  await store.remove(key, signal);
}

const FIELD = 'spec.replication.store.s3.encryption';

/**
 * Checks that the server has encrypted a point, because some accept the request and ignore it. That does not fail the
 * capture: an application without recovery points is the greater risk.
 * @returns undefined if the server reports the wanted algorithm for the point's manifest
 */
export async function encryptionProblem(
  store: Store,
  point: string,
  wanted: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const used =
    store.serverEncryption &&
    (await orError(store.serverEncryption(manifestKey(point), signal), StoreError, signal));
  if (used instanceof StoreError) return `${FIELD} could not be verified: ${used.message}`;
  return used === wanted
    ? undefined
    : `${FIELD} asks for ${wanted}, but ${store.location} reports ${used ?? 'no'} server-side encryption for the newest recovery point. Unless that point predates the setting, the server ignores it. Set up encryption on the server, or remove the field and rely on a recovery key`;
}
