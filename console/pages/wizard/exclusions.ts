/** Reads and edits the `resources.exclude` list of a scenario. Pure. */
import { parseRefKey } from '../../../src/api/object.ts';
import { exclusionMatcher } from '../../../src/domain/graph/selection/exclusion.ts';

/** @param exclude entries such as `Secret/shop/old` or `secrets/shop/old` */
export function leftOut(exclude: readonly string[]): (key: string) => boolean {
  const isExcluded = exclusionMatcher({ exclude: [...exclude] });
  return (key) => {
    const ref = parseRefKey(key);
    return ref !== undefined && isExcluded(ref);
  };
}

/** Adds the objects to the list, or removes them in whatever notation they were written. */
export function withObjects(
  exclude: readonly string[],
  objects: readonly string[],
  isOut: boolean,
): readonly string[] {
  const others = exclude.filter((text) => !objects.some(leftOut([text])));
  return isOut ? [...others, ...objects] : others;
}
