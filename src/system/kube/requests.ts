/** Requests for kinds that a cluster may not serve, lists across namespaces, and writes with preconditions. */

import { type Fields, fieldsAt } from '../../api/fields.ts';
import { groupOf, type KubeObject } from '../../api/object.ts';
import { inParallel } from '../runtime/parallel.ts';
import type { Cluster, ListOptions, ResourceType } from './cluster.ts';
import type { Key } from './controller/reconciler.ts';
import { isKubeError, KubeError, type KubeErrorCode } from './errors.ts';
import { SECRETS } from './resource-types.ts';

export type KindName = Pick<ResourceType, 'group' | 'kind'>;

/** @returns undefined when the cluster does not serve it, as of its last discovery. @throws KubeError */
export async function typeOf(
  cluster: Cluster,
  { group, kind }: KindName,
  signal: AbortSignal,
): Promise<ResourceType | undefined> {
  const types = await cluster.discover(signal);
  return types.find((type) => type.group === group && type.kind === kind);
}

/** Refreshes discovery if the kind is missing, because it may have been installed since. @throws KubeError */
export async function isServedNow(cluster: Cluster, kind: KindName, signal: AbortSignal): Promise<boolean> {
  if ((await typeOf(cluster, kind, signal)) !== undefined) return true;
  return (await cluster.typeFor(kind, signal)) !== undefined;
}

/** Returns the apiVersion in which the cluster serves a kind. @throws KubeError */
export async function apiVersionFor(
  cluster: Cluster,
  kind: KindName,
  signal: AbortSignal,
): Promise<string | undefined> {
  const type = await typeOf(cluster, kind, signal);
  return type && `${type.group}/${type.version}`;
}

/** Lists objects of a kind; none if the kind is not served. @throws KubeError */
export async function listOf(
  cluster: Cluster,
  kind: KindName,
  options: Pick<ListOptions, 'namespace' | 'labelSelector' | 'fieldSelector'>,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const type = await typeOf(cluster, kind, signal);
  return type === undefined ? [] : (await cluster.list(type, options, signal)).items;
}

/** @returns undefined when there is none, or its kind is not served. @throws KubeError */
export async function getOne(
  cluster: Cluster,
  kind: KindName,
  key: Key,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const type = await typeOf(cluster, kind, signal);
  return type === undefined ? undefined : cluster.get(type, key, signal);
}

/** Like {@link getOne}, but refreshes discovery if the kind is missing, and accepts an apiVersion. @throws KubeError */
export async function findOne(
  cluster: Cluster,
  kind: Parameters<Cluster['typeFor']>[0],
  key: Key,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const type = await cluster.typeFor(kind, signal);
  return type && cluster.get(type, key, signal);
}

/** Deletes whichever object has this name. Does nothing if the kind is not served. @throws KubeError */
export async function removeNamed(cluster: Cluster, kind: KindName, key: Key, signal: AbortSignal) {
  const type = await typeOf(cluster, kind, signal);
  if (type !== undefined) await cluster.remove(type, key, signal);
}

/** Patches whichever object has this name. @returns undefined if the kind is not served. @throws KubeError */
export async function patchNamed(
  cluster: Cluster,
  kind: KindName,
  key: Key,
  patch: object,
  signal: AbortSignal,
) {
  const type = await typeOf(cluster, kind, signal);
  return type && cluster.mergePatch(type, key, patch, signal);
}

/** Like {@link removeExactly}, but discovers the type and skips an object that is terminating. @throws KubeError */
export async function removeOne(cluster: Cluster, object: KubeObject, signal: AbortSignal): Promise<void> {
  const type = await typeOf(cluster, { group: groupOf(object.apiVersion), kind: object.kind }, signal);
  if (type !== undefined && object.metadata.deletionTimestamp === undefined)
    await removeExactly(cluster, type, object, signal);
}

/** Patches an object only if it is unchanged since it was read. @throws KubeError, code Conflict if it has changed */
export async function patchOne(
  cluster: Cluster,
  object: KubeObject,
  patch: { readonly metadata?: object; readonly spec?: object },
  signal: AbortSignal,
): Promise<KubeObject> {
  const type = await typeOf(cluster, { group: groupOf(object.apiVersion), kind: object.kind }, signal);
  const metadata = { ...patch.metadata, resourceVersion: object.metadata.resourceVersion };
  return type === undefined
    ? object
    : cluster.mergePatch(type, object.metadata, { ...patch, metadata }, signal);
}

const MAX_ATTEMPTS = 5;

/**
 * Repeats a conditional write with the object's current version, unless the object is gone or was replaced.
 * @throws KubeError, code Conflict if the object keeps changing
 */
export async function retryOnConflict(
  cluster: Cluster,
  type: ResourceType,
  object: KubeObject,
  write: (current: KubeObject) => Promise<unknown>,
  signal: AbortSignal,
): Promise<void> {
  let current: KubeObject | undefined = object;
  for (let attempt = 1; current !== undefined && current.metadata.uid === object.metadata.uid; attempt += 1) {
    try {
      return void (await write(current));
    } catch (error) {
      if (!isKubeError(error, 'Conflict') || attempt === MAX_ATTEMPTS) throw error;
    }
    current = await cluster.get(type, object.metadata, signal);
  }
}

/** A patch replaces the whole list, so it must not rest on an outdated one. @throws KubeError */
export function removeFinalizers(
  cluster: Cluster,
  type: ResourceType,
  object: KubeObject,
  isRemoved: (finalizer: string) => boolean,
  signal: AbortSignal,
): Promise<void> {
  const write = async ({ metadata }: KubeObject): Promise<void> => {
    const { finalizers: all = [], resourceVersion } = metadata;
    const finalizers = all.filter((one) => !isRemoved(one));
    if (finalizers.length < all.length)
      await cluster.mergePatch(type, metadata, { metadata: { resourceVersion, finalizers } }, signal);
  };
  return retryOnConflict(cluster, type, object, write, signal);
}

/** Returns `fallback` if the request fails with `code`. @throws KubeError with any other code */
export const unlessCode = <T, F>(request: Promise<T>, code: KubeErrorCode, fallback: F): Promise<T | F> =>
  request.catch((error: unknown) => {
    if (error instanceof KubeError && error.code === code) return fallback;
    throw error;
  });

/** For a request that the caller can do without. @throws KubeError with any other code than Forbidden */
export const unlessForbidden = <T, F>(request: Promise<T>, fallback: F): Promise<T | F> =>
  unlessCode(request, 'Forbidden', fallback);

/** Returns `read()`, or `without(message)` if it is forbidden. @throws KubeError for other failures */
export const ifPermitted = <T>(read: () => Promise<T>, without: (message: string) => T): Promise<T> =>
  read().catch((error: unknown) => {
    if (error instanceof KubeError && error.code === 'Forbidden') return without(error.message);
    throw error;
  });

/** The maximum number of concurrent requests. It is below one client's concurrency share on a small API server. */
export const MAX_PARALLEL_REQUESTS = 8;

/** Lists all objects in these namespaces, regardless of their owner. @throws KubeError */
export async function listIn(
  cluster: Cluster,
  type: ResourceType,
  { namespaces }: { readonly namespaces: readonly string[] },
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const lists = await inParallel(namespaces, MAX_PARALLEL_REQUESTS, (namespace) =>
    cluster.list(type, { namespace }, signal),
  );
  return lists.flatMap(({ items }) => items);
}

/** Deletes with a UID precondition, so that a former leader cannot delete a replacement. @throws KubeError */
export const removeExactly = (
  cluster: Cluster,
  type: ResourceType,
  { metadata }: KubeObject,
  signal: AbortSignal,
): Promise<boolean> =>
  cluster.remove(type, metadata, signal, metadata.uid === undefined ? {} : { uid: metadata.uid });

/** Creates the object and ignores AlreadyExists. @throws KubeError */
export async function createIfAbsent(
  object: KubeObject,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> {
  await unlessCode(cluster.create(object, signal), 'AlreadyExists', undefined);
}

/**
 * Reads Secrets of one namespace without a cache, for values that are rarely needed and must be current.
 * The reader returns the base64-encoded data, or undefined if the Secret does not exist. It throws KubeError.
 */
export function secretReader(
  cluster: Pick<Cluster, 'get'>,
  namespace: string,
): (name: string, signal: AbortSignal) => Promise<Fields | undefined> {
  return async (name, signal) => {
    const secret = await cluster.get(SECRETS, { namespace, name }, signal);
    return secret === undefined ? undefined : (fieldsAt(secret, 'data') ?? {});
  };
}
