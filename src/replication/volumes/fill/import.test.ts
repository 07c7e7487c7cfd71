import { beforeEach, describe, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { SERVED } from '../../../../test/support/volumes/served.ts';
import { textAt } from '../../../api/fields.ts';
import type { PvcDataState } from '../../../domain/data/volumes/pvc-data-state.ts';
import type { PointManifest, PointVolume } from '../../../domain/objects/point-format/point.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { CONTENT, GROUP_CONTENT, GROUP_SNAPSHOT_GROUP, SNAPSHOT } from '../kinds.ts';
import { verifyRestoredPvcs } from '../verify/restored-pvcs.ts';
import { sharedLists } from '../verify/shared-lists.ts';
import { groupOf } from './import.ts';
import { pvcDataSources } from './pvc-data-sources.ts';

const volume = (name: string, groupHandle?: string): PointVolume => ({
  claim: `PersistentVolumeClaim/shop/${name}`,
  strategy: 'SnapshotHandle',
  reason: 'read by their handle',
  snapshot: {
    driver: 'csi.example.com',
    handle: `snap-${name}`,
    name: `shop/${name}`,
    ...(groupHandle === undefined ? {} : { groupHandle }),
  },
});

test('a snapshot is imported with exactly the members of its group', () => {
  const volumes = [volume('log', 'g1'), volume('table', 'g1'), volume('queue', 'g2'), volume('cache')];

  const groups = volumes.map((one) => groupOf(one, volumes));

  const first = { handle: 'g1', members: ['snap-log', 'snap-table'] };
  expect(groups).toEqual([first, first, { handle: 'g2', members: ['snap-queue'] }, undefined]);
});

describe('create import', () => {
  const signal = new AbortController().signal;
  const volumeIn = (namespace: string, name: string): PointVolume => ({
    claim: `PersistentVolumeClaim/${namespace}/${name}`,
    strategy: 'SnapshotHandle',
    reason: 'read by their handle',
    snapshot: {
      driver: 'csi.example.com',
      handle: `snap-of-${namespace}-of-${name}`,
      name: `${namespace}/${name}`,
    },
  });
  /** Their namespaces and names join to the same text. */
  const CACHE = volumeIn('shop', 'cache-data');
  const DATA = volumeIn('shop-cache', 'data');
  const manifest: PointManifest = { ...manifestOf(), volumes: [CACHE, DATA] };
  const creator = { owner: manifest.scenario, store: 'file:///points' };

  let region: MemoryCluster;
  beforeEach(() => {
    region = memoryCluster('eu-north', SERVED, settle);
  });

  /** Simulates the controllers: a VolumeSnapshot binds only to a content that refers back to it. */
  function settle(key: string): void {
    const object = region.objects.get(key);
    if (object === undefined || object['status'] !== undefined) return;
    if (object.kind === PVCS.kind) region.setStatus(key, { phase: 'Bound' });
    if (object.kind !== SNAPSHOT.kind) return;
    const name = textAt(object, 'spec', 'source', 'volumeSnapshotContentName');
    const content = region.all(CONTENT).find(({ metadata }) => metadata.name === name);
    const ref = ['namespace', 'name'].map((field) => textAt(content, 'spec', 'volumeSnapshotRef', field));
    const refersBack = ref[0] === object.metadata.namespace && ref[1] === object.metadata.name;
    region.setStatus(
      key,
      refersBack
        ? { readyToUse: true, boundVolumeSnapshotContentName: name }
        : { error: { message: `${name} is of another snapshot` } },
    );
  }

  /** Runs one restore attempt. @returns the name conflict, if any */
  async function restore({ claim }: PointVolume) {
    const data = pvcDataSources(manifest, creator, region.cluster);
    const [, namespace, name] = claim.split('/');
    const conflict = await data.provide(claim, signal);
    if (conflict === undefined)
      await region.cluster.create(
        data.filled(claim, anObject('PersistentVolumeClaim', `${namespace}/${name}`)),
        signal,
      );
    return conflict;
  }

  async function verify(
    ...volumes: readonly PointVolume[]
  ): Promise<readonly (PvcDataState['kind'] | undefined)[]> {
    const keys = volumes.map(({ claim }) => claim);
    const lists = sharedLists(region.cluster, manualClock());
    const evidence = await verifyRestoredPvcs(manifest, keys, { target: region.cluster, lists }, signal);
    return keys.map((key) => evidence.get(key)?.kind);
  }

  test('PVCs whose namespaces and names join to the same text are each restored from their own snapshot', async () => {
    await restore(CACHE);
    await restore(DATA);

    const handles = region.all(CONTENT).map((object) => textAt(object, 'spec', 'source', 'snapshotHandle'));
    expect(handles).toEqual(['snap-of-shop-of-cache-data', 'snap-of-shop-cache-of-data']);
    expect(await verify(CACHE, DATA)).toEqual(['proven', 'proven']);
    expect([...region.all(CONTENT), ...region.all(SNAPSHOT)]).toEqual([]);
  });

  test.each([
    ['its content', CONTENT, { source: { snapshotHandle: 'another' } }],
    ['its snapshot', SNAPSHOT, { source: { volumeSnapshotContentName: 'another' } }],
  ])(
    'reports an unrelated object that has the name of %s, and does not use it',
    async (_what, { kind }, spec) => {
      const data = pvcDataSources(manifest, creator, region.cluster);
      await data.provide(CACHE.claim, signal);
      const created = region.all({ group: 'snapshot.storage.k8s.io', kind }).at(0);
      region.put({ ...anObject(kind, 'x', created), spec });

      const conflict = await restore(CACHE);

      expect(conflict?.cause).toContain(`${kind}.snapshot.storage.k8s.io/`);
      expect(conflict?.remedy).toContain('delete it');
      expect(region.all(PVCS)).toEqual([]);
    },
  );

  test("a group content names the driver's default group class, which provides the Secret", async () => {
    region = memoryCluster(
      'eu-north',
      { ...SERVED, [GROUP_SNAPSHOT_GROUP]: ['VolumeGroupSnapshotContent', 'VolumeGroupSnapshotClass'] },
      settle,
    );
    const apiVersion = `${GROUP_SNAPSHOT_GROUP}/v1beta2`;
    const aClass = (name: string, driver: string, annotations = {}) =>
      anObject('VolumeGroupSnapshotClass', name, { apiVersion, driver, metadata: { name, annotations } });
    const standard = { 'groupsnapshot.storage.kubernetes.io/is-default-class': 'true' };
    region.put(
      aClass('archive', 'csi.example.com'),
      aClass('usual', 'csi.example.com', standard),
      aClass('other', 'nfs.example.com', standard),
    );
    const volumes = [CACHE, DATA].map((one): PointVolume => {
      if (one.snapshot === undefined) throw new Error('both have one');
      return { ...one, snapshot: { ...one.snapshot, groupHandle: 'group-1' } };
    });

    await pvcDataSources({ ...manifest, volumes }, creator, region.cluster).provide(CACHE.claim, signal);

    const [content] = region.all(GROUP_CONTENT);
    expect(content?.['spec']).toMatchObject({
      driver: 'csi.example.com',
      volumeGroupSnapshotClassName: 'usual',
      source: { groupSnapshotHandles: { volumeGroupSnapshotHandle: 'group-1' } },
    });
  });
});
