/** A view of a recovery point for failback: the failover's transforms are undone and later changes are kept. */
import { at, fieldsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import {
  type FrozenTransform,
  frozenTransforms,
  type TransformSpec,
} from '../../api/v1alpha1/dr-scenario-transforms.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { completed } from '../../domain/data/transforms/withheld.ts';
import { merge } from '../../domain/executions/fencing/revert-transforms.ts';
import type { OpenPoint, TransformedPoint } from '../engine.ts';
import { transformedPoint, withoutFailures } from './transformed-point.ts';

export interface FailbackPoint {
  readonly point: TransformedPoint;
  /** One sentence for each field that a transform and a later change both affected, and each unknown transform. */
  readonly conflicts: readonly string[];
}

const transformsIn = ({ manifest }: OpenPoint): readonly TransformSpec[] =>
  frozenTransforms.safeParse(at(manifest.scenarioRecord, 'spec', 'replication', 'transforms')).data ?? [];

/**
 * @param away a point of the recovery region, already transformed by `back`
 * @param departed the point that was restored, transformed by `there`, when the application left the primary region
 * @throws InvalidTransformsError
 */
export function failbackPoint(
  away: TransformedPoint,
  departed: OpenPoint,
  { there, back }: { readonly there: readonly FrozenTransform[]; readonly back: readonly TransformSpec[] },
): FailbackPoint {
  // The spec may have been edited during the outage, or since.
  const applied = completed(there, [departed, away].flatMap(transformsIn));
  const left = withoutFailures(transformedPoint(departed, applied.transforms));
  const { access, manifest } = departed;
  // The way back is limited by the access rules in the same way as it was for `away`.
  const returning = {
    ...left,
    manifest: { ...left.manifest, sourceRegion: away.manifest.sourceRegion },
    access: access && { ...access, target: manifest.sourceRegion },
  };
  const restored = transformedPoint(returning, back);
  const merged = new Map<string, KubeObject>();
  const conflicts = applied.unknown.map(
    (name) =>
      `transform ${name} was edited, and the version that the move applied was lost with the scenario's status, so it may not be fully reverted. Check the objects that it changed`,
  );
  for (const { key } of away.manifest.objects) {
    const [home, base, now] = [departed.object(key), restored.object(key), away.object(key)];
    if (home === undefined || base === undefined || now === undefined) continue;
    const { fields, conflicts: paths } = merge({ home, base, away: now });
    const metadata = { ...fieldsAt(fields, 'metadata'), name: now.metadata.name };
    merged.set(key, { apiVersion: now.apiVersion, kind: now.kind, ...fields, metadata });
    if (paths.length > 0)
      conflicts.push(
        `${key}: ${firstFew(paths, 5)} reverts to its value in the primary region; a transform set it, and it was changed afterwards`,
      );
  }
  const object = (key: string) => merged.get(key) ?? away.object(key);
  return { point: { ...away, object }, conflicts };
}
