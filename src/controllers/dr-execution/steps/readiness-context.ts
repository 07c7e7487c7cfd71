/** Reads the additional cluster state that is needed to evaluate the readiness of the given objects. */

import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { memoize } from '../../../domain/base/memoize.ts';
import { readyEndpoints } from '../../../domain/data/readiness-baseline/endpoints.ts';
import { WEBHOOK_KINDS } from '../../../domain/graph/infer/extension.ts';
import { backendsOf } from '../../../domain/graph/readiness/rules.ts';
import type { ReadinessContext } from '../../../domain/graph/types.ts';
import type { CompiledReadiness } from '../../../domain/graph/user-rules/expression.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { PointManifest, PointObject } from '../../../domain/objects/point-format/point.ts';
import type { Cluster, ListOptions } from '../../../system/kube/cluster.ts';
import { SERVICES } from '../../../system/kube/resource-types.ts';

type Objects = Pick<PointManifest, 'objects'>;

export interface ReadinessSource {
  readonly target: Cluster;
  /** The user-defined readiness rules. */
  readonly rules: readonly CompiledReadiness[];
  /** The point's manifest, transformed for the target. */
  readonly manifest: Objects;
}

/** @throws KubeError */
export async function readinessContext(
  objects: readonly KubeObject[],
  { target, rules, manifest }: ReadinessSource,
  signal: AbortSignal,
): Promise<ReadinessContext> {
  const [modes, answered] = await Promise.all([
    bindingModes(objects, target, signal),
    webhookBackendReadiness(objects, target, signal),
  ]);
  return {
    bindingMode: (storageClass) => modes.get(storageClass),
    hasReadyEndpoint: (namespace, service) => answered.get(`${namespace}/${service}`),
    shown: (key) => manifestEntry(manifest, key)?.shown ?? [],
    rules,
  };
}

/** An index per manifest. Manifests are immutable, and every readiness check needs a lookup. */
const manifestIndex = memoize(
  ({ objects }: Objects) => new Map(objects.map((object) => [object.key, object])),
);

/** Returns the manifest entry of an object, by its key in the target. */
export function manifestEntry(manifest: Objects, key: string): PointObject | undefined {
  return manifestIndex(manifest).get(key);
}

/** Returns the volume binding modes by StorageClass name. */
async function bindingModes(objects: readonly KubeObject[], target: Cluster, signal: AbortSignal) {
  const modes = new Map<string, 'Immediate' | 'WaitForFirstConsumer'>();
  if (!objects.some((object) => kindOf(object) === 'PersistentVolumeClaim')) return modes;
  for (const object of await list(target, 'storage.k8s.io', 'StorageClass', {}, signal)) {
    const waits = textAt(object, 'volumeBindingMode') === 'WaitForFirstConsumer';
    modes.set(object.metadata.name, waits ? 'WaitForFirstConsumer' : 'Immediate');
  }
  return modes;
}

/** Returns whether each existing webhook backend Service has a ready endpoint, by `namespace/name`. */
async function webhookBackendReadiness(objects: readonly KubeObject[], target: Cluster, signal: AbortSignal) {
  const configurations = objects.filter((object) => WEBHOOK_KINDS.includes(kindOf(object)));
  const services = new Map(
    configurations.flatMap(backendsOf).map((service) => [`${service.namespace}/${service.name}`, service]),
  );
  const answers = [...services].map(async ([key, service]) => {
    const answered = await hasReadyEndpoint(service, target, signal);
    return answered === undefined ? [] : [[key, answered] as const];
  });
  return new Map((await Promise.all(answers)).flat());
}

async function hasReadyEndpoint(
  service: { readonly namespace: string; readonly name: string },
  target: Cluster,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const type = await target.typeFor(SERVICES, signal);
  if (type === undefined || (await target.get(type, service, signal)) === undefined) return undefined;
  const { namespace, name } = service;
  const selector = { namespace, labelSelector: `kubernetes.io/service-name=${name}` };
  const slices = await list(target, 'discovery.k8s.io', 'EndpointSlice', selector, signal);
  return readyEndpoints(slices).length > 0;
}

async function list(
  target: Cluster,
  group: string,
  kind: string,
  options: ListOptions,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const type = await target.typeFor({ group, kind }, signal);
  return type === undefined ? [] : (await target.list(type, options, signal)).items;
}
