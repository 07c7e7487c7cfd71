/**
 * Argo CD is simulated, in the source region's cluster, from where it deploys to the recovery region. Like the
 * ApplicationSet controller of Argo CD 3, `resetMetadata` removes the labels and annotations that are not preserved.
 */

import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { BOTH_WAYS, removeFromRegions } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, installOn } from '../support/antipode.ts';
import { POLLING, SCENARIOS, smallApp } from '../support/small-app.ts';
import { anArgoCrd, deployAsArgo, fieldOf, notesOf, setManagementCluster, untilFinding } from './support.ts';

const HUB = 'argocd-hub';
const SKIP = 'argocd.argoproj.io/skip-reconcile';
const apiVersion = 'argoproj.io/v1alpha1';
const gitOps = { adopt: 'Tracked', suspend: true };
let lab: Lab;
let antipode: Antipode;

const inHub = (...args: string[]) => lab.source.kubectl(['-n', HUB, ...args]);
const metadataOf = async (name: string) =>
  JSON.parse(await fieldOf(lab.source, HUB, `application/${name}`, '.metadata'));
const isPaused = async (name: string) => (await metadataOf(name)).annotations?.[SKIP] === 'true';
const putSet = (name: string, preservedFields: Fields) =>
  apply(lab.source, [
    { apiVersion, kind: 'ApplicationSet', metadata: { namespace: HUB, name }, spec: { preservedFields } },
  ]);

async function resetMetadata(name: string, preserved: Readonly<Record<string, readonly string[]>>) {
  const before = await metadataOf(name);
  const reset = (field: string) =>
    Object.fromEntries(
      Object.keys(before[field] ?? {}).flatMap((key) =>
        preserved[field]?.includes(key) ? [] : [[key, null]],
      ),
    );
  const metadata = { labels: reset('labels'), annotations: reset('annotations') };
  await inHub('patch', 'application', name, '--type=merge', '-p', JSON.stringify({ metadata }));
}

async function protect(name: string, metadata: Fields = {}) {
  const spec = {
    destination: { name: 'standby', namespace: name },
    syncPolicy: { automated: { selfHeal: true } },
  };
  await apply(lab.source, [
    { apiVersion, kind: 'Application', metadata: { namespace: HUB, name, ...metadata }, spec },
  ]);
  await Promise.all([deployAsArgo(lab.source, name, 1), deployAsArgo(lab.recovery, name, 0)]);
  const app = smallApp(lab, antipode, name);
  await app.declare({ gitOps });
  await app.untilProtectedIn(lab.source);
  return app;
}

beforeAll(async () => {
  lab = await getLab();
  await apply(lab.source, [aNamespace(HUB), anArgoCrd('Application'), anArgoCrd('ApplicationSet')]);
  antipode = await installOn(lab, BOTH_WAYS);
});

afterAll(async () => {
  await lab.source.link.heal();
  await antipode?.remove();
  await inHub('delete', 'crd', 'applications.argoproj.io', 'applicationsets.argoproj.io');
  await removeFromRegions(lab, [HUB, 'hub-unseen', 'hub-set', 'hub-lost']);
});

test('a deployer that is not found blocks a switchover until its ignore rules are confirmed', async () => {
  const app = await protect('hub-unseen');
  expect((await app.execute('unseen', { kind: 'Switchover' })).phase).toBe('Failed');
  expect(await untilFinding(app, 'assumeIgnoreRules')).toBe('DeployerNotFound');

  await app.declare({ gitOps: { ...gitOps, assumeIgnoreRules: true } });
  await app.until('has the setting', ({ acceptedSpec }) => acceptedSpec?.gitOps?.assumeIgnoreRules === true);

  expect((await app.execute('confirmed', { kind: 'Switchover' })).phase).toBe('Succeeded');
});

test("an ApplicationSet's Application is suspended once the set preserves the suspension", async () => {
  const name = 'hub-set';
  const label = `suspended.antipode.dev/${SCENARIOS}.${name}`;
  await setManagementCluster(lab, lab.recovery, { name: lab.source.name, destinations: ['standby'] });
  await putSet(name, {});
  const uid = await fieldOf(lab.source, HUB, `applicationset/${name}`, '.metadata.uid');
  const app = await protect(name, {
    ownerReferences: [{ apiVersion, kind: 'ApplicationSet', name, uid, controller: true }],
  });
  expect(await untilFinding(app, label)).toBe('DeployerInterferes');

  const preserved = { annotations: [SKIP], labels: [label] };
  await putSet(name, preserved);
  const away = await app.execute('set-away', { kind: 'Switchover' });
  await resetMetadata(name, preserved);
  expect(away.phase, away.message).toBe('Succeeded');
  await app.untilProtectedIn(lab.recovery);
  expect(await isPaused(name)).toBe(true);

  // The primary region has no Application in this test.
  expect((await app.execute('set-home', { kind: 'Failback', skipPreflight: true })).phase).toBe('Succeeded');
  await expect.poll(() => isPaused(name), POLLING).toBe(false);
});

test('a failover succeeds without the management cluster, and reports the Application', async () => {
  const app = await protect('hub-lost');
  await lab.source.link.cut();

  const status = await app.execute('lost', { kind: 'Failover' });

  expect(status.phase, status.message).toBe('Succeeded');
  expect(notesOf(status)).toMatch(/Application hub-lost was not suspended.*eu-west/);
  await app.expectApps(lab.recovery, ['web']);
});
