import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { aKey, keyringOf } from '../../../../test/support/store/keyring.ts';
import { at, fieldsAt, parseJson, textAt } from '../../../api/fields.ts';
import { millis } from '../../../domain/base/time.ts';
import { REPOSITORIES, rotatedRepository, snapshotKey } from '../../../domain/data/mover/repository.ts';
import {
  failure,
  type MoverResult,
  type PutBackOperation,
  TASK_FILE,
} from '../../../domain/data/mover/task.ts';
import { keySecretData } from '../../../domain/objects/point-format/recovery-key.ts';
import { systemClock } from '../../../system/clock.ts';
import type { Key } from '../../../system/kube/controller/reconciler.ts';
import { createSlots } from '../../../system/runtime/slots.ts';
import { sha256 } from '../../objects/digest.ts';
import { writeRecord } from '../../points/record-file.ts';
import { RECORDS } from '../../points/records.ts';
import { healthKey, markRepository, readHealth, repositoriesIn } from '../../points/repositories.ts';
import type { Mirrors } from '../../source/mirrors.ts';
import type { PutBackRequest } from '../../volume-requests.ts';
import { REPOSITORY_ANNOTATION } from '../kinds.ts';
import type { MoverDeps } from './access.ts';
import { lockKey } from './repository/repository-lock.ts';
import { moverOperations } from './service.ts';

const { signal } = new AbortController();
const clock: typeof systemClock = {
  ...systemClock,
  sleep: (_, until) => systemClock.sleep(millis(0), until),
};
const [repository, snapshot] = ['dr.shop/shop.data', 'a'.repeat(64)];
const DAMAGED = failure('RepositoryDamaged', 'ciphertext verification failed');

/** A restore of a file from `repository`. */
async function aRestore(source: PutBackOperation['source'] = { snapshot }) {
  const kinds = { '': ['Pod', 'Secret', 'ConfigMap', 'PersistentVolume', 'PersistentVolumeClaim'] };
  const tasks: unknown[] = [];
  const memory = memoryCluster('eu-west', kinds, (key, { objects }) => {
    const task = textAt(objects.get(key), 'stringData', TASK_FILE);
    if (task === undefined) return;
    tasks.push(at(parseJson(task), 'operation'));
    if (textAt(tasks.at(-1), 'kind') === 'Init') setResult({ kind: 'Checked' });
  });
  const setResult = (result: MoverResult): void => {
    const terminated = { reason: 'Completed', message: JSON.stringify(result) };
    const pod = objects.keys().find((key) => key.startsWith('Pod/')) ?? '';
    memory.setStatus(pod, { containerStatuses: [{ name: 'mover', state: { terminated } }] });
  };
  const { cluster: region, put, objects } = memory;
  const claim = anObject('PersistentVolumeClaim', 'shop/data', {
    metadata: { uid: 'data' },
    spec: { volumeName: 'pv', accessModes: ['ReadWriteOnce'] },
    status: { phase: 'Bound' },
  });
  put(claim, anObject('PersistentVolume', 'pv', { spec: { claimRef: { uid: 'data' }, local: {} } }), {
    ...anObject('ConfigMap', 'antipode-data/antipode-mover'),
    data: { image: 'antipode' },
  });
  const directory = mkdtempSync(join(tmpdir(), 'antipode-put-back-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [store, file] = [directoryStore(directory), Uint8Array.of(1)];
  const create = async (name: string): Promise<void> => {
    for (const key of ['config', `keys/${sha256(file)}`, `snapshots/${snapshot}`])
      await store.put(`${REPOSITORIES}${name}/${key}`, file, signal);
  };
  await create(repository);
  const [first, second] = [await aKey(), await aKey()];
  let keyring = keyringOf([first]);
  const mover = {
    clock,
    log: silent,
    random: () => 0,
    secrets: async () => keySecretData(keyring),
    slots: createSlots(),
    renewals: new Map(),
    store,
    bucket: { s3: { bucket: 'points', region: 'eu', endpoint: 'https://store.invalid' } },
  };
  const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: 'points' };
  const operation = { id: 'restore1', path: '/ledger', source };
  const restic = { repository, snapshot };
  const request = { region, claim, users: [], point: 'p', volumes: {}, operation, restic };
  const used = new Set<string>();
  const mirrors = { of: () => ({ noteUse: ({ name }: Key) => used.add(name) }) } as unknown as Mirrors;
  const service = moverOperations(mover as unknown as MoverDeps, () => creator, mirrors);
  const step = () => service.putBack?.(request as unknown as PutBackRequest, creator.owner, signal);
  return {
    store,
    tasks,
    used,
    create,
    lock: (name: string) =>
      mover.slots.take({ key: lockKey(mover as unknown as MoverDeps, name), limit: 1 }, signal),
    start: step,
    annotate: (name: string) => {
      const annotations = { [REPOSITORY_ANNOTATION]: name };
      for (const pod of [...objects.values()].filter(({ kind }) => kind === 'Pod'))
        put({ ...pod, metadata: { ...pod.metadata, annotations } });
    },
    /** @returns the repository of the new key */
    rotateKey: (): string => {
      keyring = keyringOf([second, first]);
      return rotatedRepository(repository, keyring);
    },
    end: (result: MoverResult) => {
      setResult(result);
      return step();
    },
  };
}

test('an undo searches the repositories of its PVC under every key, because its restore may have no result', async () => {
  const { store, tasks, create, start, rotateKey } = await aRestore({ undo: 'restore0' });
  const [rotated, replaced, lost] = [rotateKey(), 'dr.shop/r3-.shop.data', 'dr.shop/r2-.shop.data'];
  await create(rotated);
  for (const name of [repository, replaced, lost, rotated, 'dr.shop/shop.other'])
    await markRepository(store, name, signal);
  await writeRecord(store, RECORDS.repositoryHealth, healthKey(lost), { isLost: true }, signal);

  await start();

  const urls = Object.values(fieldsAt(tasks[0], 'earlier') ?? {}).map((one) => textAt(one, 'url'));
  expect(urls.map((url) => url?.split(REPOSITORIES)[1] ?? '').toSorted()).toEqual([replaced, repository]);
});

test('damage is recorded for the repository that the Pod has used, although the key was rotated since', async () => {
  const { store, start, rotateKey, end } = await aRestore();
  await start();

  rotateKey();
  await end(DAMAGED);

  expect(await readHealth(store, repository, signal)).toEqual({ damage: DAMAGED.detail });
});

test("a Pod that names another PVC's repository is not believed", async () => {
  const { store, start, annotate, end } = await aRestore();
  await start();

  annotate('dr.blog/blog.data');
  await end(DAMAGED);

  expect(await readHealth(store, repository, signal)).toEqual({ damage: DAMAGED.detail });
});

test('damage is recorded, so that the next capture repairs it', async () => {
  const { store, start, end } = await aRestore();
  await start();

  expect(await end(DAMAGED)).toMatchObject({ kind: 'failed' });
  expect(await readHealth(store, repository, signal)).toEqual({ damage: DAMAGED.detail });
});

test("an earlier key's repository is not blamed for damage that may be in the current one", async () => {
  const { store, create, start, rotateKey, end } = await aRestore();
  await create(rotateKey());
  await start();

  expect(await end(DAMAGED)).toMatchObject({ kind: 'failed' });
  expect(await readHealth(store, repository, signal)).toEqual({});
});

test('another failure of restic is retried, unless the snapshot is missing', async () => {
  const { store, start, end } = await aRestore();
  await start();
  expect(await end(failure('ResticFailed', ''))).toMatchObject({ kind: 'blocked' });

  await store.remove(snapshotKey(repository, snapshot), signal);
  await start();

  expect(await end(failure('ResticFailed', ''))).toMatchObject({ kind: 'failed' });
});

test("a new key's repository is created only while no copy has its lock, and is then found by a prune", async () => {
  const { store, tasks, lock, start, rotateKey } = await aRestore();
  const rotated = rotateKey();
  const release = await lock(rotated);
  expect(await start()).toMatchObject({ kind: 'waiting' });
  expect(tasks).toEqual([]);

  release();
  await start();

  expect(tasks).toEqual([{ kind: 'Init' }]);
  expect(await repositoriesIn(store, 'dr.shop/', signal)).toEqual([rotated]);
});

test('files are put back beside a first copy, once that has created the repository', async () => {
  const { tasks, create, lock, start, rotateKey } = await aRestore();
  const rotated = rotateKey();
  await lock(rotated);
  await create(rotated);

  await start();

  expect(tasks).toMatchObject([{ kind: 'PutBack' }]);
});

test('a PVC without Pods counts as used until its restore has failed, so no point reuses its earlier copy', async () => {
  const { used, start, end } = await aRestore();
  await start();
  used.clear();

  await end(failure('VolumeFull', ''));

  expect([...used]).toEqual(['data']);
});
