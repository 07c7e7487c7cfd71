/**
 * Removes the annotations with which operators record that a PVC's volume is initialised. They are false on a PVC
 * that is restored empty: the operator would start its database without data, or never populate the volume.
 * Without the annotation, it initialises the volume again. Pure.
 */
import type { KubeObject } from '../../../api/object.ts';
import { POPULATED_FOR, PRE_POPULATED } from '../../graph/kubevirt/disks.ts';

/**
 * The first two belong to CloudNativePG and its EDB derivative, which read a missing annotation as "initializing".
 * The others belong to KubeVirt's importer. Without a `value`, any means "initialised".
 */
const INIT_ANNOTATIONS: readonly { readonly annotation: string; readonly value?: string }[] = [
  { annotation: 'cnpg.io/pvcStatus', value: 'ready' },
  { annotation: 'k8s.enterprisedb.io/pvcStatus', value: 'ready' },
  { annotation: POPULATED_FOR },
  { annotation: PRE_POPULATED },
  { annotation: 'cdi.kubevirt.io/storage.pod.phase', value: 'Succeeded' },
];

/**
 * @param claim a PVC that is empty or will be created empty
 * @param existing the PVC, if it already exists. Its annotations show whether the operator has initialised it since.
 * @returns also the removed annotations, each as `name: value`
 */
export function withoutInitAnnotations(claim: KubeObject, existing?: KubeObject) {
  const { annotations = {}, ...metadata } = claim.metadata;
  const stale = INIT_ANNOTATIONS.filter(({ annotation, value }) => {
    const actual = annotations[annotation];
    return actual !== undefined && (value ?? actual) === actual;
  }).map(({ annotation }) => annotation);
  if (stale.length === 0) return { claim, removed: [] };
  const current = existing?.metadata.annotations ?? {};
  const kept = Object.entries(annotations).flatMap(([name, value]) => {
    const keptValue = stale.includes(name) ? current[name] : value;
    return keptValue === undefined ? [] : [[name, keptValue] as const];
  });
  const remaining = kept.length === 0 ? {} : { annotations: Object.fromEntries(kept) };
  return {
    claim: { ...claim, metadata: { ...metadata, ...remaining } },
    removed: stale
      .filter((name) => current[name] === undefined)
      .map((name) => `${name}: ${annotations[name]}`),
  };
}
