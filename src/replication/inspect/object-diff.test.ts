import { expect, test } from 'vitest';
import { parseDiff } from '../../domain/data/points/point-contents.ts';
import { objectDiff } from './object-diff.ts';

const object = (kind: string, value: string, metadata = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'a', ...metadata },
  data: { same: 'constant', password: value },
});

test('names the changed keys of a Secret, but no value from its data or annotations', () => {
  const secret = (value: string) =>
    object('Secret', value, { annotations: { 'kapp.k14s.io/original': value } });

  const diff = objectDiff('Secret/a', secret('hunter1'), secret('hunter2'));

  expect(diff).toMatch(/\+ +password/);
  expect(diff).not.toMatch(/hunter|constant|[-+] +same/);
});

test('ignores state that the cluster maintains', () => {
  expect(
    objectDiff('a', object('ConfigMap', 'x'), {
      ...object('ConfigMap', 'x', { resourceVersion: '2' }),
      status: { a: 1 },
    }),
  ).toBe('');
});

test('shows only the changed line of a file, and summarises a rewritten one', () => {
  const file = (word: string) => Array.from({ length: 2000 }, (_, line) => `${word} ${line}\n`).join('');
  const diffTo = (text: string) =>
    objectDiff('a', object('ConfigMap', file('old')), object('ConfigMap', text))
      .trim()
      .split('\n');

  expect(diffTo(file('old').replace('old 500', 'new 500'))).toHaveLength(9);
  expect(diffTo(file('new'))).toHaveLength(2);
});

test('can be read back, and only objects of the earlier point can be restored', () => {
  const [before, after] = [object('ConfigMap', 'x'), object('ConfigMap', 'y\ndeleted Secret/shop/key\n')];
  const diff = [
    objectDiff('ConfigMap/shop/changed', before, after),
    objectDiff('ConfigMap/shop/added', undefined, after),
    objectDiff('Role.rbac.authorization.k8s.io/shop/a: b', before, undefined),
    'not compared: 1 object\n',
  ].join('');

  const changes = parseDiff(diff);

  expect(changes.map(({ key }) => key)).toEqual([
    'ConfigMap/shop/changed',
    undefined,
    'Role.rbac.authorization.k8s.io/shop/a: b',
    undefined,
  ]);
  expect(changes.map(({ heading, lines }) => `${heading}\n${lines}`).join('')).toBe(diff);
});
