import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { merge } from './revert-transforms.ts';

const web = (image: string, more = {}) => ({ name: 'web', image, ...more });

test.for([
  {
    what: 'a value that a transform set is reverted',
    home: { replicas: 3 },
    base: { replicas: 1 },
    away: { replicas: 1 },
    fields: { replicas: 3 },
  },
  {
    what: 'a field that a transform removed is restored',
    home: { a: 1, b: 1 },
    base: { b: 1 },
    away: { b: 2 },
    fields: { a: 1, b: 2 },
  },
  {
    what: 'a field that a user removed stays removed',
    home: { a: 1, b: 1 },
    base: { a: 2, b: 1 },
    away: { a: 2 },
    fields: { a: 1 },
  },
  {
    what: 'the label of a user is kept while that of a transform is removed',
    home: {},
    base: { labels: { dr: 'yes' } },
    away: { labels: { dr: 'yes', team: 'a' } },
    fields: { labels: { team: 'a' } },
  },
  {
    what: 'lists are merged by their keys',
    home: { list: [web('v1', { cpu: 4 })] },
    base: { list: [web('v1', { cpu: 1 })] },
    away: { list: [{ name: 'new' }, web('v2', { cpu: 1 })] },
    fields: { list: [{ name: 'new' }, web('v2', { cpu: 4 })] },
  },
  {
    what: 'a value that both changed is reverted and listed as a conflict',
    home: { db: 'west' },
    base: { db: 'north' },
    away: { db: 'north-2' },
    fields: { db: 'west' },
    conflicts: ['db'],
  },
  {
    what: "a transform's container is removed even after the server has defaulted its fields",
    home: { list: [web('v1')] },
    base: { list: [web('v1'), { name: 'proxy' }] },
    away: { list: [web('v1'), { name: 'proxy', pull: 'Always' }] },
    fields: { list: [web('v1')] },
    conflicts: ['list[proxy]'],
  },
])('$what', ({ fields, conflicts = [], ...versions }) => {
  expect(merge(versions)).toEqual({ fields, conflicts });
});

test('there are no conflicts when only one side has changes', async () => {
  const fields = fc.dictionary(
    fc.constantFrom('a', 'labels', 'name', 'toString'),
    fc.jsonValue({ maxDepth: 3 }),
  );
  await fc.assert(
    fc.property(fields, fields, (one, other) => {
      expect(merge({ home: one, base: one, away: other })).toEqual({ fields: other, conflicts: [] });
      expect(merge({ home: one, base: other, away: other })).toEqual({ fields: one, conflicts: [] });
    }),
  );
});
