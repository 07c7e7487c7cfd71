/** Decides whether Velero's data mover has filled a PVC, from the annotations set when its Restore ended. Pure. */
import { fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { DATA_ANNOTATION, NOT_MOVED_ANNOTATION, type PvcDataState } from './pvc-data-state.ts';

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
  if (pvc === undefined)
    return { kind: 'pending', message: 'the PVC was applied but no longer exists: something is deleting it' };
  const failure = dataMoverFailure(pvc);
  if (failure !== undefined) return { kind: 'refuted', message: failure };
  const phase = textAt(pvc, 'status', 'phase');
  if (phase === 'Lost') return { kind: 'refuted', message: 'its volume is lost' };
  if (awaitsDataMover(pvc)) return { kind: 'pending', message: 'waiting for its volume to be filled' };
  if (pvc.metadata.annotations?.[DATA_ANNOTATION] !== dataMoverAnnotationValue(point))
    return {
      kind: 'refuted',
      message: `the PVC already existed and does not have the recovery point's data. ${REMEDY}`,
    };
  return phase === 'Bound' ? { kind: 'proven' } : { kind: 'pending', message: 'waiting for its volume' };
}
