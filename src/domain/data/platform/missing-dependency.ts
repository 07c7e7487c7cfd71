/**
 * A missing dependency is something that an application has in the source region but will not have after a recovery,
 * unless an administrator provides it. Recovery points, the `Feasible` condition and reports all use this one type.
 */
import type { PointManifest } from '../../objects/point-format/point.ts';

export type MissingDependency = NonNullable<PointManifest['lacks']>[number];
