import { describe, expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { at } from '../../../api/fields.ts';
import { minutes, tick } from '../../base/time.ts';
import {
  buildReplicationDestination,
  buildReplicationSource,
  canStartSync,
  connectionOf,
  hasPrivilegedMovers,
  initialSyncProgress,
  moverSecurityContextFor,
  syncOverdue,
  syncState,
  updateSyncProgress,
} from './volsync.ts';

const API = 'volsync.backube/v1alpha1';
const claim = anObject('PersistentVolumeClaim', 'shop/data', {
  spec: {
    storageClassName: 'fast',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  },
  status: { capacity: { storage: '2Gi' } },
});
const origin = (status: object) =>
  anObject('ReplicationSource', 'shop/antipode-data', { apiVersion: API, status });
const destination = (status: object) =>
  anObject('ReplicationDestination', 'shop/antipode-data', { apiVersion: API, status });
const image = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'image-2' };

const SYNCING = { conditions: [{ type: 'Synchronizing', status: 'True', reason: 'SyncInProgress' }] };

test('a destination has the actual capacity of the volume, not the requested one', () => {
  const object = buildReplicationDestination({
    namespace: 'shop',
    name: 'antipode-data',
    claim,
    trigger: 'p2',
    metadata: {},
  });
  expect(object['spec']).toEqual({
    trigger: { manual: 'p2' },
    rsyncTLS: {
      copyMethod: 'Snapshot',
      capacity: '2Gi',
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'fast',
      serviceType: 'LoadBalancer',
    },
  });
});

test('a raw device is copied to a raw device, with the given user and snapshot class', () => {
  const block = { ...claim, spec: { accessModes: ['ReadWriteOnce'], volumeMode: 'Block' } };
  const options = { user: { runAsUser: 999 }, snapshotClass: 'fast' };
  const to = { namespace: 'shop', name: 'antipode-data', claim: block, trigger: 'p2', metadata: {}, options };
  expect(at(buildReplicationDestination(to), 'spec', 'rsyncTLS')).toMatchObject({
    volumeMode: 'Block',
    moverSecurityContext: { runAsUser: 999 },
    volumeSnapshotClassName: 'fast',
  });
});

test('reports a permission error of the mover with the fix', () => {
  const logs = 'rsync: opendir "/data/pgdata" failed: Permission denied (13)\nrsync completed in 2s';
  const state = syncState(origin({ latestMoverStatus: { result: 'Failed', logs } }), destination({}), 'p2');
  expect(state).toMatchObject({
    kind: 'failed',
    message: expect.stringContaining('volsync.backube/privileged-movers=true'),
  });
});

test('a destination uses the StorageClass from the legacy PVC annotation', () => {
  const annotations = { 'volume.beta.kubernetes.io/storage-class': 'slow' };
  const annotated = { ...claim, metadata: { ...claim.metadata, annotations } };
  const object = buildReplicationDestination({
    namespace: 'shop',
    name: 'antipode-data',
    claim: annotated,
    trigger: 'p2',
    metadata: {},
  });
  expect(at(object, 'spec', 'rsyncTLS', 'storageClassName')).toBe('slow');
});

test('a source sends a snapshot of the PVC to the address of the destination', () => {
  const connection = connectionOf(destination({ rsyncTLS: { address: '192.0.2.1', keySecret: 'key' } }));
  expect(connection).toEqual({ address: '192.0.2.1', keySecret: 'key' });
  if (connection === undefined) return;
  const object = buildReplicationSource({
    namespace: 'shop',
    name: 'antipode-data',
    claim: 'data',
    trigger: 'p2',
    metadata: {},
    connection,
    keySecret: 'antipode-data',
  });
  expect(object['spec']).toEqual({
    sourcePVC: 'data',
    trigger: { manual: 'p2' },
    rsyncTLS: { address: '192.0.2.1', keySecret: 'antipode-data', copyMethod: 'Snapshot' },
  });
});

test('a destination without an address has no connection', () => {
  expect(connectionOf(destination({ rsyncTLS: { keySecret: 'key' } }))).toBeUndefined();
  expect(connectionOf(undefined)).toBeUndefined();
});

test('a sync is done when both ends echo its trigger, and not before', () => {
  const echo = { lastManualSync: 'p2' };
  expect(syncState(origin(echo), destination({ ...echo, latestImage: image }), 'p2')).toEqual({
    kind: 'done',
    image: 'image-2',
  });
  const before = { lastManualSync: 'p1', latestImage: image };
  expect(syncState(origin(echo), destination(before), 'p2')).toMatchObject({ kind: 'waiting' });
  expect(
    syncState(origin({ lastManualSync: 'p1' }), destination({ ...echo, latestImage: image }), 'p2'),
  ).toMatchObject({
    kind: 'waiting',
  });
});

test('a sync is moving only once its source reports it in progress', () => {
  expect(syncState(origin(SYNCING), destination({}), 'p2')).toMatchObject({ turn: 'origin', moving: true });
  expect(syncState(origin({}), destination({}), 'p2')).toMatchObject({ turn: 'origin', moving: false });
  expect(syncState(undefined, undefined, 'p2')).toMatchObject({ turn: 'origin', moving: false });
});

test('a listening destination does not count as progress until the source is done', () => {
  expect(syncState(undefined, destination(SYNCING), 'p2')).toMatchObject({ turn: 'origin', moving: false });
  expect(syncState(origin({ lastManualSync: 'p2' }), destination(SYNCING), 'p2')).toMatchObject({
    turn: 'destination',
    moving: true,
  });
});

test('a failed sync reports the cause', () => {
  const error = {
    conditions: [{ type: 'Synchronizing', status: 'False', reason: 'Error', message: 'no such class' }],
  };
  expect(syncState(origin({}), destination(error), 'p2')).toEqual({
    kind: 'failed',
    message: 'ReplicationDestination: no such class',
  });
  const failed = { latestMoverStatus: { result: 'Failed', logs: 'sent 3 files\nno space left' } };
  expect(syncState(origin(failed), destination({}), 'p2')).toEqual({
    kind: 'failed',
    message: 'ReplicationSource: the copy failed: no space left',
  });
});

test('an update conflict within VolSync is not a failure', () => {
  const message =
    'Operation cannot be fulfilled on jobs.batch "volsync-dst": the object has been modified; please apply your changes to the latest version and try again';
  const conditions = [{ type: 'Synchronizing', status: 'False', reason: 'Error', message }];
  expect(syncState(origin({}), destination({ conditions }), 'p2')).toMatchObject({
    kind: 'waiting',
    problem: undefined,
  });
});

test('a failed copy stays waiting while VolSync retries it, but does not count as progress', () => {
  const failed = { latestMoverStatus: { result: 'Failed', logs: 'connection refused' } };
  const waiting = {
    kind: 'waiting',
    turn: 'origin',
    moving: false,
    problem: 'ReplicationSource: the copy failed: connection refused',
  };
  expect(syncState(origin({ ...SYNCING, ...failed }), destination({}), 'p2')).toEqual(waiting);
  expect(syncState(origin(failed), destination(SYNCING), 'p2')).toEqual(waiting);
});

describe('a sync can be requested', () => {
  const triggered = (status: object) => ({ ...origin(status), spec: { trigger: { manual: 'p1' } } });
  const done = triggered({ lastManualSync: 'p1' });
  const started = { lastSyncStartTime: '2026-11-23T12:00:00Z' };

  test('when every existing end has finished its last request', () => {
    expect(canStartSync(undefined, undefined)).toBe(true);
    expect(canStartSync(done, done)).toBe(true);
    expect(canStartSync(undefined, done)).toBe(true);
  });

  test.each([
    ['has not started the last sync', triggered({ lastManualSync: 'p0' })],
    ['has a sync running', triggered({ lastManualSync: 'p1', ...started })],
    ['has failed', triggered({ lastManualSync: 'p1', latestMoverStatus: { result: 'Failed' } })],
    ['is being deleted', { ...done, metadata: { name: 'x', deletionTimestamp: 'now' } }],
  ])('but not while one end %s', (_, busy) => {
    expect(canStartSync(busy, done)).toBe(false);
    expect(canStartSync(done, busy)).toBe(false);
  });

  test('while the destination has no address, because it cannot have received anything', () => {
    const listening = { rsyncTLS: { address: '192.0.2.1', keySecret: 'key' } };
    expect(canStartSync(undefined, triggered(started))).toBe(true);
    expect(canStartSync(undefined, triggered({ ...started, ...listening }))).toBe(false);
    expect(canStartSync(done, triggered(started))).toBe(false);
  });
});

test('a sync without an image has failed', () => {
  const echo = { lastManualSync: 'p2' };
  expect(syncState(origin(echo), destination(echo), 'p2')).toMatchObject({ kind: 'failed' });
});

interface Using {
  readonly claim?: string;
  readonly pod?: object;
  readonly container?: object;
  readonly annotations?: Record<string, string>;
}

const aPod = (
  name: string,
  { claim: claimName = 'data', pod = {}, container = {}, annotations = {} }: Using,
) =>
  anObject('Pod', `shop/${name}`, {
    metadata: { namespace: 'shop', name, annotations },
    spec: {
      securityContext: pod,
      volumes: [{ name: 'files', persistentVolumeClaim: { claimName } }],
      containers: [
        { name: 'proxy', securityContext: { runAsUser: 1337 } },
        { name: 'db', volumeMounts: [{ name: 'files' }], securityContext: container },
      ],
    },
  });

test.each([
  [
    'the Pod sets the user',
    [aPod('db-0', { pod: { runAsUser: 999, fsGroup: 999 } })],
    { runAsUser: 999, fsGroup: 999 },
  ],
  [
    'the container sets the user',
    [
      aPod('db-0', {
        pod: { runAsUser: 1, runAsNonRoot: true },
        container: { runAsUser: 26, privileged: false },
      }),
    ],
    { runAsUser: 26 },
  ],
  ['the only Pod uses another PVC', [aPod('web', { claim: 'cache', pod: { runAsUser: 1 } })], undefined],
  ['only the image sets the user', [aPod('db-0', {})], undefined],
  [
    'OpenShift assigns the user',
    [aPod('db-0', { pod: { runAsUser: 1000680000 }, annotations: { 'openshift.io/scc': 'restricted-v2' } })],
    undefined,
  ],
  [
    'a Pod without a security context also uses the PVC',
    [aPod('backup', {}), aPod('db-0', { pod: { fsGroup: 70 } })],
    { fsGroup: 70 },
  ],
])('chooses the mover user when %s', (_where, pods, context) => {
  expect(moverSecurityContextFor('data', pods)).toEqual(context);
});

test.each([
  [{ 'volsync.backube/privileged-movers': 'true' }, true],
  [{ 'volsync.backube/privileged-movers': 'True' }, true],
  [{ 'volsync.backube/privileged-movers': 'no' }, false],
  [{}, false],
])('a namespace annotated %j has privileged movers: %s', (annotations, privileged) => {
  expect(
    hasPrivilegedMovers(anObject('Namespace', 'shop', { metadata: { name: 'shop', annotations } })),
  ).toBe(privileged);
});

describe('volsync progress', () => {
  const atMinute = (minute: number) => tick(minutes(minute));
  const waiting = (turn: 'origin' | 'destination', moving: boolean) =>
    ({ kind: 'waiting', turn, moving, problem: undefined }) as const;
  const initial = initialSyncProgress(atMinute(0));

  test('a sync that does not start is overdue after the timeout', () => {
    const idle = waiting('origin', false);
    expect(syncOverdue(initial, idle, minutes(5), atMinute(4))).toBeUndefined();
    expect(syncOverdue(initial, idle, minutes(5), atMinute(5))).toEqual({ kind: 'idle' });
  });

  test('the idle timeout of a briefly paused sync excludes the time it has already run', () => {
    const active = updateSyncProgress(initial, waiting('origin', true), true, atMinute(60));
    const idle = waiting('origin', false);
    const paused = updateSyncProgress(active, idle, false, atMinute(61));
    expect(syncOverdue(paused, idle, minutes(5), atMinute(61))).toBeUndefined();
    expect(syncOverdue(paused, idle, minutes(5), atMinute(65))).toEqual({ kind: 'idle' });
  });

  test('a sync without a mover is stuck after 30 minutes, or after the snapshot timeout if that is longer', () => {
    const active = waiting('origin', true);
    const since = updateSyncProgress(initial, active, false, atMinute(29));
    expect(syncOverdue(since, active, minutes(5), atMinute(29))).toBeUndefined();
    expect(syncOverdue(since, active, minutes(5), atMinute(30))).toEqual({
      kind: 'stuck',
      after: minutes(30),
    });
    expect(syncOverdue(since, active, minutes(90), atMinute(30))).toBeUndefined();
    expect(syncOverdue(since, active, minutes(90), atMinute(90))).toEqual({
      kind: 'stuck',
      after: minutes(90),
    });
  });

  test('the timeouts restart when the sync passes to the other end', () => {
    const switched = updateSyncProgress(initial, waiting('destination', true), false, atMinute(300));
    expect(syncOverdue(switched, waiting('destination', true), minutes(5), atMinute(329))).toBeUndefined();
    expect(syncOverdue(switched, waiting('destination', false), minutes(5), atMinute(304))).toBeUndefined();
  });
});
