import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { type Fields, isFields } from '../../api/fields.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { mergePatchTo, unreadableData } from './existing-object.ts';
import { restoreObjects } from './restore.ts';
import { Target } from './target.ts';

/** RFC 7396, as the API server does it. */
function merged(target: unknown, patch: unknown): unknown {
  if (!isFields(patch)) return patch;
  const result: Record<string, unknown> = isFields(target) ? { ...target } : {};
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) delete result[name];
    else result[name] = merged(result[name], value);
  }
  return result;
}

const name = fc.constantFrom('a', 'b', 'c', 'd');
const { tree } = fc.letrec<{ tree: Fields; value: unknown }>((tie) => ({
  tree: fc.dictionary(name, tie('value'), { maxKeys: 4, noNullPrototype: true }),
  value: fc.oneof({ maxDepth: 3 }, fc.integer(), fc.array(fc.integer(), { maxLength: 2 }), tie('tree')),
}));

test('the merge patch turns one object into the other, and is undefined if they are equal', async () => {
  await fc.assert(
    fc.property(tree, tree, (to, from) => {
      expect(merged(from, mergePatchTo(to, from) ?? {})).toEqual(to);
      expect(mergePatchTo(to, structuredClone(to))).toBeUndefined();
    }),
  );
});

const claim = 'PersistentVolumeClaim/shop/data';

test.each([
  ['SnapshotHandle', 'eu-west', 'there'],
  ['SnapshotHandle', 'eu-north', 'there'],
  ['SnapshotHandle', 'eu-south', 'in eu-north'],
  ['VolSync', 'eu-north', 'there'],
  ['VolSync', 'eu-west', 'in eu-north'],
  ['VeleroDataMover', 'eu-west', 'Velero backup point-1'],
  ['Exclude', 'eu-west', 'there'],
] as const)(
  'the data of a PVC copied by %s is readable in %s, or its location is reported: %s',
  (strategy, region, where) => {
    const volumes = [{ claim, strategy, reason: '' }];
    const manifest = manifestOf({ volumes, recoveryRegion: 'eu-north' });
    const found = unreadableData(claim, manifest, region);
    expect(found?.why?.cause ?? 'there').toContain(where);
  },
);

describe('a ConfigMap in the active region', () => {
  const key = 'ConfigMap/shop/settings';
  const live = anObject('ConfigMap', 'shop/settings', {
    metadata: {
      resourceVersion: '7',
      labels: { team: 'a', 'antipode.dev/scenario': 'dr.shop' },
      annotations: { 'antipode.dev/recovery-point': 'point-0', note: 'new' },
      ownerReferences: [{ apiVersion: 'v1', kind: 'Secret', name: 'owner', uid: 'here' }],
    },
    data: { a: 'new', b: 'new' },
  });
  const captured = anObject('ConfigMap', 'shop/settings', {
    metadata: { labels: { team: 'a' } },
    data: { a: 'old' },
  });

  async function restored(...named: readonly string[]) {
    const memory = memoryCluster('eu-west', { '': ['ConfigMap', 'Namespace'] });
    memory.put(anObject('Namespace', 'shop'), live);
    const point = {
      manifest: manifestOf({ units: [key] }),
      digest: '',
      object: (each: string) => (each === key ? captured : undefined),
    };
    const typeFor: Cluster['typeFor'] = async ({ kind }) => ({
      group: '',
      version: 'v1',
      resource: `${kind.toLowerCase()}s`,
      kind,
      namespaced: kind !== 'Namespace',
      verbs: [],
    });
    const replay = {
      target: new Target({ ...memory.cluster, typeFor }, point),
      recreating: new Map(),
      point,
      scenario: { namespace: 'dr', name: 'shop', uid: 'u' },
      options: { conflicts: 'Report' as const, overwrites: new Set(named) },
      log: silent,
    };
    const outcomes = await restoreObjects(replay, [key], new AbortController().signal);
    expect(outcomes).toMatchObject([{ kind: 'applied' }]);
    return memory.objects.get(key);
  }

  test('is reverted when requested by name, and keeps its Antipode metadata and its owner', async () => {
    expect(await restored(key)).toMatchObject({
      metadata: {
        labels: live.metadata.labels,
        annotations: { 'antipode.dev/recovery-point': 'point-0' },
        ownerReferences: live.metadata.ownerReferences,
      },
      data: { a: 'old' },
    });
  });

  test('is unchanged when only another object is requested', async () => {
    expect(await restored()).toMatchObject({ data: { a: 'new', b: 'new' } });
  });
});
