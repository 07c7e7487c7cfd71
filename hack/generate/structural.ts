/**
 * Turns a zod schema into the structural OpenAPI v3 schema that a
 * CustomResourceDefinition carries. It rejects constructs that would fail or be expensive
 * on a real API server: non-structural shapes, lists, maps and
 * strings without a limit (they make CEL rules too expensive),
 * floating point numbers, and regular expressions that Go
 * does not support.
 *
 * Defaults and CEL rules are omitted from a status. Only Antipode writes it, and
 * the API server must neither add defaults nor reject a stored
 * spec that a later version would not accept. The spec's rules also
 * need not be evaluated again for status.acceptedSpec.
 */
import { z } from 'zod';
import { arrayAt, type Fields, fieldsAt, isFields, numberAt, textAt, textsAt } from '../../src/api/fields.ts';
import type { CelRule } from '../../src/api/v1alpha1/kind-definition.ts';
import { patternProblem } from './regular-expression.ts';

// The shape of a structural OpenAPI v3 schema, as far as Antipode's CRDs use it.

export interface StructuralSchema {
  /** Absent only with `x-kubernetes-int-or-string`. */
  type?: 'object' | 'array' | 'string' | 'integer' | 'boolean';
  format?: 'int32' | 'int64' | 'date-time';
  description?: string;
  default?: unknown;
  enum?: readonly unknown[];
  pattern?: string;
  minLength?: number;
  maxLength?: number;
  minimum?: number;
  maximum?: number;
  items?: StructuralSchema;
  minItems?: number;
  maxItems?: number;
  properties?: Record<string, StructuralSchema>;
  required?: readonly string[];
  additionalProperties?: StructuralSchema;
  maxProperties?: number;
  nullable?: true;
  'x-kubernetes-int-or-string'?: true;
  'x-kubernetes-preserve-unknown-fields'?: true;
  'x-kubernetes-map-type'?: 'atomic';
  'x-kubernetes-list-type'?: 'atomic' | 'set' | 'map';
  'x-kubernetes-list-map-keys'?: readonly string[];
  'x-kubernetes-validations'?: readonly CelRule[];
}

/** A part of a schema that an API server would reject or find too expensive. */
export interface Finding {
  /** Where, e.g. `.source.region`; '' for the root. */
  readonly path: string;
  readonly problem: string;
}

type StructuralResult =
  | { readonly kind: 'structural'; readonly schema: StructuralSchema }
  | { readonly kind: 'refused'; readonly findings: readonly Finding[] };

export type Part = 'spec' | 'status';

const CONVERTED: ReadonlySet<string> = new Set(
  `type format description default enum pattern nullable
   minLength maxLength minimum maximum minItems maxItems maxProperties
   items properties required additionalProperties
   x-kubernetes-int-or-string x-kubernetes-list-type x-kubernetes-list-map-keys x-kubernetes-validations`.split(
    /\s+/,
  ),
);
const INT32 = 2_147_483_647;

/** @returns the schema, or all findings */
export function toStructural(schema: z.ZodType, part: Part): StructuralResult {
  const json = z.toJSONSchema(schema, { target: 'openapi-3.0', io: 'input', reused: 'inline' });
  const findings: Finding[] = [];
  const converted = convert(json, '', { part, refuse: (path, problem) => findings.push({ path, problem }) });
  return findings.length === 0 ? { kind: 'structural', schema: converted } : { kind: 'refused', findings };
}

interface Context {
  readonly part: Part;
  readonly refuse: (path: string, problem: string) => void;
}

function convert(node: unknown, path: string, context: Context): StructuralSchema {
  if (!isFields(node)) {
    context.refuse(path, 'is not a schema');
    return {};
  }
  const intOrString = node['x-kubernetes-int-or-string'] === true;
  refuseUnknown(node, path, intOrString, context);
  const schema: StructuralSchema = intOrString ? { 'x-kubernetes-int-or-string': true } : {};
  const description = textAt(node, 'description');
  if (description !== undefined) schema.description = description;
  if (node['default'] !== undefined && context.part === 'spec') schema.default = node['default'];
  if (node['nullable'] === true) schema.nullable = true;
  const rules = rulesOf(node, path, context);
  if (rules.length > 0) schema['x-kubernetes-validations'] = rules;
  if (!intOrString) convertType(node, path, schema, context);
  return schema;
}

function refuseUnknown(node: Fields, path: string, intOrString: boolean, context: Context): void {
  for (const key of Object.keys(node)) {
    if (CONVERTED.has(key) || (intOrString && key === 'anyOf')) continue;
    context.refuse(path, `${key} has no place in a structural schema: use sibling fields and CEL rules`);
  }
}

function convertType(node: Fields, path: string, schema: StructuralSchema, context: Context): void {
  const type = textAt(node, 'type') ?? 'unknown';
  switch (type) {
    case 'object':
      return convertObject(node, path, schema, context);
    case 'array':
      return convertArray(node, path, schema, context);
    case 'string':
      return convertText(node, path, schema, context);
    case 'integer':
      return convertInteger(node, schema);
    case 'boolean':
      schema.type = 'boolean';
      return;
    case 'number':
      return context.refuse(path, 'is a floating point number: use an integer in a smaller unit');
    default:
      return context.refuse(path, `is of type ${type}, which no field of a CRD can have`);
  }
}

function convertObject(node: Fields, path: string, schema: StructuralSchema, context: Context): void {
  schema.type = 'object';
  const properties = fieldsAt(node, 'properties');
  const additional = node['additionalProperties'];
  if (additional === false)
    context.refuse(path, 'additionalProperties: false is not structural: unknown fields are pruned anyway');
  if (isFields(additional)) {
    if (properties !== undefined) context.refuse(path, 'has both properties and additionalProperties');
    schema.additionalProperties = convert(additional, `${path}[*]`, context);
    const max = numberAt(node, 'maxProperties');
    if (max === undefined) context.refuse(path, 'is a map without maxProperties');
    else schema.maxProperties = max;
  }
  if (properties !== undefined) {
    schema.properties = {};
    for (const [name, value] of Object.entries(properties))
      schema.properties[name] = convert(value, `${path}.${name}`, context);
  }
  const required = textsAt(node, 'required');
  if (required.length > 0) schema.required = required;
}

function convertArray(node: Fields, path: string, schema: StructuralSchema, context: Context): void {
  schema.type = 'array';
  const items = convert(node['items'], `${path}[]`, context);
  schema.items = items;
  const min = numberAt(node, 'minItems');
  if (min !== undefined) schema.minItems = min;
  const max = numberAt(node, 'maxItems');
  if (max === undefined) context.refuse(path, 'is a list without maxItems');
  else schema.maxItems = max;
  const listType = textAt(node, 'x-kubernetes-list-type') ?? 'atomic';
  if (listType !== 'atomic' && listType !== 'set' && listType !== 'map')
    return context.refuse(path, 'has an unknown x-kubernetes-list-type');
  schema['x-kubernetes-list-type'] = listType;
  if (listType !== 'map') return;
  const keys = textsAt(node, 'x-kubernetes-list-map-keys');
  if (keys.length === 0) context.refuse(path, 'is a list of type map without x-kubernetes-list-map-keys');
  for (const key of keys) {
    const always = items.required?.includes(key) === true || items.properties?.[key]?.default !== undefined;
    if (!always) context.refuse(path, `is keyed by ${key}, which its items may lack`);
  }
  schema['x-kubernetes-list-map-keys'] = keys;
}

function convertText(node: Fields, path: string, schema: StructuralSchema, context: Context): void {
  schema.type = 'string';
  const values = arrayAt(node, 'enum');
  if (values.length > 0) schema.enum = values;
  const format = textAt(node, 'format');
  if (format === 'date-time') schema.format = format;
  else if (format !== undefined)
    context.refuse(path, `has the format ${format}, which API servers ignore: use a pattern`);
  const min = numberAt(node, 'minLength');
  if (min !== undefined) schema.minLength = min;
  const max = numberAt(node, 'maxLength');
  if (max !== undefined) schema.maxLength = max;
  else if (values.length === 0) context.refuse(path, 'is a text without maxLength');
  const pattern = textAt(node, 'pattern');
  if (pattern === undefined || schema.format === 'date-time') return;
  const problem = patternProblem(pattern);
  if (problem !== undefined) context.refuse(path, problem);
  // A CEL rule with a readable message replaces the pattern, so that users get one error instead of two.
  const hasReadableRule = schema['x-kubernetes-validations']?.some((rule) =>
    rule.rule.startsWith('self.matches('),
  );
  if (hasReadableRule !== true) schema.pattern = pattern;
}

function convertInteger(node: Fields, schema: StructuralSchema): void {
  schema.type = 'integer';
  const minimum = limit(numberAt(node, 'minimum'));
  const maximum = limit(numberAt(node, 'maximum'));
  if (minimum !== undefined) schema.minimum = minimum;
  if (maximum !== undefined) schema.maximum = maximum;
  const small = minimum !== undefined && maximum !== undefined && minimum >= -INT32 && maximum <= INT32;
  schema.format = small ? 'int32' : 'int64';
}

/** zod bounds every integer by the safe integer range, which is not a limit of the API. */
function limit(value: number | undefined): number | undefined {
  return value === undefined || Math.abs(value) >= Number.MAX_SAFE_INTEGER ? undefined : value;
}

function rulesOf(node: Fields, path: string, context: Context): readonly CelRule[] {
  if (context.part === 'status') return [];
  return arrayAt(node, 'x-kubernetes-validations').flatMap((entry) => {
    const rule = textAt(entry, 'rule');
    const message = textAt(entry, 'message');
    if (rule !== undefined && message !== undefined) {
      const fieldPath = textAt(entry, 'fieldPath');
      return [fieldPath === undefined ? { rule, message } : { rule, message, fieldPath }];
    }
    context.refuse(path, 'has a CEL rule without a message: people would be shown the rule');
    return [];
  });
}
