/** Whether Velero's data mover has filled a PVC, judged by the annotations that were set when its Restore ended. Pure. */
import { fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { DATA_ANNOTATION, type Evidence, NOT_MOVED_ANNOTATION } from './evidence.ts';

/** By it a claim asks for the one volume that a data mover makes for it, and for no other. */
const VOLUME_LABEL = 'velero.io/dynamic-pv-restore';
const REMEDY = 'Delete the PVC and the Pods that use it, so that it is recreated';

/** What {@link DATA_ANNOTATION} says of a claim with the data of a point. */
export const movedNote = (point: string): string => `velero/${point}`;

/** Whether a data mover is to fill a PVC, and its result is not recorded yet. */
export const isOpen = (claim: KubeObject): boolean =>
  fieldsAt(claim, 'spec', 'selector', 'matchLabels')?.[VOLUME_LABEL] !== undefined &&
  claim.metadata.annotations?.[DATA_ANNOTATION] === undefined &&
  notFilled(claim) === undefined;

/** Why a claim has no data, with the remedy; undefined when nothing is known against it. */
export function notFilled({ metadata }: KubeObject): string | undefined {
  const why = metadata.annotations?.[NOT_MOVED_ANNOTATION];
  return why === undefined ? undefined : `its data was not brought back: ${why}. ${REMEDY}`;
}

/** @param claim as it is in the recovery region; undefined when it is not there */
export function classifyMoved(claim: KubeObject | undefined, point: string): Evidence {
  if (claim === undefined)
    return { kind: 'pending', message: 'was applied and is gone: something deletes it' };
  const against = notFilled(claim);
  if (against !== undefined) return { kind: 'refuted', message: against };
  const phase = textAt(claim, 'status', 'phase');
  if (phase === 'Lost') return { kind: 'refuted', message: 'its volume is lost' };
  if (isOpen(claim)) return { kind: 'pending', message: 'waiting for its volume to be filled' };
  if (claim.metadata.annotations?.[DATA_ANNOTATION] !== movedNote(point))
    return {
      kind: 'refuted',
      message: `it was there before, and its data is not that of the point. ${REMEDY}`,
    };
  return phase === 'Bound' ? { kind: 'proven' } : { kind: 'pending', message: 'waiting for its volume' };
}
