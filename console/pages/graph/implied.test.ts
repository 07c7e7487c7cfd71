import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Needs } from '../../../src/domain/graph/ordering/topology.ts';
import { withoutImplied } from './implied.ts';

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
