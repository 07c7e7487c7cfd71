import { describe, expect, it } from 'vitest';
import { compileReadiness, compileRules, type UserReadiness, type UserRule } from './compile.ts';

const rule = (changes: Partial<UserRule> = {}): UserRule => ({
  name: 'queue-first',
  match: "object.kind == 'Deployment'",
  needs: { object: "'StatefulSet/shop/queue'" },
  optional: false,
  ...changes,
});

function problems(...rules: readonly UserRule[]): readonly string[] {
  const compiled = compileRules(rules);
  return compiled.kind === 'problems' ? compiled.problems : [];
}

describe('compiling the dependency rules of a scenario', () => {
  it('accepts rules of both forms', () => {
    const result = compileRules([
      rule(),
      rule({ name: 'same-team', needs: { match: "other.kind == 'StatefulSet'" } }),
    ]);
    expect(result).toMatchObject({
      kind: 'compiled',
      rules: [
        { name: 'queue-first', needs: { by: 'object' } },
        { name: 'same-team', needs: { by: 'match' } },
      ],
    });
  });

  it('names the rule, the field, the expression and the position of every problem', () => {
    expect(problems(rule({ match: 'object.kind' }), rule({ name: 'b', match: 'object.' }))).toEqual([
      expect.stringMatching(
        /^spec\.dependencies\.rules\[1\] \("b"\), match: "object\." is not a valid expression: .* \(at character 8\)$/,
      ),
    ]);
    expect(
      problems(rule({ match: 'self.a' }), rule(), rule({ name: 'c', needs: { match: 'other.a == nobody' } })),
    ).toEqual([
      'spec.dependencies.rules[0] ("queue-first"), match: "self.a" uses the unknown variable self: only `object` is available here (at character 1)',
      'spec.dependencies.rules[1] ("queue-first"), name is already used by an earlier rule: choose a unique name',
      'spec.dependencies.rules[2] ("c"), needs.match: "other.a == nobody" uses the unknown variable nobody: `object` and `other` are available here (at character 12)',
    ]);
  });

  it.each([[{}], [{ object: "'Secret/shop/a'", match: 'true' }]])('refuses needs of %j', (needs) => {
    expect(problems(rule({ needs }))).toEqual([
      'spec.dependencies.rules[0] ("queue-first"), needs must have exactly one of object and match',
    ]);
  });
});

describe('compiling readiness rules', () => {
  const readiness = (changes: Partial<UserReadiness>): UserReadiness => ({
    name: 'db',
    match: "object.kind == 'Database'",
    ready: "object.status.phase == 'Running'",
    ...changes,
  });

  it('accepts rules with and without a failed expression', () => {
    const rules = [readiness({}), readiness({ name: 'b', failed: "object.status.phase == 'Broken'" })];
    expect(compileReadiness(rules)).toMatchObject({
      kind: 'compiled',
      rules: [{ name: 'db' }, { name: 'b' }],
    });
  });

  it.each([
    ['match', 'object.', /\("db"\), match: "object\." is not a valid expression/],
    ['ready', "'Running'", /\("db"\), ready: "'Running'" returns string, but must return true or false/],
    [
      'ready',
      'other.status.ready',
      /ready: .* uses the unknown variable other: only `object` is available here/,
    ],
    ['failed', "object.kind.matches('(a+)+$')", /failed: .* calls matches\(\), which rules do not support/],
  ] as const)('names the rule and the field when %s is %s', (field, text, expected) => {
    const compiled = compileReadiness([readiness({ [field]: text })]);
    expect(compiled.kind === 'problems' && compiled.problems).toEqual([expect.stringMatching(expected)]);
    expect(compiled.kind === 'problems' && compiled.problems[0]).toMatch(
      /^spec\.dependencies\.readiness\[0\]/,
    );
  });
});
