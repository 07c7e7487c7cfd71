/** Reads the additional cluster state that is needed to evaluate the readiness of the given objects. */

import type { KubeObject } from '../../../api/object.ts';
import { uniqueBy } from '../../../domain/base/alike.ts';
import { memoize } from '../../../domain/base/memoize.ts';
import { readyEndpoints } from '../../../domain/data/readiness-baseline/endpoints.ts';
import { bindingModeOf } from '../../../domain/data/volumes/provisioning.ts';
import { WEBHOOK_KINDS } from '../../../domain/graph/infer/extension.ts';
import { backendsOf } from '../../../domain/graph/readiness/rules.ts';
import type { ReadinessContext } from '../../../domain/graph/types.ts';
import type { CompiledReadiness } from '../../../domain/graph/user-rules/expression.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { PointManifest, PointObject } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { listEndpointSlices } from '../../../system/kube/endpoint-slices.ts';
import { findOne, listOf } from '../../../system/kube/requests.ts';
import { SERVICES, STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';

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
  const hasPvcs = objects.some((object) => kindOf(object) === 'PersistentVolumeClaim');
  const classes = hasPvcs ? await listOf(target, STORAGE_CLASSES, {}, signal) : [];
  return new Map(classes.map((object) => [object.metadata.name, bindingModeOf(object)]));
}

/** Returns whether each existing webhook backend Service has a ready endpoint, by `namespace/name`. */
async function webhookBackendReadiness(objects: readonly KubeObject[], target: Cluster, signal: AbortSignal) {
  const configurations = objects.filter((object) => WEBHOOK_KINDS.includes(kindOf(object)));
  const ready = new Map<string, boolean>();
  const read = async (service: { readonly namespace: string; readonly name: string }): Promise<void> => {
    if ((await findOne(target, SERVICES, service, signal)) === undefined) return;
    const slices = await listEndpointSlices(target, service.namespace, service.name, signal);
    ready.set(keyText(service), readyEndpoints(slices).length > 0);
  };
  await Promise.all(uniqueBy(configurations.flatMap(backendsOf), keyText).map(read));
  return ready;
}
