/** Tests the Kubernetes client against a real API server: connections, pagination, patches, deadlines and errors. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { untilEstablished } from '../../../hack/harness/definitions.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { seconds } from '../../../src/domain/base/time.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { createCluster } from '../../../src/system/kube/client/cluster-client.ts';
import { inClusterConnection } from '../../../src/system/kube/client/in-cluster.ts';
import { createConnectionPool } from '../../../src/system/kube/client/system-pool.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { KubeError } from '../../../src/system/kube/errors.ts';
import { unobservedClient } from '../../../src/system/kube/observers.ts';
import { recordingLog } from '../../support/kube/recording-log.ts';
import { recordTiming } from '../../support/timing.ts';
import { getLab } from '../lab.ts';
import {
  CONFIG_MAPS,
  configMap,
  connectionOf,
  core,
  directKubeconfig,
  freshNamespace,
  SECRETS,
  serverPort,
  testClient,
  withParts,
} from './client.ts';
import { tcpProxy } from './tcp-proxy.ts';

let lab: Lab;
let server: LabCluster;
let namespace: string;
let cluster: Cluster;
const { signal } = new AbortController();
const POLL_OPTIONS = { timeout: 60_000, interval: 100 };

beforeAll(async () => {
  lab = await getLab();
  server = lab.source;
  namespace = await freshNamespace(server, 'client');
  cluster = testClient(directKubeconfig(server)).cluster;
});
afterAll(() => cluster.close());

async function refusal(work: Promise<unknown>): Promise<KubeError> {
  const error = await work.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(KubeError);
  return error as KubeError;
}

test('hundreds of requests share at most maxConnections connections', async () => {
  const proxy = await tcpProxy(serverPort(server));
  const client = testClient(directKubeconfig(server, proxy.port), { maxConnections: 8 });
  await client.cluster.apply(configMap(namespace, 'pooled'), { fieldManager: 'test' }, signal);
  const get = () => client.cluster.get(CONFIG_MAPS, { namespace, name: 'pooled' }, signal);
  const found = await Promise.all(Array.from({ length: 400 }, get));
  expect(found.every((object) => object?.metadata.name === 'pooled')).toBe(true);
  expect(proxy.accepted()).toBeLessThanOrEqual(8);
  await client.cluster.close();
  await proxy.close();
});

test('requests that are aborted in the queue cost no connection', async () => {
  const proxy = await tcpProxy(serverPort(server));
  const { cluster: busy } = testClient(directKubeconfig(server, proxy.port), { maxConnections: 1 });
  const late = new AbortController();
  const ahead = Array.from({ length: 5 }, () => busy.raw('/version', signal));
  const queued = Promise.allSettled(Array.from({ length: 8 }, () => busy.raw('/version', late.signal)));

  await ahead[0];
  late.abort();
  await Promise.all([...ahead, queued, busy.raw('/version', signal)]);

  expect(proxy.accepted()).toBe(1);
  await busy.close();
  await proxy.close();
});

test('an urgent request does not wait behind the calls that are queued', async () => {
  const { cluster: busy } = testClient(directKubeconfig(server), { maxConnections: 1 });
  const order: string[] = [];
  const get = (name: string, isUrgent = false) =>
    busy.raw('/readyz', signal, { isUrgent }).then(() => order.push(name));

  await Promise.all([...Array.from({ length: 200 }, () => get('queued')), get('urgent', true)]);

  expect(order.at(-1)).toBe('queued');
  await busy.close();
});

test('a list is read in pages, complete, typed, and with dates as the server wrote them', async () => {
  const names = Array.from({ length: 23 }, (_, index) => `page-${String(index).padStart(2, '0')}`);
  await Promise.all(
    names.map((name) => cluster.apply(configMap(namespace, name), { fieldManager: 'test' }, signal)),
  );
  const client = testClient(directKubeconfig(server), { pageSize: 5 });
  const list = await client.cluster.list(CONFIG_MAPS, { namespace, labelSelector: 'part=test' }, signal);
  const listed = list.items.map(({ metadata }) => metadata.name).filter((name) => name.startsWith('page-'));
  expect(listed.toSorted()).toEqual(names);
  expect(list.resourceVersion).toMatch(/^\d+$/);
  for (const { apiVersion, kind, metadata } of list.items)
    expect([apiVersion, kind, metadata.creationTimestamp]).toEqual([
      'v1',
      'ConfigMap',
      expect.stringMatching(/^\d{4}-\d\d-\d\dT[\d:]+Z$/),
    ]);
  expect(client.calls.filter(({ verb }) => verb === 'list').length).toBeGreaterThanOrEqual(5);
  await client.cluster.close();
});

describe('writing', () => {
  test('server-side apply conflicts on a field of another manager, and force takes ownership', async () => {
    const mine = { fieldManager: 'mine' };
    await cluster.apply(configMap(namespace, 'owned', { a: '1' }), { fieldManager: 'theirs' }, signal);
    const error = await refusal(cluster.apply(configMap(namespace, 'owned', { a: '2' }), mine, signal));
    expect(error).toMatchObject({ code: 'Conflict', status: 409 });
    const taken = await cluster.apply(
      configMap(namespace, 'owned', { a: '2' }),
      { ...mine, force: true },
      signal,
    );
    expect(taken['data']).toEqual({ a: '2' });
  });

  test('applying to the status subresource changes the status and nothing else', async () => {
    const pod = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace, name: 'status' },
      spec: {
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Gi' } },
        storageClassName: 'none',
      },
    };
    await cluster.apply(pod, { fieldManager: 'test' }, signal);
    const status = { conditions: [{ type: 'Resizing', status: 'True' }] };
    const { spec: _, ...rest } = pod;
    const body = { ...rest, metadata: { ...pod.metadata, labels: { not: 'taken' } }, status };
    const written = await cluster.apply(body, { fieldManager: 'status', subresource: 'status' }, signal);
    expect(written['status']).toMatchObject(status);
    expect(written['spec']).toMatchObject({ storageClassName: 'none' });
  });

  test('a dry run changes nothing', async () => {
    await cluster.apply(configMap(namespace, 'dry'), { fieldManager: 'test', dryRun: true }, signal);
    expect(await cluster.get(CONFIG_MAPS, { namespace, name: 'dry' }, signal)).toBeUndefined();
  });

  test('create, replace, patch and remove succeed once, and report the conflict when repeated', async () => {
    const created = await cluster.create(configMap(namespace, 'life', { a: '1', b: '2' }), signal);
    expect((await refusal(cluster.create(configMap(namespace, 'life'), signal))).code).toBe('AlreadyExists');
    const replaced = await cluster.replace({ ...created, data: { a: '2', b: '2' } }, signal);
    expect((await refusal(cluster.replace({ ...created, data: {} }, signal))).code).toBe('Conflict');
    const key = { namespace, name: 'life' };
    const patched = await cluster.mergePatch(CONFIG_MAPS, key, { data: { b: null } }, signal);
    expect([replaced['data'], patched['data']]).toEqual([{ a: '2', b: '2' }, { a: '2' }]);
    expect(await cluster.remove(CONFIG_MAPS, key, signal, { uid: 'another' })).toBe(false);
    expect(await cluster.remove(CONFIG_MAPS, key, signal, { uid: created.metadata.uid ?? '' })).toBe(true);
    expect(await cluster.remove(CONFIG_MAPS, key, signal)).toBe(false);
    expect((await refusal(cluster.mergePatch(CONFIG_MAPS, key, {}, signal))).code).toBe('NotFound');
  });
});

describe('discovery', () => {
  test('finds a kind with its group, version and scope', async () => {
    const types = await cluster.discover(signal, { refresh: true });

    expect(types).toContainEqual(
      expect.objectContaining({
        group: 'apps',
        version: 'v1',
        resource: 'deployments',
        kind: 'Deployment',
        namespaced: true,
      }),
    );
  });

  test('finds a kind that was installed after the last discovery', async () => {
    await cluster.discover(signal);
    const name = `w${Date.now().toString(36)}`;
    const definition = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${name}s.test.example` },
      spec: {
        group: 'test.example',
        scope: 'Namespaced',
        names: { plural: `${name}s`, singular: name, kind: `Kind${name}` },
        versions: [
          { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
        ],
      },
    };
    await cluster.create(definition, signal);
    await untilEstablished(server, [`${name}s.test.example`]);
    const wanted = { apiVersion: 'test.example/v1', kind: `Kind${name}` };
    await expect
      .poll(() => cluster.typeFor(wanted, signal), POLL_OPTIONS)
      .toMatchObject({ resource: `${name}s` });
    await server.kubectl(['delete', `crd/${name}s.test.example`]);
  });
});

describe('errors', () => {
  const hidden = 'hunter2-very-secret';

  test.each([
    ['invalid base64', { data: { password: `${hidden}!` } }],
    ['a value of the wrong type', { data: { password: { [hidden]: 1 } } }],
    [
      'content that its type does not allow',
      { type: 'kubernetes.io/dockerconfigjson', stringData: { '.dockerconfigjson': hidden } },
    ],
  ])('for a Secret with %s never include the value', async (_, content) => {
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name: 'bad' }, ...content };
    const error = await refusal(cluster.apply(secret, { fieldManager: 'test' }, signal));
    expect(error).toMatchObject({ code: 'Invalid' });
    expect(JSON.stringify([error.message, error.cause, error.stack])).not.toContain(hidden);
  });

  test('for rejected credentials do not include the token', async () => {
    const client = testClient(withParts(directKubeconfig(server), { user: { token: hidden } }));
    const error = await refusal(client.cluster.get(SECRETS, { namespace, name: 'x' }, signal));
    expect(error).toMatchObject({ code: 'Unauthorized' });
    expect(JSON.stringify([error.message, error.cause, error.stack, client.lines])).not.toContain(hidden);
  });

  test('distinguish RBAC, quota and a terminating namespace, and include the server message', async () => {
    const { certificate, key } = await server.clientCertificate('nobody', [], 3600);
    const user = {
      'client-certificate-data': Buffer.from(certificate).toString('base64'),
      'client-key-data': Buffer.from(key).toString('base64'),
    };
    const nobody = testClient(withParts(directKubeconfig(server), { user })).cluster;
    const rbac = await refusal(nobody.list(SECRETS, { namespace }, signal));
    expect(rbac).toMatchObject({ code: 'Forbidden', denial: 'rbac' });
    expect(rbac.message).toContain('User "nobody" cannot list resource "secrets"');

    const full = await freshNamespace(server, 'full');
    const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { namespace: full, name: 'q' } };
    await cluster.create({ ...quota, spec: { hard: { 'count/configmaps': '0' } } }, signal);
    await expect
      .poll(
        async () =>
          (
            await refusal(
              cluster
                .create(configMap(full, 'one'), signal)
                .then(() => cluster.remove(CONFIG_MAPS, { namespace: full, name: 'one' }, signal)),
            )
          ).denial,
        POLL_OPTIONS,
      )
      .toBe('quota');

    const terminating = await freshNamespace(server, 'going');
    const kept = { namespace: terminating, name: 'kept', finalizers: ['test.example/keep'] };
    await cluster.apply(
      { ...configMap(terminating, 'kept'), metadata: kept },
      { fieldManager: 'test' },
      signal,
    );
    await server.kubectl(['delete', 'namespace', terminating, '--wait=false']);
    const ending = await refusal(cluster.create(configMap(terminating, 'late'), signal));
    expect(ending).toMatchObject({ code: 'Forbidden', denial: 'admission' });
    expect(ending.message).toContain('because it is being terminated');
    await cluster.mergePatch(
      CONFIG_MAPS,
      { namespace: terminating, name: 'kept' },
      { metadata: { finalizers: null } },
      signal,
    );
    await nobody.close();
  });

  test('for an untrusted server certificate name the likely cause', async () => {
    const other = connectionOf(directKubeconfig(lab.recovery)).kubeConfig.getCurrentCluster();
    const wrong = testClient(
      withParts(directKubeconfig(server), { cluster: { 'certificate-authority-data': other?.caData } }),
    );
    const error = await refusal(wrong.cluster.raw('/readyz', signal));
    expect(error).toMatchObject({ code: 'UntrustedCertificate' });
    expect(error.message).toContain('wrong certificate-authority-data in the kubeconfig');
    await wrong.cluster.close();
  });

  test('for too many requests are retried until the calls succeed', async () => {
    const level = {
      apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
      kind: 'PriorityLevelConfiguration',
      metadata: { name: 'test-closed' },
      spec: {
        type: 'Limited',
        limited: { nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: { type: 'Reject' } },
      },
    };
    const schema = {
      apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
      kind: 'FlowSchema',
      metadata: { name: 'test-closed' },
      spec: {
        priorityLevelConfiguration: { name: 'test-closed' },
        matchingPrecedence: 2,
        rules: [
          {
            subjects: [{ kind: 'User', user: { name: 'slowed' } }],
            nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }],
          },
        ],
      },
    };
    await cluster.apply(level, { fieldManager: 'test' }, signal);
    await cluster.apply(schema, { fieldManager: 'test' }, signal);
    const { certificate, key } = await server.clientCertificate('slowed', [], 3600);
    const user = {
      'client-certificate-data': Buffer.from(certificate).toString('base64'),
      'client-key-data': Buffer.from(key).toString('base64'),
    };
    const slowed = testClient(withParts(directKubeconfig(server), { user }), { callDeadline: seconds(60) });
    const rejected = async (): Promise<number> => {
      const metrics = await cluster.raw('/metrics', signal);
      const lines = metrics.matchAll(
        /^apiserver_flowcontrol_rejected_requests_total\{.*test-closed.*\} (\d+)$/gm,
      );
      return [...lines].reduce((total, line) => total + Number(line[1]), 0);
    };
    // Once the rules take effect, the server accepts one concurrent call and rejects the others.
    const round = () => Promise.all(Array.from({ length: 8 }, () => slowed.cluster.raw('/version', signal)));
    const answers: string[] = [];
    await expect
      .poll(
        async () => {
          answers.push(...(await round()));
          return rejected();
        },
        { timeout: 120_000 },
      )
      .toBeGreaterThan(0);
    expect(answers.every((answer) => answer.includes('gitVersion'))).toBe(true);
    await server.kubectl(['delete', 'flowschema/test-closed', 'prioritylevelconfiguration/test-closed']);
    await slowed.cluster.close();
  });
});

describe('a link that drops all packets', () => {
  beforeEach(() => server.link.heal());
  afterAll(() => server.link.heal());

  test('fails a call at its deadline, and the next call after healing opens a new connection', async () => {
    const callDeadline = seconds(8);
    const client = testClient(await server.linkedKubeconfig(), { callDeadline });
    expect(await client.cluster.raw('/readyz', signal)).toBe('ok');
    await server.link.cut();
    const error = await refusal(client.cluster.raw('/readyz', signal));
    expect(error).toMatchObject({ code: 'Unreachable' });
    expect(error.message).toContain('no answer within');
    // A retry would double the elapsed time.
    recordTiming(
      'unanswered API call, relative to its deadline',
      Number(client.calls.at(-1)?.millis) / callDeadline,
    );
    await server.link.heal();
    expect(await client.cluster.raw('/readyz', signal)).toBe('ok');
    await client.cluster.close();
  });

  test('does not delay a call that is aborted', async () => {
    const client = testClient(await server.linkedKubeconfig());
    await server.link.cut();
    const stop = new AbortController();
    const call = client.cluster.raw('/readyz', stop.signal);
    stop.abort(new Error('not interested any more'));
    await expect(call).rejects.toThrow('not interested any more');
    await client.cluster.close();
  });
});

test('a Pod reaches its own cluster with the token and CA of its ServiceAccount', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'antipode-service-account-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const authority = connectionOf(directKubeconfig(server)).kubeConfig.getCurrentCluster()?.caData ?? '';
  const token = await server.kubectl(['-n', namespace, 'create', 'token', 'default']);
  writeFileSync(join(directory, 'ca.crt'), Buffer.from(authority, 'base64'));
  // Some tools write a trailing newline, which is not allowed in a header.
  writeFileSync(join(directory, 'token'), `${token.trim()}\n`);
  const connection = inClusterConnection({ host: '127.0.0.1', port: String(serverPort(server)) }, directory);
  const pod = createCluster(connection, {
    name: 'objective',
    clock: systemClock,
    random: Math.random,
    log: recordingLog(),
    openPool: createConnectionPool,
    observer: unobservedClient,
  });
  const error = await refusal(pod.list(SECRETS, {}, signal));
  expect(error.message).toContain(`User "system:serviceaccount:${namespace}:default"`);
  await pod.close();
});

test('a closed client rejects every call', async () => {
  const client = testClient(directKubeconfig(server));
  await client.cluster.list(core('namespaces', 'Namespace', false), {}, signal);
  await client.cluster.close();
  expect((await refusal(client.cluster.raw('/readyz', signal))).message).toContain('client closed');
});
