/**
 * Evaluates rule expressions. The CEL library's evaluator is not used: it has no cost limit, a limit error thrown
 * from outside would be swallowed by `||`, `all` and `exists` (which continue after an error), and its `matches`
 * backtracks. Here every operation is charged before it runs, and recursion is bounded by the depth of the
 * expression, which cel.ts limits.
 */
import { isFields } from '../../../api/fields.ts';
import type { Expression } from './expression.ts';
import { FUNCTIONS } from './functions.ts';
import type { Meter } from './meter.ts';
import { OPERATORS } from './operators.ts';
import { describeType, Failure, fieldOf, isList, isNumber, itemsOf, valueOf } from './values.ts';

/** A variable binding. Inner scopes shadow outer ones. */
export interface Scope {
  readonly name: string;
  readonly value: unknown;
  readonly outer?: Scope | undefined;
}

/**
 * @returns a JSON value with integers as `bigint`, or a {@link Failure} if the expression has no value
 * @throws OverBudgetError
 */
export function evaluate(expression: Expression, scope: Scope | undefined, meter: Meter): unknown {
  meter.spend(1);
  const run = (part: Expression): unknown => evaluate(part, scope, meter);
  switch (expression.op) {
    case 'value':
      return expression.value;
    case 'variable':
      return lookUp(expression.name, scope);
    case 'field':
      return unlessFailed(run(expression.of), (value) => fieldOf(value, expression.name));
    case 'has':
      return unlessFailed(
        run(expression.of),
        (value) => isFields(value) && Object.hasOwn(value, expression.name),
      );
    case 'index':
      return index(run(expression.of), run(expression.at));
    case 'list':
      return mapItems(expression.items, run);
    case 'not':
      return unlessFailed(run(expression.of), (value) =>
        typeof value === 'boolean' ? !value : notBool(value),
      );
    case 'negate':
      return unlessFailed(run(expression.of), (value) =>
        isNumber(value) ? -value : new Failure(`${describeType(value)} cannot be negated`),
      );
    case 'and':
    case 'or':
      // CEL's && and || are commutative, like all() and exists().
      return quantify([expression.left, expression.right], expression.op === 'or', run);
    case 'choice': {
      const chosen = run(expression.condition);
      return typeof chosen === 'boolean'
        ? run(chosen ? expression.whenTrue : expression.whenFalse)
        : notBool(chosen);
    }
    case 'binary': {
      const { operator, left, right } = expression;
      return unlessFailed(run(left), (a) =>
        unlessFailed(run(right), (b) => OPERATORS[operator](a, b, meter)),
      );
    }
    case 'call':
      return unlessFailed(mapItems(expression.args, run), (values) => {
        const implementation = FUNCTIONS.get(`${expression.name}/${values.length}`);
        return implementation
          ? implementation(meter, values)
          : new Failure(`there is no function ${expression.name}`);
      });
    case 'macro':
      return macro(expression, scope, meter);
  }
}

/** Passes a failure on. */
function unlessFailed<T>(value: T | Failure, next: (value: T) => unknown): unknown {
  return value instanceof Failure ? value : next(value);
}

function index(value: unknown, key: unknown): unknown {
  if (value instanceof Failure) return value;
  if (key instanceof Failure) return key;
  if (typeof key === 'string') return fieldOf(value, key);
  if (typeof key === 'bigint' && isList(value)) return valueOf(value[Number(key)], `item ${key}`);
  return new Failure(`${describeType(value)} cannot be indexed by ${describeType(key)}`);
}

function lookUp(name: string, scope: Scope | undefined): unknown {
  for (let at = scope; at !== undefined; at = at.outer) if (at.name === name) return at.value;
  return new Failure(`the variable ${name} is not defined`);
}

const notBool = (value: unknown): Failure =>
  value instanceof Failure
    ? value
    : new Failure(`true or false was expected, but the value is ${describeType(value)}`);

function macro(
  expression: Extract<Expression, { readonly op: 'macro' }>,
  scope: Scope | undefined,
  meter: Meter,
): unknown {
  const over = evaluate(expression.over, scope, meter);
  const items = over instanceof Failure ? over : itemsOf(over, meter);
  if (items instanceof Failure) return items;
  const { variable: name } = expression;
  const run = (body: Expression, item: unknown) =>
    evaluate(body, { name, value: valueOf(item, name), outer: scope }, meter);
  const { macro: kind, body } = expression;
  if (kind === 'all' || kind === 'exists')
    return quantify(items, kind === 'exists', (item) => run(body, item));
  if (kind !== 'map') {
    const kept = filter(items, (item) => run(body, item));
    return kept instanceof Failure || kind === 'filter' ? kept : kept.length === 1;
  }
  const { condition } = expression;
  const kept = condition === undefined ? items : filter(items, (item) => run(condition, item));
  return kept instanceof Failure ? kept : mapItems(kept, (item) => run(body, item));
}

/** One item that equals `deciding` determines the result, even if other items fail. */
function quantify<T>(items: readonly T[], deciding: boolean, test: (item: T) => unknown): boolean | Failure {
  let failure: Failure | undefined;
  for (const item of items) {
    const result = test(item);
    if (result === deciding) return deciding;
    if (typeof result !== 'boolean') failure ??= notBool(result);
  }
  return failure ?? !deciding;
}

function filter(items: readonly unknown[], test: (item: unknown) => unknown): readonly unknown[] | Failure {
  const kept: unknown[] = [];
  for (const item of items) {
    const result = test(item);
    if (typeof result !== 'boolean') return notBool(result);
    if (result) kept.push(item);
  }
  return kept;
}

function mapItems<T>(items: readonly T[], change: (item: T) => unknown): readonly unknown[] | Failure {
  const changed: unknown[] = [];
  for (const item of items) {
    const value = change(item);
    if (value instanceof Failure) return value;
    changed.push(value);
  }
  return changed;
}
