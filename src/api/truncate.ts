/**
 * Truncates the strings in a status to the limits of its schema. Messages include
 * output from clusters, stores and commands, which can have any
 * length. A single overlong string would make the API server reject the whole
 * status update.
 */
import { z } from 'zod';
import { arrayAt, fieldsAt, isFields, numberAt, textAt } from './fields.ts';

const schemas = new WeakMap<z.ZodType, object>();

/**
 * Returns `status` with overlong strings truncated and ending in an ellipsis.
 * Identifiers (strings with a pattern, format or enum) are left unchanged,
 * because truncating them would make them refer to something else.
 */
export function truncateToSchema<T extends object>(schema: z.ZodType<T>, status: T): T;
// Strings are only replaced by strings, so the type is unchanged.
export function truncateToSchema(schema: z.ZodType, status: object): unknown {
  const known = schemas.getOrInsertComputed(schema, () =>
    z.toJSONSchema(schema, { io: 'input', reused: 'inline' }),
  );
  return fit(known, status);
}

function fit(schema: unknown, value: unknown): unknown {
  if (typeof value === 'string')
    return value.length <= (numberAt(schema, 'maxLength') ?? Infinity)
      ? value
      : truncate(value, limitOf(schema));
  if (Array.isArray(value)) return value.map((item: unknown) => fit(fieldsAt(schema, 'items'), item));
  if (!isFields(value)) return value;
  const properties = fieldsAt(schema, 'properties');
  const others = fieldsAt(schema, 'additionalProperties');
  // Every status passes through here, so avoid allocating a pair for each field.
  const fitted = { ...value };
  for (const key of Object.keys(value)) fitted[key] = fit(properties?.[key] ?? others, value[key]);
  return fitted;
}

function limitOf(schema: unknown): number | undefined {
  const isName = textAt(schema, 'pattern') !== undefined || textAt(schema, 'format') !== undefined;
  return isName || arrayAt(schema, 'enum').length > 0 ? undefined : numberAt(schema, 'maxLength');
}

/** Truncates to at most `limit` characters without splitting a surrogate pair. */
export function truncate(text: string, limit: number | undefined): string {
  if (limit === undefined || text.length <= limit) return text;
  return `${text.slice(0, limit - 1).replace(/[\uD800-\uDBFF]$/, '')}…`;
}
