/** Builds the report warnings about objects that a DR test omitted, one sentence per reason. Pure. */
import { parseRefKey } from '../../api/object.ts';
import { firstFew } from '../first-few.ts';

const MAX_LISTED = 5;

/** @param omitted the reason why each object was omitted, by source key */
export function notTestedWarnings(omitted: ReadonlyMap<string, string>): readonly string[] {
  const reasons = new Map<string, string[]>();
  for (const [key, reason] of omitted) {
    // The DR test creates its own namespaces under different names.
    if (isNamespace(key)) continue;
    reasons.set(reason, [...(reasons.get(reason) ?? []), key]);
  }
  return [...reasons].map(([reason, keys]) => `Not tested: ${firstFew(keys, MAX_LISTED)}; ${reason}.`);
}

const isNamespace = (key: string): boolean => {
  const ref = parseRefKey(key);
  return ref?.kind === 'Namespace' && ref.group === '';
};
