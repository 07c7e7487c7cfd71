/**
 * The recovery points of a scenario as the objective cluster knows them: each by
 * its object, and by the scenario's status what no object tells of. That is so
 * after an upgrade, where the kind is not served or may not be read, and when
 * somebody has lost the objects: a missing object is no deleted point.
 */
import type { KubeObject } from '../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { MissingPoint, PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import {
  type RecoveryPointStatus,
  recoveryPointKind,
  recoveryPointSpec,
  recoveryPointStatus,
} from '../../api/v1alpha1/recovery-point.ts';
import { isVerified } from '../../domain/protection/point-data.ts';
import { isSameStore } from '../../domain/protection/point-store.ts';
import { newestVerified } from '../../domain/protection/verified-points.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { KubeError } from '../../kube/errors.ts';
import { resourceOf } from '../resources.ts';

export interface KnownPoints {
  /** Those that may be recovered from, or will be once they are verified. */
  readonly offered: readonly PointStatus[];
  /** Not whole in their store any more, though nothing here has removed them. */
  readonly missing: readonly MissingPoint[];
  /** By name; undefined where the kind is not served, or may not be read. */
  readonly objects: ReadonlyMap<string, PointObject> | undefined;
}

export interface PointObject {
  readonly object: KubeObject;
  readonly status: RecoveryPointStatus;
  /** Why somebody wants it kept. */
  readonly keep: string | undefined;
  /** Somebody has deleted it: it goes as soon as nothing needs it. */
  readonly isDeleted: boolean;
}

export interface Accepted {
  /** What was verified against another region proves nothing for this one. */
  readonly sourceRegion: string;
  /** Where its points are, said in full. */
  readonly store: StoreSpec;
}

/** @returns undefined where the kind is not served, or may not be read. @throws KubeError */
export async function readPointObjects(
  objective: Pick<Cluster, 'list'>,
  scenario: { readonly namespace: string; readonly name: string },
  signal: AbortSignal,
): Promise<readonly KubeObject[] | undefined> {
  const options = {
    namespace: scenario.namespace,
    labelSelector: `${SCENARIO_LABEL}=${scenarioLabel(scenario)}`,
  };
  try {
    return (await objective.list(resourceOf(recoveryPointKind), options, signal)).items;
  } catch (error) {
    if (isNotServed(error)) return undefined;
    throw error;
  }
}

/** By the definition, which is not there, or by a role that does not allow it. */
export const isNotServed = (error: unknown): boolean =>
  error instanceof KubeError && (error.code === 'NotFound' || error.code === 'Forbidden');

/**
 * @param objects undefined where the kind is not served
 * @param accepted the spec in force when they became known
 */
export function knownPoints(
  objects: readonly KubeObject[] | undefined,
  { recoveryPoints = [], missingPoints = [] }: Pick<DRScenarioStatus, 'recoveryPoints' | 'missingPoints'>,
  accepted: Accepted | undefined,
): KnownPoints {
  if (objects === undefined) return { offered: recoveryPoints, missing: missingPoints, objects };
  const known = new Map(objects.map((object) => [object.metadata.name, pointObject(object)] as const));
  const listed = new Map(recoveryPoints.map((point) => [point.name, point]));
  const lost = new Map(missingPoints.map((point) => [point.name, point]));
  const offered: PointStatus[] = [];
  const missing: MissingPoint[] = [];
  for (const name of new Set([...listed.keys(), ...lost.keys(), ...known.keys()])) {
    const point = known.get(name);
    if (point?.status.missing === true || (lost.has(name) && !listed.has(name))) {
      if (point?.isDeleted !== true)
        missing.push({ ...factsOf(point?.status, accepted?.store), ...lost.get(name), name });
      continue;
    }
    const told = newer(listed.get(name), point && toldBy(name, point.status, accepted?.store));
    if (told !== undefined)
      offered.push(isOfSource(point?.status, accepted?.sourceRegion) ? told : unproven(told));
  }
  return { offered: withoutDeleted(offered, known), missing, objects: known };
}

/** What somebody has deleted is offered no more; but the last way back is one until there is another. */
export function withoutDeleted(
  points: readonly PointStatus[],
  objects: KnownPoints['objects'],
): readonly PointStatus[] {
  const staying = points.filter(({ name }) => objects?.get(name)?.isDeleted !== true);
  const last = staying.some(isVerified) ? undefined : newestVerified(points);
  return points.filter((point) => point === last || staying.includes(point));
}

function pointObject(object: KubeObject): PointObject {
  const parsed = parseResource(object, { spec: recoveryPointSpec, status: recoveryPointStatus });
  return {
    object,
    status: parsed.status,
    keep: parsed.kind === 'valid' ? parsed.spec.keep : undefined,
    isDeleted: object.metadata.deletionTimestamp !== undefined,
  };
}

/** What a scenario's status lists too. */
function factsOf(status: RecoveryPointStatus = {}, here: StoreSpec | undefined): Omit<MissingPoint, 'name'> {
  const { sourceRegion: _region, data: _data, size: _size, missing: _missing, ...rest } = status;
  const { kept: _kept, message: _message, store, ...facts } = rest;
  const isHere = store === undefined || here === undefined || isSameStore(store, here);
  return isHere ? facts : { ...facts, store };
}

/** Undefined for an object that was made and not filled yet. */
function toldBy(
  name: string,
  status: RecoveryPointStatus,
  here: StoreSpec | undefined,
): PointStatus | undefined {
  const { capturedAt, objects, bytes, digest, ...facts } = factsOf(status, here);
  if (capturedAt === undefined || objects === undefined || bytes === undefined || digest === undefined)
    return undefined;
  return { ...facts, name, capturedAt, objects, bytes, digest };
}

const isOfSource = ({ sourceRegion: of }: RecoveryPointStatus = {}, sourceRegion: string | undefined) =>
  of === undefined || sourceRegion === undefined || of === sourceRegion;

/** It was compared with a region that is not the source any more. */
export const unproven = ({ verifiedAt: _at, confirmedAt: _until, ...point }: PointStatus): PointStatus =>
  point;

/** Of the same point; either may have been written last. */
function newer(listed: PointStatus | undefined, told: PointStatus | undefined): PointStatus | undefined {
  if (listed === undefined || told === undefined) return listed ?? told;
  if (listed.digest !== told.digest || listed.verifiedAt === undefined) return told;
  return (told.confirmedAt ?? '') > (listed.confirmedAt ?? '') ? told : listed;
}
