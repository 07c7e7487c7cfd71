/**
 * Records which Services have ready endpoints in the source, and decides which must have them again after a restore.
 * This notices software without a profile whose Pods are ready, but of which none has become the leader. Pure.
 */
import { arrayAt, at, numberAt, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey, parseRefKey, refKey } from '../../../api/object.ts';
import { buildInventory } from '../../objects/inventory.ts';
import { keepsPodsRunning } from '../../objects/pod-template.ts';
import type { PointObject, PointView } from '../../objects/point-format/point.ts';
import { withOwners } from './pods.ts';

export type Backend = NonNullable<PointObject['backend']>;

/** The API defines an endpoint with no `ready` condition as ready. */
export const readyEndpoints = (slices: readonly KubeObject[]): readonly unknown[] =>
  slices
    .flatMap((slice) => arrayAt(slice, 'endpoints'))
    .filter((endpoint) => at(endpoint, 'conditions', 'ready') !== false);

export const backendKey = (service: string, { group, kind, name }: Backend): string =>
  refKey({ group, kind, name, namespace: parseRefKey(service)?.namespace ?? '' });

export interface SourceObjects {
  readonly listed: ReadonlyMap<string, { readonly object: KubeObject }>;
  readonly included: ReadonlyMap<string, unknown>;
}

/** Returns the outermost replicated owner of a Pod behind the Service, because an operator may set the Pod's labels. */
export function backendOf(
  service: string,
  slices: readonly KubeObject[],
  { listed, included }: SourceObjects,
): Backend | undefined {
  const find = (key: string) => listed.get(key)?.object;
  const owners = readyEndpoints(slices).flatMap((endpoint) => {
    const name = textAt(endpoint, 'targetRef', 'name') ?? '';
    const pod = find(backendKey(service, { group: '', kind: 'Pod', name }));
    const chain = pod === undefined ? [] : withOwners(pod, find);
    return chain.findLast((object) => included.has(objectKey(object))) ?? [];
  });
  const [owner] = owners
    .filter(keepsPodsRunning)
    .toSorted((a, b) => objectKey(a).localeCompare(objectKey(b)));
  if (owner === undefined) return undefined;
  const replicas = numberAt(owner, 'spec', 'replicas');
  return {
    group: groupOf(owner.apiVersion),
    kind: owner.kind,
    name: owner.metadata.name,
    ...(replicas !== undefined && { replicas }),
  };
}

export type RestoredPoint = PointView<'objects' | 'volumes'>;

/**
 * Returns the keys of the Services whose endpoints must be observed. A Service that selects the labels of a Pod template
 * has endpoints once that workload is ready. One whose backend is left out or scaled down may have none on purpose.
 */
export function servicesToCheck(point: RestoredPoint): readonly string[] {
  const { objects } = point.manifest;
  const expected = objects.flatMap(({ key, backend }) => {
    const owner = backend && point.object(backendKey(key, backend));
    const isWhole = (numberAt(owner, 'spec', 'replicas') ?? Infinity) >= (backend?.replicas ?? 1);
    return owner !== undefined && isWhole && textAt(point.object(key), 'spec', 'type') !== 'ExternalName'
      ? key
      : [];
  });
  if (expected.length === 0) return [];
  const inventory = buildInventory(
    objects.flatMap(({ key }) => (/^(ConfigMap|Secret)\//.test(key) ? [] : (point.object(key) ?? []))),
  );
  return expected.filter((key) => inventory.workloadsBehind(key).length === 0);
}
