/** The contract of creating, updating and deleting, with defaults and validation. */
import { expect } from 'vitest';
import { at, mergePatch } from '../json.ts';
import { type Clauses, expectRefusal, including, saying, TERMINATING } from './client.ts';
import { claim, configMap, execution, job, named, pod, service, template, workload } from './manifests.ts';

const atField = (field: string) => ({ reason: 'Invalid', details: { causes: including({ field }) } });

export const WRITES: Clauses = {
  'a name is unique, and a recreated object has another UID': async (client) => {
    const first = await client.create(configMap('a'));
    await expectRefusal(client.create(configMap('a')), 409, { reason: 'AlreadyExists' });
    await client.remove(first);
    await expectRefusal(client.create(first), 500, saying('resourceVersion should not be set'));
    expect((await client.create(configMap('a'))).metadata.uid).not.toBe(first.metadata.uid);
    expect((await client.create(configMap('', {}, { generateName: 'a-' }))).metadata.name).toMatch(
      /^a-\w{5}$/,
    );
  },

  'only an effective write changes the version, and a stale version conflicts': async (client) => {
    const first = await client.create(configMap('a', { key: '1' }));
    expect(await client.replace(first)).toEqual(first);
    await client.patch(first, { data: { key: '2' } });
    const { resourceVersion } = first.metadata;
    await expectRefusal(client.replace(first), 409, { reason: 'Conflict' });
    await expectRefusal(client.patch(first, { metadata: { resourceVersion } }), 409);
    await expectRefusal(client.apply(configMap('a', {}, { resourceVersion })), 409);
    await expectRefusal(client.remove(first, { preconditions: { resourceVersion } }), 409);
  },

  'a write for another UID is refused': async (client) => {
    const other = configMap('a', {}, { uid: 'other' });
    await expectRefusal(client.apply(other), 409);
    await client.create(configMap('a'));
    await expectRefusal(client.replace(other), 409);
    await expectRefusal(client.remove(other, { preconditions: { uid: 'other' } }), 409);
    await expectRefusal(client.patch(other, other), 422, atField('metadata.uid'));
    await expectRefusal(client.apply(other), 422, atField('metadata.uid'));
  },

  'a dry run is checked and defaulted, but not stored': async (client) => {
    expect(await client.create(named('Secret', 'a'), '?dryRun=All')).toMatchObject({ type: 'Opaque' });
    const stored = await client.create(named('Secret', 'a'));
    await expectRefusal(client.create(named('Secret', 'a'), '?dryRun=All'), 409);
    expect(
      await client.apply(named('Secret', 'a', { stringData: { key: '1' } }), '?fieldManager=one&dryRun=All'),
    ).toMatchObject({ data: { key: 'MQ==' } });
    await client.remove(stored, { dryRun: ['All'] });
    expect(await client.get(stored)).toEqual(stored);
  },

  'merge and JSON patches add and remove fields': async (client) => {
    const object = await client.create(configMap('a', { a: '1', b: '2' }, { labels: { tier: 'web' } }));
    expect(
      (await client.patch(object, { metadata: { labels: { tier: null } }, data: { a: null, c: '3' } }))
        .metadata.labels,
    ).toBeUndefined();
    const patch = [
      { op: 'test', path: '/data/b', value: '2' },
      { op: 'replace', path: '/data/b', value: '4' },
      { op: 'move', from: '/data/c', path: '/data/d' },
    ];
    expect((await client.patch(object, patch))['data']).toEqual({ b: '4', d: '3' });
    await expectRefusal(client.patch(object, patch), 422);
  },

  'a finalizer delays deletion, and none can be added meanwhile': async (client) => {
    const object = await client.create(execution({ metadata: { finalizers: ['example.com/a'] } }));
    expect(await client.remove(object)).toMatchObject({
      metadata: { ...TERMINATING.metadata, generation: 2 },
    });
    await expectRefusal(client.patch(object, { metadata: { finalizers: ['example.com/b'] } }), 422);
    await client.patch(object, { metadata: { finalizers: [] } });
    await expectRefusal(client.get(object), 404);
  },

  'the status is written separately, and only the spec advances the generation': async (client) => {
    const object = await client.create(execution({ status: { observedGeneration: 7 } }));
    expect(object.status).toEqual({ observedGeneration: -1 });
    const spec = { control: { cancelled: true } };
    await client.patch(object, { spec, status: { observedGeneration: 1 } }, '/status');
    expect((await client.patch(object, { metadata: { labels: { a: 'b' } } })).metadata.generation).toBe(1);
    expect(await client.patch(object, { spec, status: null })).toMatchObject({
      metadata: { generation: 2 },
      status: { observedGeneration: 1 },
    });
    await expectRefusal(client.replace(execution()), 422, atField('metadata.resourceVersion'));
  },

  'a CRD defaults, prunes and validates, also with its CEL rules': async (client) => {
    await expectRefusal(client.create(execution({ spec: { kind: 'Other' } })), 422, atField('spec.kind'));
    await expectRefusal(
      client.create(execution({ spec: { scenario: null } })),
      422,
      atField('spec.scenario'),
    );
    await expectRefusal(client.create(execution({ spec: { kind: 'Restore' } })), 422, saying('`objects`'));
    await expectRefusal(
      client.apply(execution({ spec: { unknown: 1 } })),
      500,
      saying('failed to create typed patch object'),
    );
    const object = await client.create(execution({ spec: { unknown: 1 } }));
    expect([at(object.spec, 'recoveryPoint'), at(object.spec, 'unknown')]).toEqual(['latest', undefined]);
    await expectRefusal(client.patch(object, { spec: { scenario: 'other' } }), 422, atField('spec'));
  },

  'invalid names, labels and sizes, and missing dependencies, are refused': async (client) => {
    await expectRefusal(client.create(configMap('A')), 422, atField('metadata.name'));
    await expectRefusal(client.create(configMap('a', {}, { labels: { a: 'x'.repeat(64) } })), 422);
    await expectRefusal(client.create(configMap('a', { a: 'x'.repeat(2 ** 20 + 1) })), 422);
    await expectRefusal(
      client.create(pod('a', { serviceAccountName: 'absent' })),
      403,
      saying('service account'),
    );
    await expectRefusal(client.request('POST', '/api/v1/namespaces/absent/configmaps', configMap('a')), 404, {
      details: { name: 'absent' },
    });
  },

  'immutable fields are named in the refusal': async (client) => {
    const cases = [
      [
        workload('Deployment', 'a', { replicas: 0 }),
        { spec: workload('Deployment', 'b')['spec'] },
        'spec.selector',
      ],
      [workload('StatefulSet', 'a', { replicas: 0 }), { spec: { serviceName: 'b' } }, 'spec'],
      [job('a'), { spec: { template: { spec: { hostname: 'b' } } } }, 'spec.template'],
      [pod('b'), { spec: { hostname: 'b' } }, 'spec'],
      [claim('a', { storageClassName: 'absent' }), { spec: { storageClassName: 'b' } }, 'spec'],
      [service('a'), { spec: { clusterIP: 'None' } }, 'spec.clusterIPs[0]'],
      [named('Secret', 'a'), { type: 'b' }, 'type'],
      [named('ConfigMap', 'a', { immutable: true }), { data: { a: 'b' } }, 'data'],
    ] as const;
    for (const [object, patch, field] of cases)
      await expectRefusal(client.patch(await client.create(object), patch), 422, atField(field));
  },

  'workloads get their defaults': async (client) => {
    const container = {
      name: 'main',
      image: 'app:1',
      imagePullPolicy: 'IfNotPresent',
      resources: {},
      terminationMessagePath: '/dev/termination-log',
      terminationMessagePolicy: 'File',
    };
    const common = {
      replicas: 1,
      revisionHistoryLimit: 10,
      selector: { matchLabels: { app: 'a' } },
      template: template('a', {
        containers: [container],
        dnsPolicy: 'ClusterFirst',
        restartPolicy: 'Always',
        schedulerName: 'default-scheduler',
        securityContext: {},
        terminationGracePeriodSeconds: 30,
      }),
    };
    expect((await client.create(workload('Deployment', 'a'), '?dryRun=All')).spec).toEqual({
      ...common,
      progressDeadlineSeconds: 600,
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' } },
    });
    expect(
      (
        await client.create(
          workload('StatefulSet', 'a', { volumeClaimTemplates: [claim('data')] }),
          '?dryRun=All',
        )
      ).spec,
    ).toEqual({
      ...common,
      serviceName: '',
      podManagementPolicy: 'OrderedReady',
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: expect.objectContaining({ partition: 0 }) },
      volumeClaimTemplates: [
        { apiVersion: 'v1', ...claim('data', { volumeMode: 'Filesystem' }), status: { phase: 'Pending' } },
      ],
    });
  },

  'a Pod gets its ServiceAccount, token and tolerations': async (client) => {
    const name = expect.stringMatching(/^kube-api-access-\w{5}$/);
    expect((await client.create(pod('a'), '?dryRun=All')).spec).toMatchObject({
      serviceAccountName: 'default',
      priority: 0,
      preemptionPolicy: 'PreemptLowerPriority',
      tolerations: [{ key: 'node.kubernetes.io/not-ready' }, { key: 'node.kubernetes.io/unreachable' }],
      volumes: [{ name }],
      containers: [{ volumeMounts: [{ name }] }],
    });
    expect(
      (await client.create(pod('a', { automountServiceAccountToken: false }), '?dryRun=All')).spec,
    ).not.toHaveProperty('volumes');
  },

  'a Service keeps its address and node port, and no other can take them': async (client) => {
    const manifest = service('a', { type: 'NodePort' });
    const { spec } = await client.create(manifest);
    expect(spec).toMatchObject({
      clusterIP: expect.any(String),
      externalTrafficPolicy: 'Cluster',
      ports: [{ targetPort: 80, protocol: 'TCP', nodePort: expect.any(Number) }],
    });
    expect((await client.replace(manifest)).spec).toEqual(spec);
    const rival = mergePatch(manifest, { metadata: { name: 'b' }, spec: { ports: at(spec, 'ports') } });
    await expectRefusal(client.create(rival), 422, saying('provided port is already allocated'));
  },
};
