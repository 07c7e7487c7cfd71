/** The contract of server-side apply and field ownership. */
import { expect } from 'vitest';
import { at } from '../json.ts';
import type { ApiObject } from '../objects.ts';
import { type Clauses, expectRefusal, saying } from './client.ts';
import { configMap, execution, named, service, template, workload } from './manifests.ts';

const owners = ({ metadata }: ApiObject) =>
  Object.fromEntries((metadata.managedFields ?? []).map(({ manager, fieldsV1 }) => [manager, fieldsV1]));

export const APPLY: Clauses = {
  'an apply removes the fields that it drops, unless another manager shares them': async (client) => {
    await client.apply(configMap('a', { kept: '1', shared: '1', dropped: '1' }, { labels: { a: 'b' } }));
    await client.apply(configMap('a', { shared: '1' }), '?fieldManager=two');
    const object = await client.apply(configMap('a', { kept: '1' }));
    expect([object['data'], object.metadata.labels]).toEqual([{ kept: '1', shared: '1' }, undefined]);
    expect(owners(object)).toEqual({
      one: { 'f:data': { 'f:kept': {} } },
      two: { 'f:data': { 'f:shared': {} } },
    });
  },

  'repeating an apply writes nothing': async (client) => {
    const first = await client.apply(service('a'));
    await client.subject.pause(1100);
    expect(await client.apply(service('a'))).toEqual(first);
  },

  'a patch takes a field, and only a forced apply takes it back': async (client) => {
    const manifest = configMap('a', { key: '1' });
    await client.patch(await client.apply(manifest), { data: { key: '2' } });
    await expectRefusal(client.apply(manifest), 409, {
      ...saying('conflict with "contract"'),
      details: { causes: [{ field: '.data.key' }] },
    });
    expect(owners(await client.apply(manifest, '?fieldManager=one&force=true'))).toEqual({
      one: { 'f:data': { 'f:key': {} } },
    });
  },

  'a creator owns the defaults, and an applier does not': async (client) => {
    const port = 'k:{"port":80,"protocol":"TCP"}';
    expect(owners(await client.apply(service('a')))).toEqual({
      one: { 'f:spec': { 'f:selector': {}, 'f:ports': { [port]: { '.': {}, 'f:port': {} } } } },
    });
    expect(owners(await client.create(service('b')))).toEqual({
      contract: {
        'f:spec': {
          'f:selector': {},
          'f:type': {},
          'f:sessionAffinity': {},
          'f:internalTrafficPolicy': {},
          'f:ports': { '.': {}, [port]: { '.': {}, 'f:port': {}, 'f:protocol': {}, 'f:targetPort': {} } },
        },
      },
    });
  },

  'keyed lists and sets are merged by item': async (client) => {
    const having = (...names: string[]) =>
      named('PodTemplate', 'a', {
        metadata: { finalizers: names.map((name) => `example.com/${name}`) },
        template: template('a', { containers: names.map((name) => ({ name, image: 'app:1' })) }),
      });
    await client.apply(having('a', 'b'));
    await client.apply(having('c'), '?fieldManager=two');
    const object = await client.apply(having('b'));
    await client.patch(object, { metadata: { finalizers: null } });
    expect(object).toMatchObject(having('b', 'c'));
  },

  'a patch of managedFields hands fields to another manager': async (client) => {
    const object = await client.create(configMap('a', { old: '1' }));
    const managedFields = object.metadata.managedFields?.map((entry) => ({
      ...entry,
      manager: 'one',
      operation: 'Apply',
    }));
    await client.patch(object, { metadata: { managedFields } });
    expect((await client.apply(configMap('a', { new: '1' })))['data']).toEqual({ new: '1' });
  },

  'an object without managedFields belongs to before-first-apply': async (client) => {
    const object = await client.create(configMap('a', { key: '1' }));
    expect(owners(await client.patch(object, { metadata: { managedFields: [{}] } }))).toEqual({});
    await expectRefusal(client.apply(configMap('a', { key: '2' })), 409, saying('before-first-apply'));
  },

  "a status apply replaces only its manager's fields, and creates nothing": async (client) => {
    const publish = (manager: string, status: object) =>
      client.apply(named('DRExecution', 'run', { status }), `/status?fieldManager=${manager}`);
    const conditions = (type: string) => [
      {
        type,
        status: 'True',
        reason: 'Done',
        message: '',
        lastTransitionTime: '2027-01-01T00:00:00Z',
        observedGeneration: 1,
      },
    ];
    await expectRefusal(publish('one', {}), 404);
    await client.create(execution());
    await publish('one', { observedGeneration: 1, conditions: conditions('Ready') });
    await publish('two', { conditions: conditions('Stalled') });
    expect((await publish('one', { observedGeneration: 2 })).status).toEqual({
      observedGeneration: 2,
      conditions: conditions('Stalled'),
    });
  },

  'a status apply checks the version, but not the UID': async (client) => {
    const publish = (metadata: object) =>
      client.apply(
        named('DRExecution', 'run', { metadata, status: { observedGeneration: 1 } }),
        '/status?fieldManager=one',
      );
    const { uid, resourceVersion } = (await client.create(execution())).metadata;
    expect(await publish({ uid: 'other' })).toMatchObject({
      metadata: { uid },
      status: { observedGeneration: 1 },
    });
    await expectRefusal(publish({ resourceVersion }), 409);
  },

  'the scale subresource takes the replicas': async (client) => {
    const manifest = workload('Deployment', 'a', { replicas: 0 });
    const scale = named('Scale', 'a', { apiVersion: 'autoscaling/v1', spec: { replicas: 1 } });
    await client.apply(manifest);
    expect(await client.apply(manifest, '/scale?fieldManager=two&force=true', scale)).toMatchObject(scale);
    expect(owners(await client.get(manifest))['two']).toEqual({ 'f:spec': { 'f:replicas': {} } });
    await expectRefusal(client.apply(manifest), 409);
    await client.patch(manifest, { spec: { replicas: 0 } }, '/scale');
    expect(at(await client.get(manifest), 'spec', 'replicas')).toBe(0);
  },
};
