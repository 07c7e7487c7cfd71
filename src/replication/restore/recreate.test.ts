import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { silent } from '../../../test/support/silent-log.ts';
import type { KubeObject } from '../../api/object.ts';
import { tick } from '../../domain/base/time.ts';
import type { Cluster, RemoveOptions, ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import type { RestoreOptions } from '../apply-outcome.ts';
import type { OpenPoint } from '../engine.ts';
import { deleteForRecreate } from './recreate.ts';
import { sessions } from './sessions.ts';
import { takeOver } from './write.ts';

const signal = new AbortController().signal;
const shop = { namespace: 'dr', name: 'shop', uid: 'u' };
const point: OpenPoint = { digest: '', manifest: manifestOf({ units: [] }), object: () => undefined };

interface World {
  /** The error from the dry-run create. Defaults to AlreadyExists. */
  readonly refusal?: KubeError;
  readonly claims?: readonly KubeObject[];
  /** The object that remains after the delete. */
  readonly left?: KubeObject;
  /** The UID of the object that an earlier attempt deleted. */
  readonly deleted?: string;
}

const taken = new KubeError('AlreadyExists', 'taken', { cluster: 'eu-north' });
const typeOf = (kind: string): ResourceType => ({
  group: '',
  version: 'v1',
  resource: `${kind.toLowerCase()}s`,
  kind,
  namespaced: true,
  verbs: [],
});

async function settle(
  captured: KubeObject,
  conflicts: RestoreOptions['conflicts'],
  { refusal = taken, claims = [], left, deleted }: World = {},
) {
  const removed: RemoveOptions[] = [];
  const cluster: Cluster = partialCluster('eu-north', {
    typeFor: async ({ kind }) => typeOf(kind),
    list: async () => ({ items: claims, resourceVersion: '1' }),
    create: (object, _signal, options) =>
      options?.dryRun === true ? Promise.reject(refusal) : Promise.resolve(object),
    remove: async (_type, _key, _signal, options = {}) => {
      removed.push(options);
      return true;
    },
    get: async () => left,
  });
  const session = sessions({ tick: () => tick(0) })(point, cluster);
  const replay = { ...session, point, scenario: shop, options: { conflicts }, log: silent };
  const key = `${captured.kind}/shop/web`;
  if (deleted !== undefined) session.recreating.set(key, { uid: deleted, note: '' });
  const desired = { key, captured, type: typeOf(captured.kind), capturedAs: captured.apiVersion };
  const existing = {
    ...captured,
    metadata: { ...captured.metadata, uid: 'u1' },
    spec: { selector: { matchLabels: { app: 'old' } } },
  };
  const fields = ['spec.selector'];
  const outcome = await deleteForRecreate(
    { ...replay, ...desired, existing, object: captured, fields },
    signal,
  );
  return { outcome, removed };
}

const deployment = (app: string) =>
  anObject('Deployment', 'shop/web', { spec: { selector: { matchLabels: { app } } } });

describe('an owned object that differs in immutable fields', () => {
  test('is reported with the field and the remedy, and is not deleted', async () => {
    const { outcome, removed } = await settle(deployment('new'), 'Report');
    expect(outcome).toMatchObject({
      kind: 'refused',
      message: expect.stringMatching(/immutable fields.*spec\.selector.*spec\.replication\.conflicts/),
    });
    expect(removed).toEqual([]);
  });

  test('is deleted by uid, along with the Pods that the replacement would not adopt', async () => {
    const { outcome, removed } = await settle(deployment('new'), 'Recreate');
    expect(outcome).toBe('gone');
    expect(removed).toEqual([{ uid: 'u1', propagation: 'Background' }]);
  });

  test('is not deleted again if it has returned, but its deletion may be repeated', async () => {
    expect(await settle(deployment('new'), 'Recreate', { deleted: 'u0' })).toMatchObject({
      outcome: { kind: 'refused', message: expect.stringContaining('resources.exclude') },
      removed: [],
    });
    expect((await settle(deployment('new'), 'Recreate', { deleted: 'u1' })).outcome).toBe('gone');
  });

  test('orphans its dependents if the replacement will adopt them', async () => {
    const { removed } = await settle(deployment('old'), 'Recreate');
    expect(removed).toEqual([{ uid: 'u1', propagation: 'Orphan' }]);
  });

  test('is waited for, with the finalizers that hold it', async () => {
    const left = anObject('Deployment', 'shop/web', {
      metadata: { uid: 'u1', finalizers: ['example.com/hold'] },
    });
    const { outcome } = await settle(deployment('new'), 'Recreate', { left });
    expect(outcome).toMatchObject({
      kind: 'blocked',
      message: expect.stringContaining('example.com/hold'),
    });
  });

  test('is kept if the target would reject the replacement', async () => {
    const refusal = new KubeError('Forbidden', 'denied', { cluster: 'eu-north', denial: 'quota' });
    const { outcome, removed } = await settle(deployment('new'), 'Recreate', { refusal });
    expect(outcome).toMatchObject({ kind: 'blocked', message: expect.stringContaining('ResourceQuota') });
    expect(removed).toEqual([]);
  });

  test('is kept if a PVC would be deleted with it', async () => {
    const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: 'u1' };
    const claims = [
      anObject('PersistentVolumeClaim', 'shop/data-web-0', { metadata: { ownerReferences: [owner] } }),
    ];
    const set = anObject('StatefulSet', 'shop/web', { spec: { selector: { matchLabels: { app: 'new' } } } });
    const { outcome, removed } = await settle(set, 'Recreate', { claims });
    expect(outcome).toMatchObject({ kind: 'refused', message: expect.stringContaining('data-web-0') });
    expect(removed).toEqual([]);
  });

  test.each(['PersistentVolumeClaim', 'PersistentVolume', 'Namespace'])(
    'is never deleted when it is a %s',
    async (kind) => {
      const { outcome, removed } = await settle(anObject(kind, 'shop/web'), 'Recreate');
      expect(outcome).toMatchObject({ kind: 'refused', message: expect.stringContaining('would be lost') });
      expect(removed).toEqual([]);
    },
  );
});

test('a deleted custom resource is recreated even if the CRD in the target drops one of its fields', async () => {
  const metadata = { namespace: 'shop', name: 'jobs' };
  const captured = { apiVersion: 'example.com/v1', kind: 'Queue', metadata, spec: { mode: 'new', extra: 1 } };
  const existing = { ...captured, metadata: { ...metadata, uid: 'u1' }, spec: { mode: 'old' } };
  const immutable = new KubeError('Invalid', 'immutable', {
    cluster: 'eu-north',
    unchangeable: ['spec.mode'],
  });
  let live: KubeObject | undefined = existing;
  const cluster = partialCluster('eu-north', {
    get: async ({ kind }) => (kind === 'Queue' ? live : anObject(kind, 'queues.example.com')),
    mergePatch: () => Promise.reject(immutable),
    remove: async () => {
      live = undefined;
      return true;
    },
    create: async (object, _signal, options) => {
      if (live !== undefined) throw taken;
      const pruned = { ...object, spec: { mode: 'new' } };
      if (options?.dryRun !== true) live = pruned;
      return pruned;
    },
  });
  const session = sessions({ tick: () => tick(0) })(point, cluster);
  const replay = {
    ...session,
    point,
    scenario: shop,
    options: { conflicts: 'Recreate' },
    log: silent,
  } as const;
  const type = { ...typeOf('Queue'), group: 'example.com' };
  const desired = { key: 'Queue.example.com/shop/jobs', captured, type, capturedAs: captured.apiVersion };

  expect(await takeOver({ ...replay, ...desired }, existing, signal)).toMatchObject({ kind: 'applied' });
  expect(live).toMatchObject({ spec: { mode: 'new' } });
});
