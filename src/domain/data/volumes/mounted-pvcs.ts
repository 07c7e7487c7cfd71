/** Predicts which PVCs the workloads of a restored point mount. Pure. */
import { arrayAt, numberAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { groupBy } from '../../base/group-by.ts';
import { isCustomResource } from '../../objects/kinds.ts';
import { claimNamesOf, keepsPodsRunning, podTemplatesOf } from '../../objects/pod-template.ts';
import type { RestoredPoint } from '../readiness-baseline/endpoints.ts';

/** `possibly`: the namespace has a custom resource, whose operator may create any Pod. */
export type Mounted = 'certainly' | 'possibly' | 'no';

/** @returns a function of a PVC's key in the restored point */
export function mountedIn(point: RestoredPoint): (claim: string) => Mounted {
  const workloads = point.manifest.objects
    .flatMap(({ key }) => (/^(ConfigMap|Secret)\//.test(key) ? [] : (point.object(key) ?? [])))
    .filter(
      (object) => keepsPodsRunning(object) && (isCustomResource(object) || podTemplatesOf(object).length > 0),
    );
  const byNamespace = groupBy(workloads, ({ metadata }) => metadata.namespace);
  return (claim) => {
    const { namespace, name = '' } = parseRefKey(claim) ?? {};
    const candidates = byNamespace.get(namespace) ?? [];
    if (candidates.some((object) => mountsPvc(object, name))) return 'certainly';
    return candidates.some(isCustomResource) ? 'possibly' : 'no';
  };
}

/** @param pvc the name of a PVC in the workload's namespace */
export function mountsPvc(workload: KubeObject, pvc: string): boolean {
  if (podTemplatesOf(workload).some(({ spec }) => claimNamesOf(spec).includes(pvc))) return true;
  const [, stem, ordinal] = /^(.+)-(\d+)$/.exec(pvc) ?? [];
  const end =
    (numberAt(workload, 'spec', 'ordinals', 'start') ?? 0) + (numberAt(workload, 'spec', 'replicas') ?? 1);
  return (
    Number(ordinal) < end &&
    arrayAt(workload, 'spec', 'volumeClaimTemplates').some(
      (template) => stem === `${textAt(template, 'metadata', 'name')}-${workload.metadata.name}`,
    )
  );
}
