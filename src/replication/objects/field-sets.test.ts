import { expect, test } from 'vitest';
import { joined, shared, without } from './field-sets.ts';

const item = (fields: object) => ({ 'f:spec': { 'f:env': { 'k:{"name":"A"}': fields } } });
const whole = { '.': {}, 'f:name': {}, 'f:value': {} };
const value = { 'f:value': {} };

test.each([
  ['shared: what both have', shared, whole, value, value],
  ['shared: nothing, when only one has it', shared, { 'f:name': {} }, value, undefined],
  ['shared: an item itself, whatever is below it', shared, whole, {}, {}],
  ['joined: what either has', joined, { 'f:name': {} }, value, { 'f:name': {}, 'f:value': {} }],
  ['joined: an item itself beside what is below it', joined, {}, value, { '.': {}, 'f:value': {} }],
  ['without: what only the first has', without, whole, value, { '.': {}, 'f:name': {} }],
  ['without: nothing, when the other has all', without, value, whole, undefined],
] as const)('%s', (_, combine, a, b, expected) => {
  expect(combine(item(a), item(b))).toEqual(expected === undefined ? {} : item(expected));
});

test('an empty set contains no path, not even its root', () => {
  expect(joined({}, item(value))).toEqual(item(value));
  expect(shared({}, item(value))).toEqual({});
  expect(without(item(value), {})).toEqual(item(value));
});
