/** Resolves and caches the store for a scenario's recovery points: the one it names, or else the installation's. */

import type { KubeObject } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { between, type Clock, seconds, type Tick } from '../../domain/base/time.ts';
import { type Keyring, parseKeySecret } from '../../domain/objects/point-format/recovery-key.ts';
import { bucketUrl, isBucket } from '../../domain/objects/point-format/store-url.ts';
import {
  defaultStore,
  type InstalledStores,
  locateStore,
  NO_STORE,
} from '../../domain/records/scenario/defaults.ts';
import type { SecretReader } from './secrets.ts';
import { type KeyringReader, refusingStore, type Store, StoreError } from './store.ts';

export interface Stores {
  /** Returns the store of an accepted spec in full. */
  place(spec: DRScenarioSpec): StoreSpec;
  /** Returns where the points of a recorded store are today. */
  locate(recorded: StoreSpec): StoreSpec;
  /** Returns the store for a spec. Equal specs share one instance. */
  at(place: StoreSpec): Store;
}

/** Opens a store without contacting it. @param place names a bucket or a directory */
export type OpenStore = (place: StoreSpec, secrets: SecretReader) => Store;

export interface StoresDeps {
  readonly openStore: OpenStore;
  readonly secrets: SecretReader;
  readonly keyring: KeyringReader;
  /** Creates a missing key, unless points in these stores need another. @returns why there is none */
  readonly createKey: (stores: readonly Store[], signal: AbortSignal) => Promise<string | undefined>;
}

/** For programs other than the operator, which use only the keys that they were given. */
export const createNoKey: StoresDeps['createKey'] = async () => undefined;

export function createStores(
  installed: InstalledStores,
  { openStore, secrets, keyring, createKey }: StoresDeps,
): Stores {
  const cache = new Map<string, Store>();
  const locate = (recorded: StoreSpec): StoreSpec => locateStore(recorded, installed);
  const succeeds = (place: StoreSpec) => (location: string) =>
    location.startsWith('file://') &&
    storeSpecKey(locate({ filesystem: { path: location.slice('file://'.length) } })) === storeSpecKey(place);
  const keyCreator = (place: StoreSpec) => (signal: AbortSignal) =>
    createKey([place, defaultStore(installed) ?? place].map(at), signal);
  const open = (place: StoreSpec): Store =>
    isBucket(place) || place.filesystem !== undefined
      ? { ...openStore(place, secrets), keyring, succeeds: succeeds(place), ensureKey: keyCreator(place) }
      : refusingStore('no store', new StoreError('StoreMisconfigured', NO_STORE));
  const at = (recorded: StoreSpec): Store => {
    const place = locate(recorded);
    return cache.getOrInsertComputed(storeSpecKey(place), () => open(place));
  };
  return { place: ({ replication: { store } }) => locate(store), locate, at };
}

/** Returns a key that is equal for equal store specs, regardless of field order. */
export function storeSpecKey(store: StoreSpec): string {
  const { filesystem, s3, azure, gcs } = store;
  if (azure !== undefined)
    return JSON.stringify(['azure', bucketUrl(store), azure.account, azure.credentialsSecret]);
  if (gcs !== undefined) return JSON.stringify(['gcs', bucketUrl(store), gcs.credentialsSecret]);
  if (s3 === undefined) return JSON.stringify(['filesystem', filesystem?.path]);
  const { bucket, prefix, region, endpoint, forcePathStyle, credentialsSecret, caSecret, encryption } = s3;
  const access = [region, endpoint, forcePathStyle, credentialsSecret, caSecret];
  return JSON.stringify(['s3', bucket, prefix, ...access, encryption?.algorithm, encryption?.kmsKeyId]);
}

/** Short, because recovery points get the earlier key for this long after a rotation. */
const CACHE_TTL = seconds(2);

/**
 * Reads the recovery key from the operator's Secret.
 * A missing key is not cached, so that one which has just been created is found.
 */
export function keyringReader(
  readSecret: (signal: AbortSignal) => Promise<KubeObject | undefined>,
  clock: Pick<Clock, 'tick'>,
): KeyringReader {
  let cached: { readonly text: string; readonly keyring: Keyring; readonly at: Tick } | undefined;
  return async (signal) => {
    if (cached !== undefined && between(cached.at, clock.tick()) < CACHE_TTL) return cached.keyring;
    const secret = await readSecret(signal);
    if (secret === undefined) return undefined;
    const text = JSON.stringify([secret['data'], secret.metadata.annotations]);
    // An unchanged Secret gives the same object, which tells callers that their caches are still valid.
    const keyring = cached?.text === text ? cached.keyring : await parseKeySecret(secret);
    if (typeof keyring === 'string') throw new StoreError('StoreMisconfigured', keyring);
    cached = { text, keyring, at: clock.tick() };
    return keyring;
  };
}
