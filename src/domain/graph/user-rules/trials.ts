/**
 * Evaluates one rule expression on many objects and counts the failures. It is normal for one object to lack a
 * field, but an expression that fails on every object is a mistake.
 */
import { evaluate, type Scope } from './evaluate.ts';
import type { Expression } from './expression.ts';
import type { Meter } from './meter.ts';
import { describeType, Failure } from './values.ts';

interface CachedResult {
  readonly value: unknown;
  readonly steps: number;
}

/** Objects are immutable and rules are recompiled for each capture, so no entry outlives a capture. */
const cache = new WeakMap<Expression, WeakMap<object, CachedResult>>();

/**
 * Caches the result of an expression per object, because dependency discovery applies the same rules to the same
 * objects in every round. A cache hit is charged the original steps, so caching affects neither budgets nor
 * results.
 * @param scope the result is cached only if it binds a single variable
 * @throws OverBudgetError
 */
export function evaluateCached(expression: Expression, scope: Scope, meter: Meter): unknown {
  const { value: object, outer } = scope;
  if (typeof object !== 'object' || object === null || outer !== undefined) {
    return evaluate(expression, scope, meter);
  }
  const byObject = cache.getOrInsert(expression, new WeakMap());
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

export class Trials {
  readonly #expression: Expression;
  readonly #meter: Meter;
  #tried = 0;
  #failed = 0;
  #first: { readonly key: string; readonly message: string } | undefined;

  constructor(expression: Expression, meter: Meter) {
    this.#expression = expression;
    this.#meter = meter;
  }

  /** The first failure if every evaluation failed. Undefined if any succeeded or none ran. */
  get alwaysFailed(): { readonly key: string; readonly message: string } | undefined {
    return this.#tried === this.#failed ? this.#first : undefined;
  }

  /**
   * @param key the key of the object, for the message
   * @returns whether the result is true; a failure counts as false
   * @throws OverBudgetError
   */
  isTrue(key: string, scope: Scope): boolean {
    const value = this.#run(scope);
    if (typeof value === 'boolean') return value;
    this.#fail(key, value, 'true or false');
    return false;
  }

  /**
   * Returns the string or strings that the expression yields, or none if it fails.
   * @throws OverBudgetError
   */
  texts(key: string, scope: Scope): readonly string[] {
    const value = this.#run(scope);
    const values: readonly unknown[] = Array.isArray(value) ? value : [value];
    const texts = values.filter((item) => typeof item === 'string');
    if (texts.length === values.length) return texts;
    this.#fail(key, value, 'a string or a list of strings');
    return [];
  }

  #run(scope: Scope): unknown {
    this.#tried += 1;
    this.#meter.startEvaluation();
    return evaluateCached(this.#expression, scope, this.#meter);
  }

  #fail(key: string, value: unknown, wanted: string): void {
    this.#failed += 1;
    const message =
      value instanceof Failure ? value.message : `it returns ${describeType(value)}, not ${wanted}`;
    this.#first ??= { key, message };
  }
}
