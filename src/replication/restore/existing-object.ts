/**
 * Restores an object that already exists in the active region. A selective restore leaves it unchanged unless it was
 * requested by name. In that case its content is reverted to the recovery point, and nothing else is modified.
 */

import { isDeepStrictEqual } from 'node:util';
import { type Fields, fieldsAt, filterFields, isFields } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { isOurs, RECOVERY_POINT_ANNOTATION, SCENARIO_LABEL } from '../../api/ownership.ts';
import { isIdentityPending } from '../../domain/data/operators/status-identity.ts';
import { traitsOf } from '../../domain/data/volumes/methods.ts';
import { isSparedIn } from '../../domain/executions/fencing/spared-objects.ts';
import { ownableMatcher } from '../../domain/executions/ownership/scenario-objects.ts';
import { wasExcluded } from '../../domain/graph/gitops/adoption.ts';
import { isTrackingKey, trackerOf } from '../../domain/graph/gitops/tracking.ts';
import { isSystemComponent } from '../../domain/graph/selection/cluster-components.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import { KubeError } from '../../system/kube/errors.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import { normalize } from '../objects/normalize.ts';
import { dataElsewhere, pvcAlreadyExists, type RestoreBlocker, unchangeable } from './blockers.ts';
import type { ObjectRestore, RestoreContext } from './sessions.ts';

/** @param isNamed whether the object was requested by name. @throws KubeError */
export async function restoreExisting(
  { target: { cluster, owners }, key, captured, type }: ObjectRestore,
  existing: KubeObject,
  isNamed: boolean,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  owners.learn(existing);
  const kind = kindOf(existing);
  if (!isNamed || kind === 'Namespace' || isIdentityPending(existing))
    return { kind: 'applied', object: existing };
  if (kind === 'PersistentVolumeClaim') return pvcAlreadyExists(key, cluster.name);
  const patch = mergePatchTo(contentOf(captured), contentOf(existing));
  if (patch === undefined) return { kind: 'applied', object: existing };
  const { uid, resourceVersion } = existing.metadata;
  const metadata = { ...fieldsAt(patch, 'metadata'), uid, resourceVersion };
  try {
    const object = await cluster.mergePatch(type, existing.metadata, { ...patch, metadata }, signal);
    return { kind: 'applied', object };
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError) || error.unchangeable.length === 0) throw error;
    const remedy = 'delete it there, then restore it again to recreate it';
    return unchangeable(key, error.unchangeable, cluster.name, remedy);
  }
}

/**
 * Whether the object is left over from the application's last run in this region. If the existing object has no
 * scenario label, the captured one's label shows whether it was originally restored from here.
 */
export function isLeftover(
  { options, scenario, point }: RestoreContext,
  captured: KubeObject,
  existing: KubeObject,
): boolean {
  const { namespace, deletionTimestamp, annotations, labels } = existing.metadata;
  if (isSparedIn(point.manifest, captured) || isSystemComponent(existing)) return false;
  if (options.returnsTo === undefined || deletionTimestamp !== undefined) return false;
  if (annotations?.[RECOVERY_POINT_ANNOTATION] === point.manifest.name) return false;
  if (wasExcluded(existing, scenario.adoption) && !isOurs(existing, scenario)) return false;
  // Without the label, a cluster-scoped object may be the cluster's own.
  if (namespace === undefined)
    return isOurs(existing, scenario) && ownableMatcher(point.manifest)(objectKey(existing));
  return (
    options.returnsTo.includes(namespace) &&
    isOurs(labels?.[SCENARIO_LABEL] === undefined ? captured : existing, scenario)
  );
}

/** Explains why a recreated PVC would be empty even though the point has its data. */
export function unreadableData(
  key: string,
  { name, volumes = [], sourceRegion, recoveryRegion }: PointManifest,
  region: string,
): RestoreBlocker | undefined {
  const volume = volumes.find(({ claim }) => claim === key);
  const traits = volume && traitsOf(volume);
  if (traits === undefined) return undefined;
  if (traits.restoredBy === 'velero')
    return dataElsewhere(key, `in the Velero backup ${name}`, 'restore the PVC from that backup with Velero');
  if (traits.location === 'store' || (traits.location === 'storage' && region === sourceRegion))
    return undefined;
  if (recoveryRegion === undefined || region === recoveryRegion) return undefined;
  const remedy = `create the PVC and copy the data back from ${recoveryRegion}`;
  return dataElsewhere(key, `in ${recoveryRegion}`, remedy);
}

// Builds the merge patches that give an existing object the content of a captured one, regardless of field ownership.

/** Returns the user-specified content. Owners, finalizers and state annotations are specific to the region. */
function contentOf(object: KubeObject): KubeObject {
  const { metadata, ...content } = normalize(object);
  const { name, labels = {}, annotations = {} } = metadata;
  return { ...content, metadata: { name, labels, annotations } };
}

/** Returns the JSON merge patch (RFC 7396) that turns `from` into `to`; undefined if they are equal. */
export function mergePatchTo(to: object, from: object): Fields | undefined {
  const before = new Map(Object.entries(from));
  const gone = [...before.keys()].filter((name) => !(name in to)).map((name) => [name, null] as const);
  const changed = Object.entries(to).flatMap(([name, value]: [string, unknown]) => {
    const had = before.get(name);
    if (isDeepStrictEqual(had, value)) return [];
    const change = isFields(value) && isFields(had) ? mergePatchTo(value, had) : value;
    return [[name, change] as const];
  });
  const changes = [...gone, ...changed];
  return changes.length === 0 ? undefined : Object.fromEntries(changes);
}

/**
 * An object that a deployer tracks keeps its tracking marks, so that the deployer in this region still recognises it.
 * @param wanted the object as a restore would create it
 */
export function takeOverPatch(wanted: KubeObject, existing: KubeObject): Fields {
  // The choices of a Service are not part of its normal form.
  const choices = kindOf(wanted) === 'Service' && { spec: wanted['spec'] };
  const patch = mergePatchTo({ ...contentOf(wanted), ...choices }, contentOf(existing)) ?? {};
  const isTracked = trackerOf(existing) !== undefined;
  const marks = (field: 'labels' | 'annotations'): Fields => ({
    ...filterFields(fieldsAt(patch, 'metadata', field), (key) => !(isTracked && isTrackingKey(key))),
    ...filterFields(wanted.metadata[field], (key) => key.startsWith('antipode.dev/')),
  });
  return {
    ...patch,
    metadata: { uid: existing.metadata.uid, labels: marks('labels'), annotations: marks('annotations') },
  };
}
