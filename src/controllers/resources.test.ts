import { expect, test, vi } from 'vitest';
import { partialCluster } from '../../test/support/region.ts';
import type { KubeObject } from '../api/object.ts';
import { drScenarioKind } from '../api/v1alpha1/dr-scenario.ts';
import { type Cluster } from '../system/kube/cluster.ts';
import { KubeError } from '../system/kube/errors.ts';
import { publishStatus } from './resources.ts';

const object = {
  apiVersion: 'antipode.dev/v1alpha1',
  kind: 'DRScenario',
  metadata: { namespace: 'dr', name: 'shop', uid: 'first', resourceVersion: '1' },
  status: { data: '1/1', phase: 'Protected' },
};

test.each([
  ['has the same fields in another order', 0, { phase: 'Protected', vanished: undefined, data: '1/1' }],
  ['has another value', 1, { phase: 'AtRisk', data: '1/1' }],
  ['lacks a field', 1, { phase: 'Protected', data: undefined }],
])('a status that %s is written %i times', async (_what, times, status) => {
  const apply = vi.fn<Cluster['apply']>(async () => object);
  await publishStatus(
    partialCluster('objective', { apply }),
    drScenarioKind,
    object,
    status,
    new AbortController().signal,
  );
  expect(apply).toHaveBeenCalledTimes(times);
});

test('removes an object that loses all its fields before it writes the empty one', async () => {
  const apply = vi.fn<Cluster['apply']>(async (sent) => sent);
  const before = { ...object, status: { replication: { keep: 5, store: { s3: { bucket: 'points' } } } } };
  const status = { replication: { keep: 5, store: {} } };
  const { signal } = new AbortController();

  await publishStatus(partialCluster('objective', { apply }), drScenarioKind, before, status, signal);

  expect(apply.mock.calls.map(([sent]) => sent['status'])).toEqual([{ replication: { keep: 5 } }, status]);
});

const AT_RISK = { phase: 'AtRisk' };

/** Publishes AT_RISK from `object`, while the server holds a later version with these changes. */
async function publishOver(changes: object, options: Parameters<typeof publishStatus>[5] = {}) {
  let stored: KubeObject = { ...object, metadata: { ...object.metadata, resourceVersion: '2' }, ...changes };
  const cluster = partialCluster('objective', {
    get: async () => stored,
    apply: async (sent) => {
      const { uid, resourceVersion } = { ...stored.metadata, ...sent.metadata };
      if (uid !== stored.metadata.uid || resourceVersion !== stored.metadata.resourceVersion)
        throw new KubeError('Conflict', 'the object has been modified', { cluster: 'objective' });
      stored = { ...stored, status: sent['status'] };
      return stored;
    },
  });
  const outcome = await publishStatus(
    cluster,
    drScenarioKind,
    object,
    AT_RISK,
    new AbortController().signal,
    options,
  ).then(
    () => 'Published',
    (error: KubeError) => error.code,
  );
  return [outcome, stored['status']];
}

test("a former leader does not overwrite its successor's status", async () => {
  const status = { phase: 'FailedOver' };
  expect(await publishOver({ status })).toEqual(['Conflict', status]);
});

test('a recreated object does not get the status of its predecessor', async () => {
  const metadata = { ...object.metadata, uid: 'second' };
  expect(await publishOver({ metadata })).toEqual(['Conflict', object.status]);
});

test('an edit of the spec does not lose the status', async () => {
  expect(await publishOver({ spec: { suspend: true } })).toEqual(['Published', AT_RISK]);
});

test('an edit of the spec stops a status that needs the same version', async () => {
  expect(await publishOver({ spec: {} }, { needsSameVersion: true })).toEqual(['Conflict', object.status]);
});

test('a write whose response was lost counts as published', async () => {
  expect(await publishOver({ status: AT_RISK }, { needsSameVersion: true })).toEqual(['Published', AT_RISK]);
});

test("a change to another manager's fields does not lose the status", async () => {
  const status = { ...object.status, kept: 'audit' };
  expect(await publishOver({ status }, { owns: (field) => field !== 'kept' })).toEqual([
    'Published',
    AT_RISK,
  ]);
});

test('working state that could not be read back is not written', async () => {
  const apply = vi.fn<Cluster['apply']>(async () => object);
  const [cluster, { signal }] = [partialCluster('objective', { apply }), new AbortController()];

  await expect(
    publishStatus(cluster, drScenarioKind, object, { placement: {} }, signal),
  ).rejects.toMatchObject({
    code: 'Invalid',
  });
  expect(apply).not.toHaveBeenCalled();
});
