/** Compares a new recovery point with its lineage, and finds what the source has lost. Every capture is judged here. Pure. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { fromRfc3339, type Instant, instant } from '../../base/time.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import { isVerified } from '../../data/points/point-data.ts';
import { type Ancestor, type Arrival, lastDayOf } from '../../data/points/point-lineage.ts';
import { largestRecentPoint } from '../../data/points/retention.ts';
import {
  type Baseline,
  baselinesFor,
  type Judgement,
  type Loss,
  openLosses,
  rankOf,
} from '../../data/points/source-losses.ts';
import { findDestruction } from '../../data/points/volume-destruction.ts';
import { pvcNameFromKey } from '../../data/volumes/unprotected.ts';
import { mapperOfTransforms, renameNamespaceInKey } from '../../objects/namespace-mapping.ts';
import {
  afterMove,
  detectMassDeletion,
  detectRebuiltSource,
  type PointOutline,
  withoutPvcs,
} from './mass-deletion.ts';

export interface JudgedFacts {
  readonly outline: PointOutline;
  readonly sequence: number;
  /** The UID of the cluster that it was captured from. */
  readonly sourceCluster: string | undefined;
  readonly spec: DRScenarioSpec;
  readonly state: DRScenarioStatus['vanished'];
  readonly points: readonly PointStatus[];
  /** Without the points that cannot be read. */
  readonly lineage: readonly Ancestor[];
  readonly arrival: Arrival | undefined;
  /** The points with the deletion marker, which outlives a lost status. */
  readonly marked: ReadonlySet<string>;
  /** The PVCs that a user has replaced since the previous point, each with the point that it was filled from, if any. */
  readonly replaced: ReadonlyMap<string, string | undefined>;
  readonly now: Instant;
}

type Outlines = ReadonlyMap<string, PointOutline>;

/** A loss can span many captures, so the previous point is not enough. */
export function comparedWith(facts: JudgedFacts): Record<'objects' | 'files', readonly Ancestor[]> {
  const { lineage, marked, state, outline, now } = facts;
  const open = new Set(openLosses(state).map(({ point }) => point));
  const isKept = ({ name }: Ancestor): boolean => open.has(name) || marked.has(name);
  const counts = comparability(facts);
  const dated = lineage
    .filter((point) => counts(point, undefined))
    .map((point) => ({ ...point, verified: true, capturedAt: fromRfc3339(point.capturedAt) ?? instant(0) }));
  const largest = largestRecentPoint(dated, now)?.name;
  const recent = lastDayOf(lineage).length;
  return {
    objects: lineage.filter((point, index) => index === 0 || point.name === largest || isKept(point)),
    files:
      outline.contents.size === 0 ? [] : lineage.filter((point, index) => index < recent || isKept(point)),
  };
}

/** @param outlines of the points that {@link comparedWith} and `facts.replaced` name */
export function judgePoint(facts: JudgedFacts, outlines: Outlines): Judgement {
  const { objects, files } = comparedWith(facts);
  const open = carriedOver(facts);
  const compared = new Set(objects.map(({ name }) => name));
  // Without its point, nothing shows that a loss is over.
  const lasting = open.filter(({ point, needsConfirmation }) => needsConfirmation || !compared.has(point));
  const openPoints = new Map(open.map(({ claim, point }) => [claim, point]));
  const isOpen = ({ claim, point }: Loss): boolean => openPoints.get(claim) === point;
  const earlier = withOutlines(objects, facts, outlines);
  const detected = [
    // Restoring half of what was deleted must not release the copies of the rest.
    ...(open.length === 0 ? [] : deletions(facts, earlier, 0).filter(isOpen)),
    ...deletions(facts, earlier),
    ...destructions(facts, withOutlines(files, facts, outlines), outlines),
  ];
  const bySubject = new Map<string | undefined, Loss>();
  for (const loss of [...lasting, ...detected.filter(isOpen), ...detected])
    bySubject.getOrInsert(loss.claim, loss);
  const losses = [...bySubject.values()];
  return {
    sequence: facts.sequence,
    remaining: losses.filter(isOpen),
    found: losses.filter((loss) => !isOpen(loss)),
    baselines: baselinesOf(facts),
  };
}

const isFirstAfterMove = ({ arrival, points }: JudgedFacts): boolean =>
  arrival?.departure !== undefined && !points.some(isVerified);

/** Maps a key of the region that the application has left to the active one. */
function renamer({ arrival }: JudgedFacts): (key: string) => string {
  const rename = mapperOfTransforms(arrival?.departure?.transforms ?? []);
  return (key) => renameNamespaceInKey(key, rename);
}

function inActiveRegion<T extends Loss | Baseline>(entries: readonly T[], facts: JudgedFacts): readonly T[] {
  if (!isFirstAfterMove(facts)) return entries;
  const rename = renamer(facts);
  return entries.map((one) => (one.claim === undefined ? one : { ...one, claim: rename(one.claim) }));
}

/** A move ends only the losses whose point it has restored. */
function carriedOver(facts: JudgedFacts): readonly Loss[] {
  const open = inActiveRegion(openLosses(facts.state), facts);
  if (!isFirstAfterMove(facts)) return open;
  return open
    .filter(({ point }) => point !== facts.arrival?.departure?.recoveryPoint)
    .map((loss) => ({ ...loss, needsConfirmation: true }));
}

function baselinesOf(facts: JudgedFacts): readonly Baseline[] {
  const { sequence, state, replaced } = facts;
  return [
    ...inActiveRegion(baselinesFor(sequence, state).baselines, facts),
    ...[...replaced.keys()].map((claim) => ({ claim, sequence })),
  ].toSorted((a, b) => a.sequence - b.sequence);
}

/** Returns a test for whether a PVC, or without one the objects, are compared with a point. */
function comparability(facts: JudgedFacts): (point: Ancestor, claim: string | undefined) => boolean {
  const { accepted = 0 } = baselinesFor(facts.sequence, facts.state);
  const oldest = new Map(baselinesOf(facts).map(({ claim, sequence }) => [claim, sequence]));
  return (point, claim) =>
    (claim === undefined || !facts.replaced.has(claim)) &&
    (point.name === facts.lineage[0]?.name || rankOf(point) >= Math.max(accepted, oldest.get(claim) ?? 0));
}

interface Earlier extends Ancestor {
  readonly outline: PointOutline;
}

const withOutlines = (points: readonly Ancestor[], facts: JudgedFacts, outlines: Outlines): Earlier[] =>
  points.flatMap((point) => {
    const outline = outlines.get(point.name);
    if (outline === undefined) return [];
    const { leaveOut } = facts.arrival?.departure ?? {};
    return { ...point, outline: point.isBeforeMove ? afterMove(outline, renamer(facts), leaveOut) : outline };
  });

/** The objects are kept from before the deletion began, and each PVC from the last point that had it. */
function deletions(facts: JudgedFacts, earlier: readonly Earlier[], share?: number): readonly Loss[] {
  const counts = comparability(facts);
  const found = earlier.flatMap((point) => {
    const exempt = [...point.outline.volumes.keys()].filter((claim) => !counts(point, claim));
    const before = withoutPvcs(point.outline, exempt);
    const losses = detectMassDeletion(before, facts.outline, facts.spec.resources, share);
    return losses.filter(({ claim }) => counts(point, claim));
  });
  const comparable = facts.points.filter((point) => counts(point, undefined));
  return [
    ...detectRebuiltSource(comparable, facts.sourceCluster),
    ...found.filter(({ claim }) => claim === undefined).toReversed(),
    ...found.filter(({ claim }) => claim !== undefined),
  ];
}

function destructions(facts: JudgedFacts, earlier: readonly Earlier[], outlines: Outlines): readonly Loss[] {
  const counts = comparability(facts);
  const { volatile = [] } = facts.spec.replication.volumes.mover ?? {};
  return [...facts.outline.contents].flatMap(([claim, content]) => {
    if (volatile.some((pattern) => matchesWildcard(pattern, pvcNameFromKey(claim)))) return [];
    const restored = outlines.get(facts.replaced.get(claim) ?? '');
    const sources = restored
      ? [restored]
      : earlier.filter((point) => counts(point, claim)).map(({ outline }) => outline);
    const copies = sources.flatMap(({ name: point, contents }) => {
      const copy = contents.get(claim);
      return copy === undefined ? [] : { ...copy, point };
    });
    const destruction = findDestruction(copies, content);
    return destruction === undefined ? [] : { claim, ...destruction, needsConfirmation: true as const };
  });
}
