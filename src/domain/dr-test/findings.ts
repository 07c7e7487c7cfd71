/** What a test did not show, for its report: one sentence for each reason. Pure. */
import { parseRefKey } from '../../api/object.ts';
import { firstFew } from '../first-few.ts';

const NAMED = 5;

/** @param without by key in the source, why the test does without it */
export function drillFindings(without: ReadonlyMap<string, string>): readonly string[] {
  const reasons = new Map<string, string[]>();
  for (const [key, reason] of without) {
    // Namespaces are made anew, under names of their own.
    if (isNamespace(key)) continue;
    reasons.set(reason, [...(reasons.get(reason) ?? []), key]);
  }
  return [...reasons].map(([reason, keys]) => `Not tested: ${firstFew(keys, NAMED)}; ${reason}.`);
}

const isNamespace = (key: string): boolean => {
  const ref = parseRefKey(key);
  return ref?.kind === 'Namespace' && ref.group === '';
};
