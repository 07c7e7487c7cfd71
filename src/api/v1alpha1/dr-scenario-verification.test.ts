import { expect, test } from 'vitest';
import { verification } from './dr-scenario-verification.ts';

const parse = (http: object) =>
  verification.safeParse({ checks: [{ name: 'it answers', http: { service: 'shop/web', ...http } }] });

test.each([
  ['/healthz', true],
  ['/v1/orders?from=1..5&sort=..', true],
  ['/a/../../secrets', false],
  ['/%2e%2E/secrets', false],
  ['/./a', false],
  ['healthz', false],
])('a check may request the path %s: %s', (path, isValid) => {
  expect(parse({ path }).success).toBe(isValid);
});

test.each([
  ['X-Test', true],
  ['Content-Type', true],
  ['authorization', false],
  ['Impersonate-User', false],
  ['X-Remote-User', false],
])('a check may send the header %s: %s', (name, isValid) => {
  expect(parse({ headers: [{ name, value: 'x' }] }).success).toBe(isValid);
});

test('an invalid regular expression is rejected with an explanation', () => {
  const { error } = parse({ expect: { bodyMatches: '(' } });
  expect(error?.issues[0]?.message).toContain('must be a regular expression');
});
