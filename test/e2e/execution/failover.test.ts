/** Tests executions on real clusters: success, operator crashes, and conflicts. */
import { afterEach, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { drScenarioKind } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { drExecutionReconciler } from '../../../src/controllers/dr-execution/controller.ts';
import { gather } from '../../../src/controllers/dr-execution/gather.ts';
import { publish } from '../../../src/controllers/dr-execution/status.ts';
import { publishStatus } from '../../../src/controllers/resources.ts';
import { findCondition } from '../../../src/domain/base/conditions.ts';
import { millis, seconds } from '../../../src/domain/base/time.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { after, done } from '../../../src/system/kube/controller/reconciler.ts';
import { KubeError } from '../../../src/system/kube/errors.ts';
import { EXECUTIONS } from '../../../src/system/kube/resource-types.ts';
import { getLab } from '../lab.ts';
import { application, PASSWORD } from './application.ts';
import { type Bench, drive, never, setUp, until } from './bench.ts';

let lab: Lab;
let bench: Bench | undefined;
beforeAll(async () => {
  lab = await getLab();
});
afterEach(async () => {
  await bench?.close();
  bench = undefined;
});

const stepOf = (steps: readonly StepStatus[] | undefined, id: string): StepStatus => {
  const found = steps?.find((step) => step.id === id);
  if (found === undefined) throw new Error(`no step ${id} among ${steps?.map((step) => step.id).join(', ')}`);
  return found;
};
const inRecovery = (namespace: string, ...args: string[]) => lab.recovery.kubectl(['-n', namespace, ...args]);

/** Asserts everything that a completed recovery guarantees, whatever happened during it. */
async function expectRecovered(from: Bench, status: Awaited<ReturnType<Bench['status']>>): Promise<void> {
  const { namespace } = from;
  expect(status).toMatchObject({ phase: 'Succeeded' });
  expect(findCondition(status.conditions ?? [], 'Complete')).toMatchObject({
    status: 'True',
    reason: 'Recovered',
  });
  const db = stepOf(status.steps, `restore/Deployment.apps/${namespace}/db`);
  const web = stepOf(status.steps, `restore/Deployment.apps/${namespace}/web`);
  expect(Date.parse(web.startedAt ?? '')).toBeGreaterThanOrEqual(Date.parse(db.finishedAt ?? ''));
  const password = await inRecovery(namespace, 'get', 'secret', 'db', '-o', 'jsonpath={.data.password}');
  expect(Buffer.from(password, 'base64').toString()).toBe(PASSWORD);
  const available = 'jsonpath={.items[*].status.availableReplicas}';
  expect(await inRecovery(namespace, 'get', 'deployments', '-o', available)).toBe('2 2 2');
  const name = stepOf(status.steps, `dns/${namespace}.${lab.dns.zone}`);
  expect(name.message).toContain('resolves to 198.51.100.1');
  expect(status.report?.warnings.join(' ')).toContain('will be fenced');
}

test('an execution restores in order, switches DNS and reports the data loss', async () => {
  bench = await setUp(lab, 'whole', application);
  const key = await bench.execute('failover-1');
  const status = await drive(bench, key);

  await expectRecovered(bench, status);
  expect(status.report?.achievedRpoMillis).toBeGreaterThan(0);
  expect(bench.events.map((event) => event.split(':')[0])).toEqual(['ExecutionStarted', 'Recovered']);
});

test('an execution completes when the operator is killed at every step, before and after its effect', async () => {
  bench = await setUp(lab, 'killed', application);
  const key = await bench.execute('failover-1');
  const { deps } = bench;
  let calls = 0;
  const killed = new Error('killed');
  // Every pass is a new process, and two out of three are killed: before any effect, or after the effects but
  // before their outcome is published.
  const unpublishing: Cluster = {
    ...deps.objective,
    apply: (object, options, signal) =>
      options.subresource === 'status'
        ? Promise.reject(killed)
        : deps.objective.apply(object, options, signal),
  };
  const pass = async () => {
    calls += 1;
    const signal = calls % 3 === 0 ? AbortSignal.abort(killed) : never;
    const objective = calls % 3 === 2 ? unpublishing : deps.objective;
    return drExecutionReconciler({ ...deps, objective })(key, signal).catch((error: unknown) => {
      if (error !== killed) throw error;
      return after(millis(50));
    });
  };
  await expectRecovered(bench, await until(bench, key, seconds(400), pass));
  expect(calls).toBeGreaterThan(10);
});

test('an object that Antipode did not create is left untouched, and blocks only its dependents', async () => {
  bench = await setUp(lab, 'foreign', application);
  const { namespace } = bench;
  await lab.recovery.kubectl(['create', 'namespace', namespace]);
  await inRecovery(namespace, 'create', 'configmap', 'web', '--from-literal=theme=light');
  const status = await drive(bench, await bench.execute('failover-1'));

  expect(status.phase).toBe('Failed');
  const stopped = stepOf(status.steps, `restore/Deployment.apps/${namespace}/web`);
  expect(stopped).toMatchObject({ phase: 'Failed' });
  expect(stopped.message).toContain(`ConfigMap/${namespace}/web`);
  const ready = 'jsonpath={.items[*].metadata.name}';
  expect(await inRecovery(namespace, 'get', 'deployments', '-o', ready)).toBe('cache db');
  expect(await inRecovery(namespace, 'get', 'configmap', 'web', '-o', 'jsonpath={.data.theme}')).toBe(
    'light',
  );
});

test('a second execution completes what the first could not', async () => {
  bench = await setUp(lab, 'rest', application);
  const { namespace } = bench;
  await lab.recovery.kubectl(['create', 'namespace', namespace]);
  await inRecovery(namespace, 'create', 'configmap', 'web', '--from-literal=theme=light');
  expect(await drive(bench, await bench.execute('first'))).toMatchObject({ phase: 'Failed' });
  await inRecovery(namespace, 'delete', 'configmap', 'web');

  await expectRecovered(bench, await drive(bench, await bench.execute('second')));
});

test('a step that exceeds a quota times out and reports the quota, and independent units are kept', async () => {
  bench = await setUp(lab, 'quota', application, { stepTimeout: '30s' });
  const { namespace } = bench;
  await lab.recovery.kubectl(['create', 'namespace', namespace]);
  await inRecovery(namespace, 'create', 'quota', 'full', '--hard=count/secrets=0');
  const status = await drive(bench, await bench.execute('failover-1'));

  expect(status.phase).toBe('Failed');
  expect(status.message).toContain('ResourceQuota');
  const phases = Object.fromEntries((status.steps ?? []).map((step) => [step.id, step.phase]));
  expect(phases[`restore/Deployment.apps/${namespace}/cache`]).toBe('Succeeded');
  expect(phases[`restore/Deployment.apps/${namespace}/web`]).toBe('Skipped');
  expect(phases[`dns/${namespace}.${lab.dns.zone}`]).toBe('Skipped');
  expect(bench.events.some((event) => event.startsWith('StepFailed'))).toBe(true);
});

test('of two executions that start at the same time, one runs and the other is refused', async () => {
  bench = await setUp(lab, 'twice', application);
  const keys = [await bench.execute('one'), await bench.execute('two')];
  const reconcile = drExecutionReconciler(bench.deps);
  await Promise.all(keys.map((key) => reconcile(key, never)));

  const statuses = await Promise.all(keys.map(bench.status));
  const refused = statuses.filter((status) => status.phase === 'Refused');
  expect(statuses.filter((status) => status.phase === 'Running')).toHaveLength(1);
  expect(refused).toHaveLength(1);
  expect(refused[0]?.message).toContain('OneExecutionAtATime');
});

test('a stale write does not overwrite a newer journal', async () => {
  bench = await setUp(lab, 'stale', application);
  const key = await bench.execute('failover-1');
  const reconcile = drExecutionReconciler(bench.deps);
  await reconcile(key, never);
  const deposed = await gather(key, bench.objective, never);
  if (deposed.kind !== 'running') throw new Error(deposed.kind);
  await reconcile(key, never);

  const late = publish(deposed.execution, { phase: 'Pending' }, bench.deps, never);
  await expect(late).rejects.toThrow(KubeError);
  expect(await bench.status(key)).toMatchObject({ phase: 'Running' });
});

test('a scenario that has already failed over is not restored again', async () => {
  bench = await setUp(lab, 'again', application);
  const { objective, namespace } = bench;
  const type = { ...EXECUTIONS, resource: 'drscenarios', kind: 'DRScenario' };
  const scenario = await objective.get(type, { namespace, name: 'shop' }, never);
  if (scenario === undefined) throw new Error('no scenario');
  const status = { ...(scenario['status'] as object), activeRegion: 'eu-north' };
  await publishStatus(objective, drScenarioKind, scenario, status, never);
  const key = await bench.execute('failover-1');

  expect(await drExecutionReconciler(bench.deps)(key, never)).toEqual(done);
  expect(await bench.status(key)).toMatchObject({
    phase: 'Refused',
    message: expect.stringContaining('AlreadyFailedOver'),
  });
});
