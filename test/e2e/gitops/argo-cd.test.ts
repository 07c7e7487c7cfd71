/**
 * Takes the setups of docs/configure/gitops.md through releases, a DR test, a region loss and a failback, with the real
 * Argo CD in both regions. Every Application prunes and self-heals, and the standby's belong to an app of apps.
 */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { type LabArgoCd, startArgoCd } from '../../../hack/harness/argo-cd.ts';
import { ensureCsi, type LabCsi } from '../../../hack/harness/csi.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { type GitServer, startGitServer } from '../../../hack/harness/git-server.ts';
import { readRows } from '../../../hack/harness/writer.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { arrayAt, textAt } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { addRows } from '../moves/database.ts';
import { removeFromRegions } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, conditionIn, installOn } from '../support/antipode.ts';
import { type SmallApp, smallApp } from '../support/small-app.ts';
import { anApplication, applicationIn, isPaused, untilRefreshed } from './argo-cd.ts';
import {
  aJob,
  asYaml,
  aWorkload,
  exampleSpec,
  expectSuccess,
  fieldOf,
  jobPodsIn,
  notesOf,
  untilCaptured,
  untilFinding,
} from './support.ts';

const PRIMARY_ONLY = 'argo-primary';
const ZERO_REPLICAS = 'argo-zero';
/** The same manifests in both regions, with sync hooks, which cannot finish in a fenced region. */
const HOOKS = 'argo-hooks';
/** Zero replicas without ignore rules. */
const HEALS = 'argo-heals';
/** The standby's manifests lack the PVC. */
const PRUNES = 'argo-prunes';
const SETTINGS = {
  [PRIMARY_ONLY]: { suspend: false },
  [ZERO_REPLICAS]: exampleSpec('zero-replicas')['gitOps'],
  [HOOKS]: exampleSpec('same-manifests')['gitOps'],
  [HEALS]: { adopt: 'Tracked', suspend: false },
  [PRUNES]: { adopt: 'Tracked', suspend: false },
};
const NAMES = Object.keys(SETTINGS);
const HELD = [HEALS, PRUNES];
const objectives = { rpo: '1m', rto: '5m' };

let lab: Lab;
let csi: LabCsi;
let antipode: Antipode;
let git: GitServer;
let revision: string;
const argo = new Map<LabCluster, LabArgoCd>();
const rows = new Map<string, number>();

const app = (name: string) => smallApp(lab, antipode, name);
const eachApp = (work: (one: SmallApp) => Promise<unknown>, names = NAMES) =>
  Promise.all(names.map((name) => work(app(name))));

const aHook = (namespace: string, name: string, deletion: string) => ({
  ...aJob(namespace, name),
  metadata: {
    namespace,
    name,
    annotations: { 'argocd.argoproj.io/hook': 'PreSync', 'argocd.argoproj.io/hook-delete-policy': deletion },
  },
});

/** The PVC arrives with release 2, so a sync of release 1 would prune it. */
function manifests(name: string, release: number, replicas: number) {
  const hasPvc = release > 1 && (replicas > 0 || name !== PRUNES);
  const pod = hasPvc ? { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }] } : {};
  return asYaml([
    aNamespace(name),
    aWorkload(name, 'db', { replicas, image: `db:${release}`, pod }),
    ...(hasPvc ? [aClaim({ namespace: name, name: 'db' }, { labels: { app: 'db' } })] : []),
    ...([PRIMARY_ONLY, HOOKS].includes(name)
      ? [aHook(name, 'migrate', 'BeforeHookCreation'), aHook(name, 'check', 'HookSucceeded')]
      : []),
  ]);
}

async function commitRelease(release: number) {
  const { syncPolicy, ignoreDifferences } = exampleSpec('argo-cd/zero-replicas');
  const standby = [
    anApplication(git, HOOKS, `${HOOKS}/running`),
    anApplication(git, HEALS, `${HEALS}/standby`),
    ...[ZERO_REPLICAS, PRUNES].map((name) =>
      anApplication(git, name, `${name}/standby`, { syncPolicy, ignoreDifferences }),
    ),
  ];
  const files = NAMES.flatMap((name) => [
    [`${name}/running/app.yaml`, manifests(name, release, 1)],
    [`${name}/standby/app.yaml`, manifests(name, release, 0)],
  ]);
  revision = await git.commit({ ...Object.fromEntries(files), 'root/apps.yaml': asYaml(standby) });
}

async function expectRelease(one: SmallApp, cluster: LabCluster, release: number) {
  const isHeld = cluster === lab.recovery && HELD.includes(one.name);
  expect(await isPaused(cluster, one.name), one.name).toBe(isHeld);
  if (!isHeld) await untilRefreshed(cluster, one.name, revision);
  const running = await fieldOf(
    cluster,
    one.name,
    'deployment/db',
    '.spec.replicas} {.spec.template.spec.containers[0].image',
  );
  expect(running, one.name).toBe(`1 db:${isHeld ? 2 : release}`);
  await one.expectApps(cluster, ['db']);
}

async function expectStandby(one: SmallApp, cluster: LabCluster) {
  const waitsForHooks = [PRIMARY_ONLY, HOOKS].includes(one.name);
  await untilRefreshed(cluster, one.name, revision, waitsForHooks ? 'OutOfSync, syncing' : undefined);
  await one.expectApps(cluster, []);
}

const volumeOf = ({ name }: SmallApp, cluster: LabCluster) =>
  (cluster === lab.source ? csi.source : csi.recovery).volumePath(name, 'db');
const write = async (one: SmallApp, cluster: LabCluster) =>
  rows.set(one.name, await addRows(await volumeOf(one, cluster)));

async function expectData(one: SmallApp, cluster: LabCluster) {
  expect(await fieldOf(cluster, one.name, 'pvc/db', '.metadata.deletionTimestamp'), one.name).toBe('');
  expect(await readRows(await volumeOf(one, cluster)), one.name).toMatchObject({
    rows: rows.get(one.name),
    corrupt: [],
  });
  expect(await fieldOf(cluster, one.name, 'secret/generated', '.data.key')).toBe(btoa('first'));
}

const syncedRevisions = async (cluster: LabCluster, name: string) =>
  arrayAt(await applicationIn(cluster, name), 'status', 'history').map((entry) => textAt(entry, 'revision'));

beforeAll(async () => {
  lab = await getLab();
  csi = await ensureCsi(lab, { backend: 'shared' });
  git = await startGitServer();
  await commitRelease(1);
  for (const cluster of [lab.source, lab.recovery]) argo.set(cluster, await startArgoCd(lab, cluster));
  antipode = await installOn(lab, { regionValues: ['bothWays=true', 'recovery.tests=true'] });
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await lab.source.start();
  await antipode?.remove();
  for (const controllers of argo.values()) await controllers.remove();
  await git?.remove();
  await removeFromRegions(lab, NAMES);
});

test('releases run in the primary region, and neither workloads nor hooks run in the standby', async () => {
  await apply(
    lab.source,
    NAMES.map((name) => anApplication(git, name, `${name}/running`)),
  );
  await eachApp((one) => expectRelease(one, lab.source, 1));
  for (const [name, gitOps] of Object.entries(SETTINGS)) await app(name).declare({ objectives, gitOps });
  await app(HOOKS).untilReason('Fenced', 'OtherRegionClosed');
  await apply(lab.recovery, [anApplication(git, 'root', 'root')]);
  await eachApp((one) => expectStandby(one, lab.recovery), NAMES.slice(1));

  await commitRelease(2);

  await eachApp(async (one) => {
    await expectRelease(one, lab.source, 2);
    await lab.source.kubectl([
      '-n',
      one.name,
      'create',
      'secret',
      'generic',
      'generated',
      '--from-literal=key=first',
    ]);
    await write(one, lab.source);
    if (one.name !== PRIMARY_ONLY) await expectStandby(one, lab.recovery);
    await untilCaptured(one);
  });
});

test.each([
  [HEALS, 'RespectIgnoreDifferences=true'],
  [PRUNES, 'automated.prune'],
])('a switchover of %s is refused, and Feasible names %s', async (name, setting) => {
  expect((await app(name).execute(`${name}-refused`, { kind: 'Switchover' })).phase).toBe('Failed');
  expect(await untilFinding(app(name), setting)).toBe('DeployerInterferes');
});

test('Argo CD does not prune the copies of a DR test', async () => {
  const before = await applicationIn(lab.recovery, ZERO_REPLICAS);

  expect(conditionIn(await expectSuccess(app(ZERO_REPLICAS), 'Test'), 'Ready')?.status).toBe('True');

  expect(await applicationIn(lab.recovery, ZERO_REPLICAS)).toHaveProperty(
    'status.operationState.startedAt',
    textAt(before, 'status', 'operationState', 'startedAt'),
  );
});

test('a failover needs neither a commit nor the Git server', async () => {
  await eachApp((one) => one.declare({ objectives, gitOps: { adopt: 'Tracked', suspend: true } }), HELD);
  await eachApp(untilCaptured);
  await git.stop();
  await argo.get(lab.source)?.stop();
  await lab.source.kill();

  await eachApp(async (one) => {
    const status = await expectSuccess(one, 'Failover');
    expect
      .soft(notesOf(status).includes('kubectl -n argocd annotate'), one.name)
      .toBe(HELD.includes(one.name));
  });

  await git.start();
  await apply(lab.recovery, [anApplication(git, PRIMARY_ONLY, `${PRIMARY_ONLY}/running`)]);
  await untilRefreshed(lab.recovery, 'root', revision);
});

test.each(NAMES)('Argo CD neither undoes the failover of %s nor repeats its migration', async (name) => {
  await expectRelease(app(name), lab.recovery, 2);
  await expectData(app(name), lab.recovery);
  expect(await jobPodsIn(lab.recovery, name, 'migrate')).toBe('');
});

test('releases while away run in the recovery region only', async () => {
  await lab.source.start();
  await eachApp((one) => one.untilReason('Fenced', 'OtherRegionClosed'));
  await argo.get(lab.source)?.start();

  for (const release of [3, 4]) {
    await commitRelease(release);
    await eachApp(async (one) => {
      await expectRelease(one, lab.recovery, release);
      await expectStandby(one, lab.source);
    });
  }

  expect(await jobPodsIn(lab.recovery, HOOKS, 'migrate')).not.toBe('');
  await eachApp((one) => write(one, lab.recovery));
});

test('a sync that waits in the fenced region blocks a failback that would not cancel it', async () => {
  const one = app(PRIMARY_ONLY);
  await one.untilProtectedIn(lab.recovery);

  const status = await one.execute('stale-sync', { kind: 'Failback' });

  expect(status.phase).toBe('Failed');
  expect(JSON.stringify(status)).toContain('terminate-op');
});

test('a failback brings the rows and ends Synced, without a sync of an older release', async () => {
  const before = await syncedRevisions(lab.source, HOOKS);
  await app(PRIMARY_ONLY).declare({ objectives, gitOps: { suspend: true } });

  await eachApp(async (one) => {
    await one.untilProtectedIn(lab.recovery);
    await untilCaptured(one);
    await expectSuccess(one, 'Failback');
    await expectRelease(one, lab.source, 4);
    await expectData(one, lab.source);
  });

  expect(await syncedRevisions(lab.source, HOOKS)).toEqual(before);
});

test('the next release runs in the primary region, and the standby is resumed', async () => {
  await commitRelease(5);

  await eachApp(async (one) => {
    await expectRelease(one, lab.source, 5);
    await expectData(one, lab.source);
    await expectStandby(one, lab.recovery);
  });
});
