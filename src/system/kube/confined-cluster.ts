/**
 * The client that a scenario's code gets for a region with access rules. It checks every request before it is sent,
 * so a feature is confined without its author having to remember. The rules are in domain/records/access/requests.ts.
 */

import { type KubeObject, type ObjectRef, refKey, refOf } from '../../api/object.ts';
import type { Denial } from '../../domain/base/denial.ts';
import { describeDenial, type Grant } from '../../domain/records/access/grant.ts';
import {
  isOwnMover,
  mayWrite,
  readDenial,
  runDenial,
  writeDenial,
} from '../../domain/records/access/requests.ts';
import type { Cluster, ListOptions, ResourceType } from './cluster.ts';
import type { Key } from './controller/reconciler.ts';
import { KubeError } from './errors.ts';
import { PODS } from './resource-types.ts';

/**
 * Returns the region's unconfined client, for what all scenarios share: watches, limits and caches. Nothing that it
 * reads may reach a recovery point or a status unchecked.
 */
export const sharedClient = (cluster: Cluster): Cluster => cluster.confinement?.shared ?? cluster;

export const grantOf = (cluster: Cluster): Grant | undefined => cluster.confinement?.grant;
export const rulesOf = (cluster: Cluster): Grant['rules'] | 'open' => grantOf(cluster)?.rules ?? 'open';

/** @throws KubeError 'Forbidden' if there is a denial */
export function enforce(denial: Denial | undefined, { name }: Pick<Cluster, 'name'>): void {
  if (denial !== undefined)
    throw new KubeError('Forbidden', describeDenial(denial), { cluster: name, denial: 'access' });
}

const OPEN_PATHS: readonly string[] = ['/readyz', '/version', '/.well-known/openid-configuration'];
const POD_PATH = /^\/api\/v1\/namespaces\/([^/]+)\/pods\/([^/]+)\/(log|proxy)\b/;

export const refTo = (type: ResourceType, { namespace, name = '' }: Partial<Key>): ObjectRef => ({
  group: type.group,
  kind: type.kind,
  name,
  ...(type.namespaced && namespace !== undefined && { namespace }),
});

/** @param owners the values of the scenario label that mark an object as this scenario's */
export function confinedCluster(cluster: Cluster, grant: Grant, owners: readonly string[]): Cluster {
  const check = (denial: Denial | undefined): void => enforce(denial, cluster);
  const isReadable = (object: KubeObject): boolean => readDenial(grant, refOf(object)) === undefined;
  /** A request for all namespaces returns only the objects that may be read. */
  const visible = <Options extends ListOptions>(type: ResourceType, options: Options): Options => {
    check(readDenial(grant, refTo(type, options)));
    return { ...options, keep: (object) => isReadable(object) && options.keep?.(object) !== false };
  };
  /** The server decides the scope, and ignores a namespace on a cluster-scoped object. */
  const checkObject = async (object: KubeObject, isNew: boolean, signal: AbortSignal): Promise<void> => {
    const type = await cluster.typeFor(object, signal);
    const ref = type === undefined ? refOf(object) : refTo(type, object.metadata);
    if (mayWrite(grant, ref)) return;
    const before = isNew || type === undefined ? undefined : await cluster.get(type, ref, signal);
    check(writeDenial(grant, owners, { ref, before, body: object }));
  };
  /** @returns false if there is no object to change */
  const checkChange = async (
    type: ResourceType,
    key: Key,
    body: object | undefined,
    signal: AbortSignal,
  ): Promise<boolean> => {
    const ref = refTo(type, key);
    if (mayWrite(grant, ref)) return true;
    const before = await cluster.get(type, key, signal);
    if (before !== undefined) check(writeDenial(grant, owners, { ref, before, body }));
    return before !== undefined;
  };
  const pathDenial = (path: string): Denial => ({
    cause: `scenarios in ${grant.namespace} may not request the path ${path} in ${grant.region}`,
    remedy: 'use a path within one of their Pods or Services',
  });
  const checkNoEscape = (path: string): void =>
    check(/^[^?]*(\/|%2f)(\.|%2e){2}(\/|%2f|\?|$)/i.test(path) ? pathDenial(path) : undefined);
  // No spread: a method that is added to Cluster must get its check here.
  return {
    name: cluster.name,
    server: cluster.server,
    arn: cluster.arn,
    confinement: { grant, owners, shared: cluster },
    discover: (signal, options) => cluster.discover(signal, options),
    typeFor: (object, signal) => cluster.typeFor(object, signal),
    throttledResponses: () => cluster.throttledResponses(),
    time: (signal) => cluster.time(signal),
    // The connections belong to the shared client.
    close: async () => undefined,
    get: async (type, key, signal, options) => {
      check(readDenial(grant, refTo(type, key)));
      return cluster.get(type, key, signal, options);
    },
    list: async (type, options, signal) => cluster.list(type, visible(type, options), signal),
    informer: (type, options, signal) => cluster.informer(type, visible(type, options), signal),
    create: async (object, signal, options) => {
      // A dry run of a creation stores nothing, and returns only what was sent.
      if (options?.dryRun !== true) await checkObject(object, true, signal);
      return cluster.create(object, signal, options);
    },
    apply: async (object, options, signal) => {
      await checkObject(object, false, signal);
      return cluster.apply(object, options, signal);
    },
    replace: async (object, signal, options) => {
      await checkObject(object, false, signal);
      return cluster.replace(object, signal, options);
    },
    mergePatch: async (type, key, patch, signal) => {
      if (await checkChange(type, key, patch, signal)) return cluster.mergePatch(type, key, patch, signal);
      throw new KubeError('NotFound', `${cluster.name} has no ${refKey(refTo(type, key))}`, {
        cluster: cluster.name,
      });
    },
    remove: async (type, key, signal, options) =>
      (await checkChange(type, key, undefined, signal)) && cluster.remove(type, key, signal, options),
    putSubresource: async (type, key, request, signal) => {
      if (!mayWrite(grant, refTo(type, key))) check(runDenial(grant, key.namespace ?? ''));
      return cluster.putSubresource(type, key, request, signal);
    },
    exec: async (pod, request, signal) => {
      check(runDenial(grant, pod.namespace));
      return cluster.exec(pod, request, signal);
    },
    attach: async (pod, request, signal) => {
      if (!isOwnMover(owners, await cluster.get(PODS, pod, signal))) check(runDenial(grant, pod.namespace));
      return cluster.attach(pod, request, signal);
    },
    proxyToService: async (request, signal) => {
      check(runDenial(grant, request.namespace));
      checkNoEscape(request.path);
      return cluster.proxyToService(request, signal);
    },
    raw: async (path, signal, options) => {
      const [, namespace, name = ''] = POD_PATH.exec(path) ?? [];
      checkNoEscape(path);
      if (!OPEN_PATHS.includes(path))
        check(
          namespace === undefined
            ? pathDenial(path)
            : readDenial(grant, { group: '', kind: 'Pod', namespace, name }),
        );
      return cluster.raw(path, signal, options);
    },
  };
}

/** Checks an object that another program will create on the scenario's behalf. @throws KubeError 'Forbidden' */
export function assertMayCreate(cluster: Cluster, object: KubeObject): void {
  const { grant, owners = [] } = cluster.confinement ?? {};
  enforce(
    grant && writeDenial(grant, owners, { ref: refOf(object), before: undefined, body: object }),
    cluster,
  );
}
