/**
 * Something that an application has in its source region and will not have after
 * a recovery, unless somebody sees to it in time. One notion for all such things,
 * so that each is told alike: in a point, in `Feasible`, and in a report.
 */
import type { PointManifest } from '../../protection/point.ts';

export type Lack = NonNullable<PointManifest['lacks']>[number];

export const describeLack = ({ object, message, remedy }: Lack): string =>
  `${object}: ${message} (${remedy})`;
