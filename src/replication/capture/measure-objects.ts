/**
 * Computes the digests and sizes that a manifest records, in advance and with pauses. For hundreds of megabytes this
 * takes seconds, and blocking the event loop for that long could cost the operator its lease.
 */
import type { KubeObject } from '../../api/object.ts';
import type { Clock } from '../../domain/base/time.ts';
import { objectDigest } from '../objects/digest.ts';
import { withExpandedManagedFields } from '../objects/managed-fields.ts';
import type { Collection } from './collect.ts';

const BYTES_BETWEEN_PAUSES = 4 * 1024 * 1024;

const knownBytes = new WeakMap<KubeObject, number>();

/** The size of an object's file in the archive. */
export function archivedBytes(object: KubeObject): number {
  const measure = () => Buffer.byteLength(JSON.stringify(withExpandedManagedFields(object)));
  return knownBytes.getOrInsertComputed(object, measure);
}

/** Fills the caches of `objectDigest` and {@link archivedBytes}. @throws the signal's reason */
export async function measureObjects(
  { included }: Collection,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  let sincePause = 0;
  for (const { object } of included.values()) {
    objectDigest(object);
    sincePause += archivedBytes(object);
    if (sincePause < BYTES_BETWEEN_PAUSES) continue;
    sincePause = 0;
    await clock.yield();
    signal.throwIfAborted();
  }
}
