/** Tests the parts of the model that the lab cannot confirm: containers, data, faults and determinism. */
import { readdirSync, readFileSync } from 'node:fs';
import { loadAll } from 'js-yaml';
import { expect, test, vi } from 'vitest';
import { helperDeployment, helperService } from '../../../src/domain/executions/dr-test/isolation-helper.ts';
import { probeJob } from '../../../src/domain/executions/dr-test/isolation-probe.ts';
import { DR_TEST_LABEL, isolationPolicy } from '../../../src/domain/executions/dr-test/network-policies.ts';
import { EXIT_CODES } from '../../../src/domain/executions/dr-test/program-contract.ts';
import { dice } from '../kernel/random.ts';
import { NotModelled, Scheduler } from '../kernel/scheduler.ts';
import { type ClusterOptions, ModelCluster } from './cluster.ts';
import {
  claim,
  fromSnapshot,
  job,
  mounting,
  named,
  pod,
  service,
  snapshot,
  template,
  workload,
} from './contract/manifests.ts';
import { mergePatch } from './json.ts';
import type { Manifest } from './objects.ts';
import type { Container } from './program.ts';

const FILES = new Map([['row', { content: '1', bytes: 1, modifiedAt: 0 }]]);

async function given(options: Partial<ClusterOptions> = {}) {
  const scheduler = new Scheduler();
  const started: Container[] = [];
  const cluster = new ModelCluster({
    name: 'west',
    scheduler,
    dice: dice('test'),
    hasAntipodeCrds: true,
    hasSnapshots: true,
    bindingMode: 'Immediate',
    address: '192.0.2.1',
    program: (container) => started.push(container),
    ...options,
  });
  const { api } = cluster;
  const pass = (seconds = 30) => scheduler.run(() => scheduler.pause(seconds * 1000));
  const deploy = (...objects: readonly object[]) => {
    for (const object of objects)
      api.create(mergePatch({ kind: '', metadata: { namespace: 'default' } }, object));
    return pass();
  };
  await pass();
  return {
    scheduler,
    cluster,
    api,
    started,
    pass,
    deploy,
    running: () =>
      cluster
        .runningPods()
        .flatMap(({ metadata }) => metadata.labels?.['app'] ?? [])
        .toSorted(),
    send: (method: string, path: string) => api.handle({ method, path, headers: {}, user: 'test' }),
  };
}

const inDefault = (kind: string, name: string) => ({ kind, metadata: { namespace: 'default', name } });

test('a seed reproduces every object, and a settled cluster schedules nothing', async () => {
  const [first, second] = [await given(), await given()];
  for (const { deploy, pass } of [first, second]) {
    await deploy(
      workload('Deployment', 'web', { replicas: 3 }),
      service('web'),
      workload('StatefulSet', 'db', { volumeClaimTemplates: [claim('data')] }),
    );
    await pass(7200);
  }
  const after = vi.spyOn(first.scheduler, 'after');
  await first.pass(86_400);

  expect(first.running()).toEqual(['db', 'web', 'web', 'web']);
  expect(first.api.everything()).toEqual(second.api.everything());
  expect(after.mock.calls.filter(([, , owner]) => owner === undefined)).toEqual([]);
});

test('a container starts after its Secret exists and its init container has succeeded', async () => {
  const { deploy, started, pass, running, send } = await given();
  await deploy(
    pod('app', {
      automountServiceAccountToken: false,
      initContainers: [{ name: 'init', image: 'init:1' }],
      containers: [
        {
          name: 'main',
          image: 'app:1',
          envFrom: [{ secretRef: { name: 'task' } }],
          volumeMounts: [{ name: 'task', mountPath: '/task' }],
        },
      ],
      volumes: [{ name: 'task', secret: { secretName: 'task' } }],
    }),
  );
  expect(started).toEqual([]);

  await deploy(named('Secret', 'task', { stringData: { key: 'value' } }));
  expect(running()).toEqual([]);

  for (const line of ['first', 'last']) started[0]?.log(line);
  started[0]?.exit(0);
  await pass();
  expect(started[1]).toMatchObject({
    environment: { key: 'value', HOSTNAME: 'app' },
    files: new Map([['/task/key', 'value']]),
  });
  expect(send('GET', '/api/v1/namespaces/default/pods/app/log?container=init&tailLines=1')).toMatchObject({
    body: 'last\n',
  });
});

test.each(['Immediate', 'WaitForFirstConsumer'] as const)(
  'with %s binding, a clone has the data of its snapshot, and deletion frees both',
  async (bindingMode) => {
    const { cluster, api, deploy, started, pass } = await given({ bindingMode });
    await deploy(claim('data'), pod('app', mounting('data')));
    Object.assign(cluster.diskOf('default', 'data') ?? {}, { files: FILES });
    await deploy(snapshot('copy', 'data'));
    Object.assign(cluster.diskOf('default', 'data') ?? {}, { files: new Map() });

    await deploy(claim('clone', fromSnapshot('copy')), pod('reader', mounting('clone')));
    expect(started[1]?.disks.get('/data')?.files).toBe(FILES);

    for (const object of api.everything('default')) api.remove(object);
    await pass();
    expect([cluster.disks.size, cluster.snapshots.size, api.all('PersistentVolume').length]).toEqual([
      0, 0, 0,
    ]);
  },
);

test('an NFS volume is the disk at its address', async () => {
  const { cluster, deploy } = await given();
  cluster.disks.set('filer:/shop', { id: 'filer:/shop', files: FILES });
  const spec = {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    nfs: { server: 'filer', path: '/shop' },
  };
  await deploy(named('PersistentVolume', 'share', { spec }), claim('data', { storageClassName: '' }));

  expect(cluster.diskOf('default', 'data')?.files).toBe(FILES);
});

test('after a power loss, only restartable containers run again', async () => {
  const { cluster, api, deploy, pass, running, started } = await given();
  await deploy(pod('server'), pod('once', { restartPolicy: 'Never' }));
  const [version, callback] = [api.version, vi.fn<() => void>()];
  for (const container of started) {
    container.after(1000, callback);
    container.onTerminate(callback);
  }

  cluster.stop();
  await pass();
  expect([running(), api.version]).toEqual([[], version]);

  cluster.start();
  await pass();
  expect(running()).toEqual(['server']);
  expect(api.get('Pod', 'default', 'once')?.status.phase).toBe('Failed');
  expect(callback).not.toHaveBeenCalled();
});

test.each([30, 0])(
  'a Pod that is deleted with %i seconds of grace is signalled, and runs for a moment longer',
  async (gracePeriodSeconds) => {
    const { api, deploy, pass, running, started } = await given();
    await deploy(pod('app'));
    const handler = vi.fn<() => void>();
    started[0]?.onTerminate(handler);

    api.remove(inDefault('Pod', 'app'), { gracePeriodSeconds });
    await pass(0.1);
    expect(running()).toEqual(['app']);
    expect(handler).toHaveBeenCalledOnce();

    await pass();
    expect([running(), api.all('Pod', 'default')]).toEqual([[], []]);
  },
);

test('Pods and PVCs wait for capacity', async () => {
  const { cluster, api, deploy, pass, running } = await given();
  [cluster.podCapacity, cluster.diskCapacity] = [1, 0];
  await deploy(workload('Deployment', 'web', { replicas: 2 }), claim('data'));
  expect([running(), cluster.disks.size]).toEqual([['web'], 0]);
  expect(api.all('Pod').map(({ status }) => status.conditions?.[0]?.reason)).toContain('Unschedulable');

  [cluster.podCapacity, cluster.diskCapacity] = [2, 1];
  await pass();
  expect([running(), cluster.disks.size]).toEqual([['web', 'web'], 1]);
});

test('a rollout that cannot start keeps the old Pod and exceeds its deadline', async () => {
  const { api, deploy, pass, running } = await given();
  await deploy(workload('Deployment', 'web'));

  api.patch(inDefault('Deployment', 'web'), { spec: { template: template('web', mounting('absent')) } });
  await pass(700);

  expect(running()).toEqual(['web']);
  expect(api.get('Deployment', 'default', 'web')?.status.conditions?.map(({ reason }) => reason)).toEqual([
    'MinimumReplicasAvailable',
    'ProgressDeadlineExceeded',
  ]);
});

test('a failing Job is retried up to its limit', async () => {
  const { api, deploy } = await given({ program: (container) => container.exit(1) });
  await deploy(job('task', { backoffLimit: 1 }));

  expect(api.get('Job', 'default', 'task')?.status).toMatchObject({
    failed: 2,
    conditions: [{ type: 'FailureTarget' }, { type: 'Failed', reason: 'BackoffLimitExceeded' }],
  });
});

test.each([true, false])(
  'a restore of etcd brings back objects but not disks (revision bumped: %s)',
  async (isBumped) => {
    const { cluster, api, deploy, pass, running } = await given();
    await deploy(pod('early'), claim('data'), pod('db', mounting('data')));
    const backup = api.backup();
    for (const object of api.everything('default')) api.remove(object);
    await pass();
    await deploy(pod('late'));
    const { revision } = api.backup();

    api.restore(backup, isBumped);
    expect(api.backup().revision > revision).toBe(isBumped);
    await pass();

    expect(running()).toEqual(['early']);
    expect(cluster.diskOf('default', 'data')).toBeUndefined();
  },
);

test.each([
  ['its policy', {}, 0],
  ['open egress', { egress: [{}] }, EXIT_CODES.leak],
  ['no ingress', { ingress: [] }, EXIT_CODES.cutOff],
  ['no way to DNS', { egress: [{ ports: [{ port: 8080 }] }] }, EXIT_CODES.noDns],
])("a DR test's probe reports what it finds with %s", async (_, spec, exitCode) => {
  const { api, deploy, pass, started } = await given();
  const [namespace, settings] = [
    'drill-1',
    { image: 'antipode:1', hasPullSecret: false, tolerations: [], assignsUsers: false },
  ];
  await deploy(
    named('Namespace', namespace, { metadata: { labels: { [DR_TEST_LABEL]: '1' } } }),
    mergePatch(isolationPolicy(namespace, '1', []), { spec }),
    helperService(namespace),
    helperDeployment(namespace, settings, []),
  );

  await deploy(
    probeJob(namespace, 'isolation', api.all('Service', namespace)[0]?.spec.clusterIP ?? '', settings),
  );
  await pass(60);

  expect(api.all('Pod', namespace).at(-1)?.status.containerStatuses?.[0]?.state.terminated?.exitCode).toBe(
    exitCode,
  );
  expect(started).toEqual([]);
});

test('the CRDs admit every example', async () => {
  const { api } = await given();
  const examples = readdirSync('examples', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.yaml'))
    .flatMap((file) => loadAll(readFileSync(`examples/${file}`, 'utf8')) as (Manifest | null)[])
    .filter((object): object is Manifest => object?.apiVersion?.startsWith('antipode.dev/') === true);

  expect(examples.length).toBeGreaterThan(10);
  for (const example of examples)
    expect(
      api.create({ ...example, metadata: { namespace: 'default', generateName: 'example-' } }),
    ).toMatchObject({ spec: example['spec'] });
});

test.each([
  ['GET', '/metrics'],
  ['GET', '/apis/example.com/v1/widgets'],
  ['GET', '/api/v1/pods?resourceVersionMatch=Exact'],
  ['GET', '/api/v1/namespaces/default/services/kubernetes/proxy/'],
  ['DELETE', '/api/v1/namespaces/default/pods'],
  ['PATCH', '/api/v1/namespaces/default'],
])('%s %s is not modelled', async (method, path) => {
  const { send } = await given();

  expect(() => send(method, path)).toThrow(NotModelled);
});
