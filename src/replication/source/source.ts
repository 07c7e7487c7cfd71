/**
 * Lists the selected namespaces and reads single objects through any SourceReader. If a selected kind cannot be read,
 * the whole read fails and names it, because a silently incomplete copy is worse than none. A dependency that cannot
 * be read is only reported.
 */

import { definedFields } from '../../api/fields.ts';
import { isPresent, type KubeObject, type ObjectRef, objectKey } from '../../api/object.ts';
import { isViewKind } from '../../domain/graph/selection/platform-objects.ts';
import { kindName } from '../../domain/objects/kinds.ts';
import type { ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { MAX_PARALLEL_REQUESTS, unlessForbidden } from '../../system/kube/requests.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { ReadScope } from './mirror-kind.ts';
import type { Kinds, SourceReader } from './reader.ts';

export interface SourceObject {
  readonly object: KubeObject;
  readonly type: ResourceType;
}

/** Receives forbidden reads. Without this callback they are errors. */
export type OnDenied = (part: ReadScope) => void;

export interface Listed {
  /** By refKey. */
  readonly objects: ReadonlyMap<string, SourceObject>;
  /** The resource version of each list, by keys such as `Deployment.apps/shop`. */
  readonly resourceVersions: Readonly<Record<string, string>>;
  /** The selected namespaces that exist in the source. A terminating one is missing, whatever it still contains. */
  readonly namespaces: readonly string[];
  readonly missingNamespaces: readonly string[];
}

/**
 * Reads the namespaces and lists every creatable kind in them.
 * @param wanted false for kinds that need not be listed
 * @throws KubeError naming the kind that cannot be listed and what to do
 */
export async function listNamespaces(
  source: SourceReader,
  namespaces: readonly string[],
  wanted: (type: ResourceType) => boolean,
  signal: AbortSignal,
): Promise<Listed> {
  const read = await inParallel(namespaces, MAX_PARALLEL_REQUESTS, async (name) => ({
    name,
    found: await readOne(source, { group: '', kind: 'Namespace', name }, signal),
  }));
  const objects = new Map<string, SourceObject>();
  for (const { found } of read) if (found !== undefined) objects.set(keyOf(found), found);
  const present = read.filter(({ found }) => isPresent(found?.object)).map(({ name }) => name);
  const listed = await listKinds(source, source.kinds.all.filter(wanted), present, signal);
  for (const [key, found] of listed.objects) objects.set(key, found);
  const missingNamespaces = namespaces.filter((name) => !present.includes(name));
  return { ...listed, objects, namespaces: present, missingNamespaces };
}

/** The reads that {@link listNamespaces} makes if all namespaces exist. */
export function namespaceReads(
  kinds: Kinds,
  namespaces: readonly string[],
  wanted: (type: ResourceType) => boolean,
): readonly ReadScope[] {
  const listed = kinds.all.filter((type) => type.namespaced && isCopyable(type) && wanted(type));
  const namespaceType = kinds.lookup('', 'Namespace');
  return namespaces.flatMap((namespace): readonly ReadScope[] => [
    ...(namespaceType === undefined ? [] : [{ type: namespaceType, namespace: undefined, name: namespace }]),
    ...listed.map((type) => ({ type, namespace, name: undefined })),
  ]);
}

/** Lists the creatable kinds among `types` in the given namespaces. @throws KubeError as {@link listNamespaces} */
export async function listKinds(
  source: SourceReader,
  types: readonly ResourceType[],
  namespaces: readonly string[],
  signal: AbortSignal,
  onDenied?: OnDenied,
): Promise<Pick<Listed, 'objects' | 'resourceVersions'>> {
  const objects = new Map<string, SourceObject>();
  const lists = types
    .filter((type) => type.namespaced && isCopyable(type))
    .flatMap((type) => namespaces.map((namespace) => ({ type, namespace })));
  const resourceVersions: Record<string, string> = {};
  await inParallel(lists, MAX_PARALLEL_REQUESTS, async ({ type, namespace }) => {
    const part = { type, namespace, name: undefined };
    const list = await ifReadable(source.list(type, namespace, signal), part, onDenied);
    if (list === undefined) return;
    resourceVersions[`${kindName(type.group, type.kind)}/${namespace}`] = list.resourceVersion;
    for (const object of list.items) objects.set(keyOf({ object }), { object, type });
  });
  return { objects, resourceVersions };
}

/** Events are very numerous and Leases change constantly. Neither is ever replicated, so they are not even listed. */
export function isCopyable(type: ResourceType): boolean {
  if (isViewKind(kindName(type.group, type.kind))) return false;
  const isEvent = type.kind === 'Event' && (type.group === '' || type.group === 'events.k8s.io');
  const isTransient = isEvent || type.group === 'coordination.k8s.io';
  return !isTransient && type.verbs.includes('list') && type.verbs.includes('create');
}

/** Lists all objects of a cluster-scoped kind; there are none when it is gone. @throws KubeError */
export async function listClusterWide(
  source: SourceReader,
  type: ResourceType,
  signal: AbortSignal,
  onDenied?: OnDenied,
): Promise<readonly SourceObject[]> {
  const part = { type, namespace: undefined, name: undefined };
  const list = await ifReadable(source.list(type, undefined, signal), part, onDenied);
  return (list?.items ?? []).map((object) => ({ object, type }));
}

/** Reads single objects; those that do not exist, or whose kind is not served, are absent. @throws KubeError */
export async function readAll(
  source: SourceReader,
  refs: readonly ObjectRef[],
  signal: AbortSignal,
  onDenied: OnDenied,
): Promise<readonly SourceObject[]> {
  const read = await inParallel(refs, MAX_PARALLEL_REQUESTS, (ref) => readOne(source, ref, signal, onDenied));
  return read.filter((found) => found !== undefined);
}

async function readOne(
  source: SourceReader,
  ref: ObjectRef,
  signal: AbortSignal,
  onDenied?: OnDenied,
): Promise<SourceObject | undefined> {
  const type = source.kinds.lookup(ref.group, ref.kind);
  if (type === undefined || !type.verbs.includes('get')) return undefined;
  const part = { type, namespace: ref.namespace, name: ref.name };
  const object = await ifReadable(source.get(type, ref, signal), part, onDenied);
  return object && { object, type };
}

/** @returns undefined when the kind is gone, was never listable, or may not be read. @throws KubeError */
async function ifReadable<T>(read: Promise<T>, part: ReadScope, onDenied?: OnDenied): Promise<T | undefined> {
  const result = await orError(read, KubeError);
  if (!(result instanceof KubeError)) return result;
  const verb = part.name === undefined ? 'list' : 'get';
  if (result.code === 'NotFound' || (verb === 'list' && result.status === 405)) return undefined;
  if (onDenied === undefined || result.code !== 'Forbidden') throw withRemedy(result, part.type, verb);
  onDenied(part);
  return undefined;
}

/** Adds the consequence and the remedy to an error's message. */
function withRemedy(error: KubeError, type: ResourceType, verb: 'get' | 'list'): KubeError {
  if (error.denial === 'access') return error;
  const kind = kindName(type.group, type.kind);
  // The selected namespaces are read whatever the scenario excludes.
  const orExclude = kind === 'Namespace' ? '' : `, or exclude it with resources.excludeKinds: [${kind}]`;
  const remedy =
    error.code === 'Forbidden'
      ? `grant the operator's user in ${error.cluster} permission to ${verb} ${type.resource}${orExclude}`
      : `nothing was captured, because the recovery point would lack ${kind}; check the API server of ${error.cluster}${orExclude}`;
  const { cluster, status, denial } = error;
  return new KubeError(error.code, `${error.message} (${remedy})`, { cluster, status, denial, cause: error });
}

export const keyOf = ({ object }: { readonly object: KubeObject }): string => objectKey(object);

/** Whether all previously forbidden reads are still forbidden. @throws KubeError */
export async function areStillDenied(
  source: SourceReader,
  forbidden: readonly ReadScope[],
  signal: AbortSignal,
): Promise<boolean> {
  const still = await inParallel(forbidden, MAX_PARALLEL_REQUESTS, ({ type, namespace, name }) => {
    const read =
      name === undefined
        ? source.list(type, namespace, signal)
        : source.get(type, { ...definedFields({ namespace }), name }, signal);
    return unlessForbidden<unknown, 'denied'>(read, 'denied');
  });
  return still.every((result) => result === 'denied');
}
