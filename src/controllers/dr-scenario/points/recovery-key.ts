/** Reports whether the newest recovery point is encrypted, and whether its keys are still installed. Pure. */
import {
  type DRScenarioStatus,
  MAX_KEY_ID_LENGTH,
  MAX_VOLUME_KEYS,
} from '../../../api/v1alpha1/dr-scenario.ts';
import { describeMissingKey, findKey } from '../../../domain/objects/point-format/recovery-key.ts';
import type { Observed } from '../../../domain/records/scenario/observed-problems.ts';
import type { PublishedPoint } from '../../../replication/engine.ts';
import type { CaptureOutcome } from '../capture/outcome.ts';
import type { ScenarioInputs } from '../inputs.ts';

export interface KeyState {
  readonly key: DRScenarioStatus['recoveryKey'];
  /** Set if the point cannot be restored for lack of its key. */
  readonly problem?: string;
  readonly observed?: Observed | undefined;
}

function keyOf({ key: id, manifest }: PublishedPoint): KeyState['key'] {
  if (id === undefined) return undefined;
  const others = new Set(manifest.volumes?.map(({ restic }) => restic?.key ?? id));
  others.delete(id);
  const volumeKeys = [...others].slice(0, MAX_VOLUME_KEYS);
  return { id, encrypts: manifest.archive.encrypted === true, ...(others.size > 0 && { volumeKeys }) };
}

export function keyStateOf(
  { parsed, keyring }: ScenarioInputs,
  capture: CaptureOutcome | undefined,
): KeyState {
  if (capture !== undefined && capture.kind !== 'failed') {
    const key = keyOf(capture.point);
    // The capture has just used the point's own key. It may have created it since the keyring was read.
    return stateOf(key, keyring === undefined ? [] : (key?.volumeKeys ?? []), keyring);
  }
  // After a restore of etcd, the store can have a newer point than the status. Its key's ID is not signed.
  const id = capture?.missingKey?.slice(0, MAX_KEY_ID_LENGTH);
  const encrypts = parsed.kind !== 'valid' || parsed.spec.replication.engine !== 'velero';
  const key = id === undefined ? parsed.status.recoveryKey : { encrypts, ...parsed.status.recoveryKey, id };
  return key === undefined ? { key } : stateOf(key, [key.id, ...(key.volumeKeys ?? [])], keyring);
}

function stateOf(
  key: KeyState['key'],
  needed: readonly string[],
  keyring: ScenarioInputs['keyring'],
): KeyState {
  const missing = needed.find((id) => typeof keyring === 'string' || findKey(keyring, id) === undefined);
  if (missing === undefined)
    return { key, observed: key?.encrypts === false ? unencrypted(key.id) : undefined };
  const cause = typeof keyring === 'string' ? keyring : `it needs ${describeMissingKey(missing, keyring)}`;
  const problem = `the newest recovery point cannot be restored: ${cause}`;
  return { key, problem, observed: { reason: 'RecoveryKeyMissing', message: problem } };
}

const unencrypted = (id: string): Observed => ({
  reason: 'VeleroBackupsUnencrypted',
  message: `recovery points are signed with the key ${id}, but Velero stores their objects, including Secrets, unencrypted. Restrict access to the bucket, or use spec.replication.engine: native`,
});
