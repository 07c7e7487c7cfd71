/**
 * Creates a recovery point: reads the source, selects the objects, computes their restore order and publishes them.
 * If nothing has changed, it reuses the last point instead. Nothing is written until the order is known, because a
 * point that cannot be restored is useless.
 */

import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { isRestoreHook } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { type Instant, instant } from '../../domain/base/time.ts';
import { nextSequence } from '../../domain/data/points/point-order.ts';
import type { BaselineCheck, ScenarioBaselines } from '../../domain/data/readiness-baseline/baseline.ts';
import { carriedWarnings } from '../../domain/data/volumes/carry-forward.ts';
import { snapshotSkewWarnings } from '../../domain/data/volumes/snapshots.ts';
import { excludedSince } from '../../domain/executions/protection/excluded-since.ts';
import type { PointVolume } from '../../domain/objects/point-format/point.ts';
import { findKey, type RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import { deferred } from '../../system/runtime/disposal.ts';
import { requiredKey } from '../../system/store/store.ts';
import type { CaptureResult, PublishedPoint, Regions } from '../engine.ts';
import { manifestKey, pointName } from '../points/layout.ts';
import { type ListingDeps, manifestKeys, publishedPoints, storeProblem } from '../points/list.ts';
import { nameTakenError, recordConfirmation } from '../points/ownership-marker.ts';
import { newestPoint } from '../points/points.ts';
import { type Draft, freeName, publish } from '../points/publish.ts';
import { checkStoreWritable } from '../points/store-checks.ts';
import type { CapturedScenario } from '../scenario.ts';
import { containedAddresses } from '../source/addresses.ts';
import { areUnchanged } from '../source/mirror-reader.ts';
import { assertCapturedKindsServed } from '../source/reader.ts';
import { areStillDenied } from '../source/source.ts';
import { type View, type ViewDeps, viewFingerprint, viewOf } from '../source/view.ts';
import { NO_DATA } from '../volumes/choose/choose.ts';
import type { VolumeDeps } from '../volumes/plan-capture.ts';
import { areBaselinesDue, baselinesFromManifest, readZones, updateBaselines } from './baselines.ts';
import { draftOf, measureObjects, orderOf } from './build-manifest.ts';
import {
  type CachedCapture,
  type CaptureCache,
  captureInputsKey,
  confirmsCopies,
  damageWarnings,
  hasCopiedData,
  isSameContent,
  isSameRecord,
  isStored,
  loadLastCapture,
  scenarioKey,
} from './capture-cache.ts';
import {
  type Collection,
  collectFrom,
  deletedNamespaceMessages,
  dependencyDetailsOf,
  restoreOrderOf,
} from './collect.ts';
import { readerWarnings } from './reader-warnings.ts';
import { captureWithData, pvcsIn, type VolumeCaptureResult } from './with-data.ts';

export interface CaptureDeps extends ViewDeps, ListingDeps {
  /** Names of the points that this process is writing. They are never garbage-collected as incomplete. */
  readonly busy: Set<string>;
  readonly cache: CaptureCache;
  readonly trials: VolumeDeps['trials'];
  readonly mover: VolumeDeps['mover'];
  /** The uid of the objective cluster, when known, is recorded in every point. */
  readonly objective: string | undefined;
}

/** The inputs of one capture. */
interface Capture {
  readonly deps: CaptureDeps;
  readonly scenario: CapturedScenario;
  /** The recovery key that encrypts and signs the point. */
  readonly key: RecoveryKey;
  readonly spec: DRScenarioSpec;
  readonly regions: Regions;
  readonly view: View;
  readonly inputsKey: string;
  /** The scenario's last point, if this process has one cached. */
  readonly last: CachedCapture | undefined;
  /** Warnings to publish with the point, in addition to those found while capturing. */
  readonly warnings: readonly string[];
}

/** See Engine.capture. @throws KubeError, StoreError, InvalidRulesError */
export async function capture(
  deps: CaptureDeps,
  scenario: CapturedScenario,
  requested: DRScenarioSpec,
  regions: Regions,
  signal: AbortSignal,
): Promise<CaptureResult> {
  const { source, notBefore, isSourceFenced = false, isRequested = false } = regions;
  const spec = isSourceFenced
    ? { ...requested, replication: { ...requested.replication, hooks: [] } }
    : requested;
  if (isSourceFenced) deps.cache.delete(scenarioKey(scenario));
  const cached = deps.cache.get(scenarioKey(scenario));
  if (cached === undefined) await checkStoreWritable(deps.store, scenario, signal);
  const bypassCache = isSourceFenced || isRequested;
  const view = await viewOf(deps, { ...scenario, spec, source, notBefore, bypassCache }, signal);
  const { kinds } = view.reader;
  if (kinds.failed.length > 0) {
    const newest = cached?.point ?? (await newestPoint(deps, scenario, signal));
    const captured = newest?.manifest.objects.map(({ key }) => key) ?? [];
    assertCapturedKindsServed(kinds, captured, spec.resources, source.name);
  }
  const inputsKey = captureInputsKey(spec, viewFingerprint(view));
  const { last, warnings } = await loadLastCapture(deps, scenario, signal);
  const key = await requiredKey(deps.store, signal);
  const current: Capture = { deps, scenario, key, spec, regions, view, inputsKey, last, warnings };
  if (last !== undefined && (await isCurrent(current, last, signal))) return unchanged(current, last);
  return captureNewPoint(current, signal);
}

/** Whether the last point can be reused if the source has not changed. */
const isReusable = (current: Capture, last: CachedCapture): boolean =>
  hasSameSettings(current, last) && !hasCopiedData(last.point.manifest);

function hasSameSettings({ deps, scenario, key, inputsKey }: Capture, last: CachedCapture): boolean {
  return (
    deps.mirrors !== undefined &&
    last.verifiedAt !== undefined &&
    last.inputsKey === inputsKey &&
    last.point.key === key.id &&
    isSameRecord(scenario.record, last.point.manifest.scenarioRecord)
  );
}

/** Whether the source still has exactly the objects and resource versions that it had at the last check. */
async function isCurrent(current: Capture, last: CachedCapture, signal: AbortSignal): Promise<boolean> {
  if (!isReusable(current, last)) return false;
  // Obstacles to copying data (classes, drivers, storage) are outside the watched namespaces, so retry periodically.
  const { trials } = current.deps;
  if (last.point.manifest.volumesWithoutData.length > 0 && trials.isDue(scenarioKey(current.scenario)))
    return false;
  if (areBaselinesDue(last.baselines, observationOf(current))) return false;
  if (!(await isStored(current.deps.store, last.point, signal))) return false;
  const { reader } = current.view;
  return (
    (await areStillDenied(reader, last.forbidden, signal)) && (await areUnchanged(last.reads, reader, signal))
  );
}

const observationOf = ({ deps, regions }: Capture): BaselineCheck => ({
  isHealthy: regions.isSourceHealthy === true && regions.isSourceFenced !== true,
  at: deps.clock.now(),
});

/** Whether an earlier process of this operator has verified the point. A fenced source always gets a new one. */
const isInherited = (
  { deps, scenario, regions, last }: Capture,
  { digest, manifest }: PublishedPoint,
): boolean =>
  last === undefined &&
  regions.isSourceFenced !== true &&
  digest === scenario.verified &&
  manifest.objective === deps.objective;

function unchanged(
  { deps, scenario, view, inputsKey }: Capture,
  last: CachedCapture,
  dataAt?: Instant,
): CaptureResult {
  const { point } = last;
  view.done();
  deps.cache.set(scenarioKey(scenario), {
    ...last,
    inputsKey,
    reads: view.reads(),
    manifestKeys: undefined,
  });
  return { kind: 'unchanged', point, asOf: dataAt ?? view.asOf() };
}

async function captureNewPoint(current: Capture, signal: AbortSignal): Promise<CaptureResult> {
  const { deps, scenario, spec, view, last, regions } = current;
  const collection = await collectFrom(spec, view.reader, signal);
  view.done();
  const order = restoreOrderOf(collection, spec);
  if (order.kind !== 'graph') return order;
  const pvcs = pvcsIn(collection);
  const noVolumeData = { again: undefined, data: NO_DATA, dataAt: undefined, warnings: [] };
  const hasHooks = spec.replication.hooks.some((hook) => !isRestoreHook(hook));
  if (pvcs.length === 0 && !hasHooks) return conclude(current, collection, noVolumeData, undefined, signal);
  const { clock, log, store, objective, trials, mover } = deps;
  const creator = { owner: { ...scenario, objective }, store: store.location, succeeds: store.succeeds };
  const volumes = { clock, log, trials, creator, mover };
  const concludeWithData = async (seen: VolumeCaptureResult, name: string) =>
    conclude(await withRotatedKey(current, signal), collection, seen, name, signal);
  const mayReuseCopies = regions.isRequested !== true && last !== undefined && hasSameSettings(current, last);
  const podWatch = mayReuseCopies ? deps.mirrors?.of(regions.source) : undefined;
  const withData = { ...deps, ...current, view: deps, volumes, podWatch, conclude: concludeWithData };
  return captureWithData(withData, pvcs, signal);
}

/**
 * Volumes that were copied after a rotation have the new key. The point needs it too, or it would seem restorable
 * without it. If the key was replaced instead, the point keeps the one that its earlier copies need.
 */
async function withRotatedKey(current: Capture, signal: AbortSignal): Promise<Capture> {
  const keyring = await current.deps.store.keyring?.(signal);
  return keyring === undefined || findKey(keyring, current.key.id) === undefined
    ? current
    : { ...current, key: keyring.keys[0] };
}

/** @param name the name of the point, or undefined to use any free name */
async function conclude(
  initial: Capture,
  first: Collection,
  { again, data, dataAt, warnings: hookWarnings }: VolumeCaptureResult,
  name: string | undefined,
  signal: AbortSignal,
): Promise<CaptureResult> {
  const current = again === undefined ? initial : { ...initial, view: again.view };
  const { deps, scenario, spec, view, last, regions } = current;
  const collection = again?.collection ?? first;
  const order = restoreOrderOf(collection, spec);
  if (order.kind !== 'graph') return order;
  await measureObjects(collection, deps.clock, signal);
  const dependencies = dependencyDetailsOf(collection);
  const previous = last?.point ?? (await newestPoint(deps, scenario, signal));
  const before = previous?.manifest;
  const previousBaselines =
    regions.baselines ?? last?.baselines ?? baselinesFromManifest(before, spec.source.region);
  const baselines = updateBaselines(collection, previousBaselines, {
    ...observationOf(current),
    isFenced: regions.isSourceFenced,
    zones: await readZones(collection, previousBaselines, regions.source, signal),
  });
  const excluded = excludedSince(before, collection.leftOut);
  // Nothing writes between the copies of a fenced source.
  const mayBeSkewed = (one: PointVolume): boolean =>
    regions.isSourceFenced !== true &&
    !one.carriedFrom &&
    (one.reused?.readAt ?? one.instant) === one.instant;
  const warnings = [
    ...current.warnings,
    ...excluded.warnings,
    ...readerWarnings(collection, dependencies, view, spec.source.region),
    ...carriedWarnings(data),
    ...(data.warnings ?? []),
    ...snapshotSkewWarnings(data.volumes.filter(mayBeSkewed), orderOf(order.graph)),
    ...hookWarnings,
  ];
  const capturedAt = instant(Math.min(view.asOf(), dataAt ?? view.asOf()));
  const parts = { collection, graph: order.graph, warnings, capturedAt, data, excluded };
  const draft = draftOf({
    ...parts,
    orderWarnings: order.warnings,
    stopped: regions.isSourceFenced === true ? before?.uncopiedData : undefined,
    lastGood: regions.lastGood,
    dependencies,
    baselines,
    scenario,
    spec,
    name: name ?? '',
    clock: deps.clock,
  });
  const replaceDamaged = (by: Capture, damage: readonly string[]): Promise<CaptureResult> => {
    const warned = { ...draft, warnings: [...damage, ...(draft.warnings ?? [])] };
    return publishPoint(by, warned, collection, baselines, signal);
  };
  // Reuse the last point if only uncaptured things changed, such as object status or excluded objects.
  if (last !== undefined && isReusable(current, last) && isSameContent(draft, last.point.manifest)) {
    if (await isStored(deps.store, last.point, signal)) return unchanged(current, { ...last, baselines });
  }
  const mayConfirm =
    last !== undefined &&
    current.regions.isRequested !== true &&
    last.point.digest === scenario.verified &&
    hasSameSettings(current, last);
  if (mayConfirm && confirmsCopies(draft, last.point.manifest, spec)) {
    const { point } = last;
    const damage = await damageWarnings(deps, point, signal);
    if (damage.length > 0) return replaceDamaged({ ...current, last: undefined }, damage);
    await regions.beforePublish?.();
    const confirmed = { name: point.manifest.name, digest: point.digest };
    const record = recordConfirmation(deps.store, confirmed, capturedAt, signal);
    const problem = await storeProblem(confirmed.name, record, signal);
    const cached = { ...last, baselines, confirmedVolumes: draft.volumes };
    if (problem === undefined) return unchanged(current, cached, capturedAt);
    deps.log.warn({ problem }, 'cannot record a confirmation, so a new recovery point is written');
  }
  if (previous !== undefined && isInherited(current, previous) && isSameContent(draft, previous.manifest)) {
    const [{ forbidden }, { inputsKey }] = [collection, current];
    const verifiedAt = deps.clock.tick();
    const inherited = { point: previous, inputsKey, reads: [], forbidden, baselines, verifiedAt };
    if (isReusable(current, inherited)) {
      const damage = await damageWarnings(deps, previous, signal);
      return damage.length === 0 ? unchanged(current, inherited) : replaceDamaged(current, damage);
    }
  }
  return publishPoint(current, draft, collection, baselines, signal);
}

async function publishPoint(
  { deps, scenario, key, spec, view, inputsKey, last, regions }: Capture,
  unnamed: Draft,
  { included, chosen, forbidden, listed }: Collection,
  baselines: ScenarioBaselines,
  signal: AbortSignal,
): Promise<CaptureResult> {
  const { busy, log, cache, store, objective } = deps;
  const onProblem = (problem: string): void => deps.log.warn({ problem }, 'a list of addresses failed');
  const survey = { ...deps, onProblem };
  const addresses = await containedAddresses(survey, regions.source, spec, { included, listed }, signal);
  await regions.beforePublish?.();
  const messages = await deletedNamespaceMessages({ listed }, regions.source, signal);
  if (messages.length > 0) return { kind: 'incomplete', messages };
  const keys = await manifestKeys(store, scenario, signal);
  const sequence = nextSequence(await publishedPoints(deps, scenario, keys, signal));
  const desiredName = pointName(scenario, unnamed.capturedAt);
  const name = unnamed.name === '' ? await freeName(store, desiredName, busy, signal) : unnamed.name;
  const isUnchecked = cache.get(scenarioKey(scenario))?.confirmedVolumes !== undefined;
  if (isUnchecked && (await freeName(store, name, new Set(), signal)) !== name)
    throw nameTakenError(store, name);
  const draft = { ...unnamed, name, sequence, addresses, ...(objective === undefined ? {} : { objective }) };
  const like = last?.verifiedAt === undefined || last.point.key !== key.id ? undefined : last.point.manifest;
  busy.add(name);
  using _ = deferred(() => busy.delete(name));
  const objects = [...included.values()];
  const point = await publish({ draft, objects, like, key }, store, log, signal);
  cache.set(scenarioKey(scenario), {
    point,
    inputsKey,
    reads: view.reads(),
    forbidden,
    baselines,
    sourceObjects: { included, chosen },
    manifestKeys: [...keys, manifestKey(name)],
    verifiedAt: undefined,
  });
  return { kind: 'captured', point };
}
