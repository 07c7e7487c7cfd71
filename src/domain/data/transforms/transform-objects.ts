/** Transforms all objects of a recovery point for the recovery region. The result does not depend on their order. */

import { type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { groupBy } from '../../base/group-by.ts';
import { DEFAULT_BUDGET, Meter, OverBudgetError } from '../../graph/user-rules/meter.ts';
import { Trials } from '../../graph/user-rules/trials.ts';
import { withoutSecretData } from '../../graph/user-rules/visible.ts';
import type { CompiledTransform, CompiledTransforms } from './compile.ts';
import { mentionFinder } from './mentions.ts';
import { renamedKey } from './namespaces.ts';
import { type Transformed, transformObject } from './transform-object.ts';

export interface TransformedObjects {
  /** By key in the source. */
  readonly outcomes: ReadonlyMap<string, Transformed>;
  readonly warnings: readonly string[];
}

export function transformObjects(
  objects: readonly KubeObject[],
  compiled: CompiledTransforms,
): TransformedObjects {
  const { keys, refused, warnings } = matchesOf(compiled.transforms, objects);
  const mentions = mentionFinder(compiled.namespaces.to);
  const outcomes = new Map<string, Transformed>();
  for (const object of objects) {
    const key = objectKey(object);
    const applies = ({ name, match }: CompiledTransform) => {
      const why = refused.get(name);
      if (why !== undefined) return { refused: why };
      return match === undefined || keys.get(name)?.has(key) === true;
    };
    outcomes.set(key, transformObject(object, compiled, { applies, mentions }));
  }
  for (const [key, failed] of collisions(outcomes, compiled)) outcomes.set(key, failed);
  return { outcomes, warnings };
}

/** Finds objects that would have the same key in the recovery region after namespaces are renamed. */
function collisions(
  outcomes: ReadonlyMap<string, Transformed>,
  { namespaces }: CompiledTransforms,
): ReadonlyMap<string, Extract<Transformed, { kind: 'failed' }>> {
  const byTarget = groupBy(outcomes.keys(), (key) => renamedKey(key, namespaces.to));
  return new Map(
    [...byTarget].flatMap(([target, keys]) =>
      keys.length < 2
        ? []
        : keys.map((key) => {
            const others = keys
              .filter((other) => other !== key)
              .toSorted()
              .join(', ');
            const reason = `${others} would also become ${target}: map each namespace to a distinct name`;
            const transform =
              keys.flatMap((sourceKey) => namespaces.by.get(namespaceOf(sourceKey)) ?? []).at(0) ?? '';
            return [key, { kind: 'failed', transform, reason } as const] as const;
          }),
    ),
  );
}

function namespaceOf(key: string): string {
  const ref = parseRefKey(key);
  return ref?.namespace ?? ref?.name ?? '';
}

interface Matches {
  /** The keys of the matching objects, by transform name. Transforms without `match` match all and are omitted. */
  readonly keys: ReadonlyMap<string, ReadonlySet<string>>;
  /** By transform name, why its `match` could not be evaluated on all objects. */
  readonly refused: ReadonlyMap<string, string>;
  /** Reports each `match` that fails on every object, for example because of a misspelled field. */
  readonly warnings: readonly string[];
}

/**
 * Evaluates the `match` expression of each transform. All objects are evaluated together and untransformed, so the
 * result does not depend on other transforms or on the order of objects, and the total cost can be limited.
 */
function matchesOf(transforms: readonly CompiledTransform[], objects: readonly KubeObject[]): Matches {
  const keys = new Map<string, ReadonlySet<string>>();
  const refused = new Map<string, string>();
  const warnings: string[] = [];
  const meter = new Meter(DEFAULT_BUDGET);
  const visible = objects.map((object) => ({ key: objectKey(object), object: withoutSecretData(object) }));
  for (const { name, match } of transforms) {
    if (match === undefined) continue;
    meter.startRule();
    const trials = new Trials(match, meter);
    try {
      const matching = visible.filter(({ key, object }) =>
        trials.isTrue(key, { name: 'object', value: object }),
      );
      keys.set(name, new Set(matching.map(({ key }) => key)));
    } catch (error) {
      if (!(error instanceof OverBudgetError)) throw error;
      refused.set(name, `its match takes ${error.message} on these objects: simplify the expression`);
    }
    if (trials.alwaysFailed !== undefined)
      warnings.push(`transform ${name}: its match fails on every object: ${trials.alwaysFailed.message}`);
  }
  return { keys, refused, warnings };
}
