/** Prunes, defaults and validates an object with its OpenAPI schema. Parts that did not change are skipped. */
import { at, type Fields, isEmpty, isFields, isList } from '../json.ts';
import { type ApiObject, Refusal } from '../objects.ts';
import { type Cel, celValue } from './cel.ts';
import { invalid } from './refusals.ts';

export interface Schema {
  readonly type?: string;
  readonly format?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly items?: Schema;
  readonly required?: readonly string[];
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly pattern?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly 'x-kubernetes-list-type'?: string;
  readonly 'x-kubernetes-list-map-keys'?: readonly string[];
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
  readonly 'x-kubernetes-map-type'?: string;
  readonly 'x-kubernetes-validations'?: readonly { rule: string; message?: string }[];
  /** A Go struct, of which only some fields are described. It keeps the others, and omits empty lists and maps. */
  readonly isStruct?: boolean;
  /** Adds the defaults that depend on other fields. */
  readonly complete?: (value: Fields) => Fields;
}

export const fieldSchema = (schema: Schema | undefined, key: string): Schema | undefined =>
  schema?.properties?.[key] ?? schema?.additionalProperties;

/** The path element of an item in a keyed list or a set. */
export function elementOf(item: unknown, list: Schema): string {
  const keys = list['x-kubernetes-list-map-keys'];
  if (keys === undefined) return `v:${JSON.stringify(item)}`;
  const pair = (key: string): string =>
    `"${key}":${JSON.stringify(at(item, key) ?? fieldSchema(list.items, key)?.default)}`;
  return `k:{${keys.toSorted().map(pair).join(',')}}`;
}

export const isAssociative = (list: Schema): boolean =>
  (list['x-kubernetes-list-type'] ?? 'atomic') !== 'atomic';

interface Check {
  readonly object: ApiObject;
  readonly cel: Cel;
  /** Server-side apply rejects the unknown fields that other writes drop. */
  readonly isApply: boolean;
}

/** @throws Refusal */
export const conform = (check: Check, old: ApiObject | undefined, schema: Schema): ApiObject =>
  conformValue(check.object, old, schema, '', check) as ApiObject;

function conformValue(given: unknown, old: unknown, schema: Schema, path: string, check: Check): unknown {
  if (given === old) return given;
  if (!hasType(given, schema.type))
    throw invalid(check.object, path.slice(1), `Invalid value: must be of type ${schema.type}`);
  const { items } = schema;
  let value = given;
  if (isFields(given)) value = conformFields(given, old, schema, path, check);
  else if (isList(given) && items !== undefined)
    value = given.map((item, index) =>
      conformValue(item, isList(old) ? old[index] : undefined, items, `${path}[${index}]`, check),
    );
  const problem = brokenLimit(value, schema) ?? brokenRule(value, old, schema, check.cel);
  if (problem !== undefined) throw invalid(check.object, path.slice(1), problem);
  return value;
}

function conformFields(given: Fields, old: unknown, schema: Schema, path: string, check: Check): Fields {
  const result: Record<string, unknown> = {};
  const before = isFields(old) ? old : {};
  for (const key in given) {
    const [value, inner] = [given[key], fieldSchema(schema, key)];
    if (value === null || value === undefined) continue;
    if (schema.isStruct && (isList(value) || inner?.additionalProperties) && isEmpty(value)) continue;
    if (inner !== undefined) result[key] = conformValue(value, before[key], inner, `${path}.${key}`, check);
    else if (schema.isStruct || schema['x-kubernetes-preserve-unknown-fields'] || schema.type === undefined)
      result[key] = value;
    else if (check.isApply)
      throw new Refusal(
        500,
        '',
        `failed to create typed patch object: ${path}.${key}: field not declared in schema`,
      );
  }
  for (const key in schema.properties) {
    const inner = schema.properties[key];
    if (inner?.default !== undefined)
      result[key] ??= conformValue(inner.default, before[key], inner, `${path}.${key}`, check);
  }
  const missing = schema.required?.find((key) => result[key] === undefined);
  if (missing !== undefined) throw invalid(check.object, `${path}.${missing}`.slice(1), 'Required value');
  return schema.complete?.(result) ?? result;
}

function hasType(value: unknown, type: string | undefined): boolean {
  if (type === 'object') return isFields(value);
  if (type === 'array') return isList(value);
  if (type === 'integer') return Number.isInteger(value);
  return type === undefined || typeof value === type;
}

const isOutside = (value: number, low = -Infinity, high = Infinity): boolean => value < low || value > high;

function brokenLimit(value: unknown, schema: Schema): string | undefined {
  if (schema.enum?.includes(value) === false) return `Unsupported value: ${JSON.stringify(value)}`;
  if (typeof value === 'number') {
    const maximum = schema.maximum ?? (schema.format === 'int32' ? 2 ** 31 - 1 : undefined);
    if (isOutside(value, schema.minimum, maximum)) return `Invalid value: ${value}: out of range`;
  } else if (typeof value === 'string') {
    if (isOutside(value.length, schema.minLength, schema.maxLength))
      return `Invalid value: a length of ${value.length} is not allowed`;
    if (schema.pattern !== undefined && !new RegExp(schema.pattern).test(value))
      return `Invalid value: "${value}": should match '${schema.pattern}'`;
    if (schema.format === 'date-time' && Number.isNaN(Date.parse(value)))
      return `Invalid value: "${value}": must be of type date-time`;
  } else if (isList(value)) {
    if (isOutside(value.length, schema.minItems, schema.maxItems))
      return `Invalid value: ${value.length} items are not allowed`;
    if (
      schema.type !== undefined &&
      isAssociative(schema) &&
      new Set(value.map((item) => elementOf(item, schema))).size < value.length
    )
      return 'Duplicate value';
  } else if (
    schema.maxProperties !== undefined &&
    isFields(value) &&
    Object.keys(value).length > schema.maxProperties
  )
    return `Too many: must have at most ${schema.maxProperties} items`;
  return undefined;
}

function brokenRule(value: unknown, old: unknown, schema: Schema, cel: Cel): string | undefined {
  const rules = schema['x-kubernetes-validations'];
  if (rules === undefined) return undefined;
  const variables = { self: celValue(value), oldSelf: celValue(old) };
  const broken = rules.find(
    ({ rule }) => (old !== undefined || !rule.includes('oldSelf')) && cel.evaluate(rule, variables) !== true,
  );
  return broken && `Invalid value: ${broken.message ?? `failed rule: ${broken.rule}`}`;
}
