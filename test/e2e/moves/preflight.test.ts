/** Tests that planned moves take no avoidable downtime, and that the fence covers workloads added later. */
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { type Antipode, apply, conditionIn, installOn } from '../support/antipode.ts';
import { POLLING, type SmallApp, smallApp } from '../support/small-app.ts';
import { aDeployment, BOTH_WAYS, objectsIn, removeFromRegions } from './support.ts';

const NAMES = [
  'no-store',
  'at-once',
  'immutable',
  'passing',
  'checked',
  'new-worker',
  'target-lost',
] as const;
let lab: Lab;
let antipode: Antipode;
let directory: string;

const app = (name: (typeof NAMES)[number]) => smallApp(lab, antipode, name);
const podsIn = async (cluster: LabCluster, namespace: string) =>
  (await objectsIn(cluster, 'pods', [namespace])).map(({ metadata }) => metadata.uid);

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, { regionValues: [...BOTH_WAYS.regionValues, 'recovery.moveChecks=true'] });
  directory = await mkdtemp(join(tmpdir(), 'antipode-preflight-'));
});

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, NAMES);
  await rm(directory, { recursive: true, force: true });
});

test('a Switchover whose store cannot be written stops no Pod', async () => {
  const shop = app('no-store');
  const path = join(directory, 'store');
  await shop.protect({ replication: { store: { filesystem: { path } } } });
  const pods = await podsIn(lab.source, shop.name);
  // A file in place of the folder fails every write, even for root.
  await rename(path, join(directory, 'moved'));
  await writeFile(path, '');
  await apply(lab.source, [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: shop.name, name: 'change' } },
  ]);
  await shop.untilReason('Replicated', 'CaptureFailed');

  expect(await shop.dr('switchover', '--yes')).toEqual({
    code: 1,
    output: expect.stringContaining('--skip-preflight'),
  });
  expect(conditionIn(await shop.execute('no-store', { kind: 'Switchover' }), 'Admitted')?.reason).toBe(
    'PreflightFailed',
  );
  expect(await podsIn(lab.source, shop.name)).toEqual(pods);
});

test('a Failback right after a Switchover waits for the operator instead of being refused', async () => {
  const shop = app('at-once');
  await shop.protect();

  for (const command of ['switchover', 'failback']) {
    const { code, output } = await shop.dr(command, '--yes');
    expect(code, output).toBe(0);
  }

  await shop.expectApps(lab.source, ['web']);
  await shop.expectApps(lab.recovery, []);
});

test('a Failback that its target would reject stops no Pod', async () => {
  const shop = app('immutable');
  const database = (podManagementPolicy: string): Fields => {
    const { spec, ...deployment } = aDeployment(shop.name, 'db');
    return {
      ...deployment,
      kind: 'StatefulSet',
      spec: { ...(spec as Fields), serviceName: 'web', podManagementPolicy },
    };
  };
  await shop.protect({}, [database('OrderedReady')]);
  expect((await shop.execute('immutable-out', { kind: 'Switchover' })).phase).toBe('Succeeded');
  await shop.untilProtectedIn(lab.recovery);
  await lab.recovery.kubectl(['-n', shop.name, 'delete', 'statefulset', 'db', '--cascade=orphan']);
  await apply(lab.recovery, [database('Parallel')]);
  await shop.write(lab.recovery, '2');
  const pods = await podsIn(lab.recovery, shop.name);

  const { phase, message } = await shop.execute('immutable-back', { kind: 'Failback' });

  expect([phase, message]).toEqual(['Failed', expect.stringContaining('StatefulSet.apps/immutable/db')]);
  expect(await podsIn(lab.recovery, shop.name)).toEqual(pods);
});

/** Protects an application with a DNS record, and a Job as its `beforeDNS` check. */
async function protectWithCheck(shop: SmallApp, timeout: string, nodeSelector: Fields) {
  const pod = { restartPolicy: 'Never', containers: [{ name: 'check', image: 'check' }], nodeSelector };
  const cronJob = {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { namespace: shop.name, name: 'smoke' },
    spec: { schedule: '0 0 1 1 *', suspend: true, jobTemplate: { spec: { template: { spec: pod } } } },
  };
  const records = [
    {
      hostname: `${shop.name}.dr.test`,
      source: { addresses: ['192.0.2.8'] },
      recovery: { addresses: ['198.51.100.8'] },
    },
  ];
  const checks = [{ name: 'smoke', job: { fromCronJob: `${shop.name}/smoke` }, beforeDNS: true, timeout }];
  await shop.protect({ verification: { checks }, dns: { records, authoritativeServers: [lab.dns.server] } }, [
    cronJob,
  ]);
}

test('a check with beforeDNS that passes has finished before DNS is switched', async () => {
  const shop = app('passing');
  await protectWithCheck(shop, '1m', {});

  const { phase, steps = [] } = await shop.execute('passing', { kind: 'Switchover' });

  const [check, dns] = ['Check', 'DNS'].map((wanted) => steps.find(({ kind }) => kind === wanted));
  expect([phase, check?.phase, dns?.phase]).toEqual(['Succeeded', 'Succeeded', 'Succeeded']);
  expect(Date.parse(check?.finishedAt ?? '')).toBeLessThanOrEqual(Date.parse(dns?.startedAt ?? ''));
});

test('a check with beforeDNS that fails rolls the move back before DNS is switched', async () => {
  const shop = app('checked');
  await protectWithCheck(shop, '3s', { no: 'node' });

  const { message, steps = [] } = await shop.execute('checked', { kind: 'Switchover' });

  expect(message).toMatch(/^rolled back.*smoke/);
  expect(steps.filter(({ kind }) => kind === 'DNS').map(({ startedAt }) => startedAt)).toEqual([undefined]);
  await shop.expectApps(lab.source, ['web']);
  await shop.expectApps(lab.recovery, []);
});

test('a workload that is deployed to both regions after the move is stopped in the fenced one', async () => {
  const shop = app('new-worker');
  // Excluding a workload makes the fence list its members.
  await shop.protect({ resources: { namespaces: [shop.name], exclude: ['Deployment/new-worker/local'] } });
  expect((await shop.execute('new-worker', { kind: 'Switchover' })).phase).toBe('Succeeded');
  await shop.untilProtectedIn(lab.recovery);

  await apply(lab.source, [aDeployment(shop.name, 'mailer'), aDeployment(shop.name, 'local')]);
  await expect.poll(() => podsIn(lab.source, shop.name), POLLING).toHaveLength(2);
  await apply(lab.recovery, [aDeployment(shop.name, 'mailer')]);

  await shop.expectApps(lab.source, ['local']);
  await shop.expectApps(lab.recovery, ['mailer', 'web']);
});

test('a Switchover rolls back as soon as its target is marked Failed, without waiting for the step timeout', async () => {
  const shop = app('target-lost');
  const stuck = {
    name: 'no-node',
    match: "object.kind == 'Deployment'",
    patch: [{ op: 'add', path: '/spec/template/spec/nodeSelector', value: '{"no": "node"}' }],
  };
  await shop.protect({ failover: { stepTimeout: '1h' }, replication: { transforms: [stuck] } });

  const moving = shop.execute('target-lost', { kind: 'Switchover', skipPreflight: true });
  await expect.poll(() => podsIn(lab.recovery, shop.name), POLLING).toHaveLength(1);
  await lab.recovery.kill();

  expect(conditionIn(await moving, 'Complete')?.reason).toBe('RolledBack');
  await shop.expectApps(lab.source, ['web']);
});
