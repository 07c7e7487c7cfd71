/**
 * Caches the result of an expression per object, because dependency discovery applies the same rules to the same
 * objects in every round. A cache hit is charged the original steps, so caching affects neither budgets nor
 * results.
 */
import { evaluate, type Scope } from './evaluate.ts';
import type { Expression } from './expression.ts';
import type { Meter } from './meter.ts';

interface CachedResult {
  readonly value: unknown;
  readonly steps: number;
}

/** Objects are immutable and rules are recompiled for each capture, so no entry outlives a capture. */
const cache = new WeakMap<Expression, WeakMap<object, CachedResult>>();

/**
 * @param scope the result is cached only if it binds a single variable
 * @throws OverBudgetError
 */
export function evaluateCached(expression: Expression, scope: Scope, meter: Meter): unknown {
  const { value: object, outer } = scope;
  if (typeof object !== 'object' || object === null || outer !== undefined) {
    return evaluate(expression, scope, meter);
  }
  const byObject = cache.get(expression) ?? new WeakMap<object, CachedResult>();
  cache.set(expression, byObject);
  const cached = byObject.get(object);
  if (cached !== undefined) {
    meter.spend(cached.steps);
    return cached.value;
  }
  const start = meter.spent;
  const value = evaluate(expression, scope, meter);
  byObject.set(object, { value, steps: meter.spent - start });
  return value;
}
