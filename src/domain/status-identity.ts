/**
 * Some operators keep the ID with which they formatted their volumes only in the status of a custom resource. A
 * restored resource has no status, so the operator would choose a new ID, and its Pods would reject their data.
 * This decides which status fields are such an identity, and when a restore writes them. Pure.
 */
import { at, type Fields, fieldsAt } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { IDENTITY_PENDING_ANNOTATION } from '../api/ownership.ts';
import { kindOf } from './graph/kinds.ts';
import { STATUS_IDENTITIES } from './graph/operators/state.ts';
import { isOfUnknownOperator } from './graph/operators.ts';
import type { PointManifest } from './protection/point.ts';
import { objectsOfUnit } from './protection/unit-objects.ts';
import { isStandby } from './standby/annotation.ts';

/** Other IDs, such as `id` or `instanceId`, usually name a cloud resource, which a copy must not take over. */
const IDENTITY_FIELD = /^(cluster|system|node|member|broker)_?(id|uuid|identifier)s?$/i;

export const isIdentityField = (object: KubeObject, field: string): boolean =>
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
  readonly manifest: PointManifest;
}

/** The value of the annotation if Antipode has paused the resource, and must therefore resume it. */
const PAUSED = 'paused';

/**
 * Marks an object whose identity must be written next, and pauses its operator if possible. The mark is part of the
 * same write, so a restore that is interrupted continues from it.
 */
export function withPendingIdentity(wanted: KubeObject, restored: Restored): KubeObject {
  const { captured, existing } = restored;
  if (isStandby(wanted) || lostFields(captured, existing).length === 0) return wanted;
  // The identity follows the data: one that the target already has may belong to volumes that stay there.
  const isNew = existing === undefined || identityOf(existing) === undefined;
  if (!(isNew && requiresIdentity(captured)) && !hasVolumeData(restored)) return wanted;
  const pause = STATUS_IDENTITIES.get(kindOf(wanted))?.pausedBy;
  const before = wanted.metadata.annotations;
  const annotations =
    pause === undefined || before?.[pause] === 'true'
      ? { [IDENTITY_PENDING_ANNOTATION]: 'true', ...before }
      : { ...before, [IDENTITY_PENDING_ANNOTATION]: PAUSED, [pause]: 'true' };
  return { ...wanted, metadata: { ...wanted.metadata, annotations } };
}

function hasVolumeData({ key, manifest }: Restored): boolean {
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
  const isPaused = live.metadata.annotations?.[IDENTITY_PENDING_ANNOTATION] === PAUSED;
  return { [IDENTITY_PENDING_ANNOTATION]: null, ...(isPaused && pause !== undefined && { [pause]: null }) };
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
