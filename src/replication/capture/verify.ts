/**
 * Verifies a recovery point: reads it back from the store as a recovery would, checks every digest, and compares each
 * object with the source. Only one stored object is in memory at a time.
 */
import { type KubeObject, objectKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { firstLines } from '../../domain/base/first-few.ts';
import { orError } from '../../system/runtime/deadline.ts';
import type { Store } from '../../system/store/store.ts';
import { PointDamagedError, type PublishedPoint, type Regions, type VerifyResult } from '../engine.ts';
import { compare, differingFields, type SourceObjects } from '../objects/compare.ts';
import { objectDigest } from '../objects/digest.ts';
import { normalize } from '../objects/normalize.ts';
import { damagedPointError, eachStoredObject, findArchiveProblem } from '../points/points.ts';
import { areUnchanged } from '../source/mirror-reader.ts';
import { type View, viewFingerprint, viewOf } from '../source/view.ts';
import { confirmation } from '../volumes/methods/method.ts';
import { verifyVolumeCopies } from '../volumes/methods/methods.ts';
import type { SampleSchedule } from '../volumes/verify/sample-schedule.ts';
import type { CaptureDeps } from './capture.ts';
import {
  type CaptureCache,
  captureInputsKey,
  forgetPoint,
  markVerified,
  scenarioKey,
} from './capture-cache.ts';
import { collectFrom } from './collect.ts';

/** There can be thousands of differences. */
const MAX_LISTED_DIFFERENCES = 20;

export interface VerifyDeps extends CaptureDeps {
  readonly samples: SampleSchedule;
}

/** See Points.verify. @throws KubeError, StoreError */
export async function verify(
  deps: VerifyDeps,
  point: PublishedPoint,
  spec: DRScenarioSpec,
  { source, recovery, notBefore, isSourceFenced = false }: Regions,
  signal: AbortSignal,
): Promise<VerifyResult> {
  const at = deps.clock.now();
  const request = { ...point.manifest.scenario, spec, source, notBefore, bypassCache: isSourceFenced };
  const view: View = await viewOf(deps, request, signal);
  const readAt = deps.clock.tick();
  // The store is read while the source's API server prepares its lists.
  const [now, damage] = await Promise.all([
    currentObjects(deps.cache, point, spec, view, signal),
    findDamage(deps.store, point, signal),
  ]);
  view.done();
  if (damage !== undefined) {
    forgetPoint(deps.cache, point);
    return { kind: 'mismatch', differences: [damage] };
  }
  const first = compare(point.manifest, now);
  const compared =
    first.differences.length === 0
      ? first
      : compare(point.manifest, now, await changedFields(deps.store, point, now, signal));
  const { manifest } = point;
  const creator = { owner: { ...manifest.scenario, objective: deps.objective }, store: deps.store.location };
  const claim = (key: string) => now.included.get(key)?.object;
  const { problems, warnings, restored } =
    compared.differences.length > 0
      ? confirmation()
      : await verifyVolumeCopies({ ...deps, manifest, spec, recovery, creator, claim }, signal);
  const differences = [...compared.differences, ...problems];
  if (differences.length === 0) {
    markVerified(deps.cache, point, readAt);
    const { compared: count, changedSince } = compared;
    return { kind: 'verified', at, compared: count, changedSince, warnings, restored };
  }
  return { kind: 'mismatch', differences: firstLines(differences, MAX_LISTED_DIFFERENCES) };
}

/**
 * Returns the scenario's current objects. If everything that the capture read still has the same resource version,
 * the capture's result is reused.
 */
async function currentObjects(
  cache: CaptureCache,
  { digest, manifest }: PublishedPoint,
  spec: DRScenarioSpec,
  view: View,
  signal: AbortSignal,
): Promise<SourceObjects> {
  const { reader } = view;
  const cached = cache.get(scenarioKey(manifest.scenario));
  const isCacheValid =
    cached?.point.digest === digest && cached.inputsKey === captureInputsKey(spec, viewFingerprint(view));
  if (isCacheValid && cached.sourceObjects !== undefined && cached.reads.length > 0)
    if (await areUnchanged(cached.reads, reader, signal)) return cached.sourceObjects;
  return collectFrom(spec, reader, signal);
}

/** Reads the stored point and checks every digest. @returns a description of any damage. @throws StoreError */
async function findDamage(
  store: Store,
  point: PublishedPoint,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { manifest } = point;
  const digests = new Map<string, string>();
  const visit = (stored: KubeObject): void => {
    digests.set(objectKey(stored), objectDigest(stored, manifest.formatVersion));
  };
  const damage = await orError(eachStoredObject(store, point, visit, signal), PointDamagedError);
  if (damage !== undefined) return damage.message;
  const problem = findArchiveProblem(manifest, digests);
  return problem === undefined ? undefined : damagedPointError(store, manifest.name, problem).message;
}

/**
 * Reads the stored point again, to explain a mismatch.
 * @returns the differing fields of objects whose content differs from the source at the same resource version
 * @throws PointDamagedError, StoreError
 */
async function changedFields(
  store: Store,
  point: PublishedPoint,
  now: SourceObjects,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const format = point.manifest.formatVersion;
  const fields = new Map<string, readonly string[]>();
  const visit = (stored: KubeObject): void => {
    const key = objectKey(stored);
    const live = now.included.get(key)?.object;
    if (live === undefined || live.metadata.resourceVersion !== stored.metadata.resourceVersion) return;
    if (objectDigest(live, format) !== objectDigest(stored, format))
      fields.set(key, differingFields(normalize(stored, format), normalize(live, format)));
  };
  await eachStoredObject(store, point, visit, signal);
  return fields;
}
