/** Reports referenced objects outside the protected namespaces. They probably belong to others and are not replicated. */
import { refKey } from '../../../api/object.ts';
import type { Reference } from '../../graph/types.ts';
import type { MissingDependency } from './missing-dependency.ts';

/** @param recovery name of the region */
export const missingUnprotectedReferences = (
  references: readonly Reference[],
  recovery: string,
): readonly MissingDependency[] =>
  references.map(({ from, to, rule, field }) => {
    const { namespace } = to;
    const ensureExists = `make sure it exists in ${recovery}`;
    const where =
      namespace === undefined ? 'it is not replicated' : `namespace ${namespace} is not protected`;
    return {
      object: refKey(to),
      message: `referenced by ${from} (${rule}: ${field}), but ${where}`,
      remedy:
        namespace === undefined
          ? ensureExists
          : `add ${namespace} to spec.resources.namespaces, or ${ensureExists}`,
    };
  });
