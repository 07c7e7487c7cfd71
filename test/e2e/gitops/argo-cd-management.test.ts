/** The real Argo CD runs in the source region's cluster, from where ApplicationSets deploy to both regions. */

import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { load } from 'js-yaml';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ARGO_NAMESPACE, argoProgram, type LabArgoCd, startArgoCd } from '../../../hack/harness/argo-cd.ts';
import { type GitServer, startGitServer } from '../../../hack/harness/git-server.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { arrayAt, at, type Fields } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { BOTH_WAYS, recoveryNodes, removeFromRegions } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, conditionIn, installOn } from '../support/antipode.ts';
import { SCENARIOS, smallApp } from '../support/small-app.ts';
import { anApplication, isPaused, SKIP, untilRefreshed } from './argo-cd.ts';
import {
  asYaml,
  aWorkload,
  example,
  exampleSpec,
  expectSuccess,
  fieldOf,
  notesOf,
  setManagementCluster,
  untilFinding,
} from './support.ts';

const NAMES = ['hub-unseen', 'hub-set', 'hub-rollback', 'hub-health', 'hub-lost'];
/** The longest time for which Argo CD delays a periodic refresh, and some time for the sync. */
const QUEUED_REFRESH_MS = 65_000;
const gitOps = { adopt: 'All', suspend: true };
const { syncPolicy, ignoreDifferences } = exampleSpec('argo-cd/zero-replicas');
let lab: Lab;
let antipode: Antipode;
let argo: LabArgoCd;
let git: GitServer;
let revision: string;

const labelOf = (name: string) => `suspended.antipode.dev/${SCENARIOS}.${name}`;
const preserved = (name: string) => ({ annotations: [SKIP], labels: [labelOf(name)] });
const standbyReplicas = (name: string) => fieldOf(lab.recovery, name, 'deployment/web', '.spec.replicas');
const expectSynced = (name: string) =>
  Promise.all(
    ['in-cluster', 'standby'].map((cluster) => untilRefreshed(lab.source, `${name}-${cluster}`, revision)),
  );

function putSet(name: string, preservedFields: Fields, more: Fields = {}) {
  const { apiVersion, metadata, spec } = anApplication(git, `${name}-{{cluster}}`, `${name}/{{cluster}}`, {
    destination: { name: '{{cluster}}', namespace: name },
    ...more,
  });
  return apply(lab.source, [
    {
      apiVersion,
      kind: 'ApplicationSet',
      metadata: { ...metadata, name },
      spec: {
        generators: [{ list: { elements: [{ cluster: 'in-cluster' }, { cluster: 'standby' }] } }],
        template: { metadata, spec },
        // Without it, the Applications get a finalizer.
        syncPolicy: { preserveResourcesOnDeletion: true },
        preservedFields,
      },
    },
  ]);
}

async function protect(name: string, more: Fields = {}) {
  await expectSynced(name);
  const app = smallApp(lab, antipode, name);
  await app.declare({ gitOps, ...more });
  await app.untilProtectedIn(lab.source);
  return app;
}

async function registerStandby() {
  const kubeconfig = load(await lab.recovery.linkedKubeconfig());
  const [cluster, user] = ['cluster', 'user'].map((part) => at(arrayAt(kubeconfig, `${part}s`)[0], part));
  const tlsClientConfig = {
    caData: at(cluster, 'certificate-authority-data'),
    certData: at(user, 'client-certificate-data'),
    keyData: at(user, 'client-key-data'),
  };
  await apply(lab.source, [
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: {
        namespace: ARGO_NAMESPACE,
        name: 'standby',
        labels: { 'argocd.argoproj.io/secret-type': 'cluster' },
      },
      stringData: {
        name: 'standby',
        server: at(cluster, 'server'),
        config: JSON.stringify({ tlsClientConfig }),
      },
    },
  ]);
}

/** Lets Argo CD evaluate the example's health script. */
async function healthOf(object: string) {
  const [resource, settings] = [join(lab.directory, 'resource.yaml'), join(lab.directory, 'argocd-cm.yaml')];
  await writeFile(resource, await lab.objective.kubectl(['-n', SCENARIOS, 'get', object, '-o', 'yaml']));
  await writeFile(
    settings,
    JSON.stringify({ metadata: { name: 'argocd-cm' }, data: at(example('argo-cd/health'), 'data') }),
  );
  const { stdout } = await promisify(execFile)(
    await argoProgram('argocd'),
    ['admin', 'settings', 'resource-overrides', 'health', resource, `--argocd-cm-path=${settings}`],
    { env: { HOME: lab.directory, KUBECONFIG: lab.source.kubeconfig } },
  );
  return /STATUS: (\w+)/.exec(stdout)?.[1] ?? stdout;
}

beforeAll(async () => {
  lab = await getLab();
  git = await startGitServer();
  const files = NAMES.flatMap((name) =>
    ['standby', 'in-cluster'].map((cluster, replicas) => [
      `${name}/${cluster}/app.yaml`,
      asYaml([aNamespace(name), aWorkload(name, 'web', { replicas })]),
    ]),
  );
  revision = await git.commit(Object.fromEntries(files));
  // With a short period and the default jitter, a refresh is nearly always queued when an Application is suspended.
  argo = await startArgoCd(lab, lab.source, { applicationSets: true, refreshSeconds: 15 });
  await registerStandby();
  antipode = await installOn(lab, BOTH_WAYS);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await lab.source.link.heal();
  await antipode?.remove();
  await argo?.remove();
  await git?.remove();
  await recoveryNodes(lab, 'uncordon');
  await removeFromRegions(lab, NAMES);
});

test('a deployer that is not found blocks a switchover until its ignore rules are confirmed', async () => {
  const name = 'hub-unseen';
  await putSet(name, {}, { syncPolicy, ignoreDifferences });
  const app = await protect(name);
  expect((await app.execute('unseen', { kind: 'Switchover' })).phase).toBe('Failed');
  expect(await untilFinding(app, 'assumeIgnoreRules')).toBe('DeployerNotFound');

  await app.declare({ gitOps: { ...gitOps, assumeIgnoreRules: true } });
  await app.until('has the setting', ({ acceptedSpec }) => acceptedSpec?.gitOps?.assumeIgnoreRules === true);

  await expectSuccess(app, 'Switchover');
  await expectSynced(name);
  expect(await standbyReplicas(name)).toBe('1');
});

test("an ApplicationSet's Application is suspended once the set preserves the suspension", async () => {
  const name = 'hub-set';
  await setManagementCluster(lab, lab.recovery, { name: lab.source.name, destinations: ['standby'] });
  await putSet(name, {});
  const app = await protect(name);
  expect(await untilFinding(app, labelOf(name))).toBe('DeployerInterferes');

  await putSet(name, preserved(name));
  await expectSuccess(app, 'Switchover');
  await setTimeout(QUEUED_REFRESH_MS);
  expect([await isPaused(lab.source, `${name}-standby`), await standbyReplicas(name)]).toEqual([true, '1']);

  await app.untilProtectedIn(lab.recovery);
  await expectSuccess(app, 'Failback');
  await expectSynced(name);
  expect(await standbyReplicas(name)).toBe('0');
  await app.expectApps(lab.source, ['web']);
});

test('a rollback resumes the Application', async () => {
  const name = 'hub-rollback';
  await putSet(name, preserved(name));
  const app = await protect(name, { failover: { stepTimeout: '15s' } });
  await recoveryNodes(lab, 'cordon');

  const status = await app.execute('rolled-back', { kind: 'Switchover', skipPreflight: true });
  await recoveryNodes(lab, 'uncordon');

  const steps = JSON.stringify(status.steps);
  expect(conditionIn(status, 'Stalled')?.reason, steps).toBe('RolledBack');
  expect(status.steps?.find(({ id }) => id === 'suspend')?.message, steps).toContain(name);
  await expectSynced(name);
  expect(await standbyReplicas(name)).toBe('0');
});

test('the health script follows the state of executions, scenarios and regions', async () => {
  const app = smallApp(lab, antipode, 'hub-health');
  await app.protect();
  expect(await healthOf('drx/unseen')).toBe('Degraded');
  for (const object of ['drx/hub-unseen-switchover', 'drs/hub-health', 'rh/eu-west'])
    expect(await healthOf(object), object).toBe('Healthy');
  await app.declare({ suspend: true });
  await app.until('is suspended', ({ phase }) => phase === 'Suspended');
  expect(await healthOf('drs/hub-health')).toBe('Suspended');
  await app.declare({ recovery: { region: 'unknown' } });
  await app.untilReason('Reconciling', 'RegionNotFound');
  expect(await healthOf('drs/hub-health')).toBe('Progressing');
  await app.declare({ dependencies: { readiness: [{ name: 'broken', match: '(', ready: 'true' }] } });
  await app.untilReason('Stalled', 'InvalidRule');
  expect(await healthOf('drs/hub-health')).toBe('Degraded');
});

test('a failover succeeds without the management cluster, and ignore rules protect it afterwards', async () => {
  const name = 'hub-lost';
  await putSet(name, preserved(name), { syncPolicy, ignoreDifferences });
  const app = await protect(name);
  await argo.stop();
  await lab.source.link.cut();

  const status = await expectSuccess(app, 'Failover');
  await argo.start();

  expect(notesOf(status)).toMatch(/Application hub-lost-standby was not suspended.*eu-west/);
  await expectSynced(name);
  expect(await standbyReplicas(name)).toBe('1');
});
