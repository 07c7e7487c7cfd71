/**
 * A pre-filled volume from before an unconfirmed loss may be the last copy of the data, because an attack on the
 * source may also have damaged the bucket. It is set aside instead of being overwritten or deleted: it gets a label
 * of its own, and a new volume takes its place. Pure.
 */
import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { SetAsideVolume } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { type Instant, instant } from '../../base/time.ts';
import type { ResticCopy } from '../../objects/point-format/point.ts';
import { type Guard, keptPoints, lastGoodPoint } from '../points/last-good-data.ts';
import { describeDestruction } from '../points/volume-destruction.ts';
import { pvcNameFromKey } from '../volumes/unprotected.ts';
import { HOLDS_ANNOTATION } from './fill-journal.ts';
import { contentIdOf, evidenceOf } from './volume-evidence.ts';

/** On a staging PVC that was created while a loss was unconfirmed, and so has that loss: the last good point. */
export const AFTER_LOSS_ANNOTATION = 'antipode.dev/created-after';

export type VolumeGuard = Guard & Pick<DRScenarioStatus, 'volumes'>;

/** For a PVC that a transform may have renamed. One that the status does not list counts as affected. */
export function lastGoodPointIn(guard: VolumeGuard | undefined, repository: string): string | undefined {
  if (guard === undefined) return undefined;
  const claim = guard.volumes?.find((volume) => volume.repository === repository)?.claim;
  return claim === undefined ? keptPoints(guard)[0] : lastGoodPoint(guard, claim);
}

/**
 * @param journal a staging PVC, or a PersistentVolume that is being handed over
 * @returns the ID of the last content that it had completely, if any
 */
export function heldContent(journal: KubeObject): string | undefined {
  const { equal } = evidenceOf(journal, instant(0));
  return equal === undefined ? journal.metadata.annotations?.[HOLDS_ANNOTATION] : contentIdOf(equal);
}

/** @param lastGood oldest first. A volume that was created after one loss still predates the next. */
export const predatesLoss = ({ metadata }: KubeObject, lastGood: readonly string[]): boolean =>
  lastGood.length > 0 && lastGood.at(-1) !== metadata.annotations?.[AFTER_LOSS_ANNOTATION];

/** For a loss without a finding: in a point that no scenario has judged yet, or in a PVC that already has one. */
export function wouldBeDestroyed(
  staged: KubeObject,
  { sample, ...copy }: Pick<ResticCopy, 'sample' | 'bytes' | 'excludedPaths'>,
  now: Instant,
): boolean {
  const { equal, seenAt = now } = evidenceOf(staged, now);
  if (equal?.summary === undefined || sample === undefined) return false;
  const before = { ...equal.summary, at: instant(seenAt), excludedPaths: copy.excludedPaths };
  return describeDestruction(before, { ...copy, sample, at: now }) !== undefined;
}

/** What the volume holds, and the command that gets its data back. */
export function describeSetAside(
  { region, volume, claim, point, state, message }: SetAsideVolume,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): string {
  if (claim === undefined || point === undefined)
    return `${volume} in ${region} is set aside, and no recovery point has its data. Mount it in a Pod to copy its files`;
  const pvc = pvcNameFromKey(claim);
  const held = `${volume} in ${region} is set aside with the data of PVC ${pvc} in ${point}`;
  const restore = `kubectl dr restore ${name} -n ${namespace} pvc/${pvc} --point ${point} --in-place`;
  const orDeleted = '(without --in-place if the PVC was deleted)';
  switch (state) {
    case 'InStore':
      return `${held}. To restore it, run: ${restore} ${orDeleted}`;
    case 'Uploading':
      return `${held}. It is the only copy, and is being uploaded. After that, run: ${restore} ${orDeleted}`;
    case 'OnlyCopy':
      return `${held}. It is the only copy, and cannot be uploaded: ${message}. Mount it in a Pod, or move to ${region} with: kubectl dr failover ${name} -n ${namespace} --point ${point}`;
  }
}
