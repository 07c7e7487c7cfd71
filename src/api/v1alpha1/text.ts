/**
 * The building blocks of the schemas. A user-written string, such as a name, has its rule twice, from one source: as a
 * pattern for parsing, and as a CEL rule whose message gives the fix. With only a pattern, the API server would
 * reject a value by quoting the regular expression.
 */
import { z } from 'zod';
import type { CelRule } from './kind-definition.ts';

export const textUpTo = (max: number): z.ZodString => z.string().max(max);
export const nonEmptyText = (max: number): z.ZodString => z.string().min(1).max(max);
/** Present and true, or absent. */
export const flag = z.literal(true).optional();
export const optionalInt = z.int().optional();
export const optionalBoolean = z.boolean().optional();
export const defaultFalse = z.boolean().default(false);

/** Both limits are included. */
export const intBetween = (min: number, max: number): z.ZodInt => z.int().min(min).max(max);
export const portNumber = intBetween(1, 65_535);

/** Server-side apply replaces it whole, unless its metadata is {@link keyedBy} or {@link UNIQUE}. */
export const listOf = <Item extends z.ZodType>(max: number, item: Item): z.ZodArray<Item> =>
  z.array(item).max(max);
export const UNIQUE = { 'x-kubernetes-list-type': 'set' };
export const keyedBy = (...keys: readonly string[]) => ({
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': keys,
});
export const validatedBy = (...rules: readonly CelRule[]) => ({ 'x-kubernetes-validations': rules });

export const exactlyOneOf = (first: string, second: string): CelRule => ({
  rule: `has(self.${first}) != has(self.${second})`,
  message: `set exactly one of ${first} and ${second}`,
});

/** How long a text may be, in characters. */
type TextLength = { readonly min?: number; readonly max: number };

/**
 * A text that must match `pattern` from start to end.
 * @param remedy what to write instead, as in "must be …"; shown to users by the API server and by `Accepted=False`
 * @param rules further rules on the text, checked beside the pattern
 * @throws Error when the pattern holds a single quote, which its CEL form cannot
 */
export function textMatching(
  pattern: RegExp,
  remedy: string,
  length: TextLength,
  rules: readonly CelRule[] = [],
): z.ZodString {
  const validations = [{ rule: `self.matches(${celText(pattern)})`, message: remedy }, ...rules];
  return z
    .string()
    .min(length.min ?? 1)
    .max(length.max)
    .regex(pattern, remedy)
    .meta(validatedBy(...validations));
}

/** A regular expression as a raw CEL string. */
export function celText(pattern: RegExp): string {
  if (pattern.source.includes("'"))
    throw new Error(`${pattern.source} cannot be written as a CEL raw string`);
  return `r'${pattern.source.replaceAll('\\/', '/')}'`;
}

// Digits are bounded so that no text overflows CEL's 64-bit nanoseconds: 11 years of hours at most.
const DURATION = /^([1-9][0-9]{0,3}d)?([0-9]{1,5}h)?([0-9]{1,7}m)?([0-9]{1,8}s)?([0-9]{1,9}ms)?$/;
const DURATION_REMEDY =
  'must be a duration in whole numbers, largest unit first, such as 500ms, 30s, 5m, 1h30m or 7d';

/**
 * A length of time as `30s`, `5m`, `1h30m`, `7d`; parsed by domain/base/time.ts.
 * @param shortest refuses anything shorter; given in the same notation
 * @param longest refuses anything longer
 */
export function durationText(shortest?: string, longest?: string): z.ZodString {
  const rules: CelRule[] = [];
  // The first half avoids a second error for a value that the pattern rule already rejects.
  const bound = (rule: string, message: string): void =>
    void rules.push({ rule: `!self.matches(${celText(DURATION)}) || size(self) == 0 || ${rule}`, message });
  // CEL durations have no days. A value in days is longer than every limit in use.
  const isOfDays = `self.matches(${celText(/^[0-9]+d/)})`;
  if (shortest !== undefined)
    bound(`${isOfDays} || duration(self) >= duration('${shortest}')`, `must be ${shortest} or longer`);
  if (longest !== undefined)
    bound(`(!${isOfDays} && duration(self) <= duration('${longest}'))`, `must be ${longest} or shorter`);
  return textMatching(DURATION, DURATION_REMEDY, { min: 2, max: 16 }, rules);
}
