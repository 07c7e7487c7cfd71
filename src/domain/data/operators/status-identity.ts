/**
 * Some operators keep the ID with which they formatted their volumes only in the status of a custom resource. A
 * restored resource has no status, so the operator would choose a new ID, and its Pods would reject their data.
 * This decides which status fields are such an identity, and when a restore writes them. Pure.
 */
import { at, type Fields, fieldsAt } from '../../../api/fields.ts';
import { annotated, type KubeObject } from '../../../api/object.ts';
import { IDENTITY_PENDING_ANNOTATION } from '../../../api/ownership.ts';
import { STATUS_IDENTITIES } from '../../graph/operators/state.ts';
import { isOfUnknownOperator } from '../../graph/operators.ts';
import { kindOf } from '../../objects/kinds.ts';
import { objectsOfUnit, type PointManifest } from '../../objects/point-format/point.ts';
import {
  type CopiedObjects,
  coldStartStatus,
  copiedPrimary,
  labelledPrimary,
  RESTART_PHASE,
} from '../cloudnative-pg/restarts.ts';
import { isStandby } from '../standby/annotation.ts';

/** Other IDs, such as `id` or `instanceId`, usually name a cloud resource, which a copy must not take over. */
const IDENTITY_FIELD = /^(cluster|system|node|member|broker)_?(id|uuid|identifier)s?$/i;

const isIdentityField = (object: KubeObject, field: string): boolean =>
  STATUS_IDENTITIES.get(kindOf(object))?.fields.includes(field) ??
  (IDENTITY_FIELD.test(field) && isOfUnknownOperator(object));

/** @returns undefined if the status has no identity */
export function identityOf(object: KubeObject): Fields | undefined {
  const fields = Object.entries(fieldsAt(object, 'status') ?? {}).filter(
    ([field, value]) => value !== '' && value !== null && isIdentityField(object, field),
  );
  return fields.length === 0 ? undefined : Object.fromEntries(fields);
}

/** Whether the operator is known to need the identity. Otherwise it was only recognised by its field names. */
export const requiresIdentity = (object: KubeObject): boolean => STATUS_IDENTITIES.has(kindOf(object));

const lostFields = (captured: KubeObject, live: KubeObject | undefined): readonly string[] =>
  Object.entries(identityOf(captured) ?? {}).flatMap(([field, value]) =>
    JSON.stringify(value) === JSON.stringify(at(live, 'status', field)) ? [] : field,
  );

interface Restored {
  readonly key: string;
  readonly captured: KubeObject;
  readonly existing: KubeObject | undefined;
  readonly point: CopiedObjects & { readonly manifest: PointManifest };
}

/** The value of the annotation if Antipode has paused the resource, and must therefore resume it. */
const PAUSED = 'paused';

/**
 * Marks an object whose identity must be written next, and pauses its operator if possible. The mark is part of the
 * same write, so a restore that is interrupted continues from it.
 */
export function withPendingIdentity(wanted: KubeObject, restored: Restored): KubeObject {
  if (isStandby(wanted) || !lacksIdentity(restored)) return wanted;
  return annotated(wanted, pausingAnnotations(wanted));
}

/**
 * An unknown operator cannot be paused, and could copy the mark into a Pod template. A move does without it: the
 * identity belongs to the volumes that the move restores, so every attempt writes it if it differs.
 */
export const needsNoMark = (restored: Restored, isMove: boolean): boolean =>
  isMove &&
  !requiresIdentity(restored.captured) &&
  !isStandby(restored.captured) &&
  lostFields(restored.captured, restored.existing).length > 0 &&
  hasVolumeData(restored);

function isPaused(object: KubeObject): boolean {
  const pause = STATUS_IDENTITIES.get(kindOf(object))?.pausedBy;
  return pause !== undefined && object.metadata.annotations?.[pause.key] === pause.value;
}

export const isPausedForIdentity = (object: KubeObject): boolean =>
  isIdentityPending(object) && isPaused(object);

export function pausingAnnotations(object: KubeObject): Readonly<Record<string, string>> {
  const pause = STATUS_IDENTITIES.get(kindOf(object))?.pausedBy;
  const before = object.metadata.annotations;
  return pause === undefined || isPaused(object)
    ? { [IDENTITY_PENDING_ANNOTATION]: before?.[IDENTITY_PENDING_ANNOTATION] ?? 'true' }
    : { [IDENTITY_PENDING_ANNOTATION]: PAUSED, [pause.key]: pause.value };
}

function lacksIdentity(restored: Restored): boolean {
  const { captured, existing, point } = restored;
  // An existing Cluster is marked when its PVCs are replaced. Otherwise its own primary has the newest data.
  if (copiedPrimary(captured, point) !== undefined)
    return existing === undefined || isPausedForIdentity(existing);
  if (lostFields(captured, existing).length === 0) return false;
  // The identity follows the data: one that the target already has may belong to volumes that stay there.
  const isNew = existing === undefined || identityOf(existing) === undefined;
  return (isNew && requiresIdentity(captured)) || hasVolumeData(restored);
}

/**
 * The status fields that a marked resource gets before its operator is resumed.
 * @param pvcs those in its namespace, which a selective restore may have left newer than the point
 */
export function restoredStatus(
  captured: KubeObject,
  live: KubeObject,
  point: CopiedObjects,
  pvcs: readonly KubeObject[],
): Fields | undefined {
  const primary = copiedPrimary(captured, point);
  return primary === undefined || !isPaused(live)
    ? identityOf(captured)
    : coldStartStatus(live, labelledPrimary(live, pvcs) ?? primary);
}

/** Whether a status field may come from a restore, and is therefore no sign of an operator. */
export const isRestoredField = (live: KubeObject, field: string): boolean =>
  isIdentityField(live, field) ||
  (at(live, 'status', 'phase') === RESTART_PHASE && field in coldStartStatus(live, ''));

function hasVolumeData({ key, point: { manifest } }: Restored): boolean {
  return [
    ...(objectsOfUnit(manifest, key) ?? []),
    ...manifest.edges.flatMap(({ from, because }) => (from === key ? because.map(({ to }) => to) : [])),
  ].some((need) => need.startsWith('PersistentVolumeClaim/') && !manifest.volumesWithoutData.includes(need));
}

export const isIdentityPending = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[IDENTITY_PENDING_ANNOTATION] !== undefined;

/** The merge patch for the annotations that undoes {@link withPendingIdentity}. */
export function resumingAnnotations(live: KubeObject): Fields {
  const pause = STATUS_IDENTITIES.get(kindOf(live))?.pausedBy;
  const mustResume = live.metadata.annotations?.[IDENTITY_PENDING_ANNOTATION] === PAUSED;
  return {
    [IDENTITY_PENDING_ANNOTATION]: null,
    ...(mustResume && pause !== undefined && { [pause.key]: null }),
  };
}

/** @returns a remark that follows the object's name, or undefined if it has the identity that it had in the source */
export function describeLostIdentity(captured: KubeObject, live: KubeObject): string | undefined {
  const lost = lostFields(captured, live);
  if (lost.length === 0) return undefined;
  const { name, namespace } = live.metadata;
  const status = Object.fromEntries(lost.map((field) => [field, at(captured, 'status', field)]));
  const patch = JSON.stringify({ status }).replaceAll("'", String.raw`\u0027`);
  const command = `kubectl patch ${kindOf(live)} ${name}${namespace === undefined ? '' : ` -n ${namespace}`}`;
  return `does not have the source's status.${lost.join(' and status.')}. If its Pods reject their data, run: ${command} --subresource=status --type=merge -p '${patch}'`;
}
