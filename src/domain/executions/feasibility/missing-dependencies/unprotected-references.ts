/** Reports referenced objects outside the protected namespaces. They probably belong to others and are not replicated. */

import { type KubeObject, refKey } from '../../../../api/object.ts';
import type { Denial } from '../../../base/denial.ts';
import { outsideCalls } from '../../../graph/infer/service-names.ts';
import { addressSettingsOf } from '../../../graph/infer/settings.ts';
import type { Reference } from '../../../graph/types.ts';
import type { MissingDependency } from '../../../records/scenario/feasibility-finding.ts';

/** @param recovery name of the region */
export const missingUnprotectedReferences = (
  references: readonly Reference[],
  recovery: string,
  denialOf?: (reference: Pick<Reference, 'to' | 'rule'>) => Denial | undefined,
): readonly MissingDependency[] =>
  references.flatMap(({ from, to, rule, field }) => {
    const { namespace } = to;
    const ensureExists = `make sure it exists in ${recovery}`;
    const referenced = `referenced by ${from} (${rule}: ${field})`;
    const denial = denialOf?.({ to, rule });
    if (denial !== undefined)
      return {
        object: refKey(to),
        message: `${referenced}, but ${denial.cause}`,
        remedy: `${ensureExists}, or ${denial.remedy}`,
      };
    // The subject of a binding is a client of the application, and a binding works without it.
    if (rule === 'binding-subject') return [];
    return namespace === undefined
      ? { object: refKey(to), message: `${referenced}, but it is not replicated`, remedy: ensureExists }
      : inOtherNamespace(refKey(to), namespace, referenced, recovery);
  });

/** Finds the Services in other namespaces that controllers call for these objects. The graph has no edges for them. */
export function missingControllerTargets(
  objects: readonly KubeObject[],
  recovery: string,
): readonly MissingDependency[] {
  const own = [...new Set(objects.flatMap(({ metadata }) => metadata.namespace ?? []))];
  const callers = objects.filter((object) => addressSettingsOf(object).length > 0);
  return outsideCalls(callers, own)
    .filter(({ isCertain, isOptional }) => isCertain && isOptional === true)
    .map(({ namespace, service, evidence }) =>
      inOtherNamespace(`Service/${namespace}/${service}`, namespace, `referenced by ${evidence}`, recovery),
    );
}

const inOtherNamespace = (
  object: string,
  namespace: string,
  referenced: string,
  recovery: string,
): MissingDependency => ({
  object,
  providedBy: namespace,
  message: `${referenced}, but namespace ${namespace} is not protected by this scenario`,
  remedy: `add ${namespace} to spec.resources.namespaces of a scenario or to a policy, or make sure it exists in ${recovery}`,
});
