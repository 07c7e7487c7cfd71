import { describe, expect, it, test } from 'vitest';
import { partialCluster } from '../../../test/support/region.ts';
import type { KubeObject } from '../../api/object.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import {
  assertCapturedKindsServed,
  checkStarted,
  failedApiWarnings,
  getFrom,
  type Kinds,
  listFrom,
} from './reader.ts';

const checkAfter = (code: KubeErrorCode) =>
  checkStarted(
    partialCluster('west', { raw: () => Promise.reject(new KubeError(code, code, { cluster: 'west' })) }),
    new AbortController().signal,
  );

it('takes a server for ready if /readyz is not served, but not if it does not respond', async () => {
  await expect(checkAfter('Forbidden')).resolves.toBeUndefined();
  await expect(checkAfter('Unreachable')).rejects.toMatchObject({ code: 'Unreachable' });
});

describe('failed apis', () => {
  const failed = [{ group: 'shop.test', version: 'v1', message: 'its server does not answer' }];
  const widgets: ResourceType = {
    group: 'shop.test',
    version: 'v1beta1',
    resource: 'widgets',
    kind: 'Widget',
    namespaced: true,
    verbs: ['list', 'create'],
  };
  const kinds = (known: ResourceType | undefined): Kinds => ({
    all: [],
    lookup: (group, kind) => (group === 'shop.test' && kind === 'Widget' ? known : undefined),
    failed,
  });
  const captured = ['Secret/shop/db', 'Widget.shop.test/shop/gadget'];
  const resources = { namespaces: ['shop'] };
  const check = (known: ResourceType | undefined, keys = captured, excluded: object = {}) =>
    assertCapturedKindsServed(kinds(known), keys, { ...resources, ...excluded }, 'eu-west');

  test('a captured kind that can no longer be discovered is reported with the remedy', () => {
    expect(() => check(undefined)).toThrow(/Widget\.shop\.test.*does not answer.*excludeKinds: \[Widget/s);
  });

  test('a kind that another API version still serves is not reported', () => {
    expect(() => check(widgets)).not.toThrow();
  });

  test('a kind that was never captured, or is excluded, does not fail the capture', () => {
    expect(() => check(undefined, ['Secret/shop/db'])).not.toThrow();
    expect(() => check(undefined, captured, { excludeKinds: ['Widget.shop.test'] })).not.toThrow();
    expect(() => check(undefined, captured, { exclude: ['Widget.shop.test/shop/gadget'] })).not.toThrow();
  });

  test('a failed API from which nothing was captured produces a warning', () => {
    expect(failedApiWarnings(kinds(undefined))).toEqual([expect.stringContaining('shop.test/v1')]);
  });
});

const signal = new AbortController().signal;
const issuers: ResourceType = {
  group: 'cert-manager.io',
  version: 'v1',
  resource: 'clusterissuers',
  kind: 'ClusterIssuer',
  namespaced: false,
  verbs: ['get', 'list'],
};
const authority: KubeObject = {
  apiVersion: 'cert-manager.io/v1',
  kind: 'ClusterIssuer',
  metadata: { name: 'authority' },
};
const fail = (code: KubeErrorCode) => Promise.reject(new KubeError(code, code, { cluster: 'eu-west' }));
const source = (calls: Partial<Cluster>) => partialCluster('eu-west', { raw: async () => 'ok', ...calls });

test('an object is read by list if get is forbidden', async () => {
  const asked: unknown[] = [];
  const cluster = source({
    get: () => fail('Forbidden'),
    list: async (_type, { fieldSelector }) => {
      asked.push(fieldSelector);
      return { items: [authority], resourceVersion: '1' };
    },
  });
  expect(await getFrom(cluster, issuers, { name: 'authority' }, signal)).toEqual(authority);
  expect(asked).toEqual(['metadata.name=authority']);
});

test('if both get and list are forbidden, the get error is reported', async () => {
  const cluster = source({
    get: () => Promise.reject(new KubeError('Forbidden', 'cannot get', { cluster: 'eu-west' })),
    list: () => fail('Forbidden'),
  });
  await expect(getFrom(cluster, issuers, { name: 'authority' }, signal)).rejects.toThrow('cannot get');
});

test('a denial from a server that is still starting is not trusted', async () => {
  const cluster = source({ list: () => fail('Forbidden'), raw: () => fail('Unavailable') });
  await expect(listFrom(cluster, issuers, undefined, signal)).rejects.toMatchObject({
    code: 'Unavailable',
    message: expect.stringContaining('is not ready'),
  });
});

test('a denied request is retried once when the server has just become ready', async () => {
  let isReady = false;
  const cluster = source({
    list: () => (isReady ? Promise.resolve({ items: [authority], resourceVersion: '1' }) : fail('Forbidden')),
    raw: async () => {
      isReady = true;
      return 'ok';
    },
  });
  expect((await listFrom(cluster, issuers, undefined, signal)).items).toEqual([authority]);
});
