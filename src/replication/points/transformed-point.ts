/**
 * A view of a recovery point with the scenario's transforms applied. The result is an ordinary OpenPoint, so restores,
 * dry runs and comparisons need not know about transforms. The stored point is unchanged, and its digests are verified
 * before any transform runs.
 */

import { type KubeObject, objectKey } from '../../api/object.ts';
import type { TransformSpec } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { valueAt } from '../../domain/base/json-pointer.ts';
import { type CompiledTransforms, compileTransforms } from '../../domain/data/transforms/compile.ts';
import { transformLimits } from '../../domain/data/transforms/limits.ts';
import { renamedKey } from '../../domain/data/transforms/namespaces.ts';
import { transformManifest } from '../../domain/data/transforms/transform-manifest.ts';
import { type Transformed, transformObjects } from '../../domain/data/transforms/transform-object.ts';
import { transformRecord } from '../../domain/data/transforms/transform-pods.ts';
import { isPassive } from '../../domain/graph/ordering/units.ts';
import { objectsOfUnit, type PointManifest } from '../../domain/objects/point-format/point.ts';
import type { Passage } from '../../domain/records/access/grant.ts';
import type { MissingDependency } from '../../domain/records/scenario/feasibility-finding.ts';
import type { OpenPoint, TransformedPoint } from '../engine.ts';
import { markChoices, withChoices } from '../objects/choices.ts';
import { withChosenHost } from '../objects/normalize-platforms.ts';
import { passageOf } from './permitted-point.ts';

/** An accepted spec contains an invalid transform, for example because an earlier version accepted it. */
export class InvalidTransformsError extends Error {
  override readonly name = 'InvalidTransformsError';
  readonly code = 'InvalidTransforms';
}

/** Compiles transforms that were validated when their spec was accepted. @throws InvalidTransformsError */
export function compiledTransforms(transforms: readonly TransformSpec[]): CompiledTransforms {
  const compiled = compileTransforms(transforms, []);
  if (compiled.kind === 'compiled') return compiled.transforms;
  throw new InvalidTransformsError(compiled.problems.join('; '));
}

/** Compiles transforms with the limits of the access rules. @throws InvalidTransformsError */
export function limitedTransforms(
  transforms: readonly TransformSpec[],
  passage: Passage,
): CompiledTransforms {
  const compiled = compiledTransforms(transforms);
  return { ...compiled, limits: transformLimits(passage, compiled.namespaces.to) };
}

/** @throws InvalidTransformsError */
export function transformedPoint(point: OpenPoint, transforms: readonly TransformSpec[]): TransformedPoint {
  const compiled = limitedTransforms(transforms, passageOf(point));
  if (compiled.transforms.length === 0) {
    const { manifest, digest } = point;
    const object = (key: string) => point.object(key);
    return { manifest, captured: manifest, digest, object, failures: new Map(), warnings: [] };
  }
  const { to } = compiled.namespaces;
  const captured = point.manifest.objects.flatMap(({ key }) => point.object(key) ?? []);
  const { outcomes, warnings } = transformForRecovery(captured, compiled);
  const objects = new Map<string, KubeObject>();
  const failures = new Map<string, string>();
  const replaced = new Set<string>();
  for (const [key, outcome] of outcomes) {
    const recoveryKey = renamedKey(key, to);
    if (outcome.kind === 'transformed') objects.set(recoveryKey, outcome.object);
    else if (outcome.kind === 'failed') failures.set(recoveryKey, describeFailure(key, outcome));
    else replaced.add(key);
  }
  const object = (key: string): KubeObject | undefined => (failures.has(key) ? undefined : objects.get(key));
  const entries = point.manifest.objects.map((entry) => {
    const [before, outcome] = entry.pods ? [point.object(entry.key), outcomes.get(entry.key)] : [];
    return entry.pods && before && outcome?.kind === 'transformed'
      ? { ...entry, pods: transformRecord(entry.pods, before, outcome, compiled) }
      : entry;
  });
  const renamed = (key: string): string => renamedKey(key, to);
  const manifest = transformManifest({ ...point.manifest, objects: entries }, renamed, replaced);
  const lacks = [...withheldChanges(outcomes, compiled), ...(manifest.lacks ?? [])];
  return {
    manifest: withTransformedJobs({ ...manifest, ...(lacks.length > 0 && { lacks }) }, compiled),
    captured: point.manifest,
    digest: point.digest,
    object,
    failures,
    warnings,
  };
}

/** Reports, for each transform, the changes that the access rules have prevented. */
function withheldChanges(
  outcomes: ReadonlyMap<string, Transformed>,
  { limits }: CompiledTransforms,
): readonly MissingDependency[] {
  if (limits === undefined) return [];
  const withheld = [...outcomes].flatMap(([key, outcome]) =>
    (outcome.kind === 'transformed' ? (outcome.withheld ?? []) : []).map((change) => ({ ...change, key })),
  );
  return [...Map.groupBy(withheld, ({ transform }) => transform)].map(([transform, changes]) => ({
    object: `transform ${transform}`,
    message: `it does not change ${firstFew(
      changes.map(({ key, field }) => `${field} of ${key}`),
      3,
    )}, because ${limits.denial.cause}`,
    remedy: limits.denial.remedy,
  }));
}

/** A Job on which a transform fails stays in `leftOut` only, so the report lists it as not restored. */
function withTransformedJobs(manifest: PointManifest, compiled: CompiledTransforms): PointManifest {
  if (manifest.finishedJobs === undefined) return manifest;
  const outcomes = [...transformObjects(manifest.finishedJobs, compiled).outcomes.values()];
  return {
    ...manifest,
    finishedJobs: outcomes.flatMap((outcome) => (outcome.kind === 'transformed' ? [outcome.object] : [])),
  };
}

/** Maps a source namespace to its name in the recovery region. @throws InvalidTransformsError */
export function recoveryNamespace(namespace: string, transforms: readonly TransformSpec[]): string {
  return compiledTransforms(transforms).namespaces.to.get(namespace) ?? namespace;
}

export function describeFailure(key: string, failed: Extract<Transformed, { kind: 'failed' }>): string {
  return `${key}: transform ${failed.transform}: ${failed.reason}`;
}

/**
 * Transforms all objects and returns the outcomes by source key. A patch fails if it sets a field that restores never
 * write, because it would otherwise appear to have worked.
 */
export function transformForRecovery(objects: readonly KubeObject[], compiled: CompiledTransforms) {
  const { outcomes, warnings } = transformObjects(objects, compiled);
  const originals = new Map(objects.map((object) => [objectKey(object), object]));
  const checked = [...outcomes].map(([key, outcome]): readonly [string, Transformed] => {
    const original = originals.get(key);
    if (outcome.kind !== 'transformed' || original === undefined) return [key, outcome];
    const isConfirmed = (name: string, value: unknown): boolean =>
      outcome.changes.some(({ set }) => set?.[0] === 'spec' && set[1] === name) ||
      compiled.transforms.some(({ text }) => typeof value === 'string' && text.get(value) === value);
    const object = markChoices(original, withChosenHost(original, outcome.object), isConfirmed);
    return [key, rejectIneffectivePatch({ ...outcome, object })];
  });
  return { outcomes: new Map(checked), warnings };
}

function rejectIneffectivePatch(outcome: Extract<Transformed, { kind: 'transformed' }>): Transformed {
  const patches = outcome.changes.filter(({ set }) => set !== undefined);
  if (patches.length === 0) return outcome;
  const written = withChoices(outcome.object);
  // The token `-` (append) does not resolve to a value, so check the list itself.
  const resolvable = (set: readonly string[] = []) => (set.at(-1) === '-' ? set.slice(0, -1) : set);
  const ineffective = patches.find(
    ({ set }) =>
      valueAt(outcome.object, resolvable(set)) !== undefined &&
      valueAt(written, resolvable(set)) === undefined,
  );
  if (ineffective === undefined) return outcome;
  const reason = `${ineffective.field} is set by the recovery cluster and is never restored: remove the operation`;
  return { kind: 'failed', transform: ineffective.transform, reason };
}

/** Returns the transform failures of a unit's objects, or undefined if the unit can be applied. */
export function unitFailure({ manifest, failures }: TransformedPoint, unit: string): string | undefined {
  if (failures.size === 0) return undefined;
  const keys = objectsOfUnit(manifest, unit) ?? [];
  const messages = keys.flatMap((key) => failures.get(key) ?? []);
  return messages.length === 0 ? undefined : messages.slice(0, 3).join('; ');
}

/**
 * Returns a point for restoring the rest of a unit in which some transforms failed. It is undefined unless all
 * remaining objects are passive, because a workload must not start without the failed objects.
 */
export function restOfUnit(point: TransformedPoint, unit: string): OpenPoint | undefined {
  const rest = withoutFailures(point);
  const keys = objectsOfUnit(rest.manifest, unit) ?? [];
  const objects = keys.flatMap((key) => point.object(key) ?? []);
  return objects.length > 0 && objects.every(isPassive) ? rest : undefined;
}

/** Returns the point without the objects whose transforms failed, so that the rest can still be checked. */
export function withoutFailures(point: TransformedPoint): OpenPoint {
  const { failures, manifest } = point;
  if (failures.size === 0) return point;
  return {
    digest: point.digest,
    object: (key) => point.object(key),
    manifest: {
      ...manifest,
      objects: manifest.objects.filter(({ key }) => !failures.has(key)),
      units: manifest.units.map(({ id, objects }) => ({
        id,
        objects: objects.filter((key) => !failures.has(key)),
      })),
    },
  };
}
