import { expect, test } from 'vitest';
import { intersectFields, subtractFields, unionFields } from './field-sets.ts';

const item = (fields: object) => ({ 'f:spec': { 'f:env': { 'k:{"name":"A"}': fields } } });
const whole = { '.': {}, 'f:name': {}, 'f:value': {} };
const value = { 'f:value': {} };

test.each([
  ['shared: what both have', intersectFields, whole, value, value],
  ['shared: nothing, when only one has it', intersectFields, { 'f:name': {} }, value, undefined],
  ['shared: an item itself, whatever is below it', intersectFields, whole, {}, {}],
  ['joined: what either has', unionFields, { 'f:name': {} }, value, { 'f:name': {}, 'f:value': {} }],
  ['joined: an item itself beside what is below it', unionFields, {}, value, { '.': {}, 'f:value': {} }],
  ['without: what only the first has', subtractFields, whole, value, { '.': {}, 'f:name': {} }],
  ['without: nothing, when the other has all', subtractFields, value, whole, undefined],
] as const)('%s', (_, combine, a, b, expected) => {
  expect(combine(item(a), item(b))).toEqual(expected === undefined ? {} : item(expected));
});

test('an empty set contains no path, not even its root', () => {
  expect(unionFields({}, item(value))).toEqual(item(value));
  expect(intersectFields({}, item(value))).toEqual({});
  expect(subtractFields(item(value), {})).toEqual(item(value));
});
