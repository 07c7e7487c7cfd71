/** Finds changes that cannot wait for the next scheduled capture. It uses only the mirror's cache, so it sends no request. */
import { type KubeObject, objectKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { isRetired, revisionsByOwner } from '../../domain/data/readiness-baseline/running-template.ts';
import { frontendAddresses, frontendKey, frontendOf } from '../../domain/graph/dns/desired.ts';
import { type Resources, select } from '../../domain/graph/selection/select.ts';
import { PVCS } from '../../system/kube/resource-types.ts';
import type { Mirror } from '../source/mirror.ts';
import { contentOf } from '../source/mirror-kind.ts';
import type { Read } from '../source/mirror-reader.ts';
import { hasVolume } from '../volumes/kinds.ts';
import type { CachedCapture } from './capture-cache.ts';

/** However recent the last point is, it has no copy of a new PVC, and would start a template that was retired since. */
export function urgentChangeSince(
  { reads, point }: Pick<CachedCapture, 'reads' | 'point'>,
  mirror: Pick<Mirror, 'kind'>,
  { resources, dns }: Pick<DRScenarioSpec, 'resources' | 'dns'>,
): string | undefined {
  const [pvc] = pvcsBoundSince(reads, mirror, resources);
  if (pvc !== undefined) return `${pvc} was bound after the last capture`;
  // Captures publish the DNS records, which lead to a load balancer's old address until then.
  for (const frontend of dns.records.flatMap(({ source }) => frontendOf(source) ?? [])) {
    const key = frontendKey(frontend);
    const addressesIn = (objects: readonly KubeObject[] = []): string =>
      objects.flatMap((one) => (objectKey(one) === key ? frontendAddresses(one) : [])).join();
    for (const read of reads.filter(({ type, name }) => type.kind === frontend.kind && name === undefined)) {
      const now = addressesIn(currentOf(read, mirror));
      if (now !== '' && now !== addressesIn(read.found)) return `${key} has a new address`;
    }
  }
  const recorded = new Map(point.manifest.objects.flatMap(({ key, ran }) => (ran ? [[key, ran]] : [])));
  if (recorded.size === 0) return undefined;
  const retiredIn = (objectsOf: (read: Read) => readonly KubeObject[]): readonly string[] => {
    const objects = reads
      .filter(({ type }) => ['apps', 'argoproj.io'].includes(type.group))
      .flatMap(objectsOf);
    const revisionsOf = revisionsByOwner(objects);
    return objects.flatMap((object) => {
      const ran = recorded.get(objectKey(object));
      return ran && isRetired(ran, object, revisionsOf(object)) ? objectKey(object) : [];
    });
  };
  const known = retiredIn(({ found }) => found);
  const key = retiredIn((read) => currentOf(read, mirror) ?? read.found).find((one) => !known.includes(one));
  return key && `${key} has retired the Pod template of the last capture`;
}

function currentOf(read: Read, mirror: Pick<Mirror, 'kind'>): readonly KubeObject[] | undefined {
  const kind = mirror.kind(read);
  return kind && contentOf(kind, read.namespace);
}

/**
 * A PVC that the selectors do not match counts too, because a selected workload may use it.
 * @param reads those of the last capture, which cover only what the scenario's access rules allow
 * @returns their refKeys
 */
export function pvcsBoundSince(
  reads: readonly Read[],
  mirror: Pick<Mirror, 'kind'>,
  resources: Resources,
): readonly string[] {
  const bound = reads
    .filter(({ type, name }) => type.kind === PVCS.kind && type.group === PVCS.group && name === undefined)
    .flatMap((read) => {
      const known = new Set(read.found.filter(hasVolume).map(({ metadata }) => metadata.uid));
      return (currentOf(read, mirror) ?? []).filter((pvc) => hasVolume(pvc) && !known.has(pvc.metadata.uid));
    });
  if (bound.length === 0) return [];
  const { included, notChosen } = select(bound, resources);
  return [...included, ...notChosen].map(objectKey);
}
