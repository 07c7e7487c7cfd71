/** Helpers for Antipode's own kinds: their resource types, their finalizer, and publishing their status. */
import { isDeepStrictEqual } from 'node:util';
import { definedFields, type Fields, fieldsAt, isFields } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { FIELD_MANAGER } from '../api/ownership.ts';
import { API_VERSION, GROUP, VERSION } from '../api/v1alpha1/common.ts';
import type { KindDefinition } from '../api/v1alpha1/kind-definition.ts';
import { parseResource } from '../api/v1alpha1/parse.ts';
import { FENCING_FINALIZER } from '../api/v1alpha1/placement.ts';
import { regionHealthKind } from '../api/v1alpha1/region-health.ts';
import type { RegionObject } from '../domain/records/scenario/facts.ts';
import type { Cluster, ResourceType, Urgency } from '../system/kube/cluster.ts';
import { isKubeError, KubeError } from '../system/kube/errors.ts';
import { REGIONS } from '../system/kube/resource-types.ts';

/** The resource type of one of our kinds, known without discovery. */
export function resourceOf(definition: KindDefinition): ResourceType {
  return {
    group: GROUP,
    version: VERSION,
    resource: definition.plural,
    kind: definition.kind,
    namespaced: definition.scope === 'Namespaced',
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'update', 'delete'],
  };
}

interface StatusOptions extends Urgency {
  /** @default FIELD_MANAGER */
  readonly fieldManager?: string;
  /** Whether this field manager owns a top-level field of the status. Default: it owns all of them. */
  readonly owns?: (field: string) => boolean;
  /** The status must not be written if the spec or metadata has changed either. */
  readonly needsSameVersion?: boolean;
}

const STATUS_ATTEMPTS = 3;

/**
 * Publishes a whole status by server-side apply, which removes omitted fields. Skips an unchanged status, because it
 * costs the API server as much as a changed one.
 *
 * It replaces only the status that was read, so a delayed write cannot undo a newer one or reach a recreated object.
 * A change to anything else, such as the spec or a finalizer, only repeats the write.
 * @param cluster must not read from a cache
 * @param object the object as it was read
 * @throws KubeError, with code Conflict if the status has changed since it was read, and Invalid if it breaks its schema
 */
export async function publishStatus(
  cluster: Cluster,
  definition: KindDefinition,
  object: KubeObject,
  status: object,
  signal: AbortSignal,
  {
    fieldManager = FIELD_MANAGER,
    owns = () => true,
    needsSameVersion = false,
    ...urgency
  }: StatusOptions = {},
): Promise<void> {
  const ownStatus = (of: KubeObject): Fields =>
    Object.fromEntries(Object.entries(fieldsAt(of, 'status') ?? {}).filter(([field]) => owns(field)));
  // Compare the serialised form, which has no undefined values.
  const wanted: unknown = JSON.parse(JSON.stringify(status));
  const options = { fieldManager, force: true, subresource: 'status', ...urgency } as const;
  let current = object;
  for (let attempt = 1; !isDeepStrictEqual(ownStatus(current), wanted); attempt += 1) {
    // The API server does not check the working state, and an invalid status would be read back as an empty one.
    const { error: invalid } = definition.status.safeParse(wanted);
    if (invalid !== undefined) throw new KubeError('Invalid', invalid.message, { cluster: cluster.name });
    try {
      const interim = isFields(wanted) ? withoutEmptied(wanted, ownStatus(current)) : undefined;
      const base =
        interim === undefined || isDeepStrictEqual(interim, wanted)
          ? current
          : await cluster.apply(withStatus(current, interim), options, signal);
      await cluster.apply(withStatus(base, status), options, signal);
      return;
    } catch (error) {
      if (!isKubeError(error, 'Conflict') || attempt === STATUS_ATTEMPTS) throw error;
      const live = await cluster.get(resourceOf(definition), object.metadata, signal, urgency);
      if (live === undefined || live.metadata.uid !== object.metadata.uid) throw error;
      // After a lost response, the client's retry conflicts with the write itself.
      const isWritten = isDeepStrictEqual(ownStatus(live), wanted);
      const canRepeat = !needsSameVersion && isDeepStrictEqual(ownStatus(live), ownStatus(object));
      if (!isWritten && !canRepeat) throw error;
      current = live;
    }
  }
}

/** Server-side apply turns an object that loses all its fields into null, which a CRD rejects. It is removed first. */
function withoutEmptied(wanted: Fields, current: Fields): Fields {
  const entries = Object.entries(wanted).flatMap(([field, value]) => {
    const before = current[field];
    if (!isFields(value) || !isFields(before)) return [[field, value] as const];
    const rest = withoutEmptied(value, before);
    const isEmptied = Object.keys(rest).length === 0 && Object.keys(before).length > 0;
    return isEmptied ? [] : [[field, rest] as const];
  });
  return Object.fromEntries(entries);
}

function withStatus({ kind, metadata }: KubeObject, status: object): KubeObject {
  const { name, namespace, uid, resourceVersion } = metadata;
  return {
    apiVersion: API_VERSION,
    kind,
    metadata: { name, ...definedFields({ namespace, uid, resourceVersion }) },
    status,
  };
}

/** Creates or overwrites one of our ConfigMaps. @throws KubeError */
export function applyConfigMap(
  cluster: Pick<Cluster, 'apply'>,
  content: Fields & Pick<KubeObject, 'metadata'>,
  signal: AbortSignal,
): Promise<KubeObject> {
  const configMap = { apiVersion: 'v1', kind: 'ConfigMap', ...content };
  return cluster.apply(configMap, { fieldManager: FIELD_MANAGER, force: true }, signal);
}

export const ownerReference = ({ apiVersion, kind, metadata: { name, uid = '' } }: KubeObject) => ({
  apiVersion,
  kind,
  name,
  uid,
});

// Manages the finalizer that delays the deletion of a scenario or an execution until its fences are reconciled.

export const hasFinalizer = ({ metadata }: KubeObject): boolean =>
  metadata.finalizers?.includes(FENCING_FINALIZER) === true;

/** Whether the object is deleted and has no fencing work left. */
export const isGone = (object: KubeObject): boolean =>
  object.metadata.deletionTimestamp !== undefined && !hasFinalizer(object);

/**
 * Writes only on a change, and returns the resulting object.
 * @throws KubeError, with code Conflict if the object changed since it was read
 */
export async function setFinalizer(
  objective: Cluster,
  type: ResourceType,
  object: KubeObject,
  isWanted: boolean,
  signal: AbortSignal,
): Promise<KubeObject> {
  if (hasFinalizer(object) === isWanted) return object;
  const { finalizers: before = [], resourceVersion } = object.metadata;
  const finalizers = isWanted
    ? [...before, FENCING_FINALIZER]
    : before.filter((finalizer) => finalizer !== FENCING_FINALIZER);
  return objective.mergePatch(type, object.metadata, { metadata: { resourceVersion, finalizers } }, signal);
}

/** @throws KubeError */
export async function listRegions(objective: Cluster, signal: AbortSignal): Promise<readonly RegionObject[]> {
  const { items } = await objective.list(REGIONS, {}, signal);
  return items.map((one) => ({
    name: one.metadata.name,
    status: parseResource(one, regionHealthKind).status,
  }));
}
