/**
 * A lost snapshot can be uploaded again from a volume that was set aside. The new one has another ID, and names the
 * lost one in a tag. Tags are authenticated by the repository's key, so access to the bucket cannot redirect a restore.
 */
import { arrayAt, textAt } from '../api/fields.ts';
import { REPLACES_TAG } from '../domain/data/mover/repository.ts';
import type { MoverResult, RestoreOperation } from '../domain/data/mover/task.ts';
import { onlySnapshots } from '../domain/objects/point-format/copy-records.ts';
import { query } from './restic.ts';
import { type RestorePlace, restore } from './restore.ts';

/** A repair keeps the tags of a snapshot from which it has removed files, and names the original. */
export function intactReplacement(tagged: unknown): string | undefined {
  const intact = arrayAt(tagged).findLast((found) => textAt(found, 'original') === undefined);
  return textAt(intact, 'id');
}

export async function restoreOrReplacement(
  operation: RestoreOperation,
  place: RestorePlace,
): Promise<MoverResult> {
  const result = await restore(operation, place);
  if (result.kind !== 'Failed' || result.reason !== 'ResticFailed') return result;
  const { value } = await query(place.restic, ['snapshots', `--tag=${REPLACES_TAG}${operation.snapshot}`]);
  const snapshot = intactReplacement(value);
  if (snapshot === undefined) return result;
  const whole = { ...onlySnapshots({ snapshot }), base: undefined };
  const again = await restore({ ...operation, ...whole, mustBeEmpty: false, hasSeed: false }, place);
  return again.kind === 'Restored' ? { ...again, snapshot: operation.snapshot } : again;
}
