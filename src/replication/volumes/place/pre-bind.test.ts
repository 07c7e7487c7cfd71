import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { moverWithoutBucket } from '../../../../test/support/services.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { fieldsAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { tick } from '../../../domain/base/time.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { OpenPoint } from '../../engine.ts';
import { restoreObjects } from '../../restore/restore.ts';
import { Target } from '../../restore/target.ts';
import { pvcDataSources } from '../fill/pvc-data-sources.ts';
import { sharedLists } from '../verify/shared-lists.ts';
import { createPvcPreparer } from './prepare-pvcs.ts';

const signal = new AbortController().signal;
const shop = { namespace: 'dr', name: 'shop', uid: 'uid-1' };
const KEY = 'PersistentVolumeClaim/shop/data';
const snapshot = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'before' };
const baseSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const claim = (from?: object): KubeObject =>
  anObject('PersistentVolumeClaim', 'shop/data', {
    spec: { ...baseSpec, ...(from === undefined ? {} : { dataSource: from, dataSourceRef: from }) },
  });

function pointOf(objects: readonly KubeObject[], volumes: PointManifest['volumes'] = []): OpenPoint {
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const listed = [...byKey].map(([key, { apiVersion }]) => ({
    key,
    apiVersion,
    digest: key,
    resourceVersion: '1',
    bytes: 1,
  }));
  const manifest = manifestOf({ units: [...byKey.keys()], objects: listed, volumes });
  return { manifest, digest: 'sha256:m', object: (key) => byKey.get(key) };
}

/** Restores the PVC into a region that already has `existing`. */
async function restored(point: OpenPoint, existing?: KubeObject) {
  const memory = memoryCluster('eu-north', { '': ['PersistentVolumeClaim', 'Namespace'] });
  memory.put(anObject('Namespace', 'shop'), ...(existing === undefined ? [] : [existing]));
  const type = {
    group: '',
    version: 'v1',
    resource: 'persistentvolumeclaims',
    kind: 'PersistentVolumeClaim',
  };
  const typeFor = async () => ({ ...type, namespaced: true, verbs: [] });
  const { cluster } = memory;
  const lists = sharedLists(cluster, { tick: () => tick(0) });
  const data = pvcDataSources(point.manifest, { owner: shop, store: 'points' }, cluster);
  const replay = {
    target: new Target({ ...cluster, typeFor }, point),
    volumes: createPvcPreparer({
      point,
      creator: { owner: shop, store: 'memory' },
      mover: moverWithoutBucket({ clock: manualClock(), log: silent }),
      scenario: shop,
      target: cluster,
      lists,
      data,
    }),
    recreating: new Map(),
    point,
    scenario: shop,
    options: { conflicts: 'Report' as const },
    log: silent,
  };
  const [outcome] = await restoreObjects(replay, [KEY], signal);
  return { outcome, spec: fieldsAt(memory.objects.get(KEY), 'spec'), calls: memory.calls };
}

describe('a PVC without data in the recovery point', () => {
  test('is created empty, with a note, if its source snapshot is not in the recovery point', async () => {
    const { outcome, spec } = await restored(pointOf([claim(snapshot)]));
    expect(spec).toEqual(baseSpec);
    expect(outcome).toMatchObject({
      kind: 'applied',
      note: 'PersistentVolumeClaim data is empty: it was created without its data source VolumeSnapshot.snapshot.storage.k8s.io/shop/before, which is not in the recovery point',
    });
  });

  test('keeps a data source that is in the recovery point', async () => {
    const populator = { apiGroup: 'forms.example', kind: 'Form', name: 'first' };
    const form = anObject('Form', 'shop/first', { apiVersion: 'forms.example/v1' });
    const { outcome, spec } = await restored(pointOf([form, claim(populator)]));
    expect(spec).toEqual({ ...baseSpec, dataSource: populator, dataSourceRef: populator });
    expect(outcome).not.toHaveProperty('note');
  });

  test('drops a source PVC that is not in the recovery point, even from another namespace', async () => {
    const golden = { kind: 'PersistentVolumeClaim', name: 'data', namespace: 'images' };
    expect((await restored(pointOf([claim(golden)]))).spec).toEqual(baseSpec);
  });

  test('is not written again by a resumed recovery', async () => {
    const point = pointOf([claim(snapshot)]);
    const first = await restored(point);
    const existing = first.outcome?.kind === 'applied' ? first.outcome.object : undefined;
    const second = await restored(point, existing);
    expect(second.outcome).toMatchObject({ kind: 'applied', note: expect.stringContaining('data is empty') });
    expect(second.calls.filter((call) => /^(apply|create|patch)/.test(call))).toEqual([]);
  });

  test('keeps its existing, immutable data source once it is bound', async () => {
    const point = pointOf([claim(snapshot)]);
    const labels = { 'antipode.dev/scenario': 'dr.shop' };
    const own = { ...snapshot, name: 'data-of-an-earlier-point' };
    const bound = { ...claim(own), status: { phase: 'Bound' } };
    const { outcome, spec } = await restored(point, { ...bound, metadata: { ...bound.metadata, labels } });
    expect(spec).toEqual({ ...baseSpec, dataSource: own, dataSourceRef: own });
    expect(outcome).not.toHaveProperty('note');
  });
});

describe("an operator's annotation that a PVC is initialised", () => {
  const marked = anObject('PersistentVolumeClaim', 'shop/data', {
    metadata: { annotations: { 'cnpg.io/pvcStatus': 'ready' } },
    spec: baseSpec,
  });

  test('is removed from an empty PVC, with a note that names both', async () => {
    const { outcome } = await restored(pointOf([marked]));
    expect(outcome).toMatchObject({
      kind: 'applied',
      note: expect.stringMatching(
        /^PersistentVolumeClaim data is empty, so it was created without the annotation cnpg.io\/pvcStatus: ready,/,
      ),
    });
    const object = outcome?.kind === 'applied' ? outcome.object : undefined;
    expect(object?.metadata.annotations).not.toHaveProperty(['cnpg.io/pvcStatus']);
  });

  test('is kept if the data is restored', async () => {
    const volumes = [{ claim: KEY, strategy: 'VeleroDataMover' as const, reason: 'moved' }];
    const { outcome } = await restored(pointOf([marked], volumes));
    const object = outcome?.kind === 'applied' ? outcome.object : undefined;
    expect(object?.metadata.annotations).toHaveProperty(['cnpg.io/pvcStatus'], 'ready');
  });
});

test('a PVC that a data mover restores is not changed', async () => {
  const volumes = [{ claim: KEY, strategy: 'VeleroDataMover' as const, reason: 'moved' }];
  expect((await restored(pointOf([claim(snapshot)], volumes))).spec).toMatchObject({ dataSource: snapshot });
});
