import { describe, expect, test } from 'vitest';
import { hooks, never, pod } from '../../../test/support/hooks/region.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { moverWithoutBucket } from '../../../test/support/services.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { textAt } from '../../api/fields.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { seconds } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { captureVolumesWithHooks } from './capture-with-hooks.ts';
import { createDriverKnowledge } from './snapshot/driver-knowledge.ts';

const SNAPSHOTS = 'snapshot.storage.k8s.io';
const VOLSYNC = 'volsync.backube';
const ORIGIN = `ReplicationSource.${VOLSYNC}/shop/antipode-db`;
const DESTINATION = `ReplicationDestination.${VOLSYNC}/shop/antipode-db`;
const LISTENING = { rsyncTLS: { address: '192.0.2.1', keySecret: 'key' } };
const TAKEN = { boundVolumeSnapshotContentName: 'content', creationTime: '2026-01-01T00:00:00Z' };

const claim = anObject('PersistentVolumeClaim', 'shop/db', {
  metadata: { uid: 'db' },
  spec: { volumeName: 'pv-db' },
  status: { phase: 'Bound' },
});
const around = hooks(
  { name: 'freeze', command: ['freeze'] },
  { name: 'thaw', when: 'AfterCapture', command: ['thaw'] },
);

type Reaction = (key: string, cluster: MemoryCluster) => void;

/** Simulates the snapshot controller and its sidecar. */
const snapshotAtOnce: Reaction = (key, cluster) => {
  if (!key.startsWith('VolumeSnapshot.')) return;
  const content = { snapshotHandle: 'handle', creationTime: 1_767_225_600_000_000_000 };
  cluster.put(
    anObject('VolumeSnapshotContent', 'content', {
      apiVersion: `${SNAPSHOTS}/v1`,
      metadata: {},
      status: content,
    }),
  );
  cluster.setStatus(key, TAKEN);
};

/** Wraps a cluster to record its calls. */
function recorded(cluster: Cluster, calls: string[]): Cluster {
  return {
    ...cluster,
    get: (type, key, signal) => {
      calls.push(`get ${type.kind}`);
      return cluster.get(type, key, signal);
    },
    list: (type, options, signal) => {
      calls.push(`list ${type.kind}`);
      return cluster.list(type, options, signal);
    },
    create: (object, signal, options) => {
      calls.push(`create ${object.kind}`);
      return cluster.create(object, signal, options);
    },
    apply: (object, options, signal) => {
      calls.push(`apply ${object.kind}`);
      return cluster.apply(object, options, signal);
    },
    exec: async (_pod, { command }) => {
      calls.push(command.join(' '));
      return { kind: 'exited', code: 0, output: '' };
    },
  };
}

interface Setting {
  readonly acts?: Reaction;
  readonly strategy?: 'SnapshotHandle' | 'VolSync';
  readonly driver?: string;
}

function setup({ acts = () => {}, strategy = 'SnapshotHandle', driver = 'csi.test' }: Setting) {
  const clock = manualClock();
  const calls: string[] = [];
  const source = memoryCluster(
    'eu-west',
    {
      '': ['Pod', 'PersistentVolume', 'PersistentVolumeClaim', 'Secret'],
      [SNAPSHOTS]: ['VolumeSnapshot', 'VolumeSnapshotContent', 'VolumeSnapshotClass'],
      [VOLSYNC]: ['ReplicationSource'],
    },
    acts,
  );
  source.put(
    pod('db-0', 'Running', { labels: { app: 'db' } }),
    anObject('PersistentVolume', 'pv-db', {
      spec: { claimRef: { uid: claim.metadata.uid }, csi: { driver: 'csi.test' } },
    }),
    anObject('VolumeSnapshotClass', 'fast', { apiVersion: `${SNAPSHOTS}/v1`, driver }),
  );
  const recovery = memoryCluster('eu-north', {
    '': ['Namespace', 'Secret'],
    [VOLSYNC]: ['ReplicationDestination'],
    [SNAPSHOTS]: ['VolumeSnapshot'],
  });
  const deps = {
    clock,
    log: silent,
    trials: createDriverKnowledge(clock),
    mover: moverWithoutBucket({ clock, log: silent }),
    creator: { owner: { namespace: 'dr', name: 'shop', uid: 'uid-1' }, store: 'here' },
  };
  const spec = drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'] },
    replication: { hooks: around, volumes: { strategy, snapshotTimeout: '10s' } },
  });
  const regions = {
    source: recorded(source.cluster, calls),
    recovery: strategy === 'VolSync' ? recovery.cluster : undefined,
  };
  const request = { point: 'p1', claims: [claim], spec, regions, copiedBefore: new Set<string>() };
  return { cut: () => captureVolumesWithHooks(request, deps, never), clock, calls, source, recovery };
}

describe('between the hooks', () => {
  const frozen = (calls: readonly string[]): readonly string[] =>
    calls.slice(calls.indexOf('freeze'), calls.indexOf('thaw') + 1);

  test('only the snapshots are taken; everything else is read beforehand', async () => {
    const { cut: capture, calls } = setup({ acts: snapshotAtOnce });
    expect(await capture()).toMatchObject({ kind: 'cut', warnings: [] });
    expect(frozen(calls)).toEqual([
      'freeze',
      'create VolumeSnapshot',
      'list VolumeSnapshot',
      'get VolumeSnapshotContent',
      'list Pod',
      'thaw',
    ]);
  });

  test('nothing is frozen if a PVC cannot be copied', async () => {
    const { cut: capture, calls } = setup({ acts: snapshotAtOnce, driver: 'another.test' });
    expect(await capture()).toMatchObject({
      kind: 'incomplete',
      messages: [expect.stringContaining('shop/db')],
    });
    expect(calls).not.toContain('freeze');
    expect(calls).not.toContain('thaw');
  });

  test('a snapshot that times out is followed by the thaw', async () => {
    const { cut: capture, clock, calls } = setup({});
    const result = capture();
    await clock.advance(seconds(15));
    expect(await result).toMatchObject({
      kind: 'incomplete',
      messages: [expect.stringContaining('no snapshot was taken')],
    });
    expect(calls.filter((call) => call === 'thaw')).toHaveLength(1);
  });

  test('a snapshot request that throws is followed by the thaw', async () => {
    const { cut: capture, calls } = setup({
      acts: () => {
        throw new KubeError('Unavailable', 'no answer', { cluster: 'eu-west' });
      },
    });
    await expect(capture()).rejects.toThrow('no answer');
    expect(calls.filter((call) => call === 'thaw')).toHaveLength(1);
  });
});

describe('a PVC that VolSync copies', () => {
  /** A source snapshot of VolSync. The uid tells the syncs apart. */
  const sourceSnapshot = (uid: string, status: object = TAKEN) =>
    anObject('VolumeSnapshot', 'shop/volsync-antipode-db-src', {
      apiVersion: `${SNAPSHOTS}/v1`,
      metadata: {
        uid,
        ownerReferences: [
          { apiVersion: `${VOLSYNC}/v1alpha1`, kind: 'ReplicationSource', name: 'antipode-db', uid: 'u' },
        ],
      },
      status,
    });

  test('gets its destination before the freeze, and stays frozen until VolSync has taken its snapshot', async () => {
    const { cut: capture, clock, calls, source, recovery } = setup({ strategy: 'VolSync' });
    source.put(sourceSnapshot('earlier'));
    const result = capture();
    await clock.advance(seconds(5));
    expect(recovery.objects.get(DESTINATION)).toBeDefined();
    expect(calls).not.toContain('freeze');

    recovery.setStatus(DESTINATION, LISTENING);
    await clock.advance(seconds(3));
    expect(textAt(source.objects.get(ORIGIN), 'spec', 'trigger', 'manual')).toBe('p1');
    expect(calls).toContain('freeze');
    source.put(sourceSnapshot('own', {}));
    await clock.advance(seconds(3));
    expect(calls).not.toContain('thaw');

    source.put(sourceSnapshot('own'));
    await clock.advance(seconds(1));
    expect(await result).toMatchObject({ kind: 'cut' });
    expect(calls.at(-1)).toBe('thaw');
  });

  test.each([
    ['has no address', false, /has not published an address/],
    ['never takes the snapshot', true, /VolSync has not taken a snapshot of it after 10s$/],
  ])('fails the capture when VolSync %s, and nothing stays frozen', async (_, isListening, message) => {
    const { cut: capture, clock, calls, recovery } = setup({ strategy: 'VolSync' });
    const result = capture();
    await clock.advance(seconds(1));
    if (isListening) recovery.setStatus(DESTINATION, LISTENING);
    await clock.advance(seconds(20));
    expect(await result).toMatchObject({ kind: 'incomplete', messages: [expect.stringMatching(message)] });
    expect(calls.includes('freeze')).toBe(isListening);
    expect(calls.filter((call) => call === 'thaw')).toHaveLength(isListening ? 1 : 0);
  });
});
