/** Builds the report warnings about objects that were not ready, or not fully rolled out, in the source. */
import { counted } from '../../base/counted.ts';
import { firstFew } from '../../base/first-few.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';

const MAX_LISTED = 20;

/** @returns no warnings if all objects were ready or have no baseline */
export function baselineWarnings({ objects }: Pick<PointManifest, 'objects'>): readonly string[] {
  const restarted = objects.flatMap(({ key, restart }) => (restart === undefined ? [] : key));
  const ran = [
    ...(restarted.length === 0
      ? []
      : [
          `Started again, although scaled to zero or suspended just before the failover: ${firstFew(restarted, MAX_LISTED)}.`,
        ]),
    ...objects.flatMap(({ key, ran: by }) => (by === undefined ? [] : [`${key} ${by.note}.`])),
  ];
  const unready = objects.flatMap(({ key, stood }) =>
    stood === undefined ? [] : [`${key} (${stood.message})`],
  );
  if (unready.length === 0) return ran.slice(0, MAX_LISTED);
  return [
    `${counted(unready.length, 'object')} not ready in the source either, so not waited for: ${firstFew(unready, MAX_LISTED)}. Check whether the application needs them.`,
    ...ran.slice(0, MAX_LISTED),
  ];
}
