/**
 * Captures a recovery point with volume data. Snapshots are taken first and objects are read afterwards, so the
 * point's timestamp is that of the snapshots and the reported data loss is accurate. The PVCs come from an earlier
 * read. If another PVC has appeared or been bound since then, the capture is repeated once. It is also repeated,
 * with snapshots, if it has failed to do without them.
 */

import { type KubeObject, objectKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { type Instant, toRfc3339 } from '../../domain/base/time.ts';
import { type LastCopies, previouslyCopiedPvcs } from '../../domain/data/volumes/carry-forward.ts';
import { pvcNameFromKey } from '../../domain/data/volumes/unprotected.ts';
import { FINISHED } from '../../system/runtime/deadline.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import type { CaptureResult, Regions } from '../engine.ts';
import { manifestKey, pointName } from '../points/layout.ts';
import type { ManifestCache } from '../points/list.ts';
import { newestPoint } from '../points/points.ts';
import { freeName } from '../points/publish.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { type View, type ViewDeps, viewOf } from '../source/view.ts';
import type { VolumeCapture } from '../volumes/capture-volumes.ts';
import { captureVolumesWithHooks } from '../volumes/capture-with-hooks.ts';
import { excluded, regionPairOf, type VolumeData } from '../volumes/choose/choose.ts';
import type { FactsRequest } from '../volumes/choose/facts.ts';
import { hasVolume } from '../volumes/kinds.ts';
import type { VolumeCaptureRequest, VolumeDeps } from '../volumes/plan-capture.ts';
import type { CachedCapture } from './capture-cache.ts';
import { type Collection, collectFrom } from './collect.ts';

export interface DataCapture extends Pick<FactsRequest, 'podWatch'> {
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  readonly regions: Regions;
  readonly store: Store;
  /** The manifests that this process has already read from the store. */
  readonly manifests: ManifestCache;
  /** Names of the points that this process is writing. */
  readonly busy: Set<string>;
  readonly view: ViewDeps;
  readonly volumes: VolumeDeps;
  /** The last point, if this process has captured the scenario before. */
  readonly last: Pick<CachedCapture, 'point' | 'confirmedVolumes'> | undefined;
  /** Publishes the point under the reserved `name`. */
  readonly conclude: (seen: VolumeCaptureResult, name: string) => Promise<CaptureResult>;
}

export interface VolumeCaptureResult {
  /** The objects as read after the snapshots. Undefined if no snapshot was taken; the first read is then used. */
  readonly again: { readonly view: View; readonly collection: Collection } | undefined;
  readonly data: VolumeData;
  /** The time of the earliest snapshot. */
  readonly dataAt: Instant | undefined;
  /** Warnings to publish with the point. */
  readonly warnings: readonly string[];
}

export function pvcsIn({ included }: Pick<Collection, 'included'>): readonly KubeObject[] {
  return [...included].flatMap(([key, { object }]) =>
    key.startsWith('PersistentVolumeClaim/') ? [object] : [],
  );
}

/** @param pvcs the PVCs in the point. @throws KubeError, StoreError */
export async function captureWithData(
  capture: DataCapture,
  pvcs: readonly KubeObject[],
  signal: AbortSignal,
): Promise<CaptureResult> {
  const { busy, spec, regions, podWatch, last } = capture;
  const common = { spec, regions, podWatch, ...(await learnFromNewest(capture, signal)) };
  using reserved = new DisposableStack();
  let directFailure: string | undefined;
  const attempt = async (claims: readonly KubeObject[]): Promise<AttemptResult> => {
    // Each attempt uses its own name, because the first attempt's snapshots may still be terminating.
    const desired = pointName(capture.scenario, toRfc3339(capture.volumes.clock.now()));
    // The next point is probably confirmed too, and then has no name. Otherwise `publishPoint` checks it.
    const isOwnName = busy.has(desired) || capture.manifests.summaries.has(manifestKey(desired));
    const isDeferred = last?.confirmedVolumes !== undefined && !isOwnName;
    const name = isDeferred ? desired : await freeName(capture.store, desired, busy, signal);
    busy.add(name);
    reserved.defer(() => busy.delete(name));
    const ending = new AbortController();
    const direct: string[] = [];
    const onDirectRead = (keys: readonly string[]) => direct.push(...keys);
    const request = { ...common, point: name, claims, ended: ending.signal, directFailure, onDirectRead };
    const result = await captureOnce(capture, request, signal).finally(() => ending.abort(FINISHED));
    const errors = result.kind === 'incomplete' ? [...(result.copyErrors ?? [])] : [];
    const failed = errors.find(([claim]) => direct.includes(claim));
    if (failed === undefined) return result;
    directFailure = `the direct read of ${pvcNameFromKey(failed[0])} failed: ${failed[1]}`;
    return attempt(claims);
  };
  const first = await attempt(pvcs);
  if (first.kind !== 'missed') return first;
  const second = await attempt(first.claims);
  if (second.kind !== 'missed') return second;
  const named = second.unseen.join(', ');
  return {
    kind: 'incomplete',
    messages: [
      `new PVCs appeared while snapshots were being taken (${named}); the next capture will include them`,
    ],
  };
}

/**
 * Finds the PVCs whose data the newest point holds for this region pair: a temporary failure must not drop them from
 * the next point. After a restart, also relearns which CSI drivers have provisioned a volume in the recovery region.
 */
async function learnFromNewest(
  { store, scenario, spec, regions, manifests, volumes: { trials, log, creator }, last }: DataCapture,
  signal: AbortSignal,
): Promise<LastCopies> {
  const newest = last?.point ?? (await newestPoint({ store, manifests, log }, scenario, signal));
  const copied = previouslyCopiedPvcs(newest?.manifest, spec);
  const pair = regionPairOf(spec, regions);
  for (const { claim, snapshot } of last === undefined ? (newest?.manifest.volumes ?? []) : [])
    if (copied.has(claim) && snapshot?.sampled === true) trials.learn(pair, snapshot.driver, { kind: 'yes' });
  // Another operator that shares the store may have a different application under this name.
  const previousPoint =
    newest?.manifest.objective === creator.owner.objective ? newest?.manifest.name : undefined;
  return {
    copiedBefore: copied,
    previous: last?.confirmedVolumes ?? newest?.manifest.volumes,
    previousPoint,
  };
}

type AttemptResult =
  | CaptureResult
  /** Some PVCs have a volume now but were unknown or unbound when the snapshots were taken. */
  | { readonly kind: 'missed'; readonly claims: readonly KubeObject[]; readonly unseen: readonly string[] };

async function captureOnce(
  capture: DataCapture,
  request: VolumeCaptureRequest,
  signal: AbortSignal,
): Promise<AttemptResult> {
  const result = await captureVolumesWithHooks(request, capture.volumes, signal);
  if (result.kind === 'incomplete') return result;
  const { cut, warnings } = result;
  try {
    const attempt = await concludeSnapshots(capture, request.point, { cut, warnings }, signal);
    if (attempt.kind !== 'captured') await cut.discard(signal);
    return attempt;
  } catch (error) {
    // On StoreBusy another operator may have published a point with this name, so nothing is removed.
    if (!(error instanceof StoreError && error.code === 'StoreBusy')) await cut.discard(signal);
    throw error;
  }
}

async function concludeSnapshots(
  capture: DataCapture,
  name: string,
  { cut, warnings }: { readonly cut: VolumeCapture; readonly warnings: readonly string[] },
  signal: AbortSignal,
): Promise<AttemptResult> {
  const { scenario, spec, regions } = capture;
  if (cut.at === undefined) {
    const settled = await cut.settle(signal);
    if (settled.kind === 'incomplete') return settled;
    return capture.conclude({ again: undefined, data: settled.data, dataAt: undefined, warnings }, name);
  }
  const request = { ...scenario, spec, source: regions.source, bypassCache: true };
  const view = await viewOf(capture.view, request, signal);
  const collection = await collectFrom(spec, view.reader, signal);
  view.done();
  const pvcs = pvcsIn(collection);
  const unseen = pvcs
    .filter(hasVolume)
    .map(objectKey)
    .filter((key) => !cut.claims.has(key));
  if (unseen.length > 0) return { kind: 'missed', claims: pvcs, unseen };
  const settled = await cut.settle(signal);
  if (settled.kind === 'incomplete') return settled;
  const data = reconcileWithPvcs(settled.data, pvcs);
  return capture.conclude({ again: { view, collection }, data, dataAt: cut.at, warnings }, name);
}

/** Drops PVCs that were deleted since the snapshots, and adds new ones that have no volume yet. */
function reconcileWithPvcs(
  { volumes, withoutData, ...rest }: VolumeData,
  pvcs: readonly KubeObject[],
): VolumeData {
  const keys = new Set(pvcs.map((claim) => objectKey(claim)));
  const known = new Set(volumes.map(({ claim }) => claim));
  const added = [...keys].filter((key) => !known.has(key));
  return {
    ...rest,
    volumes: [
      ...volumes.filter(({ claim }) => keys.has(claim)),
      ...added.map((key) => excluded(key, 'the PVC has no volume yet, so it has no data')),
    ],
    withoutData: withoutData.filter((key) => keys.has(key)),
  };
}
