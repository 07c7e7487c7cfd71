/** Detects a mass deletion by comparing a new recovery point with earlier ones, and keeps the point from before it. */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { pvcsReplacedSince } from '../../../domain/execution/pvc-restore.ts';
import {
  comparedWith,
  detectDestroyedVolumes,
  detectMassDeletion,
  detectRebuiltSource,
  MASS_DELETION_MARKER,
  type MassDeletion,
  outlineOf,
  type PointOutline,
  volumesComparedWith,
  withoutPvcs,
} from '../../../domain/protection/mass-deletion.ts';
import type { PointManifest } from '../../../domain/protection/point.ts';
import type { Instant } from '../../../domain/time.ts';
import type { Engine } from '../../../replication/engine.ts';
import { StoreError } from '../../../store/store.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

/** Outlines of the points that the next one is likely to be compared with, by `namespace/name` of the scenario. */
export type Outlines = Map<string, readonly PointOutline[]>;

interface Comparison {
  readonly inputs: ScenarioInputs;
  readonly spec: DRScenarioSpec;
  readonly engine: Pick<Engine, 'manifest' | 'hold'>;
  readonly outlines: Outlines;
  /** The UID of the cluster that the new point was captured from. */
  readonly sourceCluster?: string | undefined;
  readonly now: Instant;
}

/** Must run before the prune that follows a capture, which might remove the last point with the deleted objects. */
export async function holdOnMassDeletion(
  manifest: PointManifest,
  { inputs, spec, engine, outlines, sourceCluster, now }: Comparison,
  signal: AbortSignal,
): Promise<MassDeletion | undefined> {
  const { namespace, name } = identityOf(inputs);
  const key = `${namespace}/${name}`;
  const known = outlines.get(key) ?? [];
  const outline = outlineOf(manifest);
  const {
    accepted = 0,
    point: flaggedPoint,
    message = '',
    needsConfirmation,
  } = inputs.parsed.status.vanished ?? {};
  if (flaggedPoint !== undefined && needsConfirmation)
    return { point: flaggedPoint, message, needsConfirmation };
  const earlier = inputs.points.offered.filter((point) => point.name !== manifest.name);
  const compared = new Map<string, PointOutline>();
  const outlinesOf = async (names: readonly string[]): Promise<readonly PointOutline[]> => {
    for (const wanted of names.filter((one) => !compared.has(one))) {
      const found =
        known.find((candidate) => candidate.name === wanted) ?? (await readOutline(wanted, engine, signal));
      if (found !== undefined) compared.set(wanted, found);
    }
    return names
      .flatMap((one) => compared.get(one) ?? [])
      .map((found) => {
        const capturedAt = earlier.find((point) => point.name === found.name)?.capturedAt;
        return withoutPvcs(
          found,
          capturedAt === undefined ? [] : pvcsReplacedSince(capturedAt, inputs.executions),
        );
      });
  };
  let vanished = detectRebuiltSource(earlier, accepted, sourceCluster);
  try {
    for (const before of await outlinesOf(comparedWith(earlier, accepted, flaggedPoint, now)))
      vanished ??= detectMassDeletion(before, outline, spec.resources);
    if (outline.contents.size > 0)
      for (const before of await outlinesOf(volumesComparedWith(earlier, accepted, now)))
        vanished ??= detectDestroyedVolumes(before, outline, spec.replication.volumes.mover?.volatile);
    if (vanished !== undefined) await engine.hold(vanished.point, MASS_DELETION_MARKER, signal);
  } catch (error) {
    // The new point is still valid. Retention keeps the largest point of each day, and the next capture compares again.
    if (!(error instanceof StoreError)) throw error;
    // An incomplete comparison does not show that deleted objects are back.
    if (flaggedPoint !== undefined) vanished ??= { point: flaggedPoint, message };
  }
  outlines.set(key, [outline, ...compared.values()]);
  return vanished;
}

async function readOutline(
  name: string,
  engine: Pick<Engine, 'manifest'>,
  signal: AbortSignal,
): Promise<PointOutline | undefined> {
  const manifest = await engine.manifest(name, signal);
  return manifest && outlineOf(manifest);
}
