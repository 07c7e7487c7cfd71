import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { shopRecord } from '../../../../test/support/graph/render/shop.ts';
import { millis } from '../../base/time.ts';
import { type ComparedGraph, EMPTY_GRAPH, type GraphForecast, isEmptyDiff, planDiff } from './plan-diff.ts';

const unknown: GraphForecast = () => undefined;
const forecasts = { before: unknown, after: unknown };

/** Generates graphs from a small set of names, so that any two overlap. */
const names = fc.uniqueArray(fc.nat(9).map((index) => `Secret/shop/s${index}`));
const graphs: fc.Arbitrary<ComparedGraph> = fc
  .tuple(names, fc.array(fc.tuple(fc.nat(9), fc.nat(9))))
  .map(([keys, pairs]) => ({
    ...EMPTY_GRAPH,
    objects: keys.map((key) => ({ key, bytes: key.length })),
    units: keys.map((id) => ({ id, objects: [id] })),
    edges: [...new Set(pairs.map(([a, b]) => `${Math.max(a, b)} ${Math.min(a, b)}`))]
      .map((pair) => pair.split(' ').map((index) => `Secret/shop/s${index}`))
      .flatMap(([from = '', to = '']) =>
        from !== to && keys.includes(from) && keys.includes(to) ? [{ from, to, because: [] }] : [],
      ),
  }));

const keysOf = ({ objects }: ComparedGraph) => objects.map(({ key }) => key);
const edgesOf = ({ edges }: Pick<ComparedGraph, 'edges'>) => edges.map(({ from, to }) => `${from} ${to}`);
const applied = (before: readonly string[], dropped: readonly string[], added: readonly string[]) =>
  [...before.filter((key) => !dropped.includes(key)), ...added].toSorted();

describe('the diff of two graphs', () => {
  it('is empty for the same graph', async () => {
    await fc.assert(
      fc.property(graphs, (graph) => {
        const diff = planDiff(graph, graph, forecasts);
        expect(isEmptyDiff(diff)).toBe(true);
        expect(diff.objects.before).toBe(diff.objects.after);
      }),
    );
  });

  it('turns the old graph into the new one when its removals and additions are applied', async () => {
    await fc.assert(
      fc.property(graphs, graphs, (before, after) => {
        const diff = planDiff(before, after, forecasts);
        const objects = applied(
          keysOf(before),
          diff.dropped.map(({ key }) => key),
          diff.added.map(({ key }) => key),
        );
        expect(objects).toEqual(keysOf(after).toSorted());
        const edges = applied(
          edgesOf(before),
          edgesOf({ edges: diff.droppedEdges }),
          edgesOf({ edges: diff.addedEdges }),
        );
        expect(edges).toEqual(edgesOf(after).toSorted());
      }),
    );
  });

  it('is inverted when the graphs are swapped', async () => {
    await fc.assert(
      fc.property(graphs, graphs, (before, after) => {
        const there = planDiff(before, after, forecasts);
        const back = planDiff(after, before, forecasts);
        expect(back.added.map(({ key }) => key)).toEqual(there.dropped.map(({ key }) => key));
        expect(back.addedEdges).toEqual(there.droppedEdges);
        expect(back.reordered).toEqual(
          there.reordered.map(({ unit, before: then, after: now }) => ({ unit, before: now, after: then })),
        );
      }),
    );
  });

  it('lists the dependants of an added object, and the reason and dangling references of a dropped one', () => {
    const key = 'Secret/shop/db-credentials';
    const without: ComparedGraph = {
      ...shopRecord,
      objects: shopRecord.objects.filter((object) => object.key !== key),
      units: shopRecord.units.filter(({ id }) => id !== key),
      edges: shopRecord.edges.filter(({ from, to }) => from !== key && to !== key),
      leftOut: [{ key, reason: 'ExcludedByUser' }],
      dangling: [
        {
          from: 'Deployment.apps/shop/web',
          to: key,
          rule: 'env-from-secret',
          field: 'f',
          certainty: 'certain',
        },
      ],
    };

    const [added] = planDiff(without, shopRecord, forecasts).added;
    const [dropped] = planDiff(shopRecord, without, forecasts).dropped;

    expect(added).toMatchObject({ key, unit: key, because: { length: 4 } });
    expect(added?.because[0]).toMatchObject({ from: 'StatefulSet.apps/shop/db', rule: 'env-from-secret' });
    expect(dropped).toMatchObject({
      key,
      leftOut: 'ExcludedByUser',
      missedBy: [{ from: 'Deployment.apps/shop/web' }],
    });
  });

  it('lists the units that start later, and passes each graph to its own forecast', () => {
    const edge = { from: 'Deployment.apps/shop/cart', to: 'Deployment.apps/shop/web', because: [] };
    const after = { ...shopRecord, edges: [...shopRecord.edges, edge] };
    const byEdges: GraphForecast = (_, edges) => ({
      p50: millis(edges.length),
      p95: millis(2 * edges.length),
      basis: 'prior',
    });

    const diff = planDiff(shopRecord, after, { before: byEdges, after: byEdges });

    expect(diff.reordered).toEqual([{ unit: 'Deployment.apps/shop/cart', before: 4, after: 5 }]);
    expect(diff.forecast).toEqual({
      before: { p50: 8, p95: 16, basis: 'prior' },
      after: { p50: 9, p95: 18, basis: 'prior' },
    });
  });
});
