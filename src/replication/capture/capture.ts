/**
 * Creates a recovery point: reads the source, selects the objects, computes their restore order and publishes them.
 * If nothing has changed, it reuses the last point instead. Nothing is written until the order is known, because a
 * point that cannot be restored is useless.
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
  /** Names of the points that this process is writing. They are never garbage-collected as incomplete. */
  readonly busy: Set<string>;
  readonly cache: CaptureCache;
  /** The manifests that this process has already read from the store. */
  readonly manifests: Known;
  readonly trials: VolumeDeps['trials'];
  readonly mover?: VolumeDeps['mover'];
  /** The uid of the objective cluster, when known, is recorded in every point. */
  readonly objective?: string | undefined;
}

/** The inputs of one capture. */
interface Capture {
  readonly deps: CaptureDeps;
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  readonly regions: Regions;
  readonly view: View;
  readonly question: string;
  /** The scenario's last point, if this process has one cached. */
  readonly last: CachedCapture | undefined;
  /** Warnings to publish with the point, in addition to those found while capturing. */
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
  const cached = deps.cache.get(scenarioKey(scenario));
  if (cached === undefined) await tryWriting(deps.store, scenario, signal);
  const view = await viewOf(deps, { ...scenario, spec, source }, signal);
  const { kinds } = view.reader;
  if (kinds.failed.length > 0) {
    const { store, log, manifests } = deps;
    const newest = cached?.point ?? (await newestPoint(store, scenario, manifests, log, signal));
    const captured = newest?.manifest.objects.map(({ key }) => key) ?? [];
    refuseToForget(kinds, captured, spec.resources, source.name);
  }
  const inputsKey = questionText(spec, viewText(view));
  const { last, warnings } = await recall(deps, scenario, signal);
  const current: Capture = { deps, scenario, spec, regions, view, question: inputsKey, last, warnings };
  if (last !== undefined && (await isCurrent(current, last, signal))) return unchanged(current, last);
  return captureNewPoint(current, signal);
}

/** Whether the last point can be reused if the source has not changed. */
function isReusable({ deps, question: inputsKey }: Capture, last: CachedCapture): boolean {
  return (
    deps.mirrors !== undefined &&
    last.provenAt !== undefined &&
    last.question === inputsKey &&
    !hasCopiedData(last.point.manifest)
  );
}

/** Whether the source still has exactly the objects and resource versions that it had at the last check. */
async function isCurrent(current: Capture, last: CachedCapture, signal: AbortSignal): Promise<boolean> {
  if (!isReusable(current, last)) return false;
  // Obstacles to copying data (classes, drivers, storage) are outside the watched namespaces, so retry periodically.
  const { trials } = current.deps;
  if (last.point.manifest.volumesWithoutData.length > 0 && trials.isDue(scenarioKey(current.scenario)))
    return false;
  if (areDue(last.standings, observationOf(current))) return false;
  if (!(await isStored(current.deps.store, last.point, signal))) return false;
  const { reader } = current.view;
  return (
    (await areStillDenied(reader, last.withheld, signal)) && (await areUnchanged(last.reads, reader, signal))
  );
}

const observationOf = ({ deps, regions }: Capture): Look => ({
  isHealthy: regions.isSourceHealthy ?? false,
  at: deps.clock.now(),
});

/** Returns the previous point's manifest. After a restart it is read from the store. */
async function previousManifest(
  { deps: { store, manifests, log }, scenario, last }: Capture,
  signal: AbortSignal,
): Promise<PointManifest | undefined> {
  return (last?.point ?? (await newestPoint(store, scenario, manifests, log, signal)))?.manifest;
}

function unchanged(
  { deps, scenario, view, question: inputsKey }: Capture,
  last: CachedCapture,
): CaptureResult {
  const { point } = last;
  view.done();
  remember(deps.cache, scenario, { ...last, question: inputsKey, reads: view.reads() ?? [] });
  return { kind: 'unchanged', point, asOf: view.asOf() };
}

async function captureNewPoint(current: Capture, signal: AbortSignal): Promise<CaptureResult> {
  const { deps, scenario, spec, view } = current;
  const collection = await collectFrom(spec, view.reader, signal);
  view.done();
  const order = orderIn(collection, spec);
  if (order.kind !== 'graph') return order;
  const pvcs = claimsIn(collection);
  const noVolumeData = { again: undefined, data: NO_DATA, dataAt: undefined, warnings: [] };
  const hasHooks = spec.replication.hooks.some(({ when }) => when !== 'AfterRestore');
  if (pvcs.length === 0 && !hasHooks) return conclude(current, collection, noVolumeData, undefined, signal);
  const { clock, log, store, objective, trials, mover } = deps;
  const maker = { owner: { ...scenario, objective }, store: store.location };
  const volumes = { clock, log, trials, maker, mover };
  const concludeWithData = (seen: SeenWithData, name: string) =>
    conclude(current, collection, seen, name, signal);
  return captureWithData(
    { ...deps, ...current, view: deps, volumes, conclude: concludeWithData },
    pvcs,
    signal,
  );
}

/** @param name the name of the point, or undefined to use any free name */
async function conclude(
  initial: Capture,
  first: Collection,
  { again, data, dataAt, warnings: hookWarnings }: SeenWithData,
  name: string | undefined,
  signal: AbortSignal,
): Promise<CaptureResult> {
  const current = again === undefined ? initial : { ...initial, view: again.view };
  const { deps, scenario, spec, view, last } = current;
  const collection = again?.collection ?? first;
  const order = orderIn(collection, spec);
  if (order.kind !== 'graph') return order;
  const dependencies = evidenceOf(collection);
  const before = await previousManifest(current, signal);
  const previousBaselines = last?.standings ?? standingsIn(before, spec.source.region);
  const baselines = standingsNow(collection, previousBaselines, observationOf(current));
  const excluded = excludedSince(before, collection.leftOut);
  const warnings = [
    ...current.warnings,
    ...excluded.warnings,
    ...order.warnings,
    ...readerWarnings(collection, dependencies, view, spec.source.region),
    ...spreadWarnings(data.volumes, orderOf(order.graph)),
    ...hookWarnings,
  ];
  const capturedAt = instant(Math.min(view.asOf(), dataAt ?? view.asOf()));
  const parts = { collection, graph: order.graph, warnings, capturedAt, data, excluded };
  const draft = draftOf({
    ...parts,
    evidence: dependencies,
    standings: baselines,
    scenario,
    spec,
    name: name ?? '',
    clock: deps.clock,
  });
  // Reuse the last point if only uncaptured things changed, such as object status or excluded objects.
  if (last !== undefined && isReusable(current, last) && isSameContent(draft, last.point.manifest)) {
    if (await isStored(deps.store, last.point, signal))
      return unchanged(current, { ...last, standings: baselines });
  }
  return publishPoint(current, draft, collection, baselines, signal);
}

async function publishPoint(
  { deps, scenario, spec, view, question: inputsKey, last }: Capture,
  unnamed: Draft,
  { included, chosen, withheld }: Collection,
  baselines: Standings,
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
    remember(cache, scenario, {
      point,
      question: inputsKey,
      reads,
      withheld,
      standings: baselines,
      seen,
      provenAt: undefined,
    });
    return { kind: 'captured', point };
  } finally {
    busy.delete(name);
  }
}

function remember(cache: CaptureCache, scenario: ScenarioIdentity, entry: CachedCapture): void {
  cache.set(scenarioKey(scenario), entry);
}
