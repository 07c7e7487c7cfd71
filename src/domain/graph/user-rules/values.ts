/**
 * The values of rule expressions: plain JSON, with integers as `bigint` to match CEL. Comparison is here too,
 * because both operators and functions need it. All work is charged to the meter before it is done.
 */
import { isFields } from '../../../api/fields.ts';
import type { Meter } from './meter.ts';

/**
 * The result of an expression that has no value, for example because a field is missing. It is a value rather than
 * an exception, because it is common and `||` continues after it.
 */
export class Failure {
  readonly message: string;

  constructor(message: string) {
    this.message = message;
  }
}

/** The maximum length of a name in a message. An expression can build a name of any length. */
const MAX_QUOTED_LENGTH = 80;

/** Converts a JSON value to an expression value. Returns a {@link Failure} for undefined. */
export function valueOf(read: unknown, name: string): unknown {
  if (typeof read === 'number' && Number.isSafeInteger(read)) return BigInt(read);
  return read === undefined ? new Failure(`there is no ${name.slice(0, MAX_QUOTED_LENGTH)}`) : read;
}

/** Reads own properties only, so that `constructor` and similar names are not treated as fields. */
export function fieldOf(value: unknown, name: string): unknown {
  if (!isFields(value))
    return new Failure(`there is no ${name.slice(0, MAX_QUOTED_LENGTH)} in ${describeType(value)}`);
  return valueOf(Object.hasOwn(value, name) ? value[name] : undefined, name);
}

export function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value);
}

export const isNumber = (value: unknown): value is number | bigint =>
  typeof value === 'number' || typeof value === 'bigint';

/** Describes the type of a value for messages. It never includes the value, which may be confidential. */
export function describeType(value: unknown): string {
  if (value === null) return 'null';
  if (isList(value)) return 'a list';
  if (typeof value === 'string') return 'a string';
  if (typeof value === 'boolean') return 'a bool';
  return isNumber(value) ? 'a number' : 'a map';
}

/** Characters that are compared, copied or searched in one step. */
const CHARACTERS_PER_STEP = 64;

export const stepsFor = (characters: number): number => Math.ceil(characters / CHARACTERS_PER_STEP);

/**
 * Tests deep equality. Numbers are compared by value, whatever their type. Other values of different types are
 * unequal.
 * @param depth the nesting depth of `a` and `b`. Depth costs extra, so that the budget runs out before the stack
 *   does: an API server accepts 10,000 levels.
 */
export function isEqual(a: unknown, b: unknown, meter: Meter, depth = 0): boolean {
  meter.spend(1 + depth);
  if (typeof a === 'string' && typeof b === 'string') {
    if (a.length !== b.length) return false;
    meter.spend(stepsFor(a.length));
    return a === b;
  }
  // 1 and 1.0 are equal in CEL, but 1n === 1 is not.
  if (isNumber(a) && isNumber(b)) return a >= b && a <= b;
  if (isList(a) && isList(b)) {
    return a.length === b.length && a.every((item, index) => isEqual(item, b[index], meter, depth + 1));
  }
  if (isFields(a) && isFields(b)) {
    const keys = Object.keys(a);
    meter.spend(keys.length);
    if (keys.length !== Object.keys(b).length) return false;
    return keys.every((key) => Object.hasOwn(b, key) && isEqual(a[key], b[key], meter, depth + 1));
  }
  return a === b;
}

/**
 * Returns a negative, zero or positive number for `a` less than, equal to or greater than `b`, or a Failure if
 * they cannot be ordered.
 */
export function compare(a: unknown, b: unknown, meter: Meter): number | Failure {
  if (typeof a === 'string' && typeof b === 'string') {
    meter.spend(2 * stepsFor(Math.min(a.length, b.length)));
    return Number(a > b) - Number(a < b);
  }
  if (isNumber(a) && isNumber(b)) return Number(a > b) - Number(a < b);
  return new Failure(`${describeType(a)} cannot be compared with ${describeType(b)}`);
}

/** Returns what a macro iterates over: the items of a list or the keys of a map. All are charged up front. */
export function itemsOf(value: unknown, meter: Meter): readonly unknown[] | Failure {
  const items = isFields(value) ? Object.keys(value) : value;
  if (!isList(items)) return new Failure(`${describeType(value)} is not a list or a map`);
  meter.spend(items.length);
  return items;
}
