/**
 * This file proves a point: it reads it back from the store as a recovery would, checks every
 * digest, and compares it with the source, object by object. One object of the stored copy is
 * in memory at a time.
 */
import { type KubeObject, objectKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { PointFormat, PointManifest } from '../../domain/protection/point.ts';
import type { Log } from '../../kube/log.ts';
import type { Store } from '../../store/store.ts';
import { PointDamagedError, type PublishedPoint, type Regions, type VerifyResult } from '../engine.ts';
import { compare, differingFields, type Seen } from '../objects/compare.ts';
import { objectDigest } from '../objects/digest.ts';
import { normalize } from '../objects/normalize.ts';
import { eachObject } from '../points/archive.ts';
import { damaged, storedArchive } from '../points/points.ts';
import { areUnchanged } from '../source/mirror-reader.ts';
import { type View, type ViewDeps, viewOf, viewText } from '../source/view.ts';
import { confirmation } from '../volumes/methods/method.ts';
import type { Mover } from '../volumes/mover/access.ts';
import { confirmData } from '../volumes/verify/confirm.ts';
import type { Samples } from '../volumes/verify/samples.ts';
import { type CaptureCache, forgetPoint, markVerified, questionText, scenarioKey } from './capture-cache.ts';
import { collectFrom } from './collect.ts';

/** A result names so many differences; there may be thousands. */
const NAMED = 20;

export interface VerifyDeps extends ViewDeps {
  readonly store: Store;
  readonly cache: CaptureCache;
  readonly samples: Samples;
  readonly mover?: Mover | undefined;
  readonly log: Log;
  /** This is the uid of the objective cluster, when known. */
  readonly objective?: string | undefined;
}

/** See Engine.verify. @throws KubeError, StoreError */
export async function verify(
  deps: VerifyDeps,
  point: PublishedPoint,
  spec: DRScenarioSpec,
  { source, recovery }: Regions,
  signal: AbortSignal,
): Promise<VerifyResult> {
  const at = deps.clock.now();
  const view: View = await viewOf(deps, { ...point.manifest.scenario, spec, source }, signal);
  const now = await seenNow(deps.cache, point, spec, view, signal);
  view.done();
  const readAt = deps.clock.tick();
  let fields: ReadonlyMap<string, readonly string[]>;
  try {
    fields = await readBack(deps.store, point, now, signal);
  } catch (error) {
    if (!(error instanceof PointDamagedError)) throw error;
    forgetPoint(deps.cache, point);
    return { kind: 'mismatch', differences: [error.message] };
  }
  const compared = compare(point.manifest, now, fields);
  const maker = {
    owner: { ...point.manifest.scenario, objective: deps.objective },
    store: deps.store.location,
  };
  const { problems, warnings, restored } =
    compared.differences.length > 0
      ? confirmation()
      : await confirmData(
          point.manifest,
          spec,
          recovery,
          { ...deps, maker, claim: (key) => now.included.get(key)?.object },
          signal,
        );
  const differences = [...compared.differences, ...problems];
  if (differences.length === 0) {
    markVerified(deps.cache, point, readAt);
    const { compared: count, changedSince } = compared;
    return { kind: 'verified', at, compared: count, changedSince, warnings, restored };
  }
  const rest = differences.length - NAMED;
  const more = rest > 0 ? [`and ${rest} more`] : [];
  return { kind: 'mismatch', differences: [...differences.slice(0, NAMED), ...more] };
}

/**
 * Returns what belongs to the scenario now. When everything that the capture has read is there
 * in the same versions, the result is what the capture found, and need not be worked out
 * again.
 */
async function seenNow(
  cache: CaptureCache,
  { digest, manifest }: PublishedPoint,
  spec: DRScenarioSpec,
  view: View,
  signal: AbortSignal,
): Promise<Seen> {
  const { reader } = view;
  const known = cache.get(scenarioKey(manifest.scenario));
  const isOfPoint = known?.point.digest === digest && known.question === questionText(spec, viewText(view));
  if (isOfPoint && known.seen !== undefined && known.reads.length > 0)
    if (await areUnchanged(known.reads, reader, signal)) return known.seen;
  return collectFrom(spec, reader, signal);
}

/**
 * Reads what is stored and checks every digest.
 * @returns of objects that the source has in the same version and yet with other content: which fields
 * @throws PointDamagedError, StoreError
 */
async function readBack(
  store: Store,
  point: PublishedPoint,
  now: Seen,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const { manifest } = point;
  const read = await digestsOf(await storedArchive(store, point, signal), manifest.formatVersion, now);
  const problem = problemInside(manifest, read.digests);
  if (problem !== undefined) throw damaged(store, manifest.name, problem);
  return read.fields;
}

async function digestsOf(archive: Uint8Array, format: PointFormat, now: Seen) {
  const digests = new Map<string, string>();
  const fields = new Map<string, readonly string[]>();
  await eachObject(archive, (stored) => {
    const key = objectKey(stored);
    const digest = objectDigest(stored, format);
    digests.set(key, digest);
    const live = now.included.get(key)?.object;
    if (live === undefined || !isSameVersion(live, stored) || objectDigest(live, format) === digest) return;
    fields.set(key, differingFields(normalize(stored, format), normalize(live, format)));
  });
  return { digests, fields };
}

const isSameVersion = (a: KubeObject, b: KubeObject): boolean =>
  a.metadata.resourceVersion === b.metadata.resourceVersion;

function problemInside(
  { objects, archive }: PointManifest,
  digests: ReadonlyMap<string, string>,
): string | undefined {
  const expected = archive.objects ?? objects.length;
  if (digests.size !== expected)
    return `its archive holds ${digests.size} objects, its manifest tells of ${expected}`;
  for (const { key, digest } of objects) {
    const stored = digests.get(key);
    if (stored === undefined) return `${key} is missing from its archive`;
    if (stored !== digest) return `${key} does not match its digest`;
  }
  return undefined;
}
