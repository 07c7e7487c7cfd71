/**
 * The recovery point as an execution restores it. Plans, dry runs and steps all use this view, so they see the same
 * objects. A warm standby and pre-filled volumes start no Pods, and use the narrower `wantedPoint`.
 *
 *   stored ─► running templates, VM identity ─► access rules ─► exclusions ─► transforms ─► a DR test's isolation
 */
import type { TransformSpec } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import type { RestoreExclusions } from '../../domain/executions/exclusions.ts';
import type { OpenPoint, TransformedPoint } from '../engine.ts';
import { type DrTestPointOptions, drTestPoint } from './dr-test-point.ts';
import { withRunningTemplates } from './running-templates.ts';
import { chosenPoint, wantedPoint } from './wanted-point.ts';

/** @throws InvalidTransformsError */
export function pointToRestore(
  stored: OpenPoint,
  leavingOut: RestoreExclusions,
  transforms: readonly TransformSpec[],
  drTest?: DrTestPointOptions,
): TransformedPoint {
  const point = withRunningTemplates(stored);
  const view =
    drTest === undefined
      ? wantedPoint(point, leavingOut, transforms)
      : drTestPoint(chosenPoint(point, leavingOut, transforms), drTest, transforms);
  return { ...view, read: stored.read };
}
