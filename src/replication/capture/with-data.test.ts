import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { TEST_KEY } from '../../../hack/harness/test-key.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { moverWithoutBucket } from '../../../test/support/services.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { SERVED } from '../../../test/support/volumes/served.ts';
import type { KubeObject } from '../../api/object.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { VolumeStrategy } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { unlimitedMemory } from '../../system/memory/size-limits.ts';
import type { Store } from '../../system/store/store.ts';
import type { CaptureResult, PublishedPoint, Regions } from '../engine.ts';
import { createManifestCache } from '../points/list.ts';
import { type Draft, publish } from '../points/publish.ts';
import { SNAPSHOT, SNAPSHOT_API } from '../volumes/kinds.ts';
import { createDriverKnowledge } from '../volumes/snapshot/driver-knowledge.ts';
import { captureWithData, type VolumeCaptureResult } from './with-data.ts';

const clock = manualClock();
const signal = new AbortController().signal;
const shop = { namespace: 'dr', name: 'shop', uid: 'u1' };
const CLAIM = 'PersistentVolumeClaim/shop/db';
const claim = anObject('PersistentVolumeClaim', 'shop/db', {
  metadata: { uid: 'db' },
  spec: { volumeName: 'pv-1' },
  status: { phase: 'Bound' },
});
/** Neither region has snapshots, VolSync or the volume any more. */
const bare = (name: string) =>
  partialCluster(name, {
    discover: async () => [],
    typeFor: async () => undefined,
    list: async () => ({ items: [], resourceVersion: '' }),
  });

let root: string;
let store: Store;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'antipode-with-data-'));
  store = directoryStore(root);
});
afterEach(() => rm(root, { recursive: true, force: true }));

test('data in the newest point is not dropped when no replication method is available any more', async () => {
  const last = await publishedWith('SnapshotHandle');

  for (const known of [{ point: last }, undefined]) {
    const { result, concluded } = await captureAfter(known);

    expect(result).toMatchObject({
      kind: 'incomplete',
      messages: [expect.stringContaining(`${CLAIM}: the newest recovery point has its data`)],
    });
    expect(concluded).toEqual([]);
  }
});

test('data that the newest point lacks, or has for other regions, is excluded with a reason', async () => {
  const without = await publishedWith('Exclude');
  const elsewhere = await publishedWith('SnapshotHandle', 'eu-south');

  for (const point of [without, elsewhere]) {
    const { concluded } = await captureAfter({ point });

    expect(concluded).toMatchObject([{ data: { withoutData: [CLAIM] } }]);
  }
});

test('data replicated by VolSync is not dropped because the recovery region is unreachable', async () => {
  const served = {
    ...SERVED,
    [SNAPSHOT.group]: ['VolumeSnapshotClass'],
    'volsync.backube': ['ReplicationSource'],
  };
  const region = memoryCluster('eu-west', served);
  region.put(
    anObject('PersistentVolume', 'pv-1', {
      spec: { claimRef: { uid: claim.metadata.uid }, csi: { driver: 'csi.example.com', volumeHandle: 'v1' } },
    }),
    anObject('VolumeSnapshotClass', 'snapshots', { apiVersion: SNAPSHOT_API, driver: 'csi.example.com' }),
  );
  const source = { ...region.cluster, create: async (object: KubeObject) => object };

  const { result, concluded } = await captureAfter(undefined, { source, recovery: undefined });

  expect(result).toMatchObject({
    kind: 'incomplete',
    messages: [`${CLAIM}: eu-north cannot be reached, so VolSync cannot copy the PVC there`],
  });
  expect(concluded).toEqual([]);
});

const LOG = 'PersistentVolumeClaim/shop/log';
const DRIVER = 'csi.example.com';
const pending = anObject('PersistentVolumeClaim', 'shop/log', {
  metadata: { uid: 'log' },
  status: { phase: 'Pending' },
});

test('a PVC that is bound while snapshots are being taken is included by a second attempt', async () => {
  const bound = { ...pending, spec: { volumeName: 'pv-2' }, status: { phase: 'Bound' } };

  const { concluded } = await captureAfter(undefined, cutting(bound), [claim, pending]);

  expect(concluded).toMatchObject([
    {
      data: {
        volumes: [
          { claim: CLAIM, strategy: 'SnapshotHandle' },
          { claim: LOG, strategy: 'SnapshotHandle' },
        ],
        withoutData: [],
      },
    },
  ]);
});

test('a PVC that names its volume but is not bound yet has no data and is not waited for', async () => {
  const named = { ...pending, spec: { volumeName: 'pv-2' } };

  const { concluded } = await captureAfter(undefined, cutting(named), [claim, named]);

  const volumes = [
    { claim: CLAIM, strategy: 'SnapshotHandle' },
    { claim: LOG, strategy: 'Exclude', reason: 'the PVC has no volume yet, so it has no data' },
  ];
  expect(concluded).toMatchObject([{ data: { volumes, withoutData: [] } }]);
});

/** Regions that support snapshots, with the PVC `log` in its later state. */
function cutting(log: KubeObject): Regions {
  const source = memoryCluster('eu-west', SERVED, cutSnapshot);
  const csi = ({ metadata: { uid } }: KubeObject) => ({
    spec: { claimRef: { uid }, csi: { driver: DRIVER } },
  });
  source.put(
    anObject('Namespace', 'shop'),
    anObject('PersistentVolume', 'pv-1', csi(claim)),
    anObject('PersistentVolume', 'pv-2', csi(log)),
    anObject('VolumeSnapshotClass', 'snapshots', { apiVersion: SNAPSHOT_API, driver: DRIVER }),
    claim,
    log,
  );
  const recovery = memoryCluster('eu-north', SERVED, (key, cluster) => {
    const object = cluster.objects.get(key);
    if (object !== undefined && object['status'] === undefined) cluster.setStatus(key, { readyToUse: true });
  });
  recovery.put(anObject('CSIDriver', DRIVER, { apiVersion: 'storage.k8s.io/v1' }));
  return { source: source.cluster, recovery: recovery.cluster };
}

/** Imitates the snapshot controller and the CSI driver. */
function cutSnapshot(key: string, cluster: MemoryCluster): void {
  const object = cluster.objects.get(key);
  if (object?.kind !== SNAPSHOT.kind || object['status'] !== undefined) return;
  const content = `content-of-${object.metadata.name}`;
  const status = { snapshotHandle: content, creationTime: 1_800_000_000_000_000_000 };
  cluster.put(anObject('VolumeSnapshotContent', content, { apiVersion: SNAPSHOT_API, status }));
  cluster.setStatus(key, {
    readyToUse: true,
    creationTime: '2027-01-15T08:00:00Z',
    boundVolumeSnapshotContentName: content,
  });
}

async function captureAfter(
  last: { readonly point: PublishedPoint } | undefined,
  regions: Regions = { source: bare('eu-west'), recovery: bare('eu-north') },
  claims: readonly KubeObject[] = [claim],
) {
  const concluded: VolumeCaptureResult[] = [];
  const creator = { owner: shop, store: store.location };
  const capture = {
    scenario: shop,
    spec: drScenarioSpec.parse({
      source: { region: 'eu-west' },
      recovery: { region: 'eu-north' },
      objectives: { rpo: '5m', rto: '10m' },
      resources: { namespaces: ['shop'] },
    }),
    regions,
    store,
    manifests: createManifestCache(),
    busy: new Set<string>(),
    view: { log: silent, clock, mirrors: undefined, memory: unlimitedMemory() },
    volumes: {
      clock,
      log: silent,
      trials: createDriverKnowledge(clock),
      creator,
      mover: moverWithoutBucket({ clock, log: silent }),
    },
    last,
    conclude: async (seen: VolumeCaptureResult): Promise<CaptureResult> => {
      concluded.push(seen);
      return { kind: 'incomplete', messages: [] };
    },
  };
  return { result: await captureWithData(capture, claims, signal), concluded };
}

let points = 0;
function publishedWith(strategy: Exclude<VolumeStrategy, 'Auto'>, recoveryRegion = 'eu-north') {
  points += 1;
  const draft: Draft = {
    formatVersion: 1,
    name: `dr-shop-${points}`,
    scenario: shop,
    sourceRegion: 'eu-west',
    recoveryRegion,
    capturedAt: `2026-11-23T12:0${points}:00.000Z`,
    finishedAt: `2026-11-23T12:0${points}:00.000Z`,
    resourceVersions: {},
    objects: [],
    leftOut: [],
    units: [],
    edges: [],
    longestPath: [],
    volumes: [{ claim: CLAIM, strategy, reason: '' }],
    volumesWithoutData: [],
  };
  return publish({ draft, objects: [], key: TEST_KEY }, store, silent, signal);
}
