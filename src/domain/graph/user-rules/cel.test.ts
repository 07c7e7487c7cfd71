import { describe, expect, it } from 'vitest';
import { parseExpression, type ResultType } from './cel.ts';

const problemOf = (
  text: string,
  { pair = false, gives = 'bool' }: { pair?: boolean; gives?: ResultType } = {},
) => {
  const parsed = parseExpression(text, pair, gives);
  return parsed.kind === 'problem' ? parsed : undefined;
};

describe('expression validation', () => {
  it.each(
    [
      ['object.kind = 1', 'is not a valid expression: Unexpected character', 13],
      ['object.kind ==', 'is not a valid expression', 15],
      ["self.kind == 'Job'", 'uses the unknown variable self: only `object` is available here', 1],
      ["other.kind == 'Job'", 'uses the unknown variable other: only `object` is available here', 1],
      [
        "object.kind.matches('(a+)+$')",
        'calls matches(), which rules do not support: the available functions are has, contains',
        1,
      ],
      ["cel.bind(a, object.kind, a == 'x')", 'calls bind(), which rules do not support', 1],
      ["timestamp(object.x) == timestamp('')", 'calls timestamp(), which rules do not support', 1],
      ["{'a': true}['a']", 'uses a map literal', 1],
      ["b'x' == b'x'", 'uses bytes', 1],

      ["'text'", 'returns string, but must return true or false', 1],
      ["1 + 'a' == 2", 'is not a valid expression: no such overload: int + string', 1],
      ["object.kind.starts('a')", 'calls starts(), which rules do not support', 1],
      [
        'object.a.all(a, a.all(b, b.all(c, c.all(d, d))))',
        'nests all() more than 3 deep: split the rule into several',
        35,
      ],
    ].filter(([, message]) => message !== 'ok'),
  )('%s %s (at character %s)', (text, message, column) => {
    const found = problemOf(String(text));
    expect(found?.message).toContain(message);
    expect(found?.message.endsWith(` (at character ${column})`)).toBe(true);
  });

  it('requires names where names are expected', () => {
    expect(problemOf('object.spec.replicas == 1', { gives: 'names' })?.message).toContain(
      "returns bool, but must return a string such as 'StatefulSet/shop/db'",
    );
    expect(problemOf("['Secret/shop/a', object.spec.name]", { gives: 'names' })).toBeUndefined();
    expect(problemOf("object.spec.names.map(n, 'Secret/shop/' + n)", { gives: 'names' })).toBeUndefined();
  });

  it('allows other where two objects are compared', () => {
    expect(problemOf('other.kind == object.kind', { pair: true })).toBeUndefined();
    expect(problemOf('another.kind == object.kind', { pair: true })?.message).toContain(
      'uses the unknown variable another: `object` and `other` are available here',
    );
  });

  it.each([
    ['parentheses', `${'('.repeat(500)}true${')'.repeat(500)}`],
    ['negations', `${'!'.repeat(1000)}true`],
    ['signs', `${'-'.repeat(1000)}1 == 1`],
    ['lists', `${'['.repeat(500)}${']'.repeat(500)} == []`],
    ['fields', `object${'.a'.repeat(500)} == 1`],
    ['sums', `0${'+1'.repeat(500)} == 1`],
    ['a chain of maps', `[1]${'.map(a,a)'.repeat(100)} == [1]`],
    ['choices', `${'true?'.repeat(90)}true${':true'.repeat(90)}`],
  ])('rejects too many %s as too large', (_name, text) => {
    expect(problemOf(text)?.message).toMatch(
      /^is too large or nested too deeply: split the rule into several/,
    );
  });

  it('rejects an overlong expression without parsing it', () => {
    expect(problemOf(`object.kind == '${'a'.repeat(1024)}'`)?.message).toBe('is longer than 1024 characters');
  });
});
