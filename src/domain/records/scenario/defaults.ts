/**
 * What a scenario gets for the settings that it omits. Helm, `install`, policies and the console write none of them,
 * so every way to create a scenario gives the same protection. Pure.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import type { MethodName } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { type Millis, minutes, parseDuration } from '../../base/time.ts';
import { isBucket } from '../../objects/point-format/store-url.ts';

/** `strategy: Auto` means the first of these that is available. Only the mover has history and pre-filled volumes. */
export const AUTO_METHODS: readonly MethodName[] = ['Mover', 'SnapshotHandle', 'VolSync', 'VeleroDataMover'];

/** A week of history, for the points that cost only what has changed. */
export const DEFAULT_RECENT = { hourly: 24, daily: 7 } as const;

/** For a bucket with Object Lock whose scenario names no period. It covers a weekend. */
export const DEFAULT_LOCK_HOURS = 72;
/** Each run lists all versions, so the default lock does not follow every point of a short RPO. */
export const DEFAULT_LOCK_INTERVAL = minutes(15);

/** Undefined if DR tests run only on request. */
export const testInterval = ({ verification }: Pick<DRScenarioSpec, 'verification'>): Millis | undefined =>
  verification.scheduled === false ? undefined : parseDuration(verification.every ?? '168h');

/** Where an installation can keep recovery points. */
export interface InstalledStores {
  /** From the chart values `store.s3`, `store.azure` or `store.gcs`. */
  readonly bucket?: StoreSpec | undefined;
  /** On the PVC of the chart value `store.existingClaim`. */
  readonly directory?: string | undefined;
  /** The mounts that are lost with the operator's Pod. */
  readonly temporary?: readonly string[] | undefined;
}

/** Up to 0.5.0 this was the default store, on an emptyDir without `store.existingClaim`. The upgrade copies its points. */
export const POD_DIRECTORY = '/var/lib/antipode/points';

/** The store of the scenarios that name none. Undefined if the installation has none. */
export const defaultStore = ({ bucket, directory }: InstalledStores): StoreSpec | undefined =>
  bucket ?? (directory === undefined ? undefined : { filesystem: { path: directory } });

/**
 * Returns where the points of a store are today. The upgrade from 0.5.0 has copied those in the old Pod.
 * @param recorded from a status or a record. It is empty if 0.5.0 or earlier used its default directory.
 */
export function locateStore(recorded: StoreSpec, installed: InstalledStores): StoreSpec {
  if (isBucket(recorded)) return recorded;
  const { path = installed.directory ?? POD_DIRECTORY } = recorded.filesystem ?? {};
  const isGone = isOldDefault(path, installed) || isTemporary(path, installed);
  return isGone ? (defaultStore(installed) ?? {}) : { filesystem: { path } };
}

const isOldDefault = (path: string, { directory }: InstalledStores): boolean =>
  directory === undefined && asFolder(path) === asFolder(POD_DIRECTORY);

const isTemporary = (path: string, { temporary = [] }: InstalledStores): boolean =>
  temporary.some((mount) => isBelow(path, mount));

export const isBelow = (path: string, mount: string): boolean => asFolder(path).startsWith(asFolder(mount));

export const NO_STORE =
  'neither the installation nor the scenario has a store for recovery points: set the chart value store.s3, store.azure or store.gcs to a bucket outside the source region, or set spec.replication.store';

/** Returns the store of a spec as it is written, or why it has none that lasts. */
export function storeFor(written: StoreSpec, installed: InstalledStores): StoreSpec | string {
  if (isBucket(written)) return written;
  if (written.filesystem === undefined) return defaultStore(installed) ?? NO_STORE;
  const { path } = written.filesystem;
  const lost = `spec.replication.store.filesystem.path is ${path}, which is lost with the operator's Pod: use a bucket, or a directory on the PVC in the chart value store.existingClaim`;
  if (isOldDefault(path, installed)) return installed.bucket ?? lost;
  return isTemporary(path, installed) ? lost : written;
}

/** Resolves `..` with a URL, because the console cannot import node:path. */
const asFolder = (path: string): string => new URL(`file://${`${path}/`.replaceAll(/\/+/g, '/')}`).pathname;
