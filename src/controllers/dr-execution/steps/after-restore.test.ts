import { describe, expect, test } from 'vitest';
import { worldOf } from '../../../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import type { KubeObject } from '../../../api/object.ts';
import { objectKey } from '../../../api/object.ts';
import { transforms as transformsSchema } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { type HookSpec, hooks as hooksSchema } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { transformedPoint } from '../../../replication/points/transformed-point.ts';
import type { ExecResult } from '../../../system/kube/cluster.ts';
import { keyFromText } from '../../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createHookRuns } from '../running/hook-runs.ts';
import { afterAll, afterRestore, type HookContext } from './after-restore.ts';

const never = new AbortController().signal;
const ready = { kind: 'done', message: 'ready' } as const;
const db = 'StatefulSet.apps/shop/db';

const workloads: readonly KubeObject[] = [
  aWorkload('StatefulSet', 'shop/db'),
  aWorkload('Deployment', 'shop/web'),
];
/** Builds a workload whose Pods have the database's labels and one more. */
function aBackup(kind: string, replicas?: number): KubeObject {
  const metadata = { labels: { app: 'db', job: 'backup' } };
  const template = { metadata, spec: { containers: [{ name: 'main' }] } };
  const spec = kind === 'CronJob' ? { jobTemplate: { spec: { template } } } : { replicas, template };
  return anObject(kind, 'shop/backup', { spec });
}
const transforms = transformsSchema.parse([{ name: 'places', namespaces: [{ from: 'shop', to: 'dr' }] }]);

function contextOf(
  hooks: readonly Partial<HookSpec>[],
  result: () => Promise<ExecResult> = async () => ({ kind: 'exited', code: 0, output: '' }),
  { objects = workloads, pods = 1 } = {},
) {
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const manifest = manifestOf({ units: [...byKey.keys()] });
  const opened = {
    manifest: {
      ...manifest,
      objects: [...byKey].map(([key, { apiVersion }]) => ({
        key,
        apiVersion,
        digest: '',
        resourceVersion: '',
        bytes: 0,
      })),
    },
    digest: '',
    object: (key: string) => byKey.get(key),
  };
  const selectors: string[] = [];
  const target = partialCluster('eu-north', {
    list: async (_type, { namespace, labelSelector }) => {
      selectors.push(`${namespace}: ${labelSelector}`);
      const spec = { containers: [{ name: 'main' }] };
      return {
        items: Array.from({ length: pods }, (_, index) =>
          anObject('Pod', `${namespace}/p-${index}`, { spec, status: { phase: 'Running' } }),
        ),
        resourceVersion: '',
      };
    },
    exec: result,
  });
  const parsed = hooksSchema.parse(
    hooks.map((hook, index) => ({
      name: `h${index}`,
      when: 'AfterRestore',
      namespace: 'shop',
      podSelector: { app: 'db' },
      command: ['reindex'],
      ...hook,
    })),
  );
  const plan = { ...worldOf([]).plan, transforms, hooks: parsed };
  const queued = new Set<string>();
  const runs = createHookRuns({
    hooks: { add: (name) => void queued.add(name) },
    executions: { add: () => {} },
    clock: manualClock(),
  });
  const contextIn = (isApplied: boolean): HookContext => ({
    plan,
    point: transformedPoint(opened, transforms),
    run: (wanted) => runs.stateOf(execution, 'a step', { hooks: wanted, target }).outcomes,
    isApplied,
  });
  /** Returns the observations of two passes, between which the hooks finish. */
  const inTwoPasses = async (observe: (context: HookContext) => Observation, isApplied = true) => {
    const first = observe(contextIn(isApplied));
    for (const name of queued) await runs.reconcile(keyFromText(name), never);
    return { first, second: observe(contextIn(isApplied)) };
  };
  return { inTwoPasses, asked: selectors };
}
const execution = { namespace: 'dr', name: 'failover-1' };

const unit = db.replace('shop', 'dr');

describe('hooks after a restore', () => {
  test("run once their unit is ready, in the mapped namespace and only in that unit's Pods", async () => {
    const { inTwoPasses, asked: selectors } = contextOf([{}, { podSelector: { app: 'other' } }]);
    const soon = { kind: 'waiting', message: 'soon' } as const;
    expect((await inTwoPasses((context) => afterRestore(unit, soon, context))).second).toEqual(soon);
    expect(selectors).toEqual([]);
    expect(await inTwoPasses((context) => afterRestore(unit, ready, context))).toEqual({
      first: { kind: 'waiting', message: 'ready; running hook h0' },
      second: { kind: 'done', message: 'ready; hook h0: done in 1 Pod' },
    });
    expect(selectors).toEqual(['dr: app=db']);
  });

  test("preserve the unit's notes, with or without hooks to run", async () => {
    const observation = { ...ready, notes: ['IngressClass/public: is used as it is there'] };
    const observe = (context: HookContext) => afterRestore(unit, observation, context);

    expect((await contextOf([]).inTwoPasses(observe, false)).first).toEqual(observation);
    expect((await contextOf([{}]).inTwoPasses(observe, false)).first).toMatchObject({
      kind: 'applied',
      notes: observation.notes,
    });
  });

  test('fail the unit when the command fails', async () => {
    const { inTwoPasses } = contextOf([{}], async () => ({ kind: 'exited', code: 2, output: 'no index' }));
    expect((await inTwoPasses((context) => afterRestore(unit, ready, context))).second).toEqual({
      kind: 'failed',
      message: 'ready; hook h0: ended with exit code 2 in Pod p-0, container main: no index',
    });
  });

  test('are tried again when they could not run, without applying the unit again', async () => {
    const { inTwoPasses } = contextOf([{}], () =>
      Promise.reject(new KubeError('Unavailable', 'no kubelet', { cluster: 'eu-north' })),
    );
    const observe = (context: HookContext) => afterRestore(unit, ready, context);
    const message = expect.stringContaining('no kubelet');
    expect((await inTwoPasses(observe)).second).toEqual({ kind: 'waiting', message });
    expect((await inTwoPasses(observe, false)).second).toEqual({ kind: 'applied', message });
  });

  test('only warn when they may fail', async () => {
    const { inTwoPasses } = contextOf([{ onFailure: 'Continue' }], async () => ({
      kind: 'exited',
      code: 2,
      output: '',
    }));
    expect((await inTwoPasses((context) => afterRestore(unit, ready, context))).second).toMatchObject({
      kind: 'done',
      message: expect.stringContaining('hook h0: ended with exit code 2'),
    });
  });

  test('run last of all when no object of the point describes their Pods', async () => {
    const { inTwoPasses, asked: selectors } = contextOf([{}, { podSelector: { 'cnpg.io/cluster': 'pg' } }]);
    expect(await inTwoPasses(afterAll, false)).toEqual({
      first: { kind: 'applied', message: 'all units are ready; running hook h1' },
      second: { kind: 'done', message: 'all units are ready; hook h1: done in 1 Pod' },
    });
    expect(selectors).toEqual(['dr: cnpg.io/cluster=pg']);
  });

  test.each([aBackup('CronJob'), aBackup('Job'), aBackup('Deployment', 0), aBackup('StatefulSet', 0)])(
    'do not wait for Pods of a unit that keeps none running, when others have the labels: %o',
    async (backup) => {
      const { inTwoPasses, asked: selectors } = contextOf([{}], undefined, {
        objects: [...workloads, backup],
      });
      const backupUnit = objectKey(backup).replace('shop', 'dr');
      expect((await inTwoPasses((context) => afterRestore(backupUnit, ready, context))).second).toEqual(
        ready,
      );
      expect((await inTwoPasses(afterAll)).second).toEqual({ kind: 'done', message: 'all units are ready' });
      expect(selectors).toEqual([]);
      await inTwoPasses((context) => afterRestore(unit, ready, context));
      expect(selectors).toEqual(['dr: app=db']);
    },
  );

  test('run last when nothing keeps their Pods running, and report when no Pod exists', async () => {
    const objects = [...workloads, aBackup('CronJob')];
    const { inTwoPasses } = contextOf([{ podSelector: { job: 'backup' } }], undefined, { objects, pods: 0 });
    const backupUnit = 'CronJob.batch/dr/backup';
    expect((await inTwoPasses((context) => afterRestore(backupUnit, ready, context))).second).toEqual(ready);
    expect((await inTwoPasses(afterAll)).second).toEqual({
      kind: 'waiting',
      message: expect.stringMatching(
        /^all units are ready; hook h0: no Pod in namespace dr of eu-north has the labels job=backup: .*; hook h0 targets Pods of CronJob.batch\/dr\/backup, which are not kept running$/,
      ),
    });
  });
});
