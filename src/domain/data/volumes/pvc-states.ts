/** Describes each PVC after a recovery, for the report: it has its data, is empty, or waits for a volume. Pure. */
import { MAX_VOLUME_STATUSES, type PvcState } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { PointManifest, PointVolume } from '../../objects/point-format/point.ts';
import { isRestoredByVelero } from './methods.ts';
import type { PvcDataState } from './pvc-data-state.ts';
import { isCopied } from './shared-storage.ts';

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
