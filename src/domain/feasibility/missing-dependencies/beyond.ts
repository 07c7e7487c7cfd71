/** Objects that the copy refers to, in namespaces that are not protected: probably other people's, so nobody copies them. */
import { refKey } from '../../../api/object.ts';
import type { Reference } from '../../graph/types.ts';
import type { Lack } from './lack.ts';

/** @param recovery name of the region */
export const missingBeyond = (beyond: readonly Reference[], recovery: string): readonly Lack[] =>
  beyond.map(({ from, to, rule, field }) => {
    const { namespace } = to;
    const isThere = `see that ${recovery} has it`;
    const where = namespace === undefined ? 'it is not copied' : `namespace ${namespace} is not protected`;
    return {
      object: refKey(to),
      message: `${from} refers to it (${rule}: ${field}), and ${where}`,
      remedy:
        namespace === undefined ? isThere : `add ${namespace} to spec.resources.namespaces, or ${isThere}`,
    };
  });
