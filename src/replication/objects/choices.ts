/**
 * A choice is a value that a user gave to a field which the cluster otherwise assigns. The API server records field
 * managers before it assigns anything, so they tell the two apart. The normal form has neither, and digests depend on
 * that, so choices are added to it when an object is written. Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import { arrayAt, at, type Fields, fieldsAt, isFields, textAt } from '../../api/fields.ts';
import { annotated, type KubeObject } from '../../api/object.ts';
import { CHOSEN_ANNOTATION, FIELD_MANAGER } from '../../api/ownership.ts';
import { truncate } from '../../api/truncate.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { valueAt } from '../../domain/base/json-pointer.ts';
import { isUserManager } from '../../domain/graph/gitops/field-managers.ts';
import { type Path, pathText } from '../../domain/objects/field-path.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import type { MissingDependency } from '../../domain/records/scenario/feasibility-finding.ts';
import { withoutKeys } from './editing.ts';
import { managedFieldsEntries } from './managed-fields.ts';
import { normalize, STATE_ANNOTATIONS } from './normalize.ts';

/** The fields of `spec` that the normal form lacks, and that a target may accept. */
const CHOOSABLE: Readonly<Record<string, readonly string[]>> = {
  Service: [
    'clusterIP',
    'clusterIPs',
    'ipFamilies',
    'ipFamilyPolicy',
    'healthCheckNodePort',
    'loadBalancerIP',
  ],
  Pod: ['nodeName'],
};

/** Returns the chosen fields of `spec` that the normal form lacks. */
export function choicesOf(object: KubeObject): Fields {
  const names = (CHOOSABLE[kindOf(object)] ?? []).filter((name) => at(object, 'spec', name) !== undefined);
  if (names.length === 0) return {};
  const plain = normalize(object);
  const isChosen = (name: string): boolean =>
    markedFields(object).includes(name) ||
    managersOf(object, ['spec', name]).length > 0 ||
    isChosenByValue(object, name);
  return Object.fromEntries(
    names
      .filter((name) => at(plain, 'spec', name) === undefined && isChosen(name))
      .map((name) => [name, at(object, 'spec', name)]),
  );
}

/** No cluster assigns `loadBalancerIP`. Points have no field sets for a controller's objects, whose IPv6 must stay. */
const isChosenByValue = (object: KubeObject, name: string): boolean =>
  name === 'loadBalancerIP' ||
  (name === 'ipFamilies' &&
    arrayAt(object, 'spec', name).includes('IPv6') &&
    managedFieldsEntries(object).length === 0);

const markedFields = ({ metadata }: KubeObject): readonly string[] =>
  metadata.annotations?.[CHOSEN_ANNOTATION]?.split(',') ?? [];

/** Marks the fields that differ from the original, or are confirmed, as choices. No field manager shows those. */
export function markChoices(
  original: KubeObject,
  object: KubeObject,
  isConfirmed: (name: string, value: unknown) => boolean,
): KubeObject {
  const names = (CHOOSABLE[kindOf(object)] ?? []).filter((name) => {
    const value = at(object, 'spec', name);
    if (value === undefined) return false;
    return !isDeepStrictEqual(value, at(original, 'spec', name)) || isConfirmed(name, value);
  });
  return names.length === 0 ? object : annotated(object, { [CHOSEN_ANNOTATION]: names.join(',') });
}

/**
 * Returns the normal form with the choices that a target is asked to accept. An API server also accepts two that can
 * stop a recovery, so these are left out: another region's load balancer address, which would never be assigned, and
 * the node of a Pod with PVCs, whose volumes may be elsewhere.
 */
export function withChoices(object: KubeObject, isSourceRegion = false): KubeObject {
  const plain = normalize(object);
  const isOffered = (name: string): boolean => {
    if (name === 'loadBalancerIP') return isSourceRegion || markedFields(object).includes(name);
    return name !== 'nodeName' || !arrayAt(object, 'spec', 'volumes').some(isPvcVolume);
  };
  const offered = Object.entries(choicesOf(object)).filter(([name]) => isOffered(name));
  if (offered.length === 0) return plain;
  return { ...plain, spec: { ...fieldsAt(plain, 'spec'), ...Object.fromEntries(offered) } };
}

const isPvcVolume = (volume: unknown): boolean =>
  (at(volume, 'persistentVolumeClaim') ?? at(volume, 'ephemeral')) !== undefined;

/** `before-first-apply` gets every field of an object that had no managers, including the assigned ones. */
function managersOf(object: KubeObject, path: Path): readonly string[] {
  return managedFieldsEntries(object)
    .filter(({ manager, fieldsV1 }) => manager !== 'before-first-apply' && hasPath(fieldsV1, object, path))
    .map(({ manager }) => manager);
}

function hasPath(set: Fields | undefined, value: unknown, [step, ...rest]: Path): boolean {
  if (set === undefined || step === undefined) return set !== undefined;
  const inner = valueAt(value, [String(step)]);
  const isKeyOfItem = (key: string): boolean =>
    key.startsWith('k:') &&
    Object.entries(fieldsAt(JSON.parse(key.slice(2))) ?? {}).every(
      ([name, part]) => at(inner, name) === part,
    );
  const key = typeof step === 'string' ? `f:${step}` : Object.keys(set).find(isKeyOfItem);
  return key !== undefined && hasPath(fieldsAt(set, key), inner, rest);
}

/** Returns the paths that `plain` lacks. A value that another field of the same parent repeats is not lost. */
function removedPaths(value: unknown, plain: unknown, path: Path): readonly Path[] {
  if (value === plain || value === null) return [];
  if (Array.isArray(value) && Array.isArray(plain))
    return value.length === plain.length
      ? value.flatMap((item, index) => removedPaths(item, plain[index], [...path, index]))
      : [];
  if (!isFields(value)) return plain === undefined ? [path] : [];
  const kept = fieldsAt(plain) ?? {};
  return Object.entries(value).flatMap(([name, inner]) =>
    !(name in kept) && Object.values(kept).includes(inner) && path[0] === 'spec'
      ? []
      : removedPaths(inner, kept[name], [...path, name]),
  );
}

/** Immutable fields that the normal form has, but that give way to the restored data. */
const PVC_ORIGIN: readonly Path[] = ['dataSource', 'dataSourceRef', 'selector'].map((name) => ['spec', name]);

/** Returns the values that a user relies on and that a restore may change. */
function exposedPaths(captured: KubeObject): readonly Path[] {
  const plain = normalize(captured);
  const annotations = withoutKeys(captured.metadata.annotations, STATE_ANNOTATIONS) ?? {};
  // Antipode itself sets the volume of a restored PVC.
  const isUsers = (path: Path): boolean =>
    managersOf(captured, path).some((manager) => manager !== FIELD_MANAGER && isUserManager(manager));
  const removed = [
    ...removedPaths(captured['spec'], plain['spec'], ['spec']),
    ...removedPaths(annotations, plain.metadata.annotations, ['metadata', 'annotations']),
  ].filter(isUsers);
  const chosen = Object.keys(choicesOf(captured)).map((name) => ['spec', name]);
  if (kindOf(captured) === 'PersistentVolumeClaim') return [...removed, ...PVC_ORIGIN.filter(isUsers)];
  if (kindOf(captured) !== 'Service') return [...chosen, ...removed];
  // Clients use the ports of a NodePort Service whoever chose them, but only the cluster uses a load balancer's.
  const ports = arrayAt(plain, 'spec', 'ports')
    .map((_, index) => ['spec', 'ports', index, 'nodePort'])
    .filter((path) => textAt(plain, 'spec', 'type') === 'NodePort' || isUsers(path));
  const policy = at(plain, 'spec', 'ipFamilyPolicy') === undefined ? [] : [['spec', 'ipFamilyPolicy']];
  return [...chosen, ...removed, ...ports, ...policy];
}

const REMEDIES: Readonly<Record<string, string>> = {
  Service:
    'update the clients that rely on it, or set a value that the region allows in spec.replication.transforms',
  PersistentVolumeClaim:
    "these fields are immutable, so the PVC's manifest fails to apply until it matches the restored PVC: in Git, remove the dropped fields, and give the others their new values",
};

const MAX_LISTED = 8;
const MAX_VALUE_LENGTH = 160;

/**
 * Compares a captured object with the target's, and describes the choices that differ.
 * @param written what the target returned, or would be sent
 * @param isFinal false for a dry run, whose assigned values are not those that a restore will get
 */
export function droppedChoices(
  captured: KubeObject,
  written: KubeObject,
  isFinal: boolean,
): Pick<MissingDependency, 'message' | 'remedy'> | undefined {
  const show = (value: unknown): string =>
    truncate(
      isFields(value) ? JSON.stringify(value) : [value].flat().map(String).join(','),
      MAX_VALUE_LENGTH,
    );
  const dropped = exposedPaths(captured).flatMap((path) => {
    const [before, after] = [captured, written].map((object) => valueAt(object, path.map(String)));
    if (before === undefined || isDeepStrictEqual(before, after)) return [];
    return `${pathText(path)} ${show(before)}${isFinal && after !== undefined ? ` (now ${show(after)})` : ''}`;
  });
  if (dropped.length === 0) return undefined;
  return {
    message: `${isFinal ? 'was' : 'would be'} restored without ${firstFew([...new Set(dropped)], MAX_LISTED)}`,
    remedy: REMEDIES[kindOf(captured)] ?? 'check that the application does not rely on it',
  };
}
