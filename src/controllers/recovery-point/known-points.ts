/**
 * Lists a scenario's recovery points from its RecoveryPoint objects, and from its status for points without an object.
 * Objects are absent when they were lost, and during an uninstall, which deletes their CRD first. A missing
 * object never means that the point was deleted.
 */
import type { KubeObject } from '../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { MissingPoint, PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import { type RecoveryPointStatus, recoveryPointKind } from '../../api/v1alpha1/recovery-point.ts';
import { awaitsConfirmation, keptPoints } from '../../domain/data/points/last-good-data.ts';
import { asHistory, isOfSource, isSameStore, isVerified } from '../../domain/data/points/point-data.ts';
import { newestVerified } from '../../domain/executions/protection/verified-points.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { unlessCode, unlessForbidden } from '../../system/kube/requests.ts';
import { RECOVERY_POINTS } from '../../system/kube/resource-types.ts';

export interface KnownPoints {
  /** The points that can be recovered from, now or once they are verified. */
  readonly offered: readonly PointStatus[];
  /** The points that are no longer complete in their store, although Antipode did not remove them. */
  readonly missing: readonly MissingPoint[];
  /** The RecoveryPoint objects by name. Undefined if the CRD is not installed or readable. */
  readonly objects: ReadonlyMap<string, PointObject> | undefined;
}

export interface PointObject {
  readonly object: KubeObject;
  readonly status: RecoveryPointStatus;
  /** The reason in `spec.keep`. */
  readonly keep: string | undefined;
  /** The object was deleted, and no unconfirmed loss holds the point. It is removed as soon as nothing needs it. */
  readonly isDeleted: boolean;
}

export interface Accepted {
  /** The points of any other region are history. */
  readonly sourceRegion: string;
  /** The scenario's store, with defaults filled in. */
  readonly store: StoreSpec;
}

/** @returns undefined if the CRD is not installed or readable. @throws KubeError */
export async function readPointObjects(
  objective: Pick<Cluster, 'list'>,
  scenario: ScenarioName,
  signal: AbortSignal,
): Promise<readonly KubeObject[] | undefined> {
  const options = {
    namespace: scenario.namespace,
    labelSelector: `${SCENARIO_LABEL}=${scenarioLabel(scenario)}`,
  };
  const list = objective.list(RECOVERY_POINTS, options, signal);
  return (await unlessForbidden(unlessCode(list, 'NotFound', undefined), undefined))?.items;
}

/**
 * @param objects undefined if the CRD is not installed or readable
 * @param accepted from the spec that was in effect when the points became known
 */
export function knownPoints(
  objects: readonly KubeObject[] | undefined,
  { recoveryPoints = [], missingPoints = [], vanished }: DRScenarioStatus,
  accepted: Accepted | undefined,
): KnownPoints {
  if (objects === undefined) return { offered: recoveryPoints, missing: missingPoints, objects };
  const kept = keptPoints({ vanished });
  const known = new Map(objects.map((object) => [object.metadata.name, pointObject(object, kept)] as const));
  const listed = new Map(recoveryPoints.map((point) => [point.name, point]));
  const lost = new Map(missingPoints.map((point) => [point.name, point]));
  const offered: PointStatus[] = [];
  const missing: MissingPoint[] = [];
  for (const name of new Set([...listed.keys(), ...lost.keys(), ...known.keys()])) {
    const [object, inStatus] = [known.get(name), listed.get(name)];
    if (object?.status.missing === true || (lost.has(name) && inStatus === undefined)) {
      // Deleting the object of a missing point dismisses it.
      if (object?.isDeleted !== true)
        missing.push({ ...factsOf(object?.status, accepted?.store), ...lost.get(name), name });
      continue;
    }
    const point = newer(inStatus, object && pointFromStatus(name, object.status, accepted?.store));
    // Only its object exists, and has no status yet.
    if (point === undefined) continue;
    offered.push(
      isOfSource({ ...object?.status, ...point }, accepted?.sourceRegion) ? point : asHistory(point),
    );
  }
  // A point can be removed while a capture compares with it. Listing it gives it an object to confirm the loss on.
  const present = new Set([...offered, ...missing].map(({ name }) => name));
  missing.unshift(...kept.filter((name) => !present.has(name)).map((name) => ({ name })));
  return { offered: withoutDeleted(offered, known), missing, objects: known };
}

/**
 * Drops deleted points, but keeps the last verified one until another is verified.
 * @param kept the points from before the losses that a capture has just found
 */
export function withoutDeleted(
  points: readonly PointStatus[],
  objects: KnownPoints['objects'],
  kept: readonly string[] = [],
): readonly PointStatus[] {
  const staying = points.filter(({ name }) => objects?.get(name)?.isDeleted !== true || kept.includes(name));
  const last = staying.some(isVerified) ? undefined : newestVerified(points);
  return points.filter((point) => point === last || staying.includes(point));
}

function pointObject(object: KubeObject, kept: readonly string[]): PointObject {
  const parsed = parseResource(object, recoveryPointKind);
  const keep = parsed.kind === 'valid' ? parsed.spec.keep : undefined;
  const { name, deletionTimestamp } = object.metadata;
  return {
    object,
    status: parsed.status,
    keep,
    isDeleted: deletionTimestamp !== undefined && !awaitsConfirmation(name, keep, kept),
  };
}

/** The fields that the scenario's status also lists. */
function factsOf(
  status: RecoveryPointStatus = {},
  currentStore: StoreSpec | undefined,
): Omit<MissingPoint, 'name'> {
  const { data: _data, size: _size, missing: _missing, ...rest } = status;
  const { kept: _kept, message: _message, store, ...facts } = rest;
  const isCurrentStore =
    store === undefined || currentStore === undefined || isSameStore(store, currentStore);
  return isCurrentStore ? facts : { ...facts, store };
}

/** @returns undefined if the object has been created but has no status yet */
function pointFromStatus(
  name: string,
  status: RecoveryPointStatus,
  currentStore: StoreSpec | undefined,
): PointStatus | undefined {
  const { capturedAt, objects, bytes, digest, ...facts } = factsOf(status, currentStore);
  if (capturedAt === undefined || objects === undefined || bytes === undefined || digest === undefined)
    return undefined;
  return { ...facts, name, capturedAt, objects, bytes, digest };
}

/** Chooses between two records of one point. Either may have been written last. */
function newer(listed: PointStatus | undefined, merged: PointStatus | undefined): PointStatus | undefined {
  if (listed === undefined || merged === undefined) return listed ?? merged;
  if (listed.digest !== merged.digest || listed.verifiedAt === undefined) return merged;
  return (merged.confirmedAt ?? '') > (listed.confirmedAt ?? '') ? merged : listed;
}
