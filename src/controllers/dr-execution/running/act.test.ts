import { describe, expect, test } from 'vitest';
import {
  clockOf,
  depsOf,
  emptyRegions,
  engineOf,
  openPoint,
  worldOf,
} from '../../../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { type AllServices, servicesOf } from '../../../../test/support/services.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { transforms as transformsSchema } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { hooks as hooksSchema } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { seconds, tick } from '../../../domain/base/time.ts';
import { MAX_CONCURRENT_UNITS } from '../../../domain/executions/concurrency.ts';
import { type Observation, runningSteps } from '../../../domain/records/journal/reducer.ts';
import type { ApplyOutcome } from '../../../replication/apply-outcome.ts';
import { type OpenPoint, PointDamagedError } from '../../../replication/engine.ts';
import type { HookOutcome } from '../../../replication/hooks/run-hooks.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { StoreError } from '../../../system/store/store.ts';
import { emptyCache, stepState } from '../cache.ts';
import type { ExecutionDeps } from '../deps.ts';
import { act, dueSteps } from './act.ts';

const never = new AbortController().signal;
const prepare: StepStatus = { id: 'prepare', kind: 'Prepare', phase: 'Running' };
const restore = (unit: string, changes: Partial<StepStatus> = {}): StepStatus => ({
  id: `restore/${unit}`,
  kind: 'Restore',
  phase: 'Running',
  ...changes,
});

async function actOn(steps: readonly StepStatus[], deps: Partial<ExecutionDeps>) {
  const observations = await act(
    runningSteps(steps),
    { world: worldOf(steps), cache: emptyCache(), deps: depsOf(deps) },
    never,
  );
  return Object.fromEntries(observations);
}
const observed = async (step: StepStatus, engine: AllServices): Promise<Observation | undefined> =>
  (await actOn([step], { ...servicesOf(() => engine) }))[step.id];

const configMap: KubeObject = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'shop', name: 'web' },
};
const unavailable: KubeObject = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace: 'shop', name: 'web', generation: 1 },
  spec: { replicas: 2 },
  status: {},
};
const failedJob: KubeObject = {
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { namespace: 'shop', name: 'migrate' },
  status: { conditions: [{ type: 'Failed', status: 'True', message: 'back-off limit' }] },
};

const expired = () => ({ kind: 'unavailable', reason: 'KubeconfigInvalid', message: 'expired' }) as const;

describe('preparing', () => {
  test('succeeds when there are no conflicts', async () => {
    expect(await observed(prepare, engineOf({}))).toMatchObject({ kind: 'done' });
  });

  const taken = ['StatefulSet.apps/shop/db', 'Deployment.apps/blog/blog'];
  const conflicting: OpenPoint = {
    ...openPoint(taken),
    object: (key) => ({ ...unavailable, metadata: { namespace: key.split('/')[1] ?? '', name: 'any' } }),
  };

  test('reports foreign objects and the units they block, and continues with the rest', async () => {
    const foreign: ApplyOutcome = {
      kind: 'foreign',
      key: 'StatefulSet.apps/shop/db',
      message: 'made by helm',
    };
    const blocked: ApplyOutcome = {
      kind: 'blocked',
      key: 'Deployment.apps/blog/blog',
      message: 'terminating',
    };
    const { prepare: result } = await actOn([prepare], {
      ...servicesOf(() => engineOf({ point: conflicting, preflight: [blocked, foreign] })),
      clusters: emptyRegions({ apps: ['StatefulSet', 'Deployment'] }),
    });
    expect(result).toMatchObject({
      kind: 'done',
      message: expect.stringContaining('StatefulSet.apps/shop/db: made by helm'),
      conflicts: { failed: new Map([['StatefulSet.apps/shop/db', expect.any(String)]]), held: new Map() },
    });
  });

  test('waits while the owner of an existing workload is unknown', async () => {
    const [key = ''] = taken;
    const unseen: ApplyOutcome = { kind: 'blocked', key, message: 'no answer', isUnreadable: true };
    expect(await observed(prepare, engineOf({ point: conflicting, preflight: [unseen] }))).toMatchObject({
      kind: 'blocked',
    });
  });

  test('retries while the recovery cluster is temporarily not ready', async () => {
    const blocked: ApplyOutcome = { kind: 'blocked', key: 'Namespace/shop', message: 'terminating' };
    expect(await observed(prepare, engineOf({ preflight: [blocked] }))).toMatchObject({
      kind: 'blocked',
      message: expect.stringContaining('Namespace/shop: terminating'),
    });
  });

  test('fails when the point is damaged or was changed since it was verified', async () => {
    const damaged = engineOf({ open: () => Promise.reject(new PointDamagedError('digest differs')) });
    expect(await observed(prepare, damaged)).toEqual({ kind: 'failed', message: 'digest differs' });
    const changed = engineOf({ point: openPoint([], 'sha256:wrong') });
    expect(await observed(prepare, changed)).toMatchObject({
      kind: 'failed',
      message: expect.stringContaining('was changed'),
    });
  });

  test('tries again when the store cannot be read', async () => {
    const engine = engineOf({
      open: () => Promise.reject(new StoreError('StoreUnavailable', 'disk is away')),
    });
    expect(await observed(prepare, engine)).toEqual({ kind: 'blocked', message: 'disk is away' });
  });

  test('waits for a recovery cluster that cannot be reached', async () => {
    const { clusters } = depsOf();
    const result = await actOn([prepare], { clusters: { ...clusters, region: expired } });
    expect(result['prepare']).toMatchObject({ kind: 'blocked', message: expect.stringContaining('expired') });
  });
});

const engine = (...outcomes: readonly ApplyOutcome[]) =>
  engineOf({ point: openPoint(['web']), restore: () => outcomes });

describe('restoring with the transforms of the plan', () => {
  const transforms = transformsSchema.parse([
    { name: 'places', namespaces: [{ from: 'shop', to: 'dr' }] },
    { name: 'size', match: "object.kind == 'Secret'", patch: [{ op: 'remove', path: '/data/size' }] },
  ]);
  const captured = [configMap, { ...configMap, kind: 'Secret' }];
  const keys = ['ConfigMap/shop/web', 'Secret/shop/web'];
  const point = {
    ...openPoint(keys),
    manifest: manifestOf({
      units: keys,
      objects: keys.map((key) => ({ key, apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0 })),
    }),
    object: (key: string) => captured[keys.indexOf(key)],
  };
  const observedOf = async (unit: string, stored = point) => {
    const requested: (readonly string[])[] = [];
    const restored = engineOf({
      point: stored,
      restore: (given) => {
        requested.push(given);
        return [{ kind: 'applied', object: configMap }];
      },
    });
    const world = worldOf([restore(unit)]);
    const planned = { ...world, plan: { ...world.plan, transforms } };
    const result = await act(
      runningSteps(world.steps),
      { world: planned, cache: emptyCache(), deps: depsOf({ ...servicesOf(() => restored) }) },
      never,
    );
    return { seen: result.get(`restore/${unit}`), asked: requested };
  };

  test('restores objects under the names that they have in the recovery region', async () => {
    const { seen: result, asked: requested } = await observedOf('ConfigMap/dr/web');
    expect(result).toMatchObject({ kind: 'done' });
    expect(requested).toEqual([['ConfigMap/dr/web']]);
  });

  test('fails the unit of an object that a transform does not fit, without touching it', async () => {
    const { seen: result, asked: requested } = await observedOf('Secret/dr/web');
    expect(result).toEqual({
      kind: 'failed',
      message: 'Secret/shop/web: transform size: remove /data/size finds no value at its path',
    });
    expect(requested).toEqual([]);
  });

  test('fails a unit of unrelated objects when a transform fails, but restores its other objects', async () => {
    const units = [{ id: 'ConfigMap/shop/web', objects: keys }];
    const together = { ...point, manifest: { ...point.manifest, units } };

    const { seen: result, asked: requested } = await observedOf('ConfigMap/dr/web', together);

    expect(result).toMatchObject({ kind: 'failed', message: expect.stringContaining('transform size') });
    expect(requested).toEqual([['ConfigMap/dr/web']]);
  });
});

describe('restoring a unit', () => {
  test('is done at once when all its objects are ready as they are', async () => {
    expect(await observed(restore('web'), engine({ kind: 'applied', object: configMap }))).toMatchObject({
      kind: 'done',
    });
  });

  test('waits for objects that are not ready, and names them', async () => {
    const result = await observed(restore('web'), engine({ kind: 'applied', object: unavailable }));
    expect(result?.kind).toBe('applied');
    expect(result?.message).toMatch(/^web: ./);
  });

  test('waits for a custom resource to report the conditions that it had in the source', async () => {
    const key = 'Cluster.postgresql.cnpg.io/shop/db';
    const database = {
      apiVersion: 'postgresql.cnpg.io/v1',
      kind: 'Cluster',
      metadata: { namespace: 'shop', name: 'db', generation: 1 },
    };
    const evaluate = async (shown?: readonly string[]) => {
      const object = { key, apiVersion: database.apiVersion, digest: '', resourceVersion: '', bytes: 0 };
      const objects = [{ ...object, ...(shown === undefined ? {} : { shown: [...shown] }) }];
      const point = { ...openPoint(), manifest: manifestOf({ units: [key], objects }) };
      return observed(
        restore(key),
        engineOf({ point, restore: () => [{ kind: 'applied', object: database }] }),
      );
    };

    expect(await evaluate(['Ready'])).toEqual({
      kind: 'applied',
      message: `${key}: waiting for its controller to report Ready, as it did in the source`,
    });
    expect(await evaluate()).toEqual({ kind: 'done', message: 'ready' });
  });

  test('uses the readiness rules frozen in the plan', async () => {
    const steps = [restore('web')];
    const world = worldOf(steps);
    const evaluate = async (ready: string) => {
      const readiness = [{ name: 'mine', match: "object.kind == 'Deployment'", ready }];
      const plan = { ...world.plan, readiness };
      const deps = depsOf({ ...servicesOf(() => engine({ kind: 'applied', object: unavailable })) });
      const result = await act(
        runningSteps(steps),
        { world: { ...world, plan }, cache: emptyCache(), deps },
        never,
      );
      return result.get('restore/web');
    };
    expect(await evaluate('object.spec.replicas == 2')).toEqual({ kind: 'done', message: 'ready' });
    expect(await evaluate('object.status.warm')).toMatchObject({
      kind: 'applied',
      message: expect.stringContaining('not ready according to rule "mine"'),
    });
    expect(await evaluate('object.')).toMatchObject({
      kind: 'failed',
      message: expect.stringContaining('spec.dependencies.readiness[0] ("mine"), ready'),
    });
  });

  test('fails when an object will never be ready', async () => {
    expect(await observed(restore('web'), engine({ kind: 'applied', object: failedJob }))).toMatchObject({
      kind: 'failed',
    });
  });

  test('tries again when the cluster refuses an object for now', async () => {
    const quota: ApplyOutcome = { kind: 'blocked', key: 'Secret/shop/db', message: 'exceeded quota' };
    expect(await observed(restore('web'), engine(quota))).toEqual({
      kind: 'blocked',
      message: 'Secret/shop/db: exceeded quota',
    });
  });

  test.each(['foreign', 'refused'] as const)('fails when an object is %s', async (kind) => {
    expect(
      await observed(restore('web'), engine({ kind, key: 'Secret/shop/db', message: 'no' })),
    ).toMatchObject({
      kind: 'failed',
    });
  });

  test('keeps the outcome of one unit when another one throws', async () => {
    const broken = new KubeError('Unreachable', 'eu-north does not answer', { cluster: 'eu-north' });
    const both = engineOf({
      point: openPoint(['web', 'db']),
      restore: ([key]) => {
        if (key === 'db') throw broken;
        return [{ kind: 'applied', object: configMap }];
      },
    });
    expect(await actOn([restore('web'), restore('db')], { ...servicesOf(() => both) })).toMatchObject({
      'restore/web': { kind: 'done' },
      'restore/db': { kind: 'blocked', message: 'eu-north does not answer' },
    });
  });

  test('limits the concurrent steps across passes, and leaves the others due', async () => {
    const units = Array.from({ length: MAX_CONCURRENT_UNITS + 2 }, (_, index) => `unit-${index}`);
    const [clock, cache, steps] = [manualClock(), emptyCache(), units.map((unit) => restore(unit))];
    const slow: AllServices = {
      ...engineOf({ point: openPoint(units) }),
      restore: () => clock.sleep(seconds(10), never).then(() => [{ kind: 'applied', object: configMap }]),
    };
    const pass = async () => {
      const due = dueSteps(steps, cache, clock.tick());
      const result = act(
        due,
        { world: worldOf(steps), cache, deps: depsOf({ ...servicesOf(() => slow), clock }) },
        never,
      );
      await clock.advance(seconds(4));
      return (await result).size;
    };

    expect([await pass(), await pass(), cache.run.runs.active()]).toEqual([0, 0, MAX_CONCURRENT_UNITS]);
    expect(dueSteps(steps, cache, clock.tick())).toEqual(steps.slice(-2));
    await clock.advance(seconds(4));
    expect(await pass()).toBe(MAX_CONCURRENT_UNITS);
    expect(cache.run.runs.active()).toBe(2);
  });
});

describe('steps', () => {
  const effects = runningSteps([restore('a'), restore('b', { attempts: 3 }), restore('c')]);

  test('are due when they were never tried, or their backoff has elapsed', () => {
    const cache = emptyCache();
    cache.steps.set('restore/b', { lastTried: tick(1000) });
    cache.steps.set('restore/c', { lastTried: tick(500) });
    const due = (at: number) => dueSteps(effects, cache, tick(at)).map(({ id }) => id);
    expect(due(1100)).toEqual(['restore/a', 'restore/c']);
    expect(due(3000)).toEqual(['restore/a', 'restore/c', 'restore/b']);
  });

  test('that were never tried start in journal order', () => {
    const journal = [restore('NetworkPolicy/deny'), restore('ConfigMap/b'), restore('ConfigMap/a')];
    const due = dueSteps(runningSteps(journal), emptyCache(), tick(0));
    expect(due).toEqual(journal);
  });
});

describe('finishing', () => {
  const report: StepStatus = { id: 'report', kind: 'Report', phase: 'Running' };
  const hooks = hooksSchema.parse([
    {
      name: 'warm-up',
      when: 'AfterRestore',
      namespace: 'shop',
      podSelector: { app: 'db' },
      command: ['warm-up'],
    },
  ]);
  const finish = async (outcomes: readonly HookOutcome[] | undefined) => {
    const world = worldOf([report]);
    const cache = emptyCache();
    cache.steps.set(report.id, { triedSince: tick(0) });
    const deps = depsOf({
      clock: clockOf(100),
      hooks: {
        stateOf: () => ({ outcomes, since: tick(outcomes === undefined ? 100 : 0) }),
        forget: () => {},
      },
    });
    const result = await act(
      runningSteps([report]),
      { world: { ...world, plan: { ...world.plan, hooks } }, cache, deps },
      never,
    );
    return { seen: result.get(report.id), since: stepState(cache, report).triedSince };
  };

  test('waits for hooks that belong to no unit, without counting their time against the timeout', async () => {
    const { seen: result, since } = await finish(undefined);
    expect(result).toMatchObject({
      kind: 'applied',
      message: expect.stringContaining('running hook warm-up'),
    });
    expect(since).toBeGreaterThan(0);
  });

  test('reports the results of those hooks', async () => {
    const { seen: result, since } = await finish([
      { kind: 'warning', message: 'hook warm-up: cold', again: false },
    ]);
    expect(result).toMatchObject({
      kind: 'done',
      message: 'all units are ready; hook warm-up: cold; written',
    });
    expect(since).toBe(0);
  });
});
