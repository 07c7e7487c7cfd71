/**
 * Decides whether a PVC in the recovery region has the data of a recovery point. A Bound PVC is not enough: it may
 * have existed before, empty. The whole chain must hold: the PVC's data source is our VolumeSnapshot, which is ready
 * and bound to our VolumeSnapshotContent, which refers to the snapshot handle in the recovery point.
 */
import { at, fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { MAX_VOLUME_STATUSES, type PvcState } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { PointManifest, PointVolume } from '../../objects/point-format/point.ts';
import { isRestoredByVelero } from './methods.ts';
import { isCopied } from './storage.ts';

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

const refuted = (message: string): PvcDataState => ({ kind: 'refuted', message });
const pending = (message: string): PvcDataState => ({ kind: 'pending', message });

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
  if (textAt(pvc, 'status', 'phase') === 'Lost') return refuted('its volume is lost');
  if (!hasDataSource(pvc, expected.snapshot))
    return refuted(
      "the PVC already existed and was not restored from this recovery point's snapshot, so it has different data. Delete the PVC and the workloads that use it, then start again",
    );
  // The snapshot is deleted after the verification, and an operator may then remove the annotation. The data source is immutable.
  if (isBound && annotated === undefined && chain.snapshot === undefined) return { kind: 'proven' };
  const problem = chainProblem(chain, expected);
  if (problem !== undefined) return problem;
  if (isBound) return { kind: 'proven' };
  if (chain.waitsForConsumer && pvc.metadata.annotations?.[SELECTED_NODE] === undefined)
    return {
      kind: 'waits-for-pod',
      message: 'its volume will be provisioned from the snapshot once a Pod uses the PVC',
    };
  const why = chain.lastWarning === undefined ? '' : `: ${chain.lastWarning}`;
  return pending(`waiting for its volume to be provisioned from the snapshot${why}`);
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
    return refuted(`its data source, VolumeSnapshot ${expected.snapshot}, was deleted`);
  const bound = textAt(snapshot, 'status', 'boundVolumeSnapshotContentName');
  if (bound !== undefined && bound !== expected.content)
    return refuted(`VolumeSnapshot ${expected.snapshot} is bound to ${bound} instead of ${expected.content}`);
  const handle =
    textAt(content, 'spec', 'source', 'snapshotHandle') ?? textAt(content, 'status', 'snapshotHandle');
  if (handle !== undefined && handle !== expected.handle)
    return refuted(`its snapshot is ${handle} instead of ${expected.handle}`);
  const error =
    textAt(content, 'status', 'error', 'message') ?? textAt(snapshot, 'status', 'error', 'message');
  if (at(snapshot, 'status', 'readyToUse') === true && bound !== undefined) return undefined;
  const why = error ?? lastWarning;
  return pending(`its snapshot is not ready${why === undefined ? '' : `: ${why}`}`);
}

/** Returns the value of {@link DATA_ANNOTATION} for a PVC that was restored from this snapshot. */
export const snapshotAnnotationValue = ({ driver, handle }: NonNullable<PointVolume['snapshot']>): string =>
  `${driver}/${handle}`;

// Decides whether Velero's data mover has filled a PVC, from the annotations set when its Restore ended.

/** With this selector label, a PVC binds only to the volume that the data mover creates for it. */
const VOLUME_LABEL = 'velero.io/dynamic-pv-restore';
const REMEDY = 'Delete the PVC and the Pods that use it, so that it is recreated';

/** Returns the value of {@link DATA_ANNOTATION} for a PVC that has the data of this recovery point. */
export const dataMoverAnnotationValue = (point: string): string => `velero/${point}`;

/** Whether a data mover is to fill a PVC, and its result is not recorded yet. */
export const awaitsDataMover = (pvc: KubeObject): boolean =>
  fieldsAt(pvc, 'spec', 'selector', 'matchLabels')?.[VOLUME_LABEL] !== undefined &&
  pvc.metadata.annotations?.[DATA_ANNOTATION] === undefined &&
  dataMoverFailure(pvc) === undefined;

/** Returns why a PVC has no data, and the fix; undefined if no failure is recorded. */
export function dataMoverFailure({ metadata }: KubeObject): string | undefined {
  const why = metadata.annotations?.[NOT_MOVED_ANNOTATION];
  return why === undefined ? undefined : `its data was not restored: ${why}. ${REMEDY}`;
}

/** @param pvc the PVC in the recovery region; undefined if it does not exist */
export function classifyDataMoverPvc(pvc: KubeObject | undefined, point: string): PvcDataState {
  if (pvc === undefined) return pending('the PVC was applied but no longer exists: something is deleting it');
  const failure = dataMoverFailure(pvc);
  if (failure !== undefined) return refuted(failure);
  const phase = textAt(pvc, 'status', 'phase');
  if (phase === 'Lost') return refuted('its volume is lost');
  if (awaitsDataMover(pvc)) return pending('waiting for its volume to be filled');
  if (pvc.metadata.annotations?.[DATA_ANNOTATION] !== dataMoverAnnotationValue(point))
    return refuted(`the PVC already existed and does not have the recovery point's data. ${REMEDY}`);
  return phase === 'Bound' ? { kind: 'proven' } : pending('waiting for its volume');
}

/** Worst first, because a long list is truncated. */
const ORDER: readonly PvcState['state'][] = ['Wrong', 'Waiting', 'Empty', 'HasData'];

/**
 * @param manifest with the recovery region's names
 * @param dataStates by refKey; omits PVCs that were not checked or have no volume yet
 * @param lostSince describes the data loss since an RFC 3339 time; returns undefined if it is unknown
 */
export function pvcStates(
  { volumes = [], capturedAt }: Partial<Pick<PointManifest, 'volumes' | 'capturedAt'>>,
  dataStates: ReadonlyMap<string, PvcDataState>,
  lostSince: (time: string) => string | undefined = () => undefined,
  confirmedAt?: string,
): PvcState[] {
  return volumes
    .map((volume) => asConfirmed(volume, confirmedAt))
    .map((volume) => {
      const dataState = dataStates.get(volume.claim);
      // Velero records no snapshot time for moved data. The snapshot is taken after the capture starts.
      const asOf = isRestoredByVelero(volume) ? capturedAt : volume.instant;
      const restoredAsOf = dataState?.kind === 'proven' ? (dataState.asOf ?? asOf) : undefined;
      const lost = restoredAsOf === undefined ? undefined : lostSince(restoredAsOf);
      const state = { claim: volume.claim, ...stateOf(volume, dataState) };
      return lost === undefined ? state : { ...state, lost };
    })
    .toSorted((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state))
    .slice(0, MAX_VOLUME_STATUSES);
}

/** A copy is current as of the last time that the source matched its point. */
export const asConfirmed = <Copy extends { readonly instant?: string | undefined }>(
  copy: Copy,
  confirmedAt = '',
): Copy =>
  Date.parse(confirmedAt) > Date.parse(copy.instant ?? '') ? { ...copy, instant: confirmedAt } : copy;

function stateOf(volume: PointVolume, dataState: PvcDataState | undefined): Omit<PvcState, 'claim'> {
  switch (dataState?.kind) {
    case 'proven':
      return {
        state: 'HasData',
        message: `restored with data as of ${dataState.asOf ?? volume.instant ?? 'the recovery point'}${volume.consistency === 'None' ? ', from a live copy' : ''}`,
      };
    case 'kept':
      return { state: 'HasData', message: `${dataState.message}, with the data that was last written there` };
    case 'empty':
      return { state: 'Empty', message: `its data was not restored: ${dataState.message}` };
    case 'refuted':
      return { state: 'Wrong', message: dataState.message };
    case 'pending':
    case 'waits-for-pod':
      return { state: 'Waiting', message: dataState.message };
    case undefined:
      break;
  }
  return isCopied(volume) || volume.strategy === 'Shared'
    ? { state: 'Waiting', message: 'the restored data has not been verified' }
    : { state: 'Empty', message: `the PVC is created empty: ${volume.reason}` };
}
