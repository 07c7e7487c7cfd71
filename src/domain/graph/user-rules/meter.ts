/**
 * Limits the cost of evaluating user rules. It counts steps instead of time, so that the same rules and objects
 * give the same result on every machine, and an expensive expression can be stopped at any point. One step is
 * roughly one operator. Operations on strings and lists are charged by length.
 */

export interface Budget {
  /** The maximum steps for one expression on one object or one pair of objects. */
  readonly evaluation: number;
  /** The maximum steps for one rule on all objects. */
  readonly rule: number;
  /** The maximum steps for all rules together. */
  readonly total: number;
  /** The maximum number of dependencies that one rule may create. */
  readonly edges: number;
}

/**
 * A step takes 0.1 to 0.2 microseconds, so the rules of one scenario block the operator for a second or two at
 * worst. Slower operations are charged more steps (see budget-laws.test.ts). A typical rule takes ten steps per
 * object, or 50,000 steps for 5,000 objects.
 */
export const DEFAULT_BUDGET: Budget = {
  evaluation: 100_000,
  rule: 2_000_000,
  total: 8_000_000,
  edges: 10_000,
};

/** Which of the limits of a {@link Budget} was reached. */
export type Limit = 'evaluation' | 'rule' | 'total';

/**
 * Aborts an evaluation at any depth and is caught by its caller. Unlike an expression failure it is not a value,
 * because `||`, `exists` and `all` continue after a failure and would keep spending.
 */
export class OverBudgetError extends Error {
  override readonly name = 'OverBudgetError';
  readonly limit: Limit;

  constructor(limit: Limit, steps: number) {
    super(`more than ${steps} steps`);
    this.limit = limit;
  }
}

/** Tracks the budget for one application of the rules. `startRule` and `startEvaluation` set the inner limits. */
export class Meter {
  readonly #budget: Budget;
  #spent = 0;
  #ruleEnd: number;
  #end: number;
  #limit: Limit = 'total';

  constructor(budget: Budget) {
    this.#budget = budget;
    this.#ruleEnd = budget.total;
    this.#end = budget.total;
  }

  /** Steps counted so far. */
  get spent(): number {
    return this.#spent;
  }

  startRule(): void {
    this.#ruleEnd = Math.min(this.#spent + this.#budget.rule, this.#budget.total);
    this.startEvaluation();
  }

  startEvaluation(): void {
    const end = this.#spent + this.#budget.evaluation;
    this.#end = Math.min(end, this.#ruleEnd);
    this.#limit = 'evaluation';
    if (end > this.#ruleEnd) this.#limit = this.#ruleEnd === this.#budget.total ? 'total' : 'rule';
  }

  /**
   * Call this before doing the work.
   * @throws OverBudgetError if the steps exceed the remaining budget
   */
  spend(steps: number): void {
    this.#spent += steps;
    if (this.#spent > this.#end) throw new OverBudgetError(this.#limit, this.#budget[this.#limit]);
  }
}
