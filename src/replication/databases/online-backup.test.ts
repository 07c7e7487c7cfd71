import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { done, never } from '../../../test/support/hooks/region.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { aKey, keyringOf } from '../../../test/support/store/keyring.ts';
import { fieldsAt, parseJson, textAt } from '../../api/fields.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { millis } from '../../domain/base/time.ts';
import { DETECT_SCRIPT, HOLD_SCRIPT } from '../../domain/data/databases/built-in.ts';
import { databaseStatus } from '../../domain/data/databases/guarantee.ts';
import { failure, type MoverTask, moverTask, TASK_FILE } from '../../domain/data/mover/task.ts';
import type { PointVolume } from '../../domain/objects/point-format/point.ts';
import { keySecretData } from '../../domain/objects/point-format/recovery-key.ts';
import { systemClock } from '../../system/clock.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { PODS } from '../../system/kube/resource-types.ts';
import { createSlots } from '../../system/runtime/slots.ts';
import { captureVolumesWithHooks } from '../volumes/capture-with-hooks.ts';
import { checkSqlite } from '../volumes/mover/check-sqlite.ts';
import { createDriverKnowledge } from '../volumes/snapshot/driver-knowledge.ts';
import { createTransfers } from '../volumes/transfers.ts';

const KEY = 'PersistentVolumeClaim/shop/data';
const claim = anObject('PersistentVolumeClaim', 'shop/data', {
  metadata: { uid: 'data' },
  spec: { volumeName: 'pv', accessModes: ['ReadWriteOnce'] },
  status: { phase: 'Bound' },
});
const pod = anObject('Pod', 'shop/db-0', {
  metadata: { labels: { app: 'db' } },
  spec: {
    nodeName: 'a',
    containers: [{ name: 'db', volumeMounts: [{ name: 'data', mountPath: '/data', subPath: 'sub' }] }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
  },
  status: { phase: 'Running' },
});
const spec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
  replication: {
    store: { s3: { bucket: 'points', region: 'eu', endpoint: 'https://store.invalid' } },
    volumes: { strategy: 'Mover' },
    databases: { enabled: true },
    schedule: { maxBandwidth: '1Ki' },
  },
});
const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: 'points' };
const clock: typeof systemClock = {
  ...systemClock,
  sleep: (time, signal) => systemClock.sleep(time < 1000 ? millis(0) : time, signal),
};
const CONSISTENT: PointVolume = { claim: KEY, strategy: 'Mover', reason: '', consistency: 'Application' };

const MARIADB = 'process mariadbd';

type Task = MoverTask['operation'] &
  Pick<MoverTask, 'bytesPerSecond'> & { readonly during: readonly string[] };

/** A region whose mover Pods end at once. Each task is recorded with the modes of `backup` that were held. */
async function aRegion({ detected = 'process postgres', failing = '', result = {}, user = pod, local = '' }) {
  const [tasks, held]: [Task[], Set<string>] = [[], new Set()];
  const kinds = { '': ['Pod', 'Secret', 'ConfigMap', 'PersistentVolume', 'PersistentVolumeClaim'] };
  const memory = memoryCluster('eu-west', kinds, (key) => {
    const secret = memory.objects.get(key);
    if (secret?.kind !== 'Secret') return;
    const { operation, bytesPerSecond } = moverTask.parse(
      parseJson(textAt(secret, 'stringData', TASK_FILE) ?? ''),
    );
    const snapshot = String(tasks.push({ ...operation, bytesPerSecond, during: [...held] })).repeat(64);
    const message = JSON.stringify({
      kind: 'BackedUp',
      snapshot,
      bytes: 1,
      bytesUploaded: 1,
      wasFullRead: true,
      ...result,
    });
    memory.setStatus(`Pod/antipode-data/${secret.metadata.ownerReferences?.[0]?.name}`, {
      containerStatuses: [{ name: 'mover', state: { terminated: { reason: 'Completed', message } } }],
    });
  });
  memory.put(
    user,
    claim,
    anObject('PersistentVolume', 'pv', { spec: { claimRef: { uid: 'data' }, local: { path: '/disk' } } }),
    {
      ...anObject('ConfigMap', 'antipode-data/antipode-mover'),
      data: { image: 'antipode' },
    },
  );
  const exec: Cluster['exec'] = async (_pod, { container, command, input, onLine }) => {
    if (container === 'app') return done;
    const print = (...lines: string[]) => lines.map((line) => onLine?.(line));
    print(command.includes(DETECT_SCRIPT) ? detected : '/data/db');
    if (detected === MARIADB) print('antipode-local-copy');
    if (!command.includes(HOLD_SCRIPT)) return done;
    const mode = ['Log', 'Local'].find((one) => command.includes(one)) ?? 'Files';
    if (mode === 'Local' && local === '') {
      print('antipode-ended 1');
      return done;
    }
    held.add(mode);
    print('last /data/db/wal', `copy ${local}`, 'antipode-held');
    await input;
    held.delete(mode);
    print(
      'antipode-released',
      'file /data/db/label',
      'text start',
      `antipode-ended ${Number(mode === failing)}`,
    );
    return done;
  };
  const directory = mkdtempSync(join(tmpdir(), 'antipode-online-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const key = keySecretData(keyringOf([await aKey()]));
  const mover = {
    clock,
    log: silent,
    random: () => tasks.length / 100,
    secrets: async () => key,
    slots: createSlots(),
    transfers: createTransfers(clock, () => undefined),
    renewals: new Map(),
    autoscalingOf: () => undefined,
    store: directoryStore(directory),
    bucket: spec.replication.store,
  };
  const region = { ...memory.cluster, exec };
  const capture = async (previous: readonly PointVolume[] = [], hooks = spec.replication.hooks) => {
    const captured = await captureVolumesWithHooks(
      {
        point: 'p',
        claims: [claim],
        spec: { ...spec, replication: { ...spec.replication, hooks } },
        regions: { source: region, recovery: undefined },
        copiedBefore: new Set(),
        previous,
      },
      { clock, log: silent, trials: createDriverKnowledge(clock), creator, mover },
      never,
    );
    const settled = captured.kind === 'cut' ? await captured.cut.settle(never) : captured;
    expect([...held]).toEqual([]);
    return settled.kind === 'settled' ? settled.data.volumes[0] : settled.messages.join();
  };
  return { tasks, memory, mover, region, capture };
}

test('the data is copied during the backup, and the log after it while it is kept', async () => {
  const { capture, tasks } = await aRegion({});

  expect(await capture()).toMatchObject({
    consistency: 'Application',
    restic: {
      snapshot: '1'.repeat(64),
      overlay: { snapshot: '2'.repeat(64), paths: ['sub/db/wal', 'sub/db/label'] },
    },
  });
  expect(tasks).toMatchObject([
    { kind: 'Backup', exclude: ['sub/db/wal'], during: ['Log', 'Files'] },
    { kind: 'BackupOverlay', files: { 'sub/db/label': 'start\n' }, during: ['Log'] },
  ]);
});

test('the files of a container with another subPath are copied again after the log', async () => {
  const containers = ['db', 'app'].map((name) => ({
    name,
    volumeMounts: [{ name: 'data', mountPath: '/data', subPath: name === 'db' ? 'sub' : 'uploads' }],
  }));
  const { capture, tasks } = await aRegion({
    user: { ...pod, spec: { ...fieldsAt(pod, 'spec'), containers } },
  });

  expect(await capture()).toMatchObject({
    consistency: 'Application',
    restic: {
      snapshot: '1'.repeat(64),
      overlay: { snapshot: '2'.repeat(64) },
      otherFiles: { snapshot: '3'.repeat(64), omitted: ['sub/db'] },
    },
  });
  expect(tasks[2]).toMatchObject({
    base: '1'.repeat(64),
    paths: ['sub/db'],
    omitted: ['sub/db'],
    during: [],
  });
});

test('the files beside a SQLite WAL that was read after them are copied again', async () => {
  const result = { sqlite: { isNewerThanFiles: true } };
  const { capture, tasks } = await aRegion({ detected: 'file *.db', result });

  expect(await capture()).toMatchObject({
    consistency: 'Application',
    restic: { otherFiles: { omitted: ['sub/db', 'sub/db-wal', 'sub/db-shm', 'sub/db-journal'] } },
  });
  // No write waits for the last pass.
  expect(tasks.map(({ bytesPerSecond }) => bytesPerSecond)).toEqual([1024, undefined, 1024]);
});

test('with a hook, the backup starts after the first pass, so that it has what the hook writes', async () => {
  const { capture, tasks } = await aRegion({});
  const hook = {
    name: 'dump',
    namespace: 'shop',
    podSelector: { app: 'db' },
    command: ['dump'],
    timeout: '1m',
  };

  const volume = await capture([], [{ ...hook, when: 'BeforeCapture', onFailure: 'Fail' }]);

  expect(volume).toMatchObject({ consistency: 'Application', restic: { snapshot: '2'.repeat(64) } });
  expect(tasks.map(({ during }) => during)).toEqual([[], ['Log', 'Files'], ['Log']]);
  expect(tasks.map(({ bytesPerSecond }) => bytesPerSecond)).toEqual([1024, undefined, undefined]);
});

test.each(['Files', 'Log'])(
  'if the script fails in the mode %s, the copy never replaces a consistent one',
  async (failing) => {
    const { capture, tasks } = await aRegion({ failing });

    expect(await capture()).toMatchObject({ consistency: 'None' });
    expect(tasks[1]).toMatchObject(
      failing === 'Files' ? { kind: 'Backup', exclude: [] } : { kind: 'BackupOverlay' },
    );
    expect(await capture([CONSISTENT])).toContain('script backup');
  },
);

const mounting = (...volumeMounts: readonly object[]) => ({
  ...pod,
  spec: { ...fieldsAt(pod, 'spec'), containers: [{ name: 'db', volumeMounts }] },
});
const WHOLE = { name: 'data', mountPath: '/data' };
const LOCAL = { detected: MARIADB, user: mounting(WHOLE), local: '/data/.copy' };

test('a local copy is stored in place of the PVC, and nothing is locked', async () => {
  const { capture, tasks } = await aRegion(LOCAL);

  const volume = await capture();

  expect(volume).toMatchObject({ consistency: 'Application', restic: { snapshot: '2'.repeat(64) } });
  expect(volume).not.toHaveProperty('pausedMillis');
  expect(tasks).toMatchObject([{ during: [] }, { from: '.copy', during: ['Local'] }]);
});

test('a local copy whose script fails while it is read is not even kept as a live copy', async () => {
  const { capture } = await aRegion({ ...LOCAL, failing: 'Local' });

  expect(await capture()).toContain('script backup');
});

test.each([
  ['1Gi', '385'],
  ['1Ti', '2560'],
])('the script learns how much it may copy on a volume of %s', async (storage, mebibytes) => {
  const { capture, memory, region } = await aRegion(LOCAL);
  const sized = { claimRef: { uid: 'data' }, local: { path: '/disk' }, capacity: { storage } };
  memory.put(anObject('PersistentVolume', 'pv', { spec: sized }));
  const exec = vi.spyOn(region, 'exec');

  await capture();

  const commands = exec.mock.calls.map(([, { command }]) => command);
  expect(commands.find((command) => command.includes('Local'))?.at(-1)).toBe(mebibytes);
});

test.each([
  ["an online backup's log", {}, 1024],
  ['a local copy', LOCAL, 1024],
  ['a locked database', { ...LOCAL, local: '' }, undefined],
  ['SQLite, which the mover may lock', { detected: 'file *.db' }, undefined],
])('the bandwidth is limited unless writes wait for the copy: %s', async (_what, region, limit) => {
  const { capture, tasks } = await aRegion(region);

  await capture();

  expect(tasks.map(({ bytesPerSecond }) => bytesPerSecond)).toEqual([1024, limit]);
});

const LARGE = {
  ...CONSISTENT,
  restic: {
    repository: 'a/b',
    snapshot: '0'.repeat(64),
    key: '',
    bytes: 6e9,
    bytesUploaded: 0,
    fullReadAt: '',
  },
};

test.each([
  ['exit code 1', { local: '' }, []],
  ['no folder of the PVC', { local: '/tmp/copy' }, []],
  ['subPath', { user: pod }, []],
  ['nested mount', { user: mounting(WHOLE, { name: 'tls', mountPath: '/data/tls' }) }, []],
  ['too long for the RPO', {}, [LARGE]],
])('the database is locked instead, and the status names the cause: %s', async (cause, change, previous) => {
  const { capture, tasks } = await aRegion({ ...LOCAL, ...change });

  const volume = await capture(previous);

  expect(volume).toMatchObject({ consistency: 'Application', pausedMillis: expect.any(Number) });
  expect(typeof volume === 'object' && databaseStatus(volume)?.warning).toContain(cause);
  expect(tasks.at(-1)).toMatchObject({ during: ['Files'] });
  expect(tasks.at(-1)).not.toHaveProperty('from');
});

const SQLITE_OVERLAY = { snapshot: 'e'.repeat(64), paths: ['sub/db', 'sub/db-journal'] };

test.each([
  [{ sqlite: { pausedMillis: 7 } }, { consistency: 'Application', pausedMillis: 7 }],
  [
    { sqlite: {}, overlay: SQLITE_OVERLAY },
    { consistency: 'Application', restic: { overlay: SQLITE_OVERLAY } },
  ],
  [{ sqlite: { problem: 'busy' } }, { consistency: 'None', databases: [{ problem: 'busy' }] }],
  [{}, { consistency: 'None' }],
])('SQLite is consistent only if the mover confirms it: %j', async (result, expected) => {
  const { capture, tasks } = await aRegion({ detected: 'file *.db', result });

  expect(await capture()).toMatchObject(expected);
  expect(tasks.at(-1)).toMatchObject({ sqlite: { paths: ['sub/db'], acceptsOverlay: true }, during: [] });
});

test.each([
  [{ pausedMillis: 7 }, expect.stringContaining('database is locked')],
  [{}, undefined],
])('the status warns that writes can fail only after a pause of SQLite: %j', async (sqlite, warning) => {
  const volume = await (await aRegion({ detected: 'file *.db', result: { sqlite } })).capture();

  expect(typeof volume === 'object' && databaseStatus(volume)?.warning).toEqual(warning);
});

test.each([
  [{ kind: 'Checked' }, 'passed'],
  [failure('DatabaseDamaged', 'page 2'), 'failed'],
  [failure('InvalidTask', 'kind'), 'unavailable'],
])('a check of SQLite that ends with %j has %s, and leaves no Pod', async (result, kind) => {
  const { memory, mover, region } = await aRegion({ result });
  const files = [{ claim: KEY, path: 'db' }];
  const request = { mover, creator, region, pod, files, point: 'p', volumes: spec.replication.volumes };

  expect(await checkSqlite(request, never)).toMatchObject({ kind: 'starting' });
  expect(await checkSqlite(request, never)).toMatchObject({ kind });
  expect(memory.all(PODS)).toHaveLength(1);
});
