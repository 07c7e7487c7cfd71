import { beforeEach, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { type ManualClock, manualClock } from '../../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { moverWithoutBucket } from '../../../../test/support/services.ts';
import { SERVED } from '../../../../test/support/volumes/served.ts';
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { minutes } from '../../../domain/base/time.ts';
import { CHECK_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { CONTENT, ownerMetadataFor, SNAPSHOT, SNAPSHOT_API } from '../kinds.ts';
import { createSampleSchedule, type SampleSchedule } from '../verify/sample-schedule.ts';
import type { Confirmation } from './method.ts';
import { verifyVolumeCopies } from './methods.ts';

const signal = new AbortController().signal;
const KEY = 'PersistentVolumeClaim/shop/db';
const spec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
});
const claim = anObject('PersistentVolumeClaim', 'shop/db', { spec: { storageClassName: 'fast' } });
const manifest: PointManifest = {
  ...manifestOf(),
  volumes: [
    {
      claim: KEY,
      strategy: 'SnapshotHandle',
      reason: 'read by their handle',
      snapshot: { driver: 'csi.example.com', handle: 'snap-1', name: 'shop/db-1' },
    },
  ],
};
const owner = { namespace: 'dr', name: 'shop', uid: 'u1' };
const ignore = () => undefined;

const creator = { owner, store: 'file:///points' };
const image = anObject('VolumeSnapshot', 'shop/image', { status: { readyToUse: true } });
const kept = anObject('VolumeSnapshotContent', 'image-content', {
  apiVersion: SNAPSHOT_API,
  metadata: { ...ownerMetadataFor(creator, 'point', manifest.name) },
  status: { snapshotHandle: 'snap-7', readyToUse: true },
});

/** How the recovery region responds when a volume is provisioned from a snapshot. */
let volumes: 'made' | 'never made' | 'refused';
let recovery: MemoryCluster;
let clock: ManualClock;
let samples: SampleSchedule;
let logged: unknown[];

function settle(key: string): void {
  const object = recovery.objects.get(key);
  if (object === undefined || object['status'] !== undefined) return;
  const isLost = textAt(object, 'spec', 'source', 'snapshotHandle') === 'snap-lost';
  if (object.kind === CONTENT.kind)
    recovery.setStatus(key, isLost ? { error: { message: 'no such snapshot' } } : { readyToUse: true });
  if (object.kind === SNAPSHOT.kind) {
    const { name } = object.metadata;
    recovery.setStatus(key, { readyToUse: true, boundVolumeSnapshotContentName: name });
  }
  if (object.kind !== PVCS.kind) return;
  if (volumes === 'refused') recovery.put(aWarning(object));
  recovery.setStatus(key, { phase: volumes === 'made' ? 'Bound' : 'Pending' });
}

const aWarning = ({ metadata: { name, uid } }: KubeObject): KubeObject =>
  anObject('Event', `${CHECK_NAMESPACE}/why`, {
    reason: 'ProvisioningFailed',
    type: 'Warning',
    involvedObject: { kind: 'PersistentVolumeClaim', name, uid },
    message: 'the key of the snapshot is not known here',
  });

beforeEach(() => {
  volumes = 'made';
  logged = [];
  clock = manualClock();
  samples = createSampleSchedule(clock);
  recovery = memoryCluster('eu-north', SERVED, settle);
  recovery.put(anObject('Namespace', CHECK_NAMESPACE), anObject('StorageClass', 'fast'));
});

/** Verifies a recovery point, advancing the clock while it waits. */
async function verify(point = manifest): Promise<Confirmation> {
  const log = {
    debug: ignore,
    info: (...line: unknown[]) => void logged.push(line),
    warn: ignore,
    error: ignore,
  };
  const mover = moverWithoutBucket({ clock, log });
  const deps = {
    clock,
    creator,
    samples,
    log,
    mover,
    claim: (key: string) => (key === KEY ? claim : undefined),
  };
  const running = verifyVolumeCopies({ ...deps, manifest: point, spec, recovery: recovery.cluster }, signal);
  const over = running.then(() => true);
  const aMinute = (): Promise<false> => clock.advance(minutes(1)).then(() => false);
  while (!(await Promise.race([over, aMinute()])));
  return running;
}

const expectNoLeftovers = (): void => {
  for (const kind of [PVCS, SNAPSHOT, CONTENT]) expect(recovery.all(kind)).toEqual([]);
};

test('a recovery point is verified by a sample restore, which leaves nothing behind', async () => {
  expect(await verify()).toEqual({ problems: [], warnings: [], restored: [KEY] });
  expect(logged).toMatchObject([
    [{ claim: KEY, cluster: 'eu-north' }, expect.stringContaining('sample restore succeeded')],
  ]);
  expect(recovery.calls.filter((call) => call === 'create PersistentVolumeClaim')).toHaveLength(1);
  expectNoLeftovers();
});

test('checks the snapshot of each PVC even if their namespaces and names join to the same text', async () => {
  const snapshot = { driver: 'csi.example.com', handle: 'snap-lost', name: '' };
  const volume = { strategy: 'SnapshotHandle', reason: '' } as const;
  const both = [
    {
      ...volume,
      claim: 'PersistentVolumeClaim/shop/cache-data',
      snapshot: { ...snapshot, handle: 'snap-1' },
    },
    { ...volume, claim: 'PersistentVolumeClaim/shop-cache/data', snapshot },
  ];
  const problem =
    'PersistentVolumeClaim/shop-cache/data: eu-north cannot read its snapshot: no such snapshot';
  expect(await verify({ ...manifest, volumes: both })).toEqual({
    problems: [problem],
    warnings: [],
    restored: [],
  });
});

test.each([
  ['its VolumeSnapshot exists', [image], true],
  ['only its content exists, because the namespace was deleted', [kept], true],
  ['neither exists', [], false],
  [
    'only the content of another point exists',
    [{ ...kept, metadata: { ...kept.metadata, ...ownerMetadataFor(creator, 'point', 'other') } }],
    false,
  ],
])('checks for a VolSync image when %s: %#', async (_when, objects, counts) => {
  recovery.put(...objects);
  const snapshot = { driver: 'csi.example.com', handle: 'snap-7', name: 'shop/image' };
  const volume = { claim: KEY, strategy: 'VolSync', reason: '', image: 'shop/image', snapshot } as const;
  const gone = `${KEY}: VolumeSnapshot shop/image and its VolumeSnapshotContent no longer exist in eu-north`;
  expect(await verify({ ...manifest, volumes: [volume] })).toEqual({
    problems: counts ? [] : [gone],
    warnings: [],
    restored: counts ? [KEY] : [],
  });
});

test('after a failed sample restore, no recovery point is verified until one succeeds', async () => {
  volumes = 'refused';
  const problem = expect.stringMatching(
    /^PersistentVolumeClaim\/shop\/db: .*failed: the key of the snapshot/,
  );
  expect(await verify()).toEqual({ problems: [problem], warnings: [], restored: [] });
  expect(await verify()).toEqual({ problems: [problem], warnings: [], restored: [] });
  expectNoLeftovers();
  volumes = 'made';
  expect(await verify()).toEqual({ problems: [], warnings: [], restored: [KEY] });
  volumes = 'refused';
  expect(await verify()).toEqual({ problems: [], warnings: [], restored: [KEY] });
});

test('warns about a missing sample namespace for every recovery point, until a sample can run', async () => {
  recovery = memoryCluster('eu-north', SERVED, settle);
  const warning = expect.stringContaining(`eu-north has no namespace ${CHECK_NAMESPACE}`);
  expect(await verify()).toEqual({ problems: [], warnings: [warning], restored: [] });
  expect(await verify()).toEqual({ problems: [], warnings: [warning], restored: [] });
  recovery.put(anObject('Namespace', CHECK_NAMESPACE), anObject('StorageClass', 'fast'));
  await clock.advance(minutes(10));
  expect(await verify()).toEqual({ problems: [], warnings: [], restored: [KEY] });
});

test('warns about a sample that times out, and does not repeat it for every capture', async () => {
  volumes = 'never made';
  const warning = expect.stringContaining('was not ready after 5m');
  expect(await verify()).toEqual({ problems: [], warnings: [warning], restored: [] });
  expectNoLeftovers();
  const since = clock.tick();
  expect(await verify()).toEqual({ problems: [], warnings: [warning], restored: [] });
  expect(clock.tick() - since).toBeLessThanOrEqual(minutes(1));
});

test('reports an unreachable recovery region, and does not verify the recovery point', async () => {
  const unreachable = new KubeError('Unreachable', 'eu-north: no answer', { cluster: 'eu-north' });
  recovery = {
    ...recovery,
    cluster: partialCluster('eu-north', { discover: () => Promise.reject(unreachable) }),
  };
  const problem = expect.stringContaining(
    'eu-north cannot be reached (eu-north: no answer), so it is not verified',
  );
  expect(await verify()).toEqual({ problems: [problem], warnings: [], restored: [] });
});
