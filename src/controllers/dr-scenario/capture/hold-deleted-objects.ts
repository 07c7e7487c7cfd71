/** Detects a mass deletion by comparing a new recovery point with earlier ones, and keeps the point from before it. */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  comparedWith,
  detectMassDeletion,
  detectRebuiltSource,
  MASS_DELETION_MARKER,
  type MassDeletion,
  outlineOf,
  type PointOutline,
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
  const { accepted = 0, point: flaggedPoint, message = '' } = inputs.parsed.status.vanished ?? {};
  const earlier = inputs.points.offered.filter((point) => point.name !== manifest.name);
  const compared: PointOutline[] = [];
  let vanished = detectRebuiltSource(earlier, accepted, sourceCluster);
  try {
    for (const pointName of comparedWith(earlier, accepted, flaggedPoint, now)) {
      const before =
        known.find((candidate) => candidate.name === pointName) ??
        (await readOutline(pointName, engine, signal));
      if (before === undefined) continue;
      compared.push(before);
      vanished ??= detectMassDeletion(before, outline, spec.resources);
    }
    if (vanished !== undefined) await engine.hold(vanished.point, MASS_DELETION_MARKER, signal);
  } catch (error) {
    // The new point is still valid. Retention keeps the largest point of each day, and the next capture compares again.
    if (!(error instanceof StoreError)) throw error;
    // An incomplete comparison does not show that deleted objects are back.
    if (flaggedPoint !== undefined) vanished ??= { point: flaggedPoint, message };
  }
  outlines.set(key, [outline, ...compared]);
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
