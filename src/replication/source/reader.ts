/**
 * How a capture reads the source: served kinds, lists and single objects. This file has the interface and its
 * implementation on the API server. mirror-reader.ts implements it on a mirror.
 */
import { type KubeObject, parseRefKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { exclusionMatcher } from '../../domain/graph/selection/exclusion.ts';
import { withoutElection } from '../../domain/graph/selection/leader-election.ts';
import { type KindLookup, kindName } from '../../domain/objects/kinds.ts';
import type { Grant } from '../../domain/records/access/grant.ts';
import type { Cluster, FailedApi, ObjectList, ResourceType } from '../../system/kube/cluster.ts';
import { grantOf } from '../../system/kube/confined-cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import { isKubeError, KubeError } from '../../system/kube/errors.ts';
import type { SizeBudget } from '../../system/memory/size-limits.ts';
import { isRejection } from '../../system/request-outcome.ts';
import { compactObject, withoutCopiedMarks } from '../objects/managed-fields.ts';

/** The kinds that a source serves. */
export interface Kinds {
  readonly all: readonly ResourceType[];
  readonly lookup: (group: string, kind: string) => ResourceType | undefined;
  /** The APIs for which discovery failed. */
  readonly failed: readonly FailedApi[];
}

export interface SourceReader {
  readonly kinds: Kinds;
  /** The scenario's access to the source, which limits the references that are followed. Default: no limit. */
  readonly grant?: Grant | undefined;
  /** Lists a kind in one namespace, or cluster-wide if `namespace` is undefined. @throws KubeError */
  list(type: ResourceType, namespace: string | undefined, signal: AbortSignal): Promise<ObjectList>;
  /** @returns undefined when there is none. @throws KubeError */
  get(type: ResourceType, key: Key, signal: AbortSignal): Promise<KubeObject | undefined>;
}

function listOptions(namespace: string | undefined) {
  return namespace === undefined
    ? { transform: compactSourceObject }
    : { namespace, transform: compactObject };
}

/** Call {@link checkStarted} first. @throws KubeError */
export async function discoverKinds(source: Cluster, signal: AbortSignal): Promise<Kinds> {
  const failed: FailedApi[] = [];
  const all = await source.discover(signal, { refresh: true, onFailed: (api) => failed.push(api) });
  const byName = new Map(all.map((type) => [kindName(type.group, type.kind), type]));
  const lookup = (group: string, kind: string) => byName.get(kindName(group, kind));
  const resourcesOf = (group: string) => all.flatMap((type) => (type.group === group ? type.resource : []));
  return { all, lookup: Object.assign(lookup, { resourcesOf }) satisfies KindLookup, failed };
}

/** Returns the in-memory form of a source object: compacted, and without copied marks and the source's leader election state. */
export const compactSourceObject = (object: KubeObject): KubeObject =>
  withoutElection(compactObject(withoutCopiedMarks(object)));

/**
 * Checks that a source's API server has finished starting. In its first second it has not loaded RBAC roles or all
 * kinds, so a capture would be incomplete and would wrongly report missing permissions.
 * @throws KubeError 'Unavailable' while the server says that it is not ready, or another if it does not respond
 */
export async function checkStarted(cluster: Cluster, signal: AbortSignal): Promise<void> {
  try {
    // An overloaded server fails single checks.
    await cluster.raw('/readyz', signal, { attempts: 1, retriesServerError: true });
  } catch (error) {
    // If /readyz is forbidden or a proxy does not serve it, assume that the server is ready.
    if (!(error instanceof KubeError) || isRejection(error)) return signal.throwIfAborted();
    if (error.code !== 'Unavailable') throw error;
    const message = `${cluster.name}: the API server is not ready, so its API discovery and RBAC answers may be incomplete. Check it with kubectl get --raw '/readyz?verbose'`;
    throw new KubeError('Unavailable', message, { cluster: cluster.name, cause: error });
  }
}

// Handles source APIs that are registered but cannot be discovered, usually because the server behind an APIService is
// down. Their previously captured objects must not disappear from the next point as if they had been deleted.

/**
 * @param captured the refKeys in an earlier point
 * @throws KubeError if any of their kinds cannot be discovered now
 */
export function assertCapturedKindsServed(
  { failed, lookup }: Kinds,
  captured: readonly string[],
  resources: DRScenarioSpec['resources'],
  cluster: string,
): void {
  const excluded = exclusionMatcher(resources, lookup);
  const lost = new Map<string, string>();
  for (const key of captured) {
    const ref = parseRefKey(key);
    if (ref === undefined || lookup(ref.group, ref.kind) !== undefined || excluded(ref)) continue;
    const api = failed.find(({ group }) => group === ref.group);
    if (api !== undefined)
      lost.set(kindName(ref.group, ref.kind), `${api.group}/${api.version}: ${api.message}`);
  }
  const [first] = lost;
  if (first === undefined) return;
  const kinds = [...lost.keys()].toSorted();
  throw new KubeError(
    'Unavailable',
    `${cluster}: cannot list ${kinds.join(', ')}: the API is registered but cannot be discovered (${first[1]}). ` +
      `Nothing was captured, because the recovery point would lack previously replicated objects. Repair the server ` +
      `behind the APIService, or exclude the kinds with resources.excludeKinds: [${kinds.join(', ')}]`,
    { cluster },
  );
}

/** Returns warnings for failed APIs from which nothing was captured before. */
export function failedApiWarnings({ failed }: Kinds): readonly string[] {
  return [...new Set(failed.map(({ group, version, message }) => `${group}/${version}: ${message}`))]
    .toSorted()
    .map((api) => `an API could not be discovered, so its objects are not in the recovery point: ${api}`);
}

// Reads directly from a source's API server. A forbidden request is retried once after a readiness check. A forbidden
// get falls back to a list, because RBAC often allows list without get.

/** Returns a reader that sends every read to the API server, and counts it in `budget`. @throws KubeError */
export async function directReader(
  source: Cluster,
  signal: AbortSignal,
  budget?: SizeBudget,
): Promise<SourceReader> {
  await checkStarted(source, signal);
  return {
    kinds: await discoverKinds(source, signal),
    grant: grantOf(source),
    list: (type, namespace, listSignal) => listFrom(source, type, namespace, listSignal, budget),
    get: async (type, key, getSignal) => {
      const object = await getFrom(source, type, key, getSignal);
      if (object !== undefined) budget?.add(object);
      return object;
    },
  };
}

/**
 * Lists a kind in one namespace, or cluster-wide if `namespace` is undefined.
 * @param budget counts each object as it arrives, so that a list that is too large stops early
 * @throws KubeError, ScenarioTooLargeError
 */
export function listFrom(
  cluster: Cluster,
  type: ResourceType,
  namespace: string | undefined,
  signal: AbortSignal,
  budget?: SizeBudget,
): Promise<ObjectList> {
  const options = listOptions(namespace);
  const transform = (object: KubeObject): KubeObject => {
    const compact = options.transform(object);
    budget?.add(compact);
    return compact;
  };
  const onEstimate = (count: number) => budget?.expect(kindName(type.group, type.kind), namespace, count);
  return retryIfDenied(cluster, signal, () =>
    cluster.list(type, { ...options, transform, onEstimate }, signal),
  );
}

/** @returns undefined when there is none. @throws KubeError */
export const getFrom: typeof getOrList = (cluster, type, key, signal) =>
  retryIfDenied(cluster, signal, () => getOrList(cluster, type, key, signal));

/** @throws KubeError 'Forbidden' only if a ready server denies the request */
const retryIfDenied = <T>(cluster: Cluster, signal: AbortSignal, request: () => Promise<T>): Promise<T> =>
  request().catch(async (error: unknown) => {
    if (!isKubeError(error, 'Forbidden')) throw error;
    await checkStarted(cluster, signal);
    return request();
  });

async function getOrList(
  cluster: Cluster,
  type: ResourceType,
  key: Key,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  try {
    const object = await cluster.get(type, key, signal);
    return object && compactSourceObject(object);
  } catch (error) {
    if (!isKubeError(error, 'Forbidden')) throw error;
    const options = { ...listOptions(key.namespace), fieldSelector: `metadata.name=${key.name}` };
    const { items } = await cluster.list(type, options, signal).catch((second: unknown) => {
      // Report the original error, since get is the permission to grant. Some servers cannot select by name.
      throw second instanceof KubeError && isRejection(second) ? error : second;
    });
    return items[0];
  }
}
