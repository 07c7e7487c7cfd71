import { YAMLException } from 'js-yaml';
import { expect, test } from 'vitest';
import { parseYaml } from './kubernetes-yaml.ts';

test.each([
  ['a:\n  b: [\n    shop,\n  ]\n  c: 1\n', { a: { b: ['shop'], c: 1 } }],
  ['a:\n  b: {\n  "c": [\n1\n]\n}\n', { a: { b: { c: [1] } } }],
  ['a:\n- - b: [\n\tshop\n]\n', { a: [[{ b: ['shop'] }]] }],
  ['a:\n  b: "one\ntwo"\n', { a: { b: 'one two' } }],
])('the lines within brackets or quotes may have any indentation: %j', (text, expected) => {
  expect(parseYaml(text)).toEqual([expected]);
});

test.each([
  'a: [1,\n',
  'a: [1\nb: 2\nc: 3\n',
  'a: "one\n---\nb: two"\n',
  `a: "one\n${'b: 2\n'.repeat(100_000)}`,
])('an unclosed bracket or quote is an error (%#)', (text) => {
  expect(() => parseYaml(text)).toThrow(YAMLException);
});

test.each([
  ['!!binary aGk=', 'hi'],
  ['!!binary |\n  aGVs\n  bG8=', 'hello'],
  ['!!binary /w==', '\uFFFD'],
  ['!!binary 77u/aGk=', '\uFEFFhi'],
])('%j is the text that kubectl makes of it', (value, expected) => {
  expect(parseYaml(`a: ${value}\n`)).toEqual([{ a: expected }]);
});
