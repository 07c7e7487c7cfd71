/**
 * Argo CD is simulated: these tests apply objects with its tracking annotation and field manager, and `selfHeal` below
 * follows its documentation. The health script runs in a real Lua interpreter.
 */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { LuaFactory } from 'wasmoon';

import type { Lab } from '../../../hack/lab/types.ts';
import { type Fields, textAt } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { BOTH_WAYS, recoveryNodes, removeFromRegions } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, conditionIn, installOn } from '../support/antipode.ts';
import { SCENARIOS, smallApp } from '../support/small-app.ts';
import { anArgoCrd, deployAsArgo as deploy, example, exampleSpec, fieldOf } from './support.ts';

const CRD = 'applications.argoproj.io';
const NAMES = ['argo-heals', 'argo-ignores', 'argo-prunes', 'argo-rollback'];
let lab: Lab;
let antipode: Antipode;

const isPaused = async (name: string) =>
  (await fieldOf(
    lab.recovery,
    'argocd',
    `${CRD}/${name}`,
    '.metadata.annotations.argocd\\.argoproj\\.io/skip-reconcile',
  )) === 'true';

const selfHeal = async (name: string) => (await isPaused(name)) || deploy(lab.recovery, name, 0);

async function protect(name: string, spec: Fields, application: Fields = {}) {
  const destination = { server: 'https://kubernetes.default.svc', namespace: name };
  for (const region of [lab.source, lab.recovery])
    await apply(region, [
      {
        apiVersion: 'argoproj.io/v1alpha1',
        kind: 'Application',
        metadata: { namespace: 'argocd', name },
        spec: { ...exampleSpec('argo-cd/zero-replicas'), destination, ...application },
      },
    ]);
  await deploy(lab.source, name, 1);
  const app = smallApp(lab, antipode, name);
  await app.declare(spec);
  await app.untilProtectedIn(lab.source);
  return app;
}

async function healthOf(object: string) {
  const resource = JSON.parse(await lab.objective.kubectl(['-n', SCENARIOS, 'get', object, '-o', 'json']));
  const lua = await new LuaFactory().createEngine({ enableProxy: false });
  lua.global.set('obj', resource);
  const { status } = await lua.doString(
    textAt(
      example('argo-cd/health'),
      'data',
      `resource.customizations.health.antipode.dev_${resource.kind}`,
    ) ?? '',
  );
  lua.global.close();
  return status;
}

beforeAll(async () => {
  lab = await getLab();
  for (const region of [lab.source, lab.recovery])
    await apply(region, [aNamespace('argocd'), anArgoCrd('Application')]);
  antipode = await installOn(lab, BOTH_WAYS);
});

afterAll(async () => {
  await antipode?.remove();
  await recoveryNodes(lab, 'uncordon');
  for (const region of [lab.source, lab.recovery]) await region.kubectl(['delete', 'crd', CRD]);
  await removeFromRegions(lab, [...NAMES, 'argocd']);
});

test('self-healing blocks a switchover until Antipode may suspend it, and is resumed after the failback', async () => {
  const name = 'argo-heals';
  await deploy(lab.recovery, name, 0);
  const app = await protect(name, { gitOps: { adopt: 'Tracked' } }, { ignoreDifferences: [] });
  expect((await app.untilReason('Feasible', 'DeployerInterferes'))?.message).toContain(
    'RespectIgnoreDifferences=true',
  );
  expect((await app.execute('refused', { kind: 'Switchover' })).phase).toBe('Failed');
  expect(await healthOf('drx/refused')).toBe('Degraded');

  await app.declare({ gitOps: { adopt: 'Tracked', suspend: true } });
  await app.untilReason('Feasible', 'Feasible');
  const away = await app.execute('away', { kind: 'Switchover' });
  await selfHeal(name);

  expect(
    away.steps?.map(({ id }) => id),
    away.message,
  ).toEqual(expect.arrayContaining(['suspend', 'resume']));
  expect(await fieldOf(lab.recovery, name, 'deployment/web', '.spec.replicas')).toBe('1');
  expect(await healthOf('drx/away')).toBe('Healthy');
  expect((await app.execute('home', { kind: 'Failback' })).phase).toBe('Succeeded');
  await app.untilProtectedIn(lab.source);
  expect(await isPaused(name)).toBe(false);
});

test('a rollback resumes the Application', async () => {
  const name = 'argo-rollback';
  await deploy(lab.recovery, name, 0);
  const spec = { gitOps: { adopt: 'Tracked', suspend: true }, failover: { stepTimeout: '10s' } };
  const app = await protect(name, spec, { ignoreDifferences: [] });
  await recoveryNodes(lab, 'cordon');

  const status = await app.execute('rolled-back', { kind: 'Switchover', skipPreflight: true });
  await recoveryNodes(lab, 'uncordon');

  expect(conditionIn(status, 'Stalled')?.reason).toBe('RolledBack');
  expect(status.steps?.find(({ id }) => id === 'suspend')?.message).toContain(name);
  expect(await isPaused(name)).toBe(false);
});

test('the Application of the example has no finding', async () => {
  await deploy(lab.recovery, 'argo-ignores', 0);
  const app = await protect('argo-ignores', { gitOps: { adopt: 'Tracked' } });
  expect((await app.untilReason('Feasible', 'Feasible'))?.status).toBe('True');
});

test('an Application that would prune the restored workload is reported', async () => {
  const app = await protect('argo-prunes', {});
  expect((await app.untilReason('Feasible', 'DeployerInterferes'))?.message).toContain('automated.prune');
});

test('the health script follows the state of a scenario and a region', async () => {
  const app = smallApp(lab, antipode, 'argo-ignores');
  expect([await healthOf('drs/argo-ignores'), await healthOf('rh/eu-west')]).toEqual(['Healthy', 'Healthy']);
  await app.declare({ suspend: true });
  await app.until('is suspended', ({ phase }) => phase === 'Suspended');
  expect(await healthOf('drs/argo-ignores')).toBe('Suspended');
  await app.declare({ recovery: { region: 'unknown' } });
  await app.untilReason('Reconciling', 'RegionNotFound');
  expect(await healthOf('drs/argo-ignores')).toBe('Progressing');
  await app.declare({ dependencies: { readiness: [{ name: 'broken', match: '(', ready: 'true' }] } });
  await app.untilReason('Stalled', 'InvalidRule');
  expect(await healthOf('drs/argo-ignores')).toBe('Degraded');
});
