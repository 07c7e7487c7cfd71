/** The RPO that each of the mover's volumes can hold, and the method that would hold a shorter one. Pure. */
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { formatBytes } from '../../base/progress.ts';
import { formatDuration, type Millis, millis } from '../../base/time.ts';
import { pvcNameFromKey } from '../../data/volumes/unprotected.ts';
import { shortestRpo } from '../protection/capture-schedule.ts';

export interface VolumeRpo {
  readonly claim: string;
  readonly rpo: Millis;
  /** False while only its first copy has been timed, which took longer than later ones will. */
  readonly isMeasured: boolean;
  readonly evidence: string;
  readonly advice: string | undefined;
}

/** The copy of a smaller volume mostly waits for its snapshot and its Pod, whatever the method. */
const LARGE_BYTES = 2 ** 30;

/** The slowest comes first. */
export const volumeRpos = (volumes: readonly VolumeStatus[] = []): readonly VolumeRpo[] =>
  volumes
    .flatMap((volume) => {
      const { claim, copyMillis, fullRead, bytes = 0, bytesUploaded = 0 } = volume;
      const took = copyMillis ?? fullRead?.millis;
      if (took === undefined) return [];
      const isMeasured = copyMillis !== undefined;
      const change =
        volume.replayBytes === undefined ? `a change of ${formatBytes(bytesUploaded)}` : 'a new base';
      const evidence = `${isMeasured ? change : `a full copy of ${formatBytes(bytes)}`} took ${formatDuration(millis(took))}`;
      const advice = isMeasured && bytes >= LARGE_BYTES ? adviceFor(volume) : undefined;
      return { claim, rpo: shortestRpo(millis(took)), isMeasured, evidence, advice };
    })
    .toSorted((a, b) => b.rpo - a.rpo);

function adviceFor({ blocks, snapshotDriver, copyMillis = 0, fullRead }: VolumeStatus): string | undefined {
  if (blocks === 'Tracked') return undefined;
  if (blocks === 'Compared') return 'enable changed block tracking in its CSI driver';
  if (copyMillis < (fullRead?.millis ?? 0) / 10) return undefined;
  return snapshotDriver === undefined
    ? 'move it to block storage with snapshots and add it to replication.volumes.mover.blocks'
    : 'add it to replication.volumes.mover.blocks if it is on block storage';
}

export const describeVolumeRpo = ({ claim, rpo, isMeasured, evidence, advice }: VolumeRpo): string =>
  `PVC ${pvcNameFromKey(claim)} holds an RPO of ${formatDuration(rpo)}${isMeasured ? '' : ' or less'} (${evidence}${advice === undefined ? '' : `; for a shorter one, ${advice}`})`;
