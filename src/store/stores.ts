/** Resolves and caches the store for a scenario's recovery points: the one it names, or else the operator's. */
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../api/v1alpha1/dr-scenario-store.ts';
import { createFileSlots } from './file-slots.ts';
import { filesystemStore } from './filesystem.ts';
import { type S3Deps, s3Store } from './s3.ts';
import type { Store } from './store.ts';

export interface Stores {
  /** Returns the scenario's store in full, so that it stays valid if the operator's default changes. */
  place(spec: DRScenarioSpec): StoreSpec;
  /** Returns the store for a spec. Equal specs share one instance. */
  at(place: StoreSpec): Store;
}

export interface StoresDeps extends S3Deps {
  /** The process's libuv thread pool size. */
  readonly threads: number;
}

/** @param defaultDirectory absolute; for scenarios without spec.replication.store */
export function createStores(defaultDirectory: string, deps: StoresDeps): Stores {
  const cache = new Map<string, Store>();
  const slots = createFileSlots(deps.threads, deps.clock);
  const open = ({ filesystem, s3 }: StoreSpec): Store =>
    s3 === undefined
      ? filesystemStore(filesystem?.path ?? defaultDirectory, deps.random, slots)
      : s3Store(s3, deps);
  return {
    place: ({ replication: { store } }) => resolveStoreSpec(store, defaultDirectory),
    at: (place) => {
      const key = storeSpecKey(place);
      const store = cache.get(key) ?? open(place);
      cache.set(key, store);
      return store;
    },
  };
}

/** Returns the scenario's store spec, defaulting to the operator's directory. */
export function resolveStoreSpec(store: StoreSpec, defaultDirectory: string): StoreSpec {
  return store.s3 === undefined
    ? { filesystem: store.filesystem ?? { path: defaultDirectory } }
    : { s3: store.s3 };
}

/** Returns a key that is equal for equal store specs, regardless of field order. */
export function storeSpecKey({ filesystem, s3 }: StoreSpec): string {
  if (s3 === undefined) return JSON.stringify(['filesystem', filesystem?.path]);
  const { bucket, prefix, region, endpoint, forcePathStyle, credentialsSecret, caSecret, encryption } = s3;
  const access = [region, endpoint, forcePathStyle, credentialsSecret, caSecret];
  return JSON.stringify(['s3', bucket, prefix, ...access, encryption?.algorithm, encryption?.kmsKeyId]);
}
