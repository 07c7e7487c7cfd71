/**
 * Takes the setups of docs/configure/gitops.md through a release, a DR test, a region loss and a failback, with the
 * real Flux controllers in all three clusters. The scenarios are in Git too.
 */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureCsi, type LabCsi } from '../../../hack/harness/csi.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { FLUX_NAMESPACE, type LabFlux, startFlux } from '../../../hack/harness/flux.ts';
import { type GitServer, startGitServer } from '../../../hack/harness/git-server.ts';
import { readRows } from '../../../hack/harness/writer.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import type { DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { getLab } from '../lab.ts';
import { addRows } from '../moves/database.ts';
import { removeFromRegions } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, conditionIn, installOn } from '../support/antipode.ts';
import { POLLING, SCENARIOS, type SmallApp, smallApp } from '../support/small-app.ts';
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
  untilReconciled,
} from './support.ts';

const SETTINGS = {
  'primary-only': exampleSpec('primary-only')['gitOps'],
  'zero-replicas': exampleSpec('zero-replicas')['gitOps'],
  'same-manifests': exampleSpec('same-manifests')['gitOps'],
  // Zero replicas without Flux's ignore rules.
  held: { adopt: 'Tracked', suspend: false },
};
const NAMES = Object.keys(SETTINGS);
/** A standby with zero replicas has no Jobs in Git, because they would run there. */
const WITH_JOBS = ['primary-only', 'same-manifests'];

let lab: Lab;
let csi: LabCsi;
let antipode: Antipode;
let git: GitServer;
let revision: string;
const flux = new Map<LabCluster, LabFlux>();
const rows = new Map<string, number>();

const app = (name: string) => smallApp(lab, antipode, name);
const eachApp = (work: (one: SmallApp) => Promise<unknown>, names = NAMES) =>
  Promise.all(names.map((name) => work(app(name))));

function manifests(name: string, release: number, replicas: number) {
  const settings = `settings-${release}`;
  const volume = (source: object) => ({ volumes: [{ name: 'data', ...source }] });
  return asYaml([
    aNamespace(name),
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace: name, name: settings },
      data: { release: `${release}` },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace: name, name: 'web' },
      spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
    },
    aClaim({ namespace: name, name: 'db' }),
    aWorkload(name, 'db', { replicas, pod: volume({ persistentVolumeClaim: { claimName: 'db' } }) }),
    aWorkload(name, 'web', {
      replicas,
      image: `web:${release}`,
      pod: volume({ configMap: { name: settings } }),
    }),
    ...(WITH_JOBS.includes(name) ? [aJob(name, `migrate-${release}`)] : []),
  ]);
}

async function commitRelease(release: number) {
  const files = NAMES.flatMap((name) => [
    [`${name}/running/app.yaml`, manifests(name, release, 1)],
    [`${name}/standby/app.yaml`, manifests(name, release, 0)],
  ]);
  revision = await git.commit(Object.fromEntries(files));
}

async function commitScenarios(settings: Fields) {
  const scenarios = Object.entries(settings).map(([name, gitOps]) =>
    aScenario(lab, { namespace: SCENARIOS, name, namespaces: [name], spec: { gitOps } }),
  );
  revision = await git.commit({ 'scenarios/all.yaml': asYaml([aNamespace(SCENARIOS), ...scenarios]) });
}

const sync = (cluster: LabCluster, name: string, path: string, more: Fields = {}) =>
  apply(cluster, [
    {
      apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
      kind: 'Kustomization',
      metadata: { namespace: FLUX_NAMESPACE, name },
      spec: {
        interval: '15s',
        retryInterval: '2s',
        timeout: '2m',
        prune: true,
        path,
        sourceRef: { kind: 'GitRepository', name: 'apps' },
        ...more,
      },
    },
  ]);

const ofFlux = (cluster: LabCluster, name: string, path: string) =>
  fieldOf(cluster, FLUX_NAMESPACE, `kustomization/${name}`, path);

const expectSynced = (cluster: LabCluster, name: string) =>
  untilReconciled(cluster, FLUX_NAMESPACE, `kustomization/${name}`, revision);

async function expectRelease(one: SmallApp, cluster: LabCluster, release: number) {
  const { name } = one;
  await expect
    .poll(() => fieldOf(cluster, name, 'deployment/web', '.spec.template.spec.containers[0].image'), POLLING)
    .toBe(`web:${release}`);
  await one.expectApps(cluster, ['db', 'web']);
  await expect
    .poll(() => fieldOf(cluster, name, `job/migrate-${release}`, '.status.succeeded'), POLLING)
    .toBe(WITH_JOBS.includes(name) ? '1' : '');
}

beforeAll(async () => {
  lab = await getLab();
  csi = await ensureCsi(lab, { backend: 'shared' });
  antipode = await installOn(lab, { regionValues: ['bothWays=true', 'recovery.tests=true'] });
  git = await startGitServer();
  await commitRelease(1);
  for (const cluster of [lab.source, lab.recovery, lab.objective]) {
    flux.set(cluster, await startFlux(lab, cluster));
    const spec = { interval: '2s', url: git.url, ref: { branch: 'main' } };
    await apply(cluster, [
      {
        apiVersion: 'source.toolkit.fluxcd.io/v1',
        kind: 'GitRepository',
        metadata: { namespace: FLUX_NAMESPACE, name: 'apps' },
        spec,
      },
    ]);
  }
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await lab.source.start();
  for (const controllers of flux.values()) await controllers.remove();
  await git?.remove();
  await antipode?.remove();
  await removeFromRegions(lab, NAMES);
});

test('Flux reports scenarios from Git as ready only when they are protected', async () => {
  await commitScenarios(SETTINGS);
  await sync(lab.objective, 'scenarios', 'scenarios', { wait: true, timeout: '30s' });
  await expect
    .poll(
      () => ofFlux(lab.objective, 'scenarios', '.status.conditions[?(@.type=="Healthy")].status'),
      POLLING,
    )
    .toBe('False');

  await eachApp(({ name }) => sync(lab.source, name, `${name}/running`));

  await expectSynced(lab.objective, 'scenarios');
  await eachApp((one) => one.untilProtectedIn(lab.source));
});

test('a release reaches both regions, and nothing runs in the standby', async () => {
  await app('same-manifests').untilReason('Fenced', 'OtherRegionClosed');
  await sync(lab.recovery, 'same-manifests', 'same-manifests/running');
  await sync(lab.recovery, 'zero-replicas', 'zero-replicas/standby', {
    ignore: exampleSpec('flux/zero-replicas')['ignore'],
  });
  await sync(lab.recovery, 'held', 'held/standby');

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
    rows.set(one.name, await addRows(await csi.source.volumePath(one.name, 'db')));
    if (one.name !== 'primary-only') await expectSynced(lab.recovery, one.name);
    await one.expectApps(lab.recovery, []);
  });
});

test('Feasible names the setting that keeps Flux from undoing a failover', async () => {
  const { feasibility } = await app('held').until(
    'has the finding',
    (status) => conditionIn(status, 'Feasible')?.reason === 'DeployerInterferes',
  );
  expect(feasibility?.findings[0]?.remedy).toContain(
    '{ paths: [/spec/replicas], target: { kind: Deployment } }',
  );

  await commitScenarios({ ...SETTINGS, held: { ...SETTINGS.held, suspend: true } });

  // On a busy machine, captures may be too slow for the short RPO of these tests.
  const isAccepted = ({ feasibility: result, acceptedSpec }: DRScenarioStatus) =>
    acceptedSpec?.gitOps !== undefined &&
    result?.notRehearsed === 0 &&
    result.findings.every(({ reason }) => reason === 'RPOTooShort');
  await eachApp((one) => one.until('passes the dry run', isAccepted), NAMES.slice(1));
});

test('a DR test passes beside Flux', async () => {
  for (const name of NAMES.slice(0, 3))
    expect(conditionIn(await expectSuccess(app(name), 'Test'), 'Ready')?.status).toBe('True');
});

test('a failover needs neither a commit nor the Git server, and Flux does not undo it', async () => {
  await eachApp(untilCaptured);
  await git.stop();
  await flux.get(lab.source)?.stop();
  await lab.source.kill();

  await eachApp(async (one) => {
    const status = await expectSuccess(one, 'Failover');
    expect(notesOf(status).includes('flux -n flux-system resume kustomization')).toBe(one.name === 'held');
  });

  await git.start();
  await sync(lab.recovery, 'primary-only', 'primary-only/running');
  expect(await ofFlux(lab.recovery, 'held', '.spec.suspend')).toBe('true');
  await eachApp(async (one) => {
    if (one.name !== 'held') await expectSynced(lab.recovery, one.name);
    await expectRelease(one, lab.recovery, 2);
    expect(await readRows(await csi.recovery.volumePath(one.name, 'db'))).toMatchObject({
      rows: rows.get(one.name),
      corrupt: [],
    });
    expect(await fieldOf(lab.recovery, one.name, 'secret/generated', '.data.key')).toBe(btoa('first'));
    expect(await jobPodsIn(lab.recovery, one.name, 'migrate-2')).toBe('');
  });
});

test('a release while away runs in the recovery region only', async () => {
  await lab.source.start();
  await eachApp((one) => one.untilReason('Fenced', 'OtherRegionClosed'));
  await flux.get(lab.source)?.start();

  await commitRelease(3);

  await eachApp(async (one) => {
    await expectRelease(one, lab.recovery, one.name === 'held' ? 2 : 3);
    await expectSynced(lab.source, one.name);
    await one.expectApps(lab.source, []);
    rows.set(one.name, await addRows(await csi.recovery.volumePath(one.name, 'db')));
  });
});

test('a failback brings the rows and does not repeat the migration', async () => {
  await eachApp(async (one) => {
    await one.untilProtectedIn(lab.recovery);
    await untilCaptured(one);
    await expectSuccess(one, 'Failback');
    await expectSynced(lab.source, one.name);
    await expectRelease(one, lab.source, 3);
    expect(await readRows(await csi.source.volumePath(one.name, 'db'))).toMatchObject({
      rows: rows.get(one.name),
      corrupt: [],
    });
    expect(await jobPodsIn(lab.source, one.name, 'migrate-3')).toBe('');
  });
});

test('the next release runs in the primary region, and Flux is ready everywhere', async () => {
  await commitRelease(4);

  await eachApp(async (one) => {
    await expectRelease(one, lab.source, 4);
    await expectSynced(lab.source, one.name);
    await expectSynced(lab.recovery, one.name);
    await one.expectApps(lab.recovery, []);
  });
  await expectSynced(lab.objective, 'scenarios');
});
