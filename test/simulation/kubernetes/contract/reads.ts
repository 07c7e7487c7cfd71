/** The contract of discovery, lists and watches. */
import { expect } from 'vitest';
import { ANTIPODE_TYPES, BUILT_IN_TYPES, SNAPSHOT_TYPES } from '../api/resource-types.ts';
import { type Clauses, expectRefusal, including } from './client.ts';
import { configMap, execution, named } from './manifests.ts';

interface Discovery {
  readonly items: { metadata: { name?: string }; versions: { version: string; resources: object[] }[] }[];
}

export const READS: Clauses = {
  'discovery lists each modelled kind with its version and scope': async (client) => {
    const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
    const documents = await Promise.all(
      ['/api', '/apis'].map((path) => client.request<Discovery>('GET', path, undefined, { accept })),
    );
    for (const { group, apiVersion, kind, resource, isNamespaced } of [
      ...BUILT_IN_TYPES,
      ...SNAPSHOT_TYPES,
      ...ANTIPODE_TYPES,
    ]) {
      const preferred = documents
        .flatMap(({ items }) => items)
        .find(({ metadata }) => (metadata.name ?? '') === group)?.versions[0];
      expect(preferred).toMatchObject({
        version: apiVersion.split('/').at(-1),
        resources: including({
          resource,
          responseKind: expect.objectContaining({ kind }),
          scope: isNamespaced ? 'Namespaced' : 'Cluster',
        }),
      });
    }
  },

  'a group has a document only if it is served': async (client) => {
    expect(await client.request('GET', '/apis/apps')).toMatchObject({ kind: 'APIGroup', name: 'apps' });
    await expectRefusal(client.request('GET', '/apis/absent.example.com'), 404);
  },

  'a missing object is named, and a missing API is not': async (client) => {
    await expectRefusal(client.get(configMap('absent')), 404, {
      reason: 'NotFound',
      details: { name: 'absent' },
    });
    await expectRefusal(client.request('GET', '/apis/karpenter.sh/v1/nodepools/absent'), 404, {
      message: '404 page not found\n',
    });
  },

  'reviews report the user and their access': async (client) => {
    const spec = { resourceAttributes: { verb: 'get', resource: 'pods' } };
    expect(await client.create(named('SelfSubjectAccessReview', '', { spec }))).toMatchObject({
      status: { allowed: true },
    });
    expect(await client.create(named('SelfSubjectReview', ''))).toMatchObject({
      status: { userInfo: { username: expect.any(String) } },
    });
  },

  'lists are sorted by name and filtered by labels and fields': async (client) => {
    await client.create(named('Secret', 'c', { type: 'example.com/other' }));
    for (const name of ['b', 'a'])
      await client.create(named('Secret', name, { metadata: { labels: { tier: name } } }));
    const expected = {
      tier: 'ab',
      '!tier': 'c',
      'tier=a': 'a',
      'tier!=a': 'bc',
      'tier in (a, b),tier notin (a)': 'b',
    };
    for (const [labelSelector, names] of Object.entries(expected))
      expect((await client.names('Secret', { labelSelector })).join('')).toBe(names);
    expect(await client.names('Secret', { fieldSelector: 'type=Opaque,metadata.name!=a' })).toEqual(['b']);
    await expectRefusal(client.list('Secret', { fieldSelector: 'data.key=1' }), 400);
    await expectRefusal(client.list('Secret', { labelSelector: 'tier=a.*' }), 400);
    await client.create(execution());
    expect(await client.names('DRExecution', { fieldSelector: 'spec.scenario=shop' })).toEqual(['run']);
    expect(await client.names('DRExecution', { fieldSelector: 'spec.scenario=other' })).toEqual([]);
  },

  'all pages of a list show the same moment': async (client) => {
    for (const name of ['a', 'b', 'c']) await client.create(named('Secret', name));
    const first = await client.list('Secret', { limit: '2' });
    await client.remove(named('Secret', 'c'));
    await client.create(named('Secret', 'd'));
    const second = await client.list('Secret', { limit: '2', continue: first.metadata.continue ?? '' });
    expect(first.metadata).toMatchObject({ remainingItemCount: 1 });
    expect(second.items).toMatchObject([{ metadata: { name: 'c' } }]);
    expect(second.metadata).toEqual({ resourceVersion: first.metadata.resourceVersion });
  },

  'a list can be limited to metadata': async (client) => {
    const { metadata } = await client.create(named('Secret', 'a', { stringData: { key: 'value' } }));
    const accept = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';
    const { items } = await client.request('GET', client.path('Secret'), undefined, { accept });
    expect(items).toEqual([{ apiVersion: 'meta.k8s.io/v1', kind: 'PartialObjectMetadata', metadata }]);
  },

  'a watch resumes, and follows objects into and out of its selector': async (client) => {
    const object = await client.create(configMap('a'));
    for (const tier of ['1', '2', null, '3']) await client.patch(object, { metadata: { labels: { tier } } });
    await client.remove(object);
    const events = await client.watch('ConfigMap', {
      labelSelector: 'tier',
      resourceVersion: object.metadata.resourceVersion,
    });
    expect(events.map((event) => `${event.type} ${event.object.metadata.labels?.['tier']}`)).toEqual([
      'ADDED 1',
      'MODIFIED 2',
      'DELETED 2',
      'ADDED 3',
      'DELETED 3',
    ]);
    expect(new Set(events.map((event) => event.object.metadata.resourceVersion)).size).toBe(5);
  },

  'a watch without a version starts with the existing objects, and ends with a bookmark': async (client) => {
    await client.create(named('Secret', 'a'));
    const events = await client.watch('Secret', { allowWatchBookmarks: 'true', timeoutSeconds: '5' });
    expect([events[0]?.type, events.at(-1)?.type]).toEqual(['ADDED', 'BOOKMARK']);
  },

  'a watch from before the server started gets 410': async (client) => {
    await client.list('DRExecution');
    expect(await client.watch('DRExecution', { resourceVersion: '1' })).toMatchObject([
      { type: 'ERROR', object: { code: 410, reason: 'Expired' } },
    ]);
  },
};
