/**
 * Reads a region's controllers and routes once for all its scenarios. A result is reused for a time that grows with its
 * size, so that the load on a region does not grow with the number of scenarios. It is not confined by access rules.
 */

import { arrayAt, fieldsAt, pick } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { between, type Clock, millis, minutes, type Tick } from '../../../domain/base/time.ts';
import { PLATFORM_KINDS, type Platform, platformOf } from '../../../domain/data/platform/controllers.ts';
import { hasCloudProvider } from '../../../domain/data/platform/load-balancers.ts';
import { routesByHost } from '../../../domain/data/platform/needs.ts';
import { DR_TEST_LABEL } from '../../../domain/executions/dr-test/network-policies.ts';
import { kindName } from '../../../domain/objects/kinds.ts';
import { LAST_APPLIED } from '../../../domain/objects/labels.ts';
import { ROUTE_KINDS } from '../../../domain/objects/routed-hostnames.ts';
import { withoutAnnotations } from '../../../replication/objects/normalize-platforms.ts';
import { withoutManagedFields } from '../../../system/kube/client/wire.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import { unlessCode } from '../../../system/kube/requests.ts';
import { orAborted } from '../../../system/runtime/deadline.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';

const LIFETIME = { forEachObject: millis(10), longest: minutes(2) };

export interface Reading {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Whether to ignore an earlier result. */
  readonly isFresh?: boolean;
}

/** @throws KubeError */
export async function listEverywhere(
  cluster: Cluster,
  kinds: readonly string[],
  signal: AbortSignal,
  transform: (object: KubeObject) => KubeObject = withoutHistory,
): Promise<readonly KubeObject[]> {
  const types = (await cluster.discover(signal)).filter(({ group, kind }) =>
    kinds.includes(kindName(group, kind)),
  );
  const lists = await inParallel(types, 3, (type) =>
    // Discovery is cached, and the CRD may have been deleted since.
    unlessCode(sharedClient(cluster).list(type, { transform }, signal), 'NotFound', { items: [] }),
  );
  return lists.flatMap(({ items }) => items);
}

const withoutHistory = (object: KubeObject): KubeObject =>
  withoutAnnotations(withoutManagedFields(object), [LAST_APPLIED]);

/** Keeps only what shows which controller serves an object. */
export const identityOnly = ({ apiVersion, kind, metadata, spec, status }: KubeObject): KubeObject => ({
  apiVersion,
  kind,
  metadata: {
    ...withoutHistory({ apiVersion, kind, metadata }).metadata,
    managedFields: arrayAt(metadata, 'managedFields').map((entry) =>
      pick(fieldsAt(entry), ['manager', 'subresource']),
    ),
  },
  spec: pick(fieldsAt(spec), ['ingressClassName']),
  status: Object.fromEntries(Object.keys(fieldsAt(status) ?? {}).map((field) => [field, true])),
});

interface Result<T> {
  readonly value: Promise<T>;
  /** Unset while the lists are being read. */
  ended?: { readonly at: Tick; readonly lifetime: number };
}

/** A caller that gives up only stops waiting, because the others share its lists. Each request has its own deadline. */
function survey<T>(kinds: readonly string[], summarise: (objects: readonly KubeObject[]) => T) {
  const results = new WeakMap<Cluster, Result<T>>();
  const read = async (cluster: Cluster, clock: Clock, end: (lifetime: number) => void): Promise<T> => {
    const start = clock.tick();
    const objects = await listEverywhere(cluster, kinds, new AbortController().signal).catch(
      (error: unknown) => {
        // Otherwise each scenario in turn would repeat the lists that a region is too slow for.
        end(between(start, clock.tick()));
        throw error;
      },
    );
    end(Math.min(objects.length * LIFETIME.forEachObject, LIFETIME.longest));
    const tests = new Set(
      objects.flatMap(({ kind, metadata }) =>
        kind === 'Namespace' && metadata.labels?.[DR_TEST_LABEL] ? metadata.name : [],
      ),
    );
    return summarise(objects.filter(({ metadata }) => !tests.has(metadata.namespace ?? '')));
  };
  return async (cluster: Cluster, { clock, signal, isFresh }: Reading): Promise<T> => {
    signal.throwIfAborted();
    const known = isFresh === true ? undefined : results.get(sharedClient(cluster));
    const isStale =
      known?.ended !== undefined && between(known.ended.at, clock.tick()) >= known.ended.lifetime;
    if (known !== undefined && !isStale) return orAborted(known.value, signal);
    const result: Result<T> = {
      value: read(cluster, clock, (lifetime) => (result.ended = { at: clock.tick(), lifetime })),
    };
    results.set(sharedClient(cluster), result);
    return orAborted(result.value, signal);
  };
}

/** @throws KubeError */
export const readPlatform = survey<Platform>(PLATFORM_KINDS, platformOf);
/** @throws KubeError */
export const readRoutes = survey([...ROUTE_KINDS, 'Service', 'Namespace'], routesByHost);
/** @throws KubeError */
export const readHasCloud = survey(['Node'], hasCloudProvider);
