/**
 * Evaluates one rule expression on many objects and counts the failures. It is normal for one object to lack a
 * field, but an expression that fails on every object is a mistake.
 */

import { evaluateCached } from './cached-evaluation.ts';
import type { Scope } from './evaluate.ts';
import type { Expression } from './expression.ts';
import type { Meter } from './meter.ts';
import { describeType, Failure } from './values.ts';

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
