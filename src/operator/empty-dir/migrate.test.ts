import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { RELEASED } from '../../../test/support/released.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { aKey, keyringOf, withKeyring } from '../../../test/support/store/keyring.ts';
import type { KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { type Clock, seconds } from '../../domain/base/time.ts';
import {
  archiveKey,
  encryptedArchiveKey,
  holdKey,
  MANIFESTS,
  manifestKey,
} from '../../replication/points/layout.ts';
import { pointDigest } from '../../replication/points/manifest-file.ts';
import { recordVerification } from '../../replication/points/ownership-marker.ts';
import { openPoint } from '../../replication/points/points.ts';
import { jsonFile, readRecord } from '../../replication/points/record-file.ts';
import { RECORDS } from '../../replication/points/records.ts';
import { systemClock } from '../../system/clock.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { leaseLock } from '../../system/kube/controller/lease-lock.ts';
import { DecryptionError, decrypt } from '../../system/store/age.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import { type Migration, migrate } from './migrate.ts';

const POINTS = ['dr-shop-20261225085131', 'dr-shop-20261225085150', 'dr-shop-20261225085639'] as const;
const [OLDEST, , NEWEST] = POINTS;
const BUCKET = { s3: { bucket: 'points', region: 'eu-north-1', forcePathStyle: false } };
const { signal } = new AbortController();
const key = await aKey();
let root: string;
let old: Store;
let bucket: Store;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'empty-dir-'));
  await cp(join(RELEASED, 'd3d676b/store'), join(root, 'old/points'), { recursive: true });
  old = directoryStore(join(root, 'old/points'));
  bucket = withKeyring(directoryStore(join(root, 'bucket')), keyringOf([key]));
});
afterEach(() => rm(root, { recursive: true }));

const aPod = (name: string, volume: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'antipode-system', name, labels: { app: 'antipode' } },
  spec: {
    containers: [{ name: 'operator', volumeMounts: [{ name: 'store', mountPath: '/var/lib/antipode' }] }],
    volumes: [{ name: 'store', ...volume }],
  },
  status: { phase: 'Running' },
});

const aScenario = (store: object, more: object = {}): KubeObject => ({
  apiVersion: API_VERSION,
  kind: 'DRScenario',
  metadata: { namespace: 'dr', name: 'shop' },
  status: { acceptedSpec: { replication: { store } }, ...more },
});

/** An old Pod that leads, and whose commands run as local processes. */
async function anUpgrade(scenario = aScenario({}), whileStopping: () => Promise<unknown> = async () => {}) {
  const { cluster, put } = memoryCluster('objective', {
    '': ['Pod'],
    'coordination.k8s.io': ['Lease'],
    'antipode.dev': ['DRScenario', 'RecoveryPoint'],
  });
  put(aPod('old', { emptyDir: {} }), aPod('new', {}), scenario);
  const exec: Cluster['exec'] = async (_, { command: [, ...args], onLine }) => {
    const local = args.map((arg) => arg.replace(/^\/var\/lib\/antipode/, join(root, 'old')));
    const { stdout } = await promisify(execFile)(process.execPath, local, { maxBuffer: 2 ** 24 });
    for (const line of stdout.trimEnd().split('\n')) onLine?.(line);
    return { kind: 'exited', code: 0, output: '' };
  };
  const replace: Cluster['replace'] = async (lease) => {
    put(lease);
    return lease;
  };
  const lock = leaseLock({ ...cluster, replace }, { namespace: 'antipode-system', name: 'antipode' });
  const lead = async (holder: string) => {
    const [now, leaseDuration] = [systemClock.now(), seconds(15)];
    const record = { holder, leaseDuration, acquired: now, renewed: now, transitions: 0 };
    await lock.write(record, (await lock.read(signal))?.version, signal);
  };
  await lead('old');
  const clock: Clock = {
    ...systemClock,
    sleep: async (time) => void (time === seconds(15) && (await whileStopping())),
  };
  const deps: Migration = {
    namespace: 'antipode-system',
    labelSelector: 'app=antipode',
    identity: 'new',
    lock,
    leaseDuration: seconds(15),
    installed: { bucket: BUCKET },
    stores: { at: () => bucket },
    recoveryKey: async () => key,
    objective: { ...cluster, exec },
    clock,
    log: silent,
  };
  return { deps, put, lead, leader: async () => (await lock.read(signal))?.record.holder };
}

const verify = (name: string) =>
  recordVerification(old, name, { at: '2026-12-25T09:00:00Z', digest: 'sha256:0' }, signal);
const copied = () => bucket.list(MANIFESTS, signal);

test('points open with their old digests, and nothing is readable without the key', async () => {
  const { deps, leader } = await anUpgrade();

  await migrate(deps, signal);

  for (const name of POINTS) {
    const digest = pointDigest(await readFile(join(root, 'old/points', manifestKey(name))));
    const [before, after] = [
      await openPoint(withKeyring(old, keyringOf([key], [digest])), name, signal),
      await openPoint(bucket, name, signal, digest),
    ];
    const objectsOf = (point: typeof before) => point.manifest.objects.map((one) => point.object(one.key));
    expect(objectsOf(after)).toEqual(objectsOf(before));
    await expect(openPoint(directoryStore(join(root, 'bucket')), name, signal)).rejects.toThrow(StoreError);
  }
  expect(await bucket.list('velero/', signal)).toEqual([]);
  const divergence = await old.list(RECORDS.divergence.folder, signal);
  expect(await bucket.list(RECORDS.divergence.folder, signal)).toEqual(divergence.map((one) => `${one}.age`));
  expect(await leader()).toBe('new');
});

test('points that have a key are copied as they are, and a repeated copy changes nothing', async () => {
  await migrate((await anUpgrade()).deps, signal);
  await rm(join(root, 'old/points'), { recursive: true });
  await cp(join(root, 'bucket'), join(root, 'old/points'), { recursive: true });
  bucket = withKeyring(directoryStore(join(root, 'second')), keyringOf([key]));
  const contents = async (store: Store) =>
    Promise.all((await store.list('', signal)).map(async (one) => [one, await store.get(one, signal)]));
  const before = await contents(old);

  await migrate((await anUpgrade()).deps, signal);
  await old.put(manifestKey(NEWEST), Buffer.from('changed'), signal);
  await migrate((await anUpgrade()).deps, signal);

  expect(await contents(bucket)).toEqual(before);
});

test('copies what the old operator writes until it stops, and signs its records', async () => {
  await verify(OLDEST);
  const manifest = await readFile(join(root, 'old/points', manifestKey(NEWEST)));
  await old.remove(manifestKey(NEWEST), signal);
  const confirmation = { digest: 'sha256:0', at: '2026-12-25T09:00:00Z' };
  const path = `${RECORDS.confirmation.folder}${NEWEST}.json`;
  const { deps } = await anUpgrade(undefined, async () => {
    expect(await copied()).toEqual([manifestKey(OLDEST)]);
    await old.put(manifestKey(NEWEST), manifest, signal);
    await old.put(holdKey(OLDEST), jsonFile({ reason: 'audit' }), signal);
    await old.put(path, jsonFile(confirmation), signal);
  });

  await migrate(deps, signal);

  expect(await copied()).toEqual(POINTS.map(manifestKey));
  expect(await readRecord(bucket, RECORDS.hold, holdKey(OLDEST), signal)).toEqual({ reason: 'audit' });
  expect(await readRecord(bucket, RECORDS.confirmation, path, signal)).toEqual(confirmation);
});

test('copies an archive of several parts, and omits a point without one', async () => {
  const archive = randomBytes(9 * 1024 * 1024);
  await old.put(archiveKey(NEWEST), archive, signal);
  await old.remove(archiveKey(OLDEST), signal);

  await migrate((await anUpgrade()).deps, signal);

  const stored = await readFile(join(root, 'bucket', encryptedArchiveKey(NEWEST)));
  expect(archive.equals(await decrypt(stored, [key]))).toBe(true);
  expect(await copied()).toEqual(POINTS.slice(1).map(manifestKey));
});

test('reads again if an output is incomplete', async () => {
  const { deps } = await anUpgrade();
  let calls = 0;
  const exec: Cluster['exec'] = (pod, { onLine, ...request }) => {
    calls += 1;
    const isCut = calls % 3 === 0;
    const lossy = (line: string) => onLine?.(isCut ? line.slice(0, 40) : line);
    return deps.objective.exec(pod, { ...request, onLine: lossy }, signal);
  };

  await migrate({ ...deps, objective: { ...deps.objective, exec } }, signal);

  for (const name of POINTS) await openPoint(bucket, name, signal);
  expect(await copied()).toHaveLength(POINTS.length);
});

test('fails without a store, and leaves the old operator alone', async () => {
  const { deps, leader } = await anUpgrade();

  await expect(migrate({ ...deps, installed: {} }, signal)).rejects.toThrow('store.s3');

  expect(await leader()).toBe('old');
});

test.each([
  ['before the old operator stops', verify, 'old'],
  ['afterwards', async () => {}, ''],
])('publishes no point whose archive reads back wrong %s', async (_, prepare, holder) => {
  await prepare(OLDEST);
  const { deps, leader } = await anUpgrade();
  const broken: Store = { ...bucket, putStream: (path) => bucket.put(path, Buffer.from('other'), signal) };

  await expect(migrate({ ...deps, stores: { at: () => broken } }, signal)).rejects.toThrow(DecryptionError);

  expect([await copied(), await leader()]).toEqual([[], holder]);
});

test('fails if the old operator has resumed meanwhile', async () => {
  const upgrade = await anUpgrade(undefined, () => upgrade.lead('old'));

  await expect(migrate(upgrade.deps, signal)).rejects.toThrow('resumed');
});

test('leaves the Lease to another new Pod', async () => {
  const { deps, put, lead, leader } = await anUpgrade();
  put(aPod('other', {}));
  await lead('other');

  await migrate(deps, signal);

  expect([await copied(), await leader()]).toEqual([POINTS.map(manifestKey), 'other']);
});

test('a scenario with its own bucket needs only the points that it still refers to', async () => {
  const alone = await anUpgrade(aScenario(BUCKET));
  await migrate({ ...alone.deps, installed: {} }, signal);
  expect(await alone.leader()).toBe('old');

  const store = { filesystem: { path: '/var/lib/antipode/points' } };
  const placement = { departure: { recoveryPoint: OLDEST, store } };
  await migrate((await anUpgrade(aScenario(BUCKET, { placement }))).deps, signal);
  expect(await copied()).toEqual([manifestKey(OLDEST)]);
});

test('copies another directory of the emptyDir that a scenario names', async () => {
  await cp(join(root, 'old/points'), join(root, 'old/shop'), { recursive: true });
  await rm(join(root, 'old/points'), { recursive: true });

  await migrate(
    (await anUpgrade(aScenario({ filesystem: { path: '/var/lib/antipode/shop/' } }))).deps,
    signal,
  );

  expect(await copied()).toEqual(POINTS.map(manifestKey));
});

test('does nothing if the old Pod has a PVC', async () => {
  const { deps, put, leader } = await anUpgrade();
  put(aPod('old', { persistentVolumeClaim: { claimName: 'points' } }));

  await migrate(deps, signal);

  expect([await copied(), await leader()]).toEqual([[], 'old']);
});
