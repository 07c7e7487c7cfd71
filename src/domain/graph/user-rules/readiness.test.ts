import { describe, expect, it } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import { compiledReadiness, type UserReadiness } from './compile.ts';
import { type Budget, DEFAULT_BUDGET } from './meter.ts';
import { dryRunReadinessRules, readinessByRules } from './readiness.ts';

const rule = (changes: Partial<UserReadiness> = {}): UserReadiness => ({
  name: 'mine',
  match: "object.kind == 'Database'",
  ready: "object.status.phase == 'Running'",
  ...changes,
});
const database = (status?: object, name = 'db'): KubeObject =>
  anObject('Database', `shop/${name}`, {
    apiVersion: 'db.example/v1',
    ...(status === undefined ? {} : { status }),
  });
const web = anObject('Deployment', 'shop/web');
const readiness = (object: KubeObject, rules: readonly UserReadiness[], budget?: Budget) =>
  readinessByRules(compiledReadiness(rules), object, budget);
const COSTLY = 'object.items.all(a, object.items.all(b, object.items.all(c, a + b != c)))';
const items = Array.from({ length: 60 }, () => 'x');

describe('a readiness rule', () => {
  it('decides for the objects that it matches and ignores the rest', () => {
    expect(readiness(database({ phase: 'Running' }), [rule()])).toEqual({ kind: 'ready' });
    expect(readiness(database({ phase: 'Starting' }), [rule()])).toEqual({
      kind: 'progressing',
      message: `not ready according to rule "mine": waiting for object.status.phase == 'Running'`,
    });
    expect(readiness(web, [rule()])).toBeUndefined();
    expect(readiness(web, [])).toBeUndefined();
  });

  it('waits for a missing field, and names it', () => {
    expect(readiness(database(), [rule()])).toEqual({
      kind: 'progressing',
      message: expect.stringMatching(/^not ready according to rule "mine": .*status/),
    });
    expect(readiness(database(), [rule({ ready: 'object.kind' })])).toMatchObject({ kind: 'progressing' });
  });

  it('fails when its failed expression is true, but not when that cannot be evaluated', () => {
    const failing = rule({ failed: "object.status.phase == 'Broken'" });
    expect(readiness(database({ phase: 'Broken' }), [failing])).toEqual({
      kind: 'failed',
      message: `failed according to rule "mine": object.status.phase == 'Broken'`,
    });
    expect(readiness(database(), [failing])).toMatchObject({ kind: 'progressing' });
  });

  it('must agree with every other matching rule, in any order', () => {
    const other = rule({ name: 'other', ready: 'object.status.replicas >= 2' });
    const third = rule({ name: 'third', ready: 'true', failed: 'object.status.replicas == 0' });
    for (const rules of [
      [rule(), other, third],
      [third, other, rule()],
    ]) {
      expect(readiness(database({ phase: 'Running', replicas: 2 }), rules)).toEqual({ kind: 'ready' });
      expect(readiness(database({ phase: 'Running', replicas: 1 }), rules)).toMatchObject({
        kind: 'progressing',
        message: expect.stringContaining('"other"'),
      });
      expect(readiness(database({ phase: 'Running', replicas: 0 }), rules)).toMatchObject({ kind: 'failed' });
    }
  });

  it('cannot read the contents of a Secret', () => {
    const secret = anObject('Secret', 'shop/pw', { data: { password: 'aHVudGVy' } });
    const peeking = rule({ match: 'true', ready: "object.data.password == 'aHVudGVy'" });
    expect(readiness(secret, [peeking])).toMatchObject({ kind: 'progressing' });
  });

  it.each(['match', 'ready', 'failed'] as const)(
    'that costs too much in %s is stopped and named',
    (field) => {
      const greedy = anObject('Database', 'shop/db', { items });
      expect(readiness(greedy, [rule({ [field]: COSTLY })])).toEqual({
        kind: 'failed',
        message: 'rule "mine" cannot be evaluated: it takes more than 100000 steps',
      });
    },
  );
});

describe('a dry run of readiness rules on the source', () => {
  const attempt = (objects: readonly KubeObject[], rules: readonly UserReadiness[], budget?: Budget) =>
    dryRunReadinessRules(compiledReadiness(rules), objects, budget).map(
      ({ severity, message }) => `${severity}: ${message}`,
    );

  it('has no findings for working rules, whether or not objects are ready', () => {
    const failing = rule({ failed: "object.status.phase == 'Broken'" });
    expect(attempt([web, database({ phase: 'Starting' }), database(undefined, 'new')], [failing])).toEqual(
      [],
    );
  });

  it('warns about a rule that matches nothing, and one that can never be true', () => {
    expect(attempt([web], [rule()])).toEqual([
      'warning: spec.dependencies.readiness: rule "mine" matches no object: correct match, or remove the rule',
    ]);
    const misspelt = rule({ ready: "object.status.fase == 'Running'", failed: 'object.status.broken' });
    expect(attempt([database({ phase: 'Running' })], [misspelt])).toEqual([
      expect.stringMatching(
        /"mine" has no effect: failed fails on every object, .*Database\.db\.example\/shop\/db/,
      ),
      expect.stringMatching(
        /"mine" never reports an object as ready: ready fails on every matching object .* because .*fase/,
      ),
    ]);
  });

  it.each(['match', 'ready', 'failed'] as const)('refuses one whose %s costs too much, by name', (field) => {
    const greedy = anObject('Database', 'shop/db', { items, status: { phase: 'Running' } });
    expect(attempt([greedy], [rule({ [field]: COSTLY })])).toEqual([
      expect.stringMatching(
        /^refused: spec\.dependencies\.readiness: rule "mine" takes more than 100000 steps on Database/,
      ),
    ]);
  });

  it('rejects one that costs too much across all objects, without affecting the others', () => {
    const databases = Array.from({ length: 50 }, (_, index) => database({ phase: 'Running' }, `db-${index}`));
    const budget = { ...DEFAULT_BUDGET, rule: 500 };
    const cheap = rule({ name: 'cheap', match: "object.metadata.name == 'db-7'" });
    const costly = rule({
      name: 'costly',
      failed: "object.status.phase == 'a' || object.status.phase == 'b'",
    });
    expect(attempt(databases, [costly, cheap], budget)).toEqual([
      expect.stringMatching(/^refused: .*"costly" takes more than 500 steps on all objects/),
    ]);
  });
});
