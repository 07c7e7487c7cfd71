/** Reads Velero's results for PVCs: how a backup stores their data, and how their data transfers ended. Pure. */
import { arrayAt, at, numberAt, textAt } from '../../../api/fields.ts';
import { refKey } from '../../../api/object.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { excluded } from '../../volumes/choose/choose.ts';

interface PvcOperation {
  /** refKey. */
  readonly claim: string;
  /** Also false for an operation whose result is unknown. */
  readonly isCompleted: boolean;
  /** The error reported by the data mover or Velero. */
  readonly error: string | undefined;
}

/**
 * Parses `…-itemoperations.json.gz`, the results of the volume operations that continue after a Backup or Restore has
 * written its objects. It is the only record of a failed data transfer, because the PVC is created regardless.
 * @param file the parsed file, or undefined if it is missing
 */
export function pvcOperations(file: unknown): readonly PvcOperation[] {
  return arrayAt(file).flatMap((operation) => {
    const identifier = (field: string) => textAt(operation, 'spec', 'resourceIdentifier', field);
    const namespace = identifier('Namespace');
    const name = identifier('Name');
    if (identifier('Resource') !== 'persistentvolumeclaims' || namespace === undefined || name === undefined)
      return [];
    return [
      {
        claim: refKey({ group: '', kind: 'PersistentVolumeClaim', namespace, name }),
        isCompleted: textAt(operation, 'status', 'phase') === 'Completed',
        error: textAt(operation, 'status', 'error'),
      },
    ];
  });
}

export interface PointPvc {
  /** refKey. */
  readonly key: string;
  /** Whether its volume is a raw device. */
  readonly isBlock: boolean;
}

/**
 * @param pvcs the PVCs of the recovery point
 * @param info the parsed file, or undefined if it is missing
 * @param wanted whether the scenario replicates volume data
 */
export function volumesOf(pvcs: readonly PointPvc[], info: unknown, wanted: boolean): readonly PointVolume[] {
  return pvcs.map(({ key: claim, isBlock }) => {
    if (!wanted) return excluded(claim, 'spec.replication.volumes excludes the data of all PVCs');
    const entry = arrayAt(info).find((candidate) => claimOf(candidate) === claim);
    if (entry === undefined)
      return excluded(
        claim,
        'Velero took no snapshot of it: its server runs without EnableCSI, or the PVC is not bound to a volume',
      );
    return volumeOf(claim, isBlock, entry);
  });
}

const claimOf = (entry: unknown): string =>
  `PersistentVolumeClaim/${textAt(entry, 'pvcNamespace')}/${textAt(entry, 'pvcName')}`;

function volumeOf(claim: string, isBlock: boolean, entry: unknown): PointVolume {
  if (at(entry, 'skipped') === true)
    return excluded(claim, `Velero skipped it: ${textAt(entry, 'skippedReason') ?? 'no reason given'}`);
  if (isFailed(entry)) return excluded(claim, 'Velero failed to copy its data');
  // For moved data Velero records only the time of the upload, which is later than the snapshot, so no time is set.
  if (isMoved(entry)) return { claim, strategy: 'VeleroDataMover', reason: movedBy(entry) };
  const instant = textAt(entry, 'startTimestamp');
  const dated = instant === undefined ? {} : { instant: new Date(instant).toISOString() };
  const handle = textAt(entry, 'csiSnapshotInfo', 'snapshotHandle');
  const driver = textAt(entry, 'csiSnapshotInfo', 'driver');
  if (handle === undefined || handle === '' || driver === undefined)
    return excluded(
      claim,
      `Velero backed it up with ${textAt(entry, 'backupMethod') ?? 'no method'}, without a CSI snapshot`,
    );
  const size = numberAt(entry, 'csiSnapshotInfo', 'size');
  const groupHandle = textAt(entry, 'csiSnapshotInfo', 'volumeGroupSnapshotHandle') ?? '';
  return {
    claim,
    strategy: 'SnapshotHandle',
    reason: 'Velero took a CSI snapshot, which the recovery region imports by its handle',
    ...dated,
    snapshot: {
      driver,
      handle,
      name: textAt(entry, 'csiSnapshotInfo', 'vscName') ?? '',
      sourceVolumeMode: isBlock ? 'Block' : 'Filesystem',
      ...(size === undefined || size === 0 ? {} : { restoreSize: String(size) }),
      // A snapshot that belongs to a group snapshot can be restored only with the group's handle.
      ...(groupHandle === '' ? {} : { groupHandle }),
    },
  };
}

const isMoved = (entry: unknown): boolean => at(entry, 'snapshotDataMoved') === true;

/** Moved data exists only once the result is `succeeded`. Until then the entry only describes the request. */
const isFailed = (entry: unknown): boolean =>
  textAt(entry, 'result') === 'failed' || (isMoved(entry) && textAt(entry, 'result') !== 'succeeded');

function movedBy(entry: unknown): string {
  const mover = textAt(entry, 'snapshotDataMovementInfo', 'dataMover') ?? 'velero';
  return mover === 'velero' || mover === ''
    ? "Velero's data mover copied its snapshot into the bucket"
    : `the data mover ${mover} copied its snapshot`;
}

/**
 * Returns a message for each PVC whose data Velero failed to copy.
 * @param operations the item operations of the same backup
 */
export function failedVolumes(
  pvcs: readonly string[],
  info: unknown,
  operations: readonly PvcOperation[],
): readonly string[] {
  return arrayAt(info).flatMap((entry) => {
    const claim = claimOf(entry);
    if (!isFailed(entry) || !pvcs.includes(claim)) return [];
    const error = operations.find((operation) => operation.claim === claim)?.error;
    return [`${claim}: Velero failed to copy its data${error === undefined ? '' : `: ${error}`}`];
  });
}

/** Velero's backup methods whose data only Velero itself can restore. */
const VELERO_ONLY_METHODS = new Map([
  ['PodVolumeBackup', 'file-system backup'],
  ['NativeSnapshot', 'snapshot of a provider plugin'],
]);

/** Names each of the PVCs whose data is in the backup, but in a form that Antipode cannot restore. */
export const veleroOnlyVolumes = (pvcs: readonly string[], info: unknown): readonly string[] =>
  arrayAt(info).flatMap((entry) => {
    const method = VELERO_ONLY_METHODS.get(textAt(entry, 'backupMethod') ?? '');
    return method !== undefined && pvcs.includes(claimOf(entry)) ? [`${claimOf(entry)} (${method})`] : [];
  });
