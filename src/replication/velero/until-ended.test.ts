import { expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { silent } from '../../../test/support/silent-log.ts';
import type { KubeObject } from '../../api/object.ts';
import { millis, minutes, seconds } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { untilEnded, type WaitOptions } from './until-ended.ts';

const { signal } = new AbortController();
const type = {
  group: 'velero.io',
  version: 'v1',
  resource: 'backups',
  kind: 'Backup',
  namespaced: true,
  verbs: [],
};

function following(readStatus: () => object | undefined, atMost?: number, calls: Partial<Cluster> = {}) {
  const clock = manualClock();
  const object = (status: object): KubeObject => ({
    apiVersion: 'velero.io/v1',
    kind: 'Backup',
    metadata: { name: 'b', namespace: 'velero' },
    status,
  });
  const cluster = partialCluster('eu-west', {
    get: async () => {
      const status = readStatus();
      return status && object(status);
    },
    ...calls,
  });
  const options: WaitOptions = {
    snapshots: minutes(5),
    ...(atMost === undefined ? {} : { maxWait: millis(atMost) }),
  };
  const followed = { cluster, type, namespace: 'velero', name: 'b' };
  const end = untilEnded(followed, options, { clock, log: silent }, signal);
  return { clock, end: end.catch((error: unknown) => error) };
}

test('waits until Velero has finished the backup', async () => {
  let phase = 'InProgress';
  const { clock, end } = following(() => ({ phase }));
  await clock.advance(seconds(30));
  phase = 'Completed';
  await clock.advance(seconds(5));

  expect(await end).toMatchObject({ stage: { kind: 'completed' } });
});

test('reports that the server is not running if the backup is not picked up within a minute', async () => {
  const { clock, end } = following(() => ({}));
  await clock.advance(seconds(70));

  expect(await end).toMatchObject({
    name: 'VeleroProblem',
    message: expect.stringContaining('check that it is running'),
  });
});

test('waits indefinitely while the backup makes progress', async () => {
  let done = 0;
  const { clock, end } = following(() => ({
    phase: done < 5 ? 'InProgress' : 'Completed',
    progress: { itemsBackedUp: done, totalItems: 5 },
  }));
  for (; done < 5; done += 1) await clock.advance(minutes(14));
  await clock.advance(seconds(5));

  expect(await end).toMatchObject({ stage: { kind: 'completed' } });
});

test('reports a stalled backup with its progress', async () => {
  const { clock, end } = following(() => ({
    phase: 'InProgress',
    progress: { itemsBackedUp: 3, totalItems: 9 },
  }));
  await clock.advance(minutes(16));

  expect(await end).toMatchObject({
    name: 'VeleroProblem',
    message: expect.stringContaining('3 of 9 objects'),
  });
});

const anUpload = (backup: string, datamover: string | undefined, phase: string | undefined): KubeObject => ({
  apiVersion: 'velero.io/v2alpha1',
  kind: 'DataUpload',
  metadata: { name: `${backup}-x`, namespace: 'velero', labels: { 'velero.io/backup-name': backup } },
  spec: { sourceNamespace: 'shop', sourcePVC: 'data', ...(datamover === undefined ? {} : { datamover }) },
  status: phase === undefined ? {} : { phase },
});

function withUploads(...items: readonly KubeObject[]) {
  return following(() => ({ phase: 'WaitingForPluginOperations' }), 20 * 60_000, {
    typeFor: async () => ({ ...type, version: 'v2alpha1', resource: 'datauploads', kind: 'DataUpload' }),
    list: async () => ({ items, resourceVersion: '1' }),
  });
}

test('reports a transfer that is not picked up within minutes, with its PVC and data mover', async () => {
  const { clock, end } = withUploads(
    anUpload('b', 'ours', undefined),
    anUpload('other', 'velero', 'InProgress'),
  );
  await clock.advance(minutes(6));

  expect(await end).toMatchObject({
    name: 'VeleroProblem',
    message:
      'Backup velero/b in eu-west is waiting: PersistentVolumeClaim/shop/data has not been picked up by the data mover ours: check that it is running',
  });
});

test.each([
  ['with this transfer', [anUpload('b', undefined, 'InProgress')]],
  ['with another transfer first', [anUpload('b', undefined, 'New'), anUpload('other', '', 'Prepared')]],
  ['with no visible transfers', []],
])('a data mover that is busy %s is waited for', async (_, uploads) => {
  const { clock, end } = withUploads(...uploads);
  await clock.advance(minutes(21));

  expect(await end).toMatchObject({ stage: { kind: 'running', part: 'volumes' } });
});

test('reports a deleted backup as failed', async () => {
  const { end } = following(() => undefined);

  expect(await end).toMatchObject({ name: 'VeleroProblem', message: expect.stringContaining('was deleted') });
});

test('returns the current stage when the maximum wait has passed', async () => {
  const { clock, end } = following(() => ({ phase: 'InProgress' }), 15_000);
  await clock.advance(seconds(20));

  expect(await end).toMatchObject({ stage: { kind: 'running' } });
});
