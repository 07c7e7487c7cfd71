import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Needs } from '../../../src/domain/graph/ordering/topology.ts';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import { shopRecord } from '../../../test/support/graph/render/shop.ts';
import { type Sketch, sketchOf, withoutImplied } from './sketch.ts';

/** Builds a graph in which each key depends on all of its values. */
const graph = (needs: Readonly<Record<string, readonly string[]>>): GraphRecord => ({
  ...shopRecord,
  units: Object.keys(needs).map((id) => ({ id, objects: [id] })),
  edges: Object.entries(needs).flatMap(([from, all]) => all.map((to) => ({ from, to, because: [] }))),
  longestPath: [],
});
const titles = ({ groups }: Sketch) => groups.map(({ boxes }) => boxes.map(({ title }) => title).join('+'));
const lines = ({ lines: all }: Sketch) => all.map(({ from, to }) => `${from} → ${to}`);

it('draws edges from dependency to dependent, and omits transitive edges', () => {
  const sketch = sketchOf({ record: shopRecord, open: undefined });

  expect(titles(sketch)).toEqual(['shop', 'db-credentials', 'db', 'cart', 'web', 'shop']);
  expect(sketch.lines).toContainEqual({
    from: 'StatefulSet.apps/shop/db',
    to: 'Deployment.apps/shop/web',
    isOnLongestPath: true,
  });
  expect(lines(sketch)).not.toContain('Namespace/shop → Deployment.apps/shop/web');
});

it('collapses cluster-scoped units and all namespaces that are not expanded', () => {
  const record = graph({
    'ClusterRole/reader': [],
    'Namespace/a': [],
    'Deployment/a/web': ['Namespace/a', 'Service/b/db'],
    'Namespace/b': [],
    'Service/b/db': ['Namespace/b', 'ClusterRole/reader'],
  });

  const sketch = sketchOf({ record, open: new Set(['b']) });

  expect(titles(sketch).toSorted()).toEqual(['a', 'b', 'cluster-wide', 'db']);
  expect(sketch.groups.find(({ id }) => id === 'in a')?.boxes).toMatchObject([
    { about: '2 units', folded: 'a', units: ['Namespace/a', 'Deployment/a/web'] },
  ]);
  expect(lines(sketch)).toContain('Service/b/db → in a');
});

it('groups four or more units with the same dependencies behind one edge', () => {
  const settings = Object.fromEntries([1, 2, 3, 4].map((n) => [`ConfigMap/a/s${n}`, ['Namespace/a']]));

  const sketch = sketchOf({ record: graph({ 'Namespace/a': [], ...settings }), open: undefined });

  expect(titles(sketch)).toEqual(['a', 's1+s2+s3+s4']);
  expect(lines(sketch)).toEqual(['Namespace/a → ConfigMap/a/s1']);
});

it('tolerates missing units and names such as "constructor"', () => {
  const record = graph({ constructor: ['Secret/a/gone'], __proto__x: ['constructor'] });

  expect(lines(sketchOf({ record, open: undefined }))).toEqual(['constructor → __proto__x']);
});

const NODES = ['a', 'b', 'c', 'd', 'e', 'f'];
const anyNeeds: fc.Arbitrary<Needs> = fc
  .array(fc.uniqueArray(fc.constantFrom(...NODES)), { minLength: NODES.length, maxLength: NODES.length })
  .map((lists) => new Map(lists.map((list, i) => [NODES[i] ?? '', list])));

function reachedFrom(start: string, needs: Needs): readonly string[] {
  const found = new Set<string>();
  const queue = [start];
  for (const node of queue)
    for (const need of needs.get(node) ?? [])
      if (!found.has(need)) {
        found.add(need);
        queue.push(need);
      }
  return [...found].toSorted();
}

it('removes transitive dependencies', () => {
  const needs = new Map([
    ['web', ['api', 'db', 'namespace']],
    ['api', ['db', 'namespace']],
    ['db', ['namespace']],
  ]);

  expect([...withoutImplied(['web', 'api', 'db', 'namespace'], needs)]).toEqual([
    ['web', ['api']],
    ['api', ['db']],
    ['db', ['namespace']],
  ]);
});

it('preserves reachability, also with cycles', () =>
  fc.assert(
    fc.property(anyNeeds, (needs) => {
      const fewer = withoutImplied(NODES, needs);
      for (const node of NODES) expect(reachedFrom(node, fewer)).toEqual(reachedFrom(node, needs));
    }),
  ));
