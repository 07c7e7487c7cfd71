/** Reports referenced objects outside the protected namespaces. They probably belong to others and are not replicated. */
import { refKey } from '../../../api/object.ts';
import type { Denial } from '../../access/grant.ts';
import type { Reference } from '../../graph/types.ts';
import type { MissingDependency } from './missing-dependency.ts';

/** @param recovery name of the region */
export const missingUnprotectedReferences = (
  references: readonly Reference[],
  recovery: string,
  denialOf?: (reference: Pick<Reference, 'to' | 'rule'>) => Denial | undefined,
): readonly MissingDependency[] =>
  references.map(({ from, to, rule, field }) => {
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
    const where =
      namespace === undefined ? 'it is not replicated' : `namespace ${namespace} is not protected`;
    return {
      object: refKey(to),
      message: `${referenced}, but ${where}`,
      remedy:
        namespace === undefined
          ? ensureExists
          : `add ${namespace} to spec.resources.namespaces, or ${ensureExists}`,
    };
  });
