/** Reads the marks on a retained PersistentVolume, and words how to release one. Pure. */

import { textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { RetainedVolume } from '../../../api/v1alpha1/dr-scenario-set-aside.ts';
import { type Departure } from '../../../api/v1alpha1/placement.ts';
import { fromRfc3339, type Instant } from '../../base/time.ts';
import { isCopied } from '../../data/volumes/shared-storage.ts';
import { type PointVolume } from '../../objects/point-format/point.ts';
import type { Backup, Data } from './may-delete.ts';

/** Only on a volume whose writes a recovery point had. Before 0.6.0, every volume got `kept-until`, which is ignored. */
export const DUPLICATE_ANNOTATION = 'antipode.dev/duplicate-until';

export const reclaimPolicyOf = (volume: KubeObject): string | undefined =>
  textAt(volume, 'spec', 'persistentVolumeReclaimPolicy');

export const expiryOf = ({ metadata }: KubeObject): Instant | undefined =>
  fromRfc3339(metadata.annotations?.[DUPLICATE_ANNOTATION] ?? '');

/** Whether the volume of a PVC in the region that a move has left has nothing that the application still needs. */
export function isDuplicate(
  pvc: KubeObject,
  volumes: readonly PointVolume[],
  departure: Departure | undefined,
): boolean {
  const copy = volumes.find(({ claim }) => claim === objectKey(pvc));
  // A later attempt to return has given the PVC another volume.
  if (copy === undefined || copy.volume?.name !== textAt(pvc, 'spec', 'volumeName')) return false;
  const isWhole = departure?.lossless === true && (departure.leaveOut ?? []).length === 0;
  // An excluded PVC may be a replicator's, whose last writes a failover leaves behind.
  return isWhole && (isCopied(copy) || copy.onPurpose === true) && copy.copyError === undefined;
}

/** A user releases a retained volume by changing its reclaim policy. */
export const retainedData = (volume: KubeObject, scenario: Backup | undefined): Data =>
  reclaimPolicyOf(volume) === 'Retain'
    ? { kind: 'Regional', isDuplicate: expiryOf(volume) !== undefined, scenario }
    : { kind: 'Released' };

export const releaseCommand = (volume: string): string =>
  `kubectl patch pv ${volume} -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'`;

export const describeRetained = ({ region, volume, claim }: RetainedVolume): string =>
  `PersistentVolume ${volume} in ${region} may have writes to PVC ${claim} that exist nowhere else. To release it, run there: ${releaseCommand(volume)}`;
