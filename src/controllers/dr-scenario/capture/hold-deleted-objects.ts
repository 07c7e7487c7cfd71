/** Reads the earlier points that a new one is judged against, and holds those from before a loss in the store. */

import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import type { Instant } from '../../../domain/base/time.ts';
import { asHistory, isOfSource, pointStoreUpdater } from '../../../domain/data/points/point-data.ts';
import { type Ancestor, lineageOf } from '../../../domain/data/points/point-lineage.ts';
import { nextSequence } from '../../../domain/data/points/point-order.ts';
import {
  hasDeletionMarker,
  type Judgement,
  MASS_DELETION_MARKER,
  pointsOf,
} from '../../../domain/data/points/source-losses.ts';
import {
  comparedWith,
  type JudgedFacts,
  judgePoint,
} from '../../../domain/executions/protection/judge-point.ts';
import { outlineOf, type PointOutline } from '../../../domain/executions/protection/mass-deletion.ts';
import { pvcsReplacedSince } from '../../../domain/executions/pvc-restore.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { RegionalCopies } from '../../../replication/engine.ts';
import type { Points } from '../../../replication/services.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { StoreError } from '../../../system/store/store.ts';
import type { ExecutionView } from '../../executions.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

/** Outlines of the points that the next one is likely to be compared with, by `namespace/name` of the scenario. */
export type Outlines = Map<string, readonly PointOutline[]>;

interface Source {
  readonly spec: DRScenarioSpec;
  readonly points: Pick<Points, 'manifest' | 'hold'>;
  /** Reads a previous store. Default: its points are not compared. */
  readonly pointsIn?: (store: StoreSpec) => Pick<Points, 'manifest'>;
  /** They stand in for the points that the store has lost. */
  readonly copies?: Pick<RegionalCopies, 'open'> | undefined;
  /** The UID of the cluster that the new point was captured from. */
  readonly sourceCluster?: string | undefined;
  readonly now: Instant;
}

interface History {
  readonly status: DRScenarioStatus;
  readonly points: readonly (PointStatus & { readonly held?: string | undefined })[];
  readonly executions: readonly ExecutionView[];
  readonly cached?: readonly PointOutline[] | undefined;
}

interface Comparison extends Source {
  readonly inputs: ScenarioInputs;
  readonly outlines: Outlines;
  /** The points in the store, if the scenario lists none yet. */
  readonly unlisted?: History['points'] | undefined;
}

/**
 * Must run before the prune that follows a capture, which might remove the last good point.
 * @throws KubeError, StoreError, because a point that could not be judged must not replace any copy
 */
export async function holdOnMassDeletion(
  manifest: PointManifest,
  { inputs, outlines, unlisted, ...source }: Comparison,
  signal: AbortSignal,
): Promise<Judgement> {
  const key = keyText(identityOf(inputs));
  const { status } = inputs.parsed;
  const placed = pointStoreUpdater(status.acceptedSpec, source.spec);
  const points =
    unlisted ??
    inputs.points.offered.map((point) => ({
      ...placed(point),
      held: inputs.points.objects?.get(point.name)?.keep,
    }));
  const history = { status, points, executions: inputs.executions, cached: outlines.get(key) };
  const { judgement, read } = await judgeCapture(manifest, history, source, signal);
  outlines.set(key, read);
  for (const point of pointsOf(judgement.found))
    if (points.find((listed) => listed.name === point)?.store === undefined)
      await source.points.hold(point, MASS_DELETION_MARKER, signal);
  return judgement;
}

/** Changes nothing. @returns also the outlines that the next call may need. @throws KubeError, StoreError */
export async function judgeCapture(
  manifest: PointManifest,
  history: History,
  source: Source,
  signal: AbortSignal,
): Promise<{ readonly judgement: Judgement; readonly read: readonly PointOutline[] }> {
  let facts = factsOf(manifest, history, source);
  const known = new Map(history.cached?.map((outline) => [outline.name, outline]));
  for (;;) {
    const { objects, files } = comparedWith(facts);
    const filledFrom = new Set(facts.replaced.values());
    const outlines = new Map<string, PointOutline>();
    const unreadable = new Set<string>();
    for (const point of [...objects, ...files, ...facts.points.filter(({ name }) => filledFrom.has(name))]) {
      const { name } = point;
      const needsObjects = objects.some((other) => other.name === name);
      const cached = needsObjects && known.get(name)?.isFilesOnly ? undefined : known.get(name);
      const outline = cached ?? (await readOutline(point, source, signal));
      if (outline === undefined) unreadable.add(name);
      else {
        const needed = needsObjects ? outline : withoutObjects(outline);
        known.set(name, needed);
        outlines.set(name, needed);
      }
    }
    // Older points take the place of those that cannot be read.
    const lineage = facts.lineage.filter(({ name }) => !unreadable.has(name));
    if (lineage.length === facts.lineage.length)
      return { judgement: judgePoint(facts, outlines), read: [facts.outline, ...outlines.values()] };
    facts = { ...facts, lineage };
  }
}

/** A day has dozens of points, each with thousands of keys. */
const withoutObjects = (outline: PointOutline): PointOutline => ({
  ...outline,
  isFilesOnly: true,
  objects: new Set(),
  others: new Set(),
  volumes: new Map(),
});

function factsOf(
  manifest: PointManifest,
  history: History,
  { spec, sourceCluster, now }: Source,
): JudgedFacts {
  const { placement, vanished } = history.status;
  // A recreated scenario can capture before it has listed the other region's points as history.
  const points = history.points
    .filter(({ name }) => name !== manifest.name)
    .map((point) => (isOfSource(point, spec.source.region) ? point : asHistory(point)));
  const arrival = placement?.active.region === spec.source.region ? placement : undefined;
  const lineage = lineageOf(points, spec.source.region, arrival);
  const [previous] = lineage;
  // A PVC that could not be copied still has its earlier data, whose time is `confirmedAt`.
  const { capturedAt = '', confirmedAt = capturedAt } = previous ?? {};
  const oldestData = confirmedAt < capturedAt ? confirmedAt : capturedAt;
  const since = arrival !== undefined && previous?.isBeforeMove ? arrival.startedAt : oldestData;
  const carried = new Set(
    manifest.volumes?.filter(({ carriedFrom }) => carriedFrom).map(({ claim }) => claim),
  );
  const replaced = history.executions
    .toSorted((a, b) => (a.status.startedAt ?? '').localeCompare(b.status.startedAt ?? ''))
    .flatMap((execution) => {
      const from = originOf(execution, history.executions, lineage);
      return pvcsReplacedSince(since, [execution]).map(
        (claim) => [claim, carried.has(claim) ? undefined : from] as const,
      );
    });
  return {
    outline: outlineOf(manifest),
    sequence: manifest.sequence ?? nextSequence(points),
    sourceCluster,
    spec,
    state: vanished,
    points,
    lineage,
    arrival,
    marked: new Set(
      points.filter(({ held }) => hasDeletionMarker(held, MASS_DELETION_MARKER)).map(({ name }) => name),
    ),
    replaced: new Map(replaced),
    now,
  };
}

/** The point that a restore's data should resemble. An undo returns a volume that may have lost files after its last point. */
function originOf(
  { spec, status }: ExecutionView,
  executions: readonly ExecutionView[],
  lineage: readonly Ancestor[],
): string | undefined {
  if (spec.undo === undefined) return status.plan?.recoveryPoint;
  const { startedAt = '' } = executions.find(({ name }) => name === spec.undo)?.status ?? {};
  // Without the undone execution or a point from before it, the copies that are about to be replaced stand in.
  return (lineage.find(({ capturedAt }) => capturedAt < startedAt) ?? lineage[0])?.name;
}

async function readOutline(
  { name, store }: Pick<PointStatus, 'name' | 'store'>,
  { points, pointsIn, copies }: Source,
  signal: AbortSignal,
): Promise<PointOutline | undefined> {
  try {
    const reader = store === undefined ? points : pointsIn?.(store);
    const manifest = (await reader?.manifest(name, signal)) ?? (await copies?.open(name, signal))?.manifest;
    return manifest && outlineOf(manifest);
  } catch (error) {
    // A region without the mover has no copies, and does not let Antipode look for them.
    if (error instanceof KubeError && error.code === 'Forbidden') return undefined;
    // A previous store or a retired recovery key may never return, and must not end the protection.
    if (error instanceof StoreError && (store !== undefined || error.code === 'StoreMisconfigured'))
      return undefined;
    throw error;
  }
}
