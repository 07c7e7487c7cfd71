/** Looks up a unit in the manifest of a recovery point. Pure. */
import type { PointManifest } from './point.ts';

/** @returns the keys of the unit's objects, or undefined if the point has no such unit */
export const objectsOfUnit = (
  { units }: Pick<PointManifest, 'units'>,
  unit: string,
): readonly string[] | undefined => units.find(({ id }) => id === unit)?.objects;
