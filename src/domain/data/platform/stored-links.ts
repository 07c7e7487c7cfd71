/** Finds who serves whom from recovery points alone, for a recovery without the operator or the source. Pure. */
import type { PlatformStatus } from '../../../api/v1alpha1/dr-scenario-region.ts';
import { kindOf } from '../../objects/kinds.ts';
import { PLATFORM_KINDS, platformOf } from './controllers.ts';
import { controllerLinks, linkStatus, needsOf, objectsIn, type Point } from './needs.ts';

/** Keeps little of a point, because all points of a region do not fit into memory. */
export const platformPartOf = (point: Point) => ({
  needs: needsOf(point),
  objects: objectsIn(point).filter((object) => PLATFORM_KINDS.includes(kindOf(object))),
});
export type PlatformPart = ReturnType<typeof platformPartOf>;

export function linksAmong(parts: readonly PlatformPart[]): (part: PlatformPart) => PlatformStatus {
  const platform = platformOf(parts.flatMap(({ objects }) => objects));
  return ({ needs, objects }) => linkStatus(controllerLinks(needs, platform), objects, platform);
}
