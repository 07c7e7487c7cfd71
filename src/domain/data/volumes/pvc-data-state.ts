/**
 * Decides whether a PVC in the recovery region has the data of a recovery point. A Bound PVC is not enough: it may
 * have existed before, empty. The whole chain must hold: the PVC's data source is our VolumeSnapshot, which is ready
 * and bound to our VolumeSnapshotContent, which refers to the snapshot handle in the recovery point.
 */
import { at, fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';

/** Set on a verified PVC to the handle it was restored from. The snapshot objects are deleted afterwards. */
export const DATA_ANNOTATION = 'antipode.dev/data-of';
/** Set on a PVC that a data mover failed to fill. The value is the cause. */
export const NOT_MOVED_ANNOTATION = 'antipode.dev/data-not-moved';
/** Selector label of a PVC that must get one specific volume or none. The value is that volume's name in the source. */
export const WAITED_FOR_LABEL = 'antipode.dev/volume';
/** With WaitForFirstConsumer, the node for which a PVC's volume is created. The scheduler normally sets it. */
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node';

export type PvcDataState =
  /** `asOf` (RFC 3339) is set if it has earlier data, because the point's own copy is damaged. */
  | { readonly kind: 'proven'; readonly asOf?: string }
  /** The PVC has its own volume, which the recovery point has no copy of. `isShared`: the source uses it too. */
  | { readonly kind: 'kept'; readonly message: string; readonly isShared: boolean }
  /** The PVC has a new volume. `message` explains why no data was copied. */
  | { readonly kind: 'empty'; readonly message: string }
  /** The data is not restored yet. `message` describes what is pending. */
  | { readonly kind: 'pending'; readonly message: string }
  /** Everything is prepared, and the StorageClass provisions the volume once a Pod uses the PVC. */
  | { readonly kind: 'waits-for-pod'; readonly message: string }
  /** The PVC has the wrong data or none, and waiting will not help. */
  | { readonly kind: 'refuted'; readonly message: string };

export interface SnapshotChain {
  /** The PVC in the recovery region. */
  readonly pvc: KubeObject;
  /** The VolumeSnapshot to restore it from; undefined if that does not exist. */
  readonly snapshot: KubeObject | undefined;
  /** Its VolumeSnapshotContent. */
  readonly content: KubeObject | undefined;
  /** Whether its StorageClass has `volumeBindingMode: WaitForFirstConsumer`. */
  readonly waitsForConsumer: boolean;
  /** The message of the latest Warning Event about the PVC. */
  readonly lastWarning: string | undefined;
}

export interface ExpectedSnapshot {
  /** Name of the VolumeSnapshot, in the PVC's namespace. */
  readonly snapshot: string;
  /** Name of its VolumeSnapshotContent. */
  readonly content: string;
  readonly handle: string;
  /** The value of {@link DATA_ANNOTATION} once the data is verified. */
  readonly annotationValue: string;
}

export function classifyPvcData(chain: SnapshotChain, expected: ExpectedSnapshot): PvcDataState {
  const { pvc } = chain;
  const annotated = pvc.metadata.annotations?.[DATA_ANNOTATION];
  const isBound = textAt(pvc, 'status', 'phase') === 'Bound';
  if (annotated === expected.annotationValue && isBound) return { kind: 'proven' };
  if (textAt(pvc, 'status', 'phase') === 'Lost') return { kind: 'refuted', message: 'its volume is lost' };
  if (!hasDataSource(pvc, expected.snapshot))
    return {
      kind: 'refuted',
      message:
        "the PVC already existed and was not restored from this recovery point's snapshot, so it has different data. Delete the PVC and the workloads that use it, then start again",
    };
  // The snapshot is deleted after the verification, and an operator may then remove the annotation. The data source is immutable.
  if (isBound && annotated === undefined && chain.snapshot === undefined) return { kind: 'proven' };
  const problem = chainProblem(chain, expected);
  if (problem !== undefined) return problem;
  if (isBound) return { kind: 'proven' };
  return unboundState(chain);
}

/** The API server keeps `dataSource` and `dataSourceRef` equal, so either will do. */
function hasDataSource(pvc: KubeObject, snapshot: string): boolean {
  const source = fieldsAt(pvc, 'spec', 'dataSource') ?? fieldsAt(pvc, 'spec', 'dataSourceRef');
  return at(source, 'kind') === 'VolumeSnapshot' && at(source, 'name') === snapshot;
}

function chainProblem(
  { snapshot, content, lastWarning }: SnapshotChain,
  expected: ExpectedSnapshot,
): PvcDataState | undefined {
  if (snapshot === undefined)
    return {
      kind: 'refuted',
      message: `its data source, VolumeSnapshot ${expected.snapshot}, was deleted`,
    };
  const bound = textAt(snapshot, 'status', 'boundVolumeSnapshotContentName');
  if (bound !== undefined && bound !== expected.content)
    return {
      kind: 'refuted',
      message: `VolumeSnapshot ${expected.snapshot} is bound to ${bound} instead of ${expected.content}`,
    };
  const handle =
    textAt(content, 'spec', 'source', 'snapshotHandle') ?? textAt(content, 'status', 'snapshotHandle');
  if (handle !== undefined && handle !== expected.handle)
    return { kind: 'refuted', message: `its snapshot is ${handle} instead of ${expected.handle}` };
  const error =
    textAt(content, 'status', 'error', 'message') ?? textAt(snapshot, 'status', 'error', 'message');
  if (at(snapshot, 'status', 'readyToUse') === true && bound !== undefined) return undefined;
  const why = error ?? lastWarning;
  return { kind: 'pending', message: `its snapshot is not ready${why === undefined ? '' : `: ${why}`}` };
}

function unboundState({ pvc, waitsForConsumer, lastWarning }: SnapshotChain): PvcDataState {
  const selectedNode = pvc.metadata.annotations?.[SELECTED_NODE];
  if (waitsForConsumer && selectedNode === undefined)
    return {
      kind: 'waits-for-pod',
      message: 'its volume will be provisioned from the snapshot once a Pod uses the PVC',
    };
  const why = lastWarning === undefined ? '' : `: ${lastWarning}`;
  return { kind: 'pending', message: `waiting for its volume to be provisioned from the snapshot${why}` };
}

/** Returns the value of {@link DATA_ANNOTATION} for a PVC that was restored from this snapshot. */
export const snapshotAnnotationValue = ({ driver, handle }: NonNullable<PointVolume['snapshot']>): string =>
  `${driver}/${handle}`;
