/**
 * Tracks who owns each recovery point in a store. Several operators may share a bucket and use the same scenario name.
 * An ownership marker (stored under `claims/`) is written before any other file of a point, and only the owner may
 * remove the point. The owner also records here when it has verified or confirmed the point.
 */

import type { z } from 'zod';
import { type Instant, toRfc3339 } from '../../domain/base/time.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { emptyIfOversized } from '../../system/store/limits.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import type { PointSummary } from '../kept-points.ts';
import { isSameName, type ScenarioIdentity } from '../scenario.ts';
import { confirmationKey, manifestKey, ownershipMarkerKey } from './layout.ts';
import { jsonFile, parseJson, readRecord, writeRecord } from './record-file.ts';
import { ownership, RECORDS, type verification } from './records.ts';

/** Identifies a writer to a store. */
export interface Owner extends ScenarioIdentity {
  /** Uid of the objective cluster; undefined when it is not known. */
  readonly objective?: string | undefined;
}

export type Verification = z.infer<typeof verification>;

/**
 * Whether a marker or manifest belongs to this owner: the same scenario, even if it was deleted and recreated, in the
 * same objective cluster. A scenario of the same name in another cluster is a different owner.
 */
export function isOwn({ scenario, objective }: z.infer<typeof ownership>, owner: Owner): boolean {
  if (!isSameName(scenario, owner)) return false;
  if (scenario.uid !== undefined && scenario.uid === owner.uid) return true;
  return objective !== undefined && objective === owner.objective;
}

/** @param startedAt RFC 3339 */
export function ownershipMarkerBody(
  startedAt: string,
  { namespace, name, uid, objective }: Owner,
): Uint8Array {
  return jsonFile({ startedAt, scenario: { namespace, name, uid }, objective });
}

/**
 * Reserves the name of a point that is about to be written. Exactly one concurrent writer wins; on a server without
 * conditional writes it is the last one.
 * @throws StoreError if another writer owns the name, in which case no file with that name may be modified
 */
export async function reservePointName(
  store: Store,
  name: string,
  body: Uint8Array,
  signal: AbortSignal,
): Promise<void> {
  const created = await store.create(ownershipMarkerKey(name), body, signal);
  if (!created) await confirmOwnership(store, name, body, signal);
}

/** @throws StoreError if the stored marker is missing or differs from `body` */
export async function confirmOwnership(
  store: Store,
  name: string,
  body: Uint8Array,
  signal: AbortSignal,
): Promise<void> {
  const found = await emptyIfOversized(store.get(ownershipMarkerKey(name), signal));
  if (found === undefined || Buffer.compare(found, body) !== 0) throw nameTakenError(store, name);
}

export const nameTakenError = (store: Store, name: string): StoreError =>
  new StoreError(
    'StoreBusy',
    `another operator is writing the recovery point ${name} to ${store.location}: give each operator its own spec.replication.store.s3.prefix; the next capture will use a different name`,
  );

/** Records in the store that a point was verified, for an objective cluster that loses its status. @throws StoreError */
export async function recordVerification(
  store: Store,
  name: string,
  verified: Verification,
  signal: AbortSignal,
): Promise<void> {
  const before = await readMarker(store, name, signal);
  if (before === undefined) return;
  const marker = { ...before, verified };
  await writeRecord(store, RECORDS.ownershipMarker, ownershipMarkerKey(name), marker, signal);
}

/** @returns undefined if the marker is missing or damaged. @throws StoreError */
export const readMarker = (store: Store, name: string, signal: AbortSignal) =>
  readRecord(store, RECORDS.ownershipMarker, ownershipMarkerKey(name), signal);

/** Whether this owner may remove a point or the leftovers of an interrupted capture. @throws StoreError */
export async function mayRemove(
  store: Store,
  name: string,
  owner: Owner,
  signal: AbortSignal,
): Promise<boolean> {
  const read = (key: string) => emptyIfOversized(store.get(key, signal));
  const body = (await read(manifestKey(name))) ?? (await read(ownershipMarkerKey(name)));
  const writer = body && ownership.safeParse(parseJson(body)).data;
  return body === undefined || (writer !== undefined && isOwn(writer, owner));
}

// Records in the store that a point still matched the source, for a recovery without the scenario's status.

type Point = Pick<PointSummary, 'name' | 'digest'>;

/** @throws StoreError */
export const recordConfirmation = (store: Store, { name, digest }: Point, at: Instant, signal: AbortSignal) =>
  writeRecord(store, RECORDS.confirmation, confirmationKey(name), { digest, at: toRfc3339(at) }, signal);

/** Adds the time of the point's last confirmation, if it can be read. Without it the loss is only overstated. */
export async function withConfirmation<Known extends Point>(
  point: Known,
  store: Store,
  signal: AbortSignal,
): Promise<Known & { readonly confirmedAt?: string }> {
  const reading = readRecord(store, RECORDS.confirmation, confirmationKey(point.name), signal);
  const record = await orError(reading, StoreError, signal);
  if (record instanceof StoreError || record?.digest !== point.digest) return point;
  return { ...point, confirmedAt: record.at };
}
