/** This file tells the report of a recovery which objects were not ready in the source either. */
import { counted } from '../counted.ts';
import { firstFew } from '../first-few.ts';
import type { PointManifest } from '../protection/point.ts';

const NAMED = 20;

/** @returns sentences; none when all were ready, or it is not known how they stood */
export function asBeforeWarnings({ objects }: Pick<PointManifest, 'objects'>): readonly string[] {
  const ran = objects.flatMap(({ key, ran: by }) => (by === undefined ? [] : [`${key} ${by.note}.`]));
  const unready = objects.flatMap(({ key, stood }) =>
    stood === undefined ? [] : [`${key} (${stood.message})`],
  );
  if (unready.length === 0) return ran.slice(0, NAMED);
  return [
    `${counted(unready.length, 'object')} not ready in the source either, so not waited for: ${firstFew(unready, NAMED)}.`,
    ...ran.slice(0, NAMED),
  ];
}
