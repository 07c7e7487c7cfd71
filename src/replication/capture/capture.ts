/**
 * This file makes a recovery point: it reads the source, decides what belongs to it and in
 * which order it goes back, and publishes it; or finds that the last point still says all
 * there is to say. Nothing is written before the order is known: what cannot be replayed is no
 * recovery point.
 */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { excludedSince } from '../../domain/protection/excluded-since.ts';
import type { PointManifest } from '../../domain/protection/point.ts';
import type { Look } from '../../domain/readiness-baseline/standing.ts';
import { instant } from '../../domain/time.ts';
import { spreadWarnings } from '../../domain/volumes/spread.ts';
import type { Log } from '../../kube/log.ts';
import type { Store } from '../../store/store.ts';
import type { CaptureResult, Regions } from '../engine.ts';
import { pointName } from '../points/layout.ts';
import { newestPoint } from '../points/points.ts';
import { type Draft, freeName, publish } from '../points/publish.ts';
import { type Known, sequenceOfNext } from '../points/survey.ts';
import { tryWriting } from '../points/trial.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { refuseToForget } from '../source/failed-apis.ts';
import { areUnchanged } from '../source/mirror-reader.ts';
import { areStillDenied } from '../source/source.ts';
import { type View, type ViewDeps, viewOf, viewText } from '../source/view.ts';
import { NO_DATA } from '../volumes/choose/choose.ts';
import type { VolumeDeps } from '../volumes/snapshot/plan-cut.ts';
import {
  type CachedCapture,
  type CaptureCache,
  hasCopiedData,
  isSameContent,
  questionText,
  scenarioKey,
} from './capture-cache.ts';
import { type Collection, collectFrom, evidenceOf } from './collect.ts';
import { draftOf, orderOf } from './draft.ts';
import { orderIn } from './order-of.ts';
import { readerWarnings } from './reader-warnings.ts';
import { areDue, type Standings, standingsIn, standingsNow } from './standings.ts';
import { isStored, recall } from './stored.ts';
import { captureWithData, claimsIn, type SeenWithData } from './with-data.ts';

export interface CaptureDeps extends ViewDeps {
  readonly store: Store;
  readonly log: Log;
  /** This process is writing the points of these names: they are never collected as half-written. */
  readonly busy: Set<string>;
  readonly cache: CaptureCache;
  /** This process has read these manifests of the store. */
  readonly manifests: Known;
  readonly trials: VolumeDeps['trials'];
  readonly mover?: VolumeDeps['mover'];
  /** The uid of the objective cluster, when known, is recorded in every point. */
  readonly objective?: string | undefined;
}

/** One capture is about these things. */
interface Capture {
  readonly deps: CaptureDeps;
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  readonly regions: Regions;
  readonly view: View;
  readonly question: string;
  /** This is the last point of this scenario, as far as this process knows. */
  readonly last: CachedCapture | undefined;
  /** The point is published with these warnings, whatever is seen for it. */
  readonly warnings: readonly string[];
}

/** See Engine.capture. @throws KubeError, StoreError, InvalidRulesError */
export async function capture(
  deps: CaptureDeps,
  scenario: ScenarioIdentity,
  spec: DRScenarioSpec,
  regions: Regions,
  signal: AbortSignal,
): Promise<CaptureResult> {
  const { source } = regions;
  const known = deps.cache.get(scenarioKey(scenario));
  if (known === undefined) await tryWriting(deps.store, scenario, signal);
  const view = await viewOf(deps, { ...scenario, spec, source }, signal);
  const { kinds } = view.reader;
  if (kinds.failed.length > 0) {
    const { store, log, manifests } = deps;
    const newest = known?.point ?? (await newestPoint(store, scenario, manifests, log, signal));
    const captured = newest?.manifest.objects.map(({ key }) => key) ?? [];
    refuseToForget(kinds, captured, spec.resources, source.name);
  }
  const question = questionText(spec, viewText(view));
  const { last, warnings } = await recall(deps, scenario, signal);
  const current: Capture = { deps, scenario, spec, regions, view, question, last, warnings };
  if (last !== undefined && (await isCurrent(current, last, signal))) return unchanged(current, last);
  return captureAnew(current, signal);
}

/** Decides whether the last point may stand for the present if nothing has changed. */
function mayStand({ deps, question }: Capture, last: CachedCapture): boolean {
  return (
    deps.mirrors !== undefined &&
    last.provenAt !== undefined &&
    last.question === question &&
    !hasCopiedData(last.point.manifest)
  );
}

/** Tells whether the source has, object by object and version by version, what it had at the last look. */
async function isCurrent(current: Capture, last: CachedCapture, signal: AbortSignal): Promise<boolean> {
  if (!mayStand(current, last)) return false;
  // What kept data from being copied is not in the namespaces that are looked at: classes, drivers, storage.
  const { trials } = current.deps;
  if (last.point.manifest.volumesWithoutData.length > 0 && trials.isDue(scenarioKey(current.scenario)))
    return false;
  if (areDue(last.standings, lookOf(current))) return false;
  if (!(await isStored(current.deps.store, last.point, signal))) return false;
  const { reader } = current.view;
  return (
    (await areStillDenied(reader, last.withheld, signal)) && (await areUnchanged(last.reads, reader, signal))
  );
}

const lookOf = ({ deps, regions }: Capture): Look => ({
  isHealthy: regions.isSourceHealthy ?? false,
  at: deps.clock.now(),
});

/** This is the point before the new one; after a restart it is read from the store. */
async function pointBefore(
  { deps: { store, manifests, log }, scenario, last }: Capture,
  signal: AbortSignal,
): Promise<PointManifest | undefined> {
  return (last?.point ?? (await newestPoint(store, scenario, manifests, log, signal)))?.manifest;
}

function unchanged({ deps, scenario, view, question }: Capture, last: CachedCapture): CaptureResult {
  const { point } = last;
  view.done();
  remember(deps.cache, scenario, { ...last, question, reads: view.reads() ?? [] });
  return { kind: 'unchanged', point, asOf: view.asOf() };
}

async function captureAnew(current: Capture, signal: AbortSignal): Promise<CaptureResult> {
  const { deps, scenario, spec, view } = current;
  const collection = await collectFrom(spec, view.reader, signal);
  view.done();
  const order = orderIn(collection, spec);
  if (order.kind !== 'graph') return order;
  const claims = claimsIn(collection);
  const nothing = { again: undefined, data: NO_DATA, dataAt: undefined, warnings: [] };
  const hasHooks = spec.replication.hooks.some(({ when }) => when !== 'AfterRestore');
  if (claims.length === 0 && !hasHooks) return conclude(current, collection, nothing, undefined, signal);
  const { clock, log, store, objective, trials, mover } = deps;
  const maker = { owner: { ...scenario, objective }, store: store.location };
  const volumes = { clock, log, trials, maker, mover };
  const concludeSeen = (seen: SeenWithData, name: string) =>
    conclude(current, collection, seen, name, signal);
  return captureWithData(
    { ...deps, ...current, view: deps, volumes, conclude: concludeSeen },
    claims,
    signal,
  );
}

/** @param name undefined: any that is free */
async function conclude(
  began: Capture,
  first: Collection,
  { again, data, dataAt, warnings: ofHooks }: SeenWithData,
  name: string | undefined,
  signal: AbortSignal,
): Promise<CaptureResult> {
  const current = again === undefined ? began : { ...began, view: again.view };
  const { deps, scenario, spec, view, last } = current;
  const collection = again?.collection ?? first;
  const order = orderIn(collection, spec);
  if (order.kind !== 'graph') return order;
  const evidence = evidenceOf(collection);
  const before = await pointBefore(current, signal);
  const known = last?.standings ?? standingsIn(before, spec.source.region);
  const standings = standingsNow(collection, known, lookOf(current));
  const excluded = excludedSince(before, collection.leftOut);
  const warnings = [
    ...current.warnings,
    ...excluded.warnings,
    ...order.warnings,
    ...readerWarnings(collection, evidence, view, spec.source.region),
    ...spreadWarnings(data.volumes, orderOf(order.graph)),
    ...ofHooks,
  ];
  const capturedAt = instant(Math.min(view.asOf(), dataAt ?? view.asOf()));
  const seen = { collection, evidence, standings, graph: order.graph, warnings, capturedAt, data, excluded };
  const draft = draftOf({ ...seen, scenario, spec, name: name ?? '', clock: deps.clock });
  // What changed is not copied: the state of objects, or what is left out.
  if (last !== undefined && mayStand(current, last) && isSameContent(draft, last.point.manifest)) {
    if (await isStored(deps.store, last.point, signal)) return unchanged(current, { ...last, standings });
  }
  return published(current, draft, collection, standings, signal);
}

async function published(
  { deps, scenario, spec, view, question, last }: Capture,
  unnamed: Draft,
  { included, chosen, withheld }: Collection,
  standings: Standings,
  signal: AbortSignal,
): Promise<CaptureResult> {
  const { busy, log, cache, store, manifests, objective } = deps;
  const sequence = await sequenceOfNext(store, scenario, manifests, log, signal);
  const desiredName = pointName(scenario, unnamed.capturedAt);
  const name = unnamed.name === '' ? await freeName(store, desiredName, busy, signal) : unnamed.name;
  const draft = { ...unnamed, name, sequence, ...(objective === undefined ? {} : { objective }) };
  const like = last?.provenAt === undefined ? undefined : last.point.manifest;
  busy.add(name);
  try {
    const { namespaces } = spec.resources;
    const objects = [...included.values()];
    const point = await publish({ draft, objects, namespaces, like }, store, log, signal);
    const reads = view.reads() ?? [];
    const seen = { included, chosen };
    remember(cache, scenario, { point, question, reads, withheld, standings, seen, provenAt: undefined });
    return { kind: 'captured', point };
  } finally {
    busy.delete(name);
  }
}

function remember(cache: CaptureCache, scenario: ScenarioIdentity, what: CachedCapture): void {
  cache.set(scenarioKey(scenario), what);
}
