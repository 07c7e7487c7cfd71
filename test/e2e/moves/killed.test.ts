/**
 * Runs each kind of execution and kills the reconciler after each of its writes. The application is one Deployment
 * with one PVC and one DNS record. The real operator runs between executions. A repeated effect would show as a second
 * Pod, PVC or Deployment, or as an extra change to a fence.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureCsi, type LabCsi } from '../../../hack/harness/csi.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { askAuthority } from '../../../hack/harness/dns.ts';
import { readRows } from '../../../hack/harness/writer.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { type DRExecutionStatus, drExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { fenceName } from '../../../src/recovery/fencing/policy.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { ADMISSION_POLICIES, EXECUTIONS, PODS, PVCS } from '../../../src/system/kube/resource-types.ts';
import { connect } from '../connect.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, aScenario, conditionIn, installOn } from '../support/antipode.ts';
import { aDatabase, addRows } from './database.ts';
import { driveWithKills, type Surroundings } from './killed-reconciler.ts';
import { appsIn, BOTH_WAYS, removeFromRegions, type Scenario, scenarioOn } from './support.ts';

const APP = 'mortal';
const KEY = { namespace: 'mortal-dr', name: 'db' };
const HOSTNAME = 'mortal.dr.test';
const [AT_HOME, AWAY] = ['192.0.2.1', '198.51.100.1'];
const DEPLOYMENTS = { ...PODS, group: 'apps', resource: 'deployments', kind: 'Deployment' };
const POLLING = { timeout: 60_000, interval: 200 };
const MOVE_NAMES = { control: { moveNames: true } };
const watching = new AbortController();
const { signal } = watching;
/** Every object that the application has ever had, by UID. */
const created = new Map<string | undefined, string>();
let lab: Lab;
let csi: LabCsi;
let antipode: Antipode;
let scenario: Scenario;
let world: Surroundings;
let rows: number;

const volumeIn = (cluster: LabCluster) =>
  (cluster === lab.source ? csi.source : csi.recovery).volumePath(APP, 'db');

async function writeIn(cluster: LabCluster): Promise<void> {
  rows = await addRows(await volumeIn(cluster));
}

async function recordCreations(cluster: Cluster): Promise<void> {
  for (const type of [PODS, PVCS, DEPLOYMENTS]) {
    const transform = (object: KubeObject) => {
      const { namespace = '', name, uid } = object.metadata;
      if (namespace.endsWith(APP) && name.startsWith('db')) created.set(uid, `${cluster.name} ${type.kind}`);
      return object;
    };
    await cluster.informer(type, { transform }, signal).synced(signal);
  }
}

const fenceGenerations = () =>
  Promise.all(
    world.regions.map(
      async (one) =>
        (await one.get(ADMISSION_POLICIES, { name: fenceName(KEY) }, signal))?.metadata.generation ?? 0,
    ),
  );

interface KillOptions {
  readonly cancelWhen?: (status: DRExecutionStatus) => boolean;
  /** The final capture restarts after each kill and is the same in every move, so only one test kills it. */
  readonly sparing?: 'capture';
}

async function executeWithKills(name: string, spec: Fields, { cancelWhen, sparing }: KillOptions = {}) {
  const key = { ...KEY, name };
  const type = EXECUTIONS;
  const status = async () =>
    drExecutionStatus.parse((await world.objective.get(type, key, signal))?.['status'] ?? {});
  await antipode.operator().kill();
  const [known, before] = [created.size, await fenceGenerations()];
  await scenario.start(name, spec);
  const hasEnded = async () => {
    const now = await status();
    if (cancelWhen?.(now) === true)
      await world.objective.mergePatch(type, key, { spec: { control: { cancelled: true } } }, signal);
    return now.finishedAt !== undefined;
  };
  const kills = await driveWithKills(world, key, hasEnded, sparing);
  const [home, away] = (await fenceGenerations()).map((after, index) => after - (before[index] ?? 0));
  return {
    message: (await status()).message,
    kills: kills.join('\n'),
    fenceChanges: { home, away },
    creations: () => [...created.values()].slice(known).toSorted(),
  };
}

/** A planned move needs `DNSReady`, and the operator that would update it is about to be killed. */
async function untilMovableFrom(active: LabCluster): Promise<void> {
  await scenario.untilProtectedIn(active);
  await scenario.until('DNS is ready', (status) => conditionIn(status, 'DNSReady')?.status === 'True');
}

async function expectOnlyIn(active: LabCluster): Promise<void> {
  const isHome = active === lab.source;
  await expect.poll(() => appsIn(active, APP), POLLING).toEqual(['db']);
  await antipode.killAndRestart();
  await expect
    .poll(() => scenario.kubectl('get', 'drx', '-o', 'jsonpath={.items[*].metadata.finalizers}'), POLLING)
    .toBe('');
  await untilMovableFrom(active);
  expect(await appsIn(isHome ? lab.recovery : lab.source, APP)).toEqual([]);
  expect(await readRows(await volumeIn(active))).toMatchObject({ rows, corrupt: [] });
  await expect.poll(() => askAuthority(lab.dns.server, HOSTNAME), POLLING).toEqual([isHome ? AT_HOME : AWAY]);
}

beforeAll(async () => {
  lab = await getLab();
  csi = await ensureCsi(lab, { backend: 'shared' });
  await apply(lab.source, [aNamespace(APP), aClaim({ namespace: APP, name: 'db' }), aDatabase(APP)]);
  antipode = await installOn(lab, BOTH_WAYS);
  // A false Failed verdict, caused by a busy machine, would persist while the operator is down.
  const patient = JSON.stringify({ spec: { failure: { for: '10m' } } });
  await lab.objective.kubectl([
    'patch',
    'rh',
    lab.source.name,
    lab.recovery.name,
    '--type=merge',
    '-p',
    patient,
  ]);
  scenario = scenarioOn(lab, antipode, KEY);
  const regions = [await connect(lab.source), await connect(lab.recovery)];
  world = { objective: await connect(lab.objective), regions, storeDir: antipode.storeDir };
  await lab.source.kubectl(['-n', APP, 'rollout', 'status', 'deployment/db', '--timeout=120s']);
  await Promise.all([writeIn(lab.source), ...regions.map(recordCreations)]);
  const dns = {
    records: [{ hostname: HOSTNAME, source: { addresses: [AT_HOME] }, recovery: { addresses: [AWAY] } }],
    authoritativeServers: [lab.dns.server],
    moment: 'OnRequest',
  };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [APP], spec: { objectives: { rpo: '1h', rto: '10m' }, dns } }),
  ]);
  await untilMovableFrom(lab.source);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  watching.abort();
  await antipode?.remove();
  await removeFromRegions(lab, [APP]);
  await lab.objective.kubectl(['delete', 'namespace', KEY.namespace, '--ignore-not-found', '--wait=false']);
  await Promise.all([world.objective, ...world.regions].map((cluster) => cluster.close()));
});

const ALL_AWAY = ['eu-north Deployment', 'eu-north PersistentVolumeClaim', 'eu-north Pod'];

test('a DR test creates each object once, and removes it', async () => {
  const { message, kills, creations } = await executeWithKills('audit', { kind: 'Test' });

  expect(message).toMatch('can be recovered in eu-north');
  expect(kills).toMatch('remove Namespace in eu-north');
  await expect.poll(creations, POLLING).toEqual(ALL_AWAY);
  const namespaces = ['get', 'namespaces', '-l', '!antipode.dev/stand-in', '-o', 'name'];
  expect(await lab.recovery.kubectl(namespaces)).not.toMatch(APP);
});

test('a Restore recreates a deleted object once', async () => {
  await lab.source.kubectl(['-n', APP, 'delete', 'deployment/db']);

  const objects = [`Deployment/${APP}/db`];
  const control = { skip: [{ step: 'recapture', comment: 'no scenario controller runs' }] };
  const { message, kills, creations } = await executeWithKills('undo', { kind: 'Restore', objects, control });

  expect(message).toMatch('restored objects in eu-west');
  expect(kills).toMatch('Deployment in eu-west');
  await expect.poll(creations, POLLING).toEqual(['eu-west Deployment', 'eu-west Pod']);
});

test('a Switchover that is cancelled before the DNS cutover rolls back with every row', async () => {
  await writeIn(lab.source);

  const { message, kills, fenceChanges, creations } = await executeWithKills(
    'second-thoughts',
    { kind: 'Switchover' },
    {
      cancelWhen: (status) => status.message?.startsWith('only the DNS cutover remains') === true,
      sparing: 'capture',
    },
  );

  expect(message).toMatch('rolled back: eu-west is unfenced');
  expect(kills).toMatch('replace ValidatingAdmissionPolicy in eu-west at journal Running reopen');
  await expectOnlyIn(lab.source);
  expect(fenceChanges).toEqual({ home: 2, away: 2 });
  expect(creations()).toEqual([...ALL_AWAY, 'eu-west Pod']);
});

test('a Switchover transfers every row, and starts the application once', async () => {
  await writeIn(lab.source);

  const { message, kills, fenceChanges, creations } = await executeWithKills('storm', {
    kind: 'Switchover',
    ...MOVE_NAMES,
  });

  expect(message).toMatch('moved to eu-north: lost nothing');
  expect(kills).toMatch('antipode/points/');
  await expectOnlyIn(lab.recovery);
  expect(fenceChanges).toEqual({ home: 1, away: 2 });
  expect(creations()).toEqual(['eu-north PersistentVolumeClaim', 'eu-north Pod']);
});

test('a Failback transfers every row to the primary region, and keeps the previous volume', async () => {
  const former = { path: await volumeIn(lab.source), rows };
  await writeIn(lab.recovery);

  const { message, kills, fenceChanges, creations } = await executeWithKills(
    'home',
    { kind: 'Failback', ...MOVE_NAMES },
    { sparing: 'capture' },
  );

  expect(message).toMatch('moved to eu-west: lost nothing');
  expect(kills).toMatch('remove PersistentVolumeClaim in eu-west');
  await expectOnlyIn(lab.source);
  expect(fenceChanges).toEqual({ home: 2, away: 1 });
  expect(creations()).toEqual(['eu-west PersistentVolumeClaim', 'eu-west Pod']);
  expect((await readRows(former.path)).rows).toBe(former.rows);
});

test('a Failover into a fenced region unfences it, and starts the application once', async () => {
  const { message, kills, fenceChanges, creations } = await executeWithKills('lost', {
    kind: 'Failover',
    ...MOVE_NAMES,
  });

  expect(message).toMatch('recovered in eu-north');
  expect(kills).toMatch('replace ValidatingAdmissionPolicy in eu-north at journal Running open');
  await expectOnlyIn(lab.recovery);
  expect(fenceChanges).toEqual({ home: 0, away: 2 });
  expect(creations()).toEqual(['eu-north PersistentVolumeClaim', 'eu-north Pod']);
});
