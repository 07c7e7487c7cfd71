/**
 * An in-memory cache of each scenario's last capture, which makes capturing an unchanged source nearly free.
 * After a restart, the newest point is read back and compared by its digests instead.
 */
import { isDeepStrictEqual } from 'node:util';
import { textAt } from '../../api/fields.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { between, type Clock, type Millis, minutes, type Tick } from '../../domain/base/time.ts';
import { retentionPolicy } from '../../domain/data/points/retention.ts';
import type { ScenarioBaselines } from '../../domain/data/readiness-baseline/baseline.ts';
import { essenceOf } from '../../domain/data/readiness-baseline/pods.ts';
import { driverProperties } from '../../domain/data/volumes/drivers.ts';
import { isCopied } from '../../domain/data/volumes/storage.ts';
import type {
  PointManifest,
  PointObject,
  PointVolume,
  ScenarioRecord,
} from '../../domain/objects/point-format/point.ts';
import { orError } from '../../system/runtime/deadline.ts';
import type { Log } from '../../system/runtime/log.ts';
import { recently } from '../../system/store/recent-reads.ts';
import { exists, type Store } from '../../system/store/store.ts';
import { PointDamagedError, type PublishedPoint } from '../engine.ts';
import type { SourceObjects } from '../objects/compare.ts';
import { manifestKey, storedArchiveKey } from '../points/layout.ts';
import { checkPoint } from '../points/points.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import type { ReadScope } from '../source/mirror-kind.ts';
import type { Read } from '../source/mirror-reader.ts';

export interface CachedCapture {
  readonly point: PublishedPoint;
  /** The capture inputs. See {@link captureInputsKey}. */
  readonly inputsKey: string;
  /** What was read from the source for this point, or at the last check that found no change. */
  readonly reads: readonly Read[];
  /**
   * Dependencies that Antipode is not permitted to read. They are retried on every check, because RBAC permissions
   * can be granted without any change to the source objects.
   */
  readonly forbidden: readonly ReadScope[];
  /** The readiness baselines at the last check, which may be newer than those in the point. */
  readonly baselines: ScenarioBaselines;
  /** The point's volumes at its last confirmation. A PVC that then cannot be copied has data of that time. */
  readonly confirmedVolumes?: PointManifest['volumes'];
  /** The scenario's objects at capture time, retained until the point is verified. */
  readonly sourceObjects?: SourceObjects | undefined;
  /** The store's manifests when the point was published, for the prune of the same capture. */
  readonly manifestKeys?: readonly string[] | undefined;
  /**
   * When the point was last read back from the store. Undefined until it has been verified; only a verified point
   * can be reused for an unchanged source.
   */
  readonly verifiedAt: Tick | undefined;
}

export type CaptureCache = Map<string, CachedCapture>;

export const scenarioKey = ({ namespace, name }: { readonly namespace: string; readonly name: string }) =>
  `${namespace}/${name}`;

/**
 * Serialises every input, other than the source objects, that determines the content of a point.
 * @param view the fingerprint of the source view
 */
export function captureInputsKey(
  { source, resources, dependencies, replication: { volumes, hooks, databases } }: DRScenarioSpec,
  view: string,
): string {
  return JSON.stringify([source, resources, dependencies, volumes, hooks, databases, view]);
}

/** Volume data changes without any API change, so a point with copied data is confirmed only after a copy. */
export function hasCopiedData({ volumes = [] }: Pick<PointManifest, 'volumes'>): boolean {
  return volumes.some(isCopied);
}

/** Whether a recovery from the store alone would use the same settings. Suspending a scenario changes none. */
export function isSameRecord(a: ScenarioRecord | undefined, b: ScenarioRecord | undefined): boolean {
  const decisive = ({ spec, placement, sourceRules }: Partial<ScenarioRecord> = {}): string =>
    JSON.stringify([{ ...spec, suspend: undefined }, placement?.['epoch'], sourceRules]);
  return isSameJson(decisive(a), decisive(b));
}

/** A manifest from the store has its fields in another order. */
const isSameJson = (a: string, b: string): boolean =>
  a === b || isDeepStrictEqual(JSON.parse(a), JSON.parse(b));

/** A manifest can be compared before it is published. */
type Content = Omit<PointManifest, 'archive'>;

/**
 * Whether restoring a new point would give the same result as restoring an earlier one. Capture times, object status
 * and excluded objects are ignored, except for an object's identity, its readiness baseline, its Pods, and a new readiness signal,
 * which a restore of the earlier point would not wait for. A signal that has disappeared is ignored, because the
 * object is known to have shown it once.
 */
export function isSameContent(now: Content, earlier: Content): boolean {
  const isSameFormat = now.formatVersion === earlier.formatVersion;
  return isSameFormat && areSameObjects(now, earlier) && isSameJson(contentKey(now), contentKey(earlier));
}

/** Only a manifest records how far the daily read has got, so a point is replaced after this long. */
const CONFIRM_FOR = minutes(60);

/** These fields describe how the data was read. Any other that differs needs a new point. */
const OF_ONE_READ = {
  reason: '',
  instant: undefined,
  reused: undefined,
  pausedMillis: undefined,
  snapshotMillis: undefined,
};
const OF_ONE_COPY = {
  bytesUploaded: 0,
  millis: 0,
  fullReadAt: '',
  fullRead: undefined,
  sameAs: '',
  sourceSnapshot: '',
};

/** Whether a capture has found the same objects as an earlier point, and the very snapshots of all its volumes. */
export function confirmsCopies(now: Content, earlier: Content, spec: DRScenarioSpec): boolean {
  const age = Date.parse(now.capturedAt) - Date.parse(earlier.capturedAt);
  const isKept = ({ reused, copyError, restic, volume }: PointVolume): boolean =>
    reused !== undefined &&
    copyError === undefined &&
    // A storage snapshot that has replaced the last one as the base of the next must belong to a point.
    (earlier.volumes?.some(
      (one) => one.restic !== undefined && one.restic.sourceSnapshot === restic?.sourceSnapshot,
    ) === true ||
      !driverProperties(textAt(volume?.spec, 'csi', 'driver'), spec.replication.volumes).keepSnapshot);
  const essence = ({ volumes = [], ...content }: Content): Content => ({
    ...content,
    volumes: volumes.map((one) => ({
      ...one,
      ...OF_ONE_READ,
      restic: one.restic && { ...one.restic, ...OF_ONE_COPY },
    })),
  });
  const copies = now.volumes?.filter(isCopied) ?? [];
  return (
    copies.length > 0 &&
    copies.every(isKept) &&
    age > 0 &&
    // `maxAge` counts from the capture, so a long confirmation would shorten the history.
    age < Math.min(CONFIRM_FOR, (retentionPolicy(spec).maxAge ?? Infinity) / 10) &&
    isSameContent(essence(now), essence(earlier))
  );
}

/** Objects are compared first: that is where points usually differ, and serialising the rest is expensive. */
function areSameObjects({ objects: now }: Content, { objects: earlier }: Content): boolean {
  const details = ({ why, stood, ran, restart, instance, backend, identity, pods }: PointObject): string =>
    JSON.stringify([why, stood, ran, restart, instance, backend, identity, essenceOf(pods)]);
  const isSame = (object: PointObject, before: PointObject | undefined): boolean =>
    object.key === before?.key &&
    object.apiVersion === before.apiVersion &&
    object.digest === before.digest &&
    (object.shown ?? []).every((sign) => before.shown?.includes(sign)) &&
    isSameJson(details(object), details(before));
  return now.length === earlier.length && now.every((object, index) => isSame(object, earlier[index]));
}

function contentKey(content: Content): string {
  const { missingNamespaces, dangling, units, edges, longestPath, lacks, warnings, volumes } = content;
  return JSON.stringify([
    content.scenario,
    content.sourceRegion,
    [missingNamespaces, dangling, units, edges, longestPath, lacks, warnings, content.orderWarnings],
    [volumes, content.volumesWithoutData],
    content.finishedJobs,
    content.include,
  ]);
}

/** Allows the point to be reused, unless a newer one has been captured in the meantime. */
export function markVerified(
  cache: CaptureCache,
  { digest, manifest: { scenario } }: PublishedPoint,
  verifiedAt: Tick,
): void {
  const cached = cache.get(scenarioKey(scenario));
  if (cached?.point.digest === digest)
    cache.set(scenarioKey(scenario), { ...cached, sourceObjects: undefined, verifiedAt });
}

/** Evicts a damaged point, so that the next capture creates a new one. */
export function forgetPoint(cache: CaptureCache, { digest, manifest: { scenario } }: PublishedPoint): void {
  if (cache.get(scenarioKey(scenario))?.point.digest === digest) cache.delete(scenarioKey(scenario));
}

// Checks that a reused recovery point is still intact in the store. The existence of its files is checked on every
// capture. Their content is read again periodically, because an overwritten or corrupted file keeps its name.

/**
 * How often a reused point is read back. Damage can go unnoticed, and affect a recovery, for this long. Each check
 * costs one download of the point.
 */
export const REVERIFY_INTERVAL: Millis = minutes(60);

export interface StoredDeps {
  readonly store: Store;
  readonly cache: CaptureCache;
  readonly clock: Pick<Clock, 'tick'>;
  readonly log: Log;
}

export interface LastCapture {
  /** The scenario's cached last point, unless it was found to be damaged. */
  readonly last: CachedCapture | undefined;
  /** Warnings about the damage, to be published with the replacement point. */
  readonly warnings: readonly string[];
}

/** The store may have been emptied, or a Velero on the same bucket may have deleted the backup. @throws StoreError */
export async function isStored(
  store: Store,
  { manifest }: PublishedPoint,
  signal: AbortSignal,
): Promise<boolean> {
  const parts = [manifestKey(manifest.name), storedArchiveKey(manifest)];
  return !(await Promise.all(parts.map((key) => exists(store, key, signal)))).includes(false);
}

/**
 * Returns the cached last capture. A reusable point that has not been read recently is read back first. If it is
 * damaged, it is evicted so that a new point is created.
 * @throws StoreError
 */
export async function loadLastCapture(
  { store, cache, clock, log }: StoredDeps,
  scenario: ScenarioIdentity,
  signal: AbortSignal,
): Promise<LastCapture> {
  const last = cache.get(scenarioKey(scenario));
  const intact = { last, warnings: [] };
  // A point with volume data is read whenever it is confirmed, and an unverified point is about to be read anyway.
  if (last?.verifiedAt === undefined || hasCopiedData(last.point.manifest)) return intact;
  const now = clock.tick();
  if (between(last.verifiedAt, now) < REVERIFY_INTERVAL || !(await isStored(store, last.point, signal)))
    return intact;
  const warnings = await damageWarnings({ store, log }, last.point, signal);
  if (warnings.length > 0) {
    forgetPoint(cache, last.point);
    return { last: undefined, warnings };
  }
  const reverified = { ...last, verifiedAt: now };
  cache.set(scenarioKey(scenario), reverified);
  return { last: reverified, warnings: [] };
}

/** Reads a point back. @returns the warnings for its replacement, or none if it is intact. @throws StoreError */
export async function damageWarnings(
  { store, log }: Pick<StoredDeps, 'store' | 'log'>,
  { manifest: { name }, digest }: PublishedPoint,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const damage = await orError(checkPoint(recently(store, 'none'), name, digest, signal), PointDamagedError);
  if (damage === undefined) return [];
  log.warn({ point: name, store: store.location }, damage.message);
  return [`this recovery point replaces a damaged one: ${damage.message}`];
}
