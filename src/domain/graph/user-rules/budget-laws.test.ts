/** Checks that steps reflect real work: no function or input does much more work than it is charged for. */

import { describe, expect, it } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { recordTiming } from '../../../../test/support/timing.ts';
import type { KubeObject } from '../../../api/object.ts';
import { applyRules } from './apply.ts';
import { parseExpression } from './cel.ts';
import { compileRules } from './compile.ts';
import { evaluate } from './evaluate.ts';
import { FUNCTIONS } from './functions.ts';
import { Meter } from './meter.ts';
import { OPERATORS } from './operators.ts';

const UNBOUNDED = { evaluation: 1e12, rule: 1e12, total: 1e12, edges: 1e12 };

/** Worst-case strings, in which every character starts a new run or is a near miss. */
const half = 25_000;
const TEXTS = {
  'alternating case': 'aA'.repeat(half),
  'letters between non-ASCII characters': 'éA'.repeat(half),
  'letters of two bytes': 'Ωa'.repeat(half),
  emoji: '😀'.repeat(half),
  'lone surrogates': '\ud83d'.repeat(2 * half),
  'one letter': 'a'.repeat(2 * half),
  space: `${' '.repeat(2 * half - 1)}x`,
};
const PARTS = ['a', 'A', 'ab', 'ba', `${'a'.repeat(9)}b`, `b${'a'.repeat(9)}`, '\ude00', ' '];

type Call = (meter: Meter) => unknown;
type Calls = (text: string) => readonly Call[];
const OPERATIONS: ReadonlyMap<string, (meter: Meter, ...args: readonly unknown[]) => unknown> = new Map([
  ...[...FUNCTIONS].map(
    ([name, run]) => [name, (meter: Meter, ...args: readonly unknown[]) => run(meter, args)] as const,
  ),
  ...Object.entries(OPERATORS).map(
    ([name, run]) => [name, (meter: Meter, a: unknown, b: unknown) => run(a, b, meter)] as const,
  ),
]);

const call =
  (name: string, ...args: readonly unknown[]): Call =>
  (meter) =>
    OPERATIONS.get(name)?.(meter, ...args);
const alone =
  (name: string): Calls =>
  (text) => [call(name, text)];
const withParts =
  (name: string): Calls =>
  (text) =>
    PARTS.map((part) => call(name, text, part));
const withItself =
  (name: string): Calls =>
  (text) => [call(name, text, `${text.slice(0, -1)}y`)];

/** Every function and operator that scans a string, and how to call it with one. */
const READING: Readonly<Record<string, Calls>> = {
  'size/1': alone('size/1'),
  'lowerAscii/1': alone('lowerAscii/1'),
  'upperAscii/1': alone('upperAscii/1'),
  'trim/1': alone('trim/1'),
  'startsWith/2': withItself('startsWith/2'),
  'endsWith/2': withItself('endsWith/2'),
  'contains/2': withParts('contains/2'),
  'indexOf/2': withParts('indexOf/2'),
  'lastIndexOf/2': withParts('lastIndexOf/2'),
  'split/2': (text) => [...PARTS, ''].map((part) => call('split/2', text, part)),
  'substring/2': (text) => [call('substring/2', text, 0n)],
  'substring/3': (text) => [call('substring/3', text, 0n, BigInt(text.length))],
  'join/1': (text) => [call('join/1', text.split('')), call('join/1', [text, text])],
  'join/2': (text) => [call('join/2', text.split(''), '-'), call('join/2', ['', ''], text)],
  '==': withItself('=='),
  '!=': withItself('!='),
  '<': withItself('<'),
  '<=': withItself('<='),
  '>': withItself('>'),
  '>=': withItself('>='),
  '+': withItself('+'),
};
/** The functions and operators that never scan a string. A number has at most twenty digits. */
const NOT_READING: readonly string[] = ['dyn/1', 'string/1', 'int/1', 'in', '-', '*', '/', '%'];

const spentOn = (run: Call): number => {
  const meter = new Meter(UNBOUNDED);
  run(meter);
  return meter.spent;
};

it('every function and operator is classified as scanning strings or not', () => {
  expect([...Object.keys(READING), ...NOT_READING].toSorted()).toEqual([...OPERATIONS.keys()].toSorted());
});

describe.each(Object.entries(READING))('%s', (_name, calls) => {
  it.each(Object.entries(TEXTS))('pays for every 64 characters: %s', (_what, text) => {
    for (const run of calls(text)) expect(spentOn(run)).toBeGreaterThanOrEqual(text.length / 64);
  });

  it('charges the same for a repeated call', () => {
    for (const run of Object.values(TEXTS).flatMap(calls)) {
      const first = spentOn(run);
      // An undercharged operation takes about fifty times as long per step, a correct one at most three times.
      recordTiming('slowest CEL step, relative to a plain one', nanosPerStep(run) / nanosPerStep(plainSteps));
      expect(spentOn(run)).toBe(first);
    }
  });
});

const words = Array.from({ length: 500 }, (_, index) => `word-${index}`);
const plain = parseExpression("object.words.all(w, w != 'x' && w.size() > 0)", false, 'bool');
const plainSteps: Call = (meter) =>
  plain.kind === 'expression' && evaluate(plain.expression, { name: 'object', value: { words } }, meter);

/** Takes the fastest of several runs, because slower ones were delayed by other work. */
function nanosPerStep(run: Call): number {
  const times = Array.from({ length: 5 }, () => {
    const start = performance.now();
    const steps = spentOn(run);
    return ((performance.now() - start) * 1e6) / steps;
  });
  return Math.min(...times);
}

describe('the names that a rule returns', () => {
  const listing = (items: readonly string[]): KubeObject =>
    anObject('ConfigMap', 'shop/list', { data: { items: items.join(',') } });
  const applied = (object: KubeObject) => {
    const needs = { object: "object.data.items.split(',')" };
    const compiled = compileRules([{ name: 'mine', match: 'true', needs, optional: true }]);
    if (compiled.kind === 'problems') throw new Error(compiled.problems[0]);
    return applyRules(compiled.rules, [object]);
  };

  it.each([
    ['names of missing objects', (index: number) => `Secret/shop/s${index}`],
    ['invalid names', (index: number) => `s${index}`],
  ])('are charged for their lookup: %s', (_what, item) => {
    const many = (length: number) => listing(Array.from({ length }, (_, index) => item(index)));
    expect(applied(many(1000)).findings.map(({ code }) => code)).not.toContain('OverBudget');
    expect(applied(many(20_000)).findings.map(({ code }) => code)).toEqual(['OverBudget']);
  });

  it('are truncated in messages', () => {
    const long = 'x/'.repeat(200_000);
    const [finding] = applied(listing([long])).findings;
    expect(finding?.code).toBe('NotAName');
    expect(finding?.message.length).toBeLessThan(500);
  });
});
