import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { shopRecord } from '../../../../test/support/graph/render/shop.ts';
import { byWave, type GraphRecord, graphFingerprint, recordOf, unpack, wavesOf } from './record.ts';
import { pack } from './record-codec.ts';

const text = fc.string({ maxLength: 40 });
const evidence = fc.record({
  from: text,
  to: text,
  rule: text,
  field: text,
  certainty: fc.constantFrom('certain', 'likely'),
});
const records: fc.Arbitrary<GraphRecord> = fc
  .record({
    units: fc.array(fc.record({ id: text, objects: fc.array(text) }), { maxLength: 20 }),
    edges: fc.array(fc.record({ from: text, to: text, because: fc.array(evidence) }), { maxLength: 20 }),
    leftOut: fc.array(fc.record({ key: text, reason: text })),
    dangling: fc.array(evidence),
  })
  .map((parts) => ({ ...shopRecord, ...parts }));

describe('a packed graph', () => {
  it('is read back as it was', () =>
    fc.assert(
      fc.property(records, async (record) => {
        const packed = await pack(record);
        expect(packed).toMatchObject({ kind: 'packed', record: { omitted: [] } });
        expect(packed.kind === 'packed' && (await unpack(packed.text))).toEqual({ kind: 'record', record });
      }),
      { numRuns: 30 },
    ));

  it('drops evidence first to fit its limit, and is too large if nothing fits', async () => {
    const full = await pack(shopRecord);
    const length = full.kind === 'packed' ? full.text.length : 0;
    expect(length).toBeGreaterThan(0);

    const smaller = await pack(shopRecord, length - 1);

    expect(smaller).toMatchObject({ kind: 'packed', record: { omitted: ['further-evidence'] } });
    expect(smaller.kind === 'packed' && smaller.text.length).toBeLessThan(length);
    expect(smaller).toMatchObject({ record: { units: shopRecord.units, leftOut: shopRecord.leftOut } });
    expect(await pack(shopRecord, 10)).toEqual({ kind: 'too-large' });
  });

  it('drops inclusion reasons before dependency evidence', async () => {
    const why = { by: 'Service/shop/web', rule: 'answers-service', field: 'metadata.labels' };
    const objects = shopRecord.objects.map((object) => ({ ...object, why }));
    const full = await pack({ ...shopRecord, objects });
    const length = full.kind === 'packed' ? full.text.length : 0;

    const smaller = await pack({ ...shopRecord, objects }, length - 1);

    expect(full).toMatchObject({ kind: 'packed', record: { objects, omitted: [] } });
    expect(smaller).toMatchObject({ record: { ...shopRecord, omitted: ['inclusions'] } });
    expect(JSON.stringify(smaller)).not.toContain('answers-service');
  });

  it('is unreadable when the text is invalid', async () => {
    expect(await unpack('no such thing')).toMatchObject({ kind: 'unreadable' });
  });

  it('is unreadable when it exceeds the unpacked size limit', async () => {
    const packed = await pack(shopRecord);

    expect(packed.kind === 'packed' && (await unpack(packed.text, 1000))).toEqual({
      kind: 'unreadable',
      message: 'it unpacks to more than 1000 bytes',
    });
  });
});

describe('the record of a point', () => {
  it('records why each object is included, unless it was selected directly', () => {
    const why = { by: 'Service/shop/web', rule: 'answers-service', field: 'metadata.labels' };
    const object = { apiVersion: 'v1', digest: 'd', resourceVersion: '1', bytes: 10 };
    const named = { ...object, key: 'Service/shop/web' };
    const manifest = { ...manifestOf(), objects: [named, { ...object, key: 'Pod/shop/web', why }] };

    const { objects } = recordOf(manifest);

    expect(objects).toEqual([
      { key: 'Service/shop/web', bytes: 10 },
      { key: 'Pod/shop/web', bytes: 10, why },
    ]);
  });
});

describe('whether a graph changed', () => {
  const manifest = manifestOf({ units: ['Secret/shop/a'], objects: [] });
  const essence = (changes: Partial<GraphRecord>) => graphFingerprint({ ...recordOf(manifest), ...changes });

  it('does not depend on the point, on sizes, or on short-lived Pods', () => {
    const objects = [{ key: 'Secret/shop/a', bytes: 1 }];
    const before = essence({ objects, leftOut: [{ key: 'Pod/shop/x', reason: 'GeneratedByController' }] });
    const after = essence({
      objects: [{ key: 'Secret/shop/a', bytes: 2 }],
      leftOut: [{ key: 'Pod/shop/y', reason: 'GeneratedByController' }],
      point: 'another',
      sequence: 9,
      capturedAt: '2027-01-01T00:00:00Z',
    });

    expect(after).toBe(before);
  });

  it.each<[string, Partial<GraphRecord>]>([
    ['a unit', { units: [] }],
    ['an edge', { edges: shopRecord.edges }],
    ['an object excluded by the user', { leftOut: [{ key: 'Secret/shop/b', reason: 'ExcludedByUser' }] }],
    [
      'the reason why an object is included',
      {
        objects: [
          { key: 'Secret/shop/a', bytes: 1, why: { by: 'Pod/shop/p', rule: 'volume-secret', field: 'spec' } },
        ],
      },
    ],
    ['a dangling reference', { dangling: shopRecord.dangling }],
  ])('depends on %s', (_, changes) => {
    expect(essence(changes)).not.toBe(essence({}));
  });
});

const graphs = fc.array(fc.tuple(fc.nat(11), fc.nat(11)), { maxLength: 30 }).map((pairs) => ({
  units: Array.from({ length: 12 }, (_, index) => ({ id: `u${index}` })),
  edges: pairs.flatMap(([a, b]) =>
    a === b ? [] : [{ from: `u${Math.max(a, b)}`, to: `u${Math.min(a, b)}` }],
  ),
}));

describe('waves', () => {
  it('put every unit in the earliest wave after its dependencies', async () => {
    await fc.assert(
      fc.property(graphs, (graph) => {
        const waves = wavesOf(graph);
        for (const { id } of graph.units) {
          const needs = graph.edges.filter(({ from }) => from === id).map(({ to }) => waves.get(to) ?? 0);
          expect(waves.get(id)).toBe(1 + Math.max(0, ...needs));
        }
      }),
    );
  });

  it('hold every unit exactly once, without an empty wave', async () => {
    await fc.assert(
      fc.property(graphs, (graph) => {
        const waves = byWave(graph);
        expect(waves.flat().toSorted()).toEqual(graph.units.map(({ id }) => id).toSorted());
        expect(waves.every((wave) => wave.length > 0)).toBe(true);
      }),
    );
  });

  it('do not depend on the order of the units', async () => {
    await fc.assert(
      fc.property(graphs, (graph) => {
        const reversed = wavesOf({ ...graph, units: graph.units.toReversed() });
        expect(Object.fromEntries(reversed)).toEqual(Object.fromEntries(wavesOf(graph)));
      }),
    );
  });
});
