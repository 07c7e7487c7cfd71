/** Finds PVCs that were bound after a scenario's last capture. It uses only the mirror's cache, so it sends no request. */
import { objectKey } from '../../api/object.ts';
import { type Resources, select } from '../../domain/graph/selection/select.ts';
import { PVCS } from '../../system/kube/resource-types.ts';
import type { Mirror } from '../source/mirror.ts';
import { contentOf } from '../source/mirror-kind.ts';
import type { Read } from '../source/mirror-reader.ts';
import { hasVolume } from '../volumes/kinds.ts';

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
      const kind = mirror.kind(read);
      const known = new Set(read.found.filter(hasVolume).map(({ metadata }) => metadata.uid));
      const current = kind === undefined ? [] : contentOf(kind, read.namespace);
      return current.filter((pvc) => hasVolume(pvc) && !known.has(pvc.metadata.uid));
    });
  if (bound.length === 0) return [];
  const { included, notChosen } = select(bound, resources);
  return [...included, ...notChosen].map(objectKey);
}
