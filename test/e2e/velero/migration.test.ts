/** A team with a real Velero applies the policy that `scan` prints, and then loses its region. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { load } from 'js-yaml';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { ensureVelero, type LabVelero } from '../../../hack/harness/velero.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { fieldsAt, textAt } from '../../../src/api/fields.ts';
import { drPolicySpec } from '../../../src/api/v1alpha1/dr-policy.ts';
import { laptop } from '../emergency/support.ts';
import { type Kubelet, startKubelet } from '../hooks/kubelet.ts';
import { redirectNodes } from '../hooks/node.ts';
import { getLab } from '../lab.ts';
import { anApp, type MoverWorld, moverWorld, pathOf } from '../mover/support.ts';
import { aDeployment, objectsIn, removeFromRegions, scenarioOn } from '../moves/support.ts';
import { aNamespace, apply, conditionIn } from '../support/antipode.ts';

const [APP, OTHER] = ['migrated', 'migrated-blog'];
const PVCS = ['files', 'cache'];
const SOON = { timeout: 180_000, interval: 1000 };

let lab: Lab;
let world: MoverWorld;
let velero: LabVelero;
let kubelet: Kubelet;
let restoreNodes: () => Promise<void>;
let backup: string | undefined;

const inSource = (...args: string[]) => lab.source.kubectl(['-n', APP, ...args]);
const commands = () =>
  kubelet.commands.filter((line) => line.includes(': succeed')).map((line) => line.replace(/\/.*\//, '/'));

beforeAll(async () => {
  lab = await getLab();
  world = await moverWorld(lab, APP, ['hooks.enabled=true']);
  velero = await ensureVelero(lab, { bucket: APP, prefix: 'velero' });
  await apply(lab.source, [
    aNamespace(OTHER),
    aDeployment(OTHER, 'blog'),
    ...PVCS.map((name) => aClaim({ namespace: APP, name }, { storageClass: 'standard' })),
    ...['local', 'shared'].map((name) => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: APP, name },
    })),
    anApp(APP, 'web', PVCS),
  ]);
  await inSource('rollout', 'status', 'deploy/web', '--timeout=120s');
  for (const pvc of PVCS) writeFileSync(join(await pathOf(lab.source, APP, pvc), 'state'), pvc);
  await inSource('label', 'pvc/cache', 'secret/local', 'velero.io/exclude-from-backup=true');
  const options = ['--schedule=0 */6 * * *', '--ttl=240h', `--include-namespaces=${APP},${OTHER}`];
  await velero.source.cli(['schedule', 'create', APP, ...options]);
  backup = `nightly-${Date.now()}`;
  await velero.source.cli(['backup', 'create', backup, '--from-schedule', APP, '--wait']);
  // The fake kubelet lacks Velero's exec protocol, so the hooks are added after its backup.
  const hooks = ['pre', 'post'].map(
    (phase) => `${phase}.hook.backup.velero.io/command=["succeed","${phase}"]`,
  );
  await inSource('annotate', 'pod', '-l', 'app=web', ...hooks);
  kubelet = await startKubelet();
  restoreNodes = await redirectNodes(lab.source, kubelet.port);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await lab.source.start();
  await restoreNodes?.();
  await lab.objective.kubectl(['-n', world.key.namespace, 'delete', 'drpolicies', '--all']);
  await velero?.source.cli(['schedule', 'delete', APP, '--confirm']);
  await world.end();
  await removeFromRegions(lab, [OTHER]);
  await kubelet?.stop();
});

test("the printed policy protects the Schedule's namespaces, and runs the hooks", {
  timeout: 600_000,
}, async () => {
  const printed = await laptop(lab).succeed('scan', '--kubeconfig', lab.source.kubeconfig, '-o', 'policy');
  const filled = printed.replace('SOURCE', lab.source.name).replace('RECOVERY', lab.recovery.name);
  const policy = fieldsAt(load(filled));
  const template = fieldsAt(policy, 'spec', 'template');
  const replication = { ...fieldsAt(template, 'replication'), store: world.store };
  const spec = { ...fieldsAt(policy, 'spec'), template: { ...template, replication } };

  await apply(lab.objective, [
    aNamespace(world.key.namespace),
    { ...policy, metadata: { namespace: world.key.namespace, name: 'cluster' }, spec },
  ]);

  expect(drPolicySpec.parse(spec)).toMatchObject({
    namespaces: { include: [APP, OTHER] },
    tiers: [{ objectives: { rpo: '6h' } }],
    template: { replication: { retention: { maxAge: '240h', daily: 10 } } },
  });
  for (const name of [APP, OTHER])
    await scenarioOn(lab, world.antipode, { ...world.key, name }).until(
      'Protected',
      ({ phase }) => phase === 'Protected',
    );
  expect(commands().slice(0, 2)).toEqual([`${APP}/web: succeed pre`, `${APP}/web: succeed post`]);
});

test("Velero's own backup has no volume data, and is refused", async () => {
  const phase = async () =>
    textAt(
      (await objectsIn(lab.source, 'backups.velero.io', ['velero'])).find(
        ({ metadata }) => metadata.name === backup,
      ),
      'status',
      'phase',
    );
  await expect.poll(phase, SOON).toBe('Completed');

  await world.start('from-velero', { kind: 'Failover', recoveryPoint: backup });

  const status = await world.untilExecution(
    'from-velero',
    (one) => conditionIn(one, 'Admitted')?.status === 'False',
  );
  expect(conditionIn(status, 'Admitted')).toMatchObject({
    reason: 'NoVerifiedRecoveryPoint',
    message: expect.stringContaining(`PersistentVolumeClaim/${APP}/files`),
  });
});

test('a failover restores the data, but not what Velero excluded', { timeout: 600_000 }, async () => {
  await lab.source.kill();

  await world.start('failover', { kind: 'Failover' });

  expect(await world.untilExecution('failover', ({ finishedAt }) => finishedAt !== undefined)).toMatchObject({
    phase: 'Succeeded',
  });
  expect(readFileSync(join(await pathOf(lab.recovery, APP, 'files'), 'state'), 'utf8')).toBe('files');
  expect(readdirSync(await pathOf(lab.recovery, APP, 'cache'))).toEqual([]);
  expect((await objectsIn(lab.recovery, 'secrets', [APP])).map(({ metadata }) => metadata.name)).toEqual([
    'shared',
  ]);
});
