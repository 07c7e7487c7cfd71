/**
 * Evaluates the `match` expression of each transform. All objects are evaluated together and untransformed, so the
 * result does not depend on other transforms or on the order of objects, and the total cost can be limited.
 */
import { type KubeObject, objectKey } from '../../api/object.ts';
import { type Budget, DEFAULT_BUDGET, Meter, OverBudgetError } from '../graph/user-rules/meter.ts';
import { Trials } from '../graph/user-rules/trials.ts';
import { withoutSecretData } from '../graph/user-rules/visible.ts';
import type { CompiledTransform } from './compile.ts';

export interface Matches {
  /** The keys of the matching objects, by transform name. Transforms without `match` match all and are omitted. */
  readonly keys: ReadonlyMap<string, ReadonlySet<string>>;
  /** By transform name, why its `match` could not be evaluated on all objects. */
  readonly refused: ReadonlyMap<string, string>;
  /** Reports each `match` that fails on every object, for example because of a misspelled field. */
  readonly warnings: readonly string[];
}

export function matchesOf(
  transforms: readonly CompiledTransform[],
  objects: readonly KubeObject[],
  budget: Budget = DEFAULT_BUDGET,
): Matches {
  const keys = new Map<string, ReadonlySet<string>>();
  const refused = new Map<string, string>();
  const warnings: string[] = [];
  const meter = new Meter(budget);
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
