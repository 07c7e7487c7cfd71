import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { at } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { classifyDataMoverPvc } from '../../../domain/data/volumes/pvc-data-state.ts';
import { restoreFile, waveName } from '../settings.ts';
import { recordTransferResults, unpopulatedPvcs } from './data-mover-pvcs.ts';

const POINT = 'dr-shop-20260102030405';
const KEY = 'PersistentVolumeClaim/shop/data';

function aPvc(annotations: Readonly<Record<string, string>>, phase = 'Bound', isMovers = true): KubeObject {
  const selector = { matchLabels: { 'velero.io/dynamic-pv-restore': 'shop.data.x' } };
  return {
    ...anObject('PersistentVolumeClaim', 'shop/data', {
      metadata: { annotations, labels: { 'velero.io/restore-name': 'r' } },
    }),
    spec: isMovers ? { selector } : {},
    status: { phase },
  };
}

const filled = { 'antipode.dev/data-of': `velero/${POINT}` };

test.each([
  ['populated from this point', aPvc(filled), 'proven'],
  ['populated and not yet bound', aPvc(filled, 'Pending'), 'pending'],
  ['bound without a recorded transfer', aPvc({}), 'pending'],
  ['populated from another point', aPvc({ 'antipode.dev/data-of': 'velero/older' }), 'refuted'],
  ['created before the restore', aPvc({}, 'Bound', false), 'refuted'],
  ['its volume is lost', aPvc(filled, 'Lost'), 'refuted'],
  ['bound after a failed transfer', aPvc({ 'antipode.dev/data-not-moved': 'no route' }), 'refuted'],
  ['it is gone', undefined, 'pending'],
])('a PVC is classified by its annotations: %s', (_, pvc, kind) => {
  expect(classifyDataMoverPvc(pvc, POINT).kind).toBe(kind);
});

test('an unpopulated PVC is reported with the reason and the fix', () => {
  const claims = new Map([
    [KEY, aPvc({ 'antipode.dev/data-not-moved': 'no route' })],
    ['PersistentVolumeClaim/shop/other', aPvc(filled)],
  ]);

  expect([...unpopulatedPvcs(claims)]).toEqual([
    [
      KEY,
      'its data was not restored: no route. Delete the PVC and the Pods that use it, so that it is recreated',
    ],
  ]);
});

const claims = {
  group: '',
  version: 'v1',
  resource: 'persistentvolumeclaims',
  kind: 'PersistentVolumeClaim',
  namespaced: true,
  verbs: [],
};

/** @returns the annotations set on a PVC after a Restore whose item operation has `status` */
async function annotationsAfter(pvc: KubeObject, status: object | undefined): Promise<unknown> {
  const restore = waveName(POINT, [KEY]);
  const resourceIdentifier = { Group: '', Resource: claims.resource, Namespace: 'shop', Name: 'data' };
  const file = gzipSync(JSON.stringify([{ spec: { resourceIdentifier }, status }]));
  const patches: unknown[] = [];
  const target = partialCluster('eu-north', {
    discover: async () => [claims],
    list: async (_type, { labelSelector }) => ({
      items: labelSelector === `velero.io/restore-name=${restore}` ? [pvc] : [],
      resourceVersion: '1',
    }),
    mergePatch: async (_type, _key, patch) => {
      patches.push(patch);
      return pvc;
    },
  });
  const get = async (key: string) =>
    key === restoreFile(restore, 'itemoperations.json.gz') && status !== undefined ? file : undefined;
  await recordTransferResults(restore, target, { get }, new AbortController().signal);
  return patches.map((patch) => at(patch, 'metadata', 'annotations'));
}

test.each([
  ['completed', { phase: 'Completed' }, filled],
  ['failed', { phase: 'Failed', error: 'no route' }, { 'antipode.dev/data-not-moved': 'no route' }],
  [
    'is not reported',
    undefined,
    { 'antipode.dev/data-not-moved': 'Velero did not report a completed data transfer' },
  ],
])('a PVC is annotated when its data transfer %s', async (_, status, note) => {
  expect(await annotationsAfter(aPvc({}), status)).toEqual([note]);
});

test('a PVC that is already annotated, or has no data mover, is not changed', async () => {
  expect(await annotationsAfter(aPvc(filled), { phase: 'Failed' })).toEqual([]);
  expect(await annotationsAfter(aPvc({}, 'Bound', false), { phase: 'Failed' })).toEqual([]);
});
