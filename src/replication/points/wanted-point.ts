/**
 * A view of a recovery point with the current exclusions and transforms applied. The stored point is unchanged, so
 * spec changes made after the loss of the source region still apply to existing points.
 */
import type { TransformSpec } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import { renamedKey } from '../../domain/data/transforms/namespaces.ts';
import { reduceManifest } from '../../domain/data/transforms/transform-manifest.ts';
import { excludedKeys, namedIn, type RestoreExclusions } from '../../domain/executions/exclusions.ts';
import type { OpenPoint, TransformedPoint } from '../engine.ts';
import { permittedPoint } from './permitted-point.ts';
import { compiledTransforms, transformedPoint } from './transformed-point.ts';

/** @throws InvalidTransformsError */
export function wantedPoint(
  point: OpenPoint,
  leavingOut: RestoreExclusions,
  transforms: readonly TransformSpec[],
): TransformedPoint {
  const chosen = chosenPoint(point, leavingOut, transforms);
  return { ...transformedPoint(chosen, transforms), captured: point.manifest };
}

/** Applies the access rules and the exclusions, but not the transforms. @throws InvalidTransformsError */
export function chosenPoint(
  stored: OpenPoint,
  leavingOut: RestoreExclusions,
  transforms: readonly TransformSpec[],
): OpenPoint {
  const point = permittedPoint(stored, compiledTransforms(transforms).namespaces.to);
  const removed = excludedKeys(point, leavingOut, renamedBy(transforms));
  if (removed.size === 0) return point;
  const reason = leavingOut.objects === undefined ? 'ExcludedByUser' : 'NotChosen';
  return {
    ...point,
    manifest: reduceManifest(point.manifest, removed, reason),
    object: (key) => (removed.has(key) ? undefined : point.object(key)),
  };
}

/** Resolves object names from either region to keys in the recovery region. @throws InvalidTransformsError */
export function keysNamed(
  texts: readonly string[],
  point: OpenPoint,
  transforms: readonly TransformSpec[],
): readonly string[] {
  const renamed = renamedBy(transforms);
  return namedIn(texts, point, renamed).map(renamed);
}

/** Returns a function that maps a source key to its key in the recovery region. @throws InvalidTransformsError */
export function renamedBy(transforms: readonly TransformSpec[]): (key: string) => string {
  const { to } = compiledTransforms(transforms).namespaces;
  return (key) => renamedKey(key, to);
}
