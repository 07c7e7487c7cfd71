import { expect, test } from 'vitest';
import {
  depsOf,
  engineOf,
  openPoint,
  untouchable,
  worldOf,
} from '../../../../test/support/dr-execution/world.ts';
import { never } from '../../../../test/support/hooks/region.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { startupRegion } from '../../../../test/support/startup.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { millis, minutes, toRfc3339 } from '../../../domain/base/time.ts';
import { drTestId } from '../../../domain/data/transforms/test-namespaces.ts';
import { measuredDurations } from '../../../domain/executions/feasibility/durations.ts';
import { belongsTo } from '../../../domain/executions/fencing/pod-membership.ts';
import { OWNER_RULE } from '../../../domain/graph/infer/structure.ts';
import type { ExecutionPlan } from '../../../domain/records/journal/plan-kind.ts';
import { reduce } from '../../../domain/records/journal/reducer.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { createRestoreRecord, recordName } from '../../../recovery/pvc-restore/record.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { type DrTestPoint, drTestPoint } from '../../../replication/points/dr-test-point.ts';
import { transformedPoint } from '../../../replication/points/transformed-point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { ageOf, emptyCache, stepState } from '../cache.ts';
import { createPassReader } from '../running/pass-reader.ts';
import { reopen } from './fencing.ts';
import { start } from './pvc-restore.ts';
import { restore } from './restore.ts';
import { startContext, withUnfinished } from './startup.ts';
import type { StepActions, StepContext } from './step.ts';

test('an hour of waiting for an administrator neither fails a failover nor enters its prediction', async () => {
  const [clock, cache] = [manualClock(), emptyCache()];
  const startedAt = toRfc3339(clock.now());
  const step: StepStatus = {
    id: 'restore/vault',
    kind: 'Restore',
    phase: 'Running',
    startedAt,
    appliedAt: startedAt,
  };
  const world = worldOf([step]);
  const context: StepContext = {
    step,
    world,
    cache,
    deps: depsOf({ clock }),
    age: millis(0),
    record: () => undefined,
    readerFor: (target) => createPassReader(target, []),
  };
  const limits = { step: minutes(5), dns: minutes(5), check: minutes(5) };
  let steps: readonly StepStatus[] = [step];
  stepState(cache, step).triedSince = clock.tick();

  for (let minute = 1; minute <= 60; minute++) {
    await clock.advance(minutes(1));
    const unfinished = minute < 60 ? [{ message: 'unseal', isManual: true } as const] : [];
    const seen = withUnfinished(
      { kind: 'done', message: 'ready' },
      unfinished,
      context,
      startContext(context, untouchable, []),
    );
    const ages = new Map([[step.id, ageOf(cache, step.id, clock.tick())]]);
    steps = reduce(steps, { observations: new Map([[step.id, seen]]), ages, limits, now: clock.now() });
  }

  expect(steps).toMatchObject([{ phase: 'Succeeded', finishedAt: toRfc3339(clock.now()) }]);
  const { units } = measuredDurations([{ plan: world.plan, steps: [...steps] }], world.plan.recoveryRegion);
  expect(units.get('vault')?.ready).toEqual([minutes(1)]);
});

const sides = {
  from: { region: 'eu-west', namespaces: ['shop'] },
  to: { region: 'eu-north', namespaces: ['shop'] },
};
const move = { ...sides, epoch: 2, planned: true } as const;
const KEY = 'StatefulSet.apps/shop/db';

const RESOURCE = 'postgresql.acid.zalan.do/shop/db';
const ACCOUNT = 'ServiceAccount/shop/default';

/** A point whose StatefulSet has these labels, and belongs to a custom resource. */
function operatedPoint(set: KubeObject, labels: Record<string, string>): OpenPoint {
  const point = openPoint([ACCOUNT, RESOURCE, KEY]);
  const edge = { from: KEY, to: RESOURCE };
  const edges = [
    { ...edge, because: [{ ...edge, rule: OWNER_RULE, field: '', certainty: 'certain' as const }] },
  ];
  const objects = new Map([
    [ACCOUNT, anObject('ServiceAccount', 'shop/default')],
    [RESOURCE, anObject('postgresql', 'shop/db', { apiVersion: 'acid.zalan.do/v1' })],
    [KEY, { ...set, metadata: { ...set.metadata, labels } }],
  ]);
  const entry = {
    key: RESOURCE,
    apiVersion: '',
    digest: '',
    resourceVersion: '',
    bytes: 0,
    shown: ['Ready'],
  };
  const manifest = { ...point.manifest, edges, objects: [entry, { ...entry, key: KEY, shown: [] }] };
  return { ...point, manifest, object: (key) => objects.get(key) };
}

/**
 * `events` has the mode and seed of each `beforeStart`, and the keys of the applied objects.
 * @param labels if set, the step restores the custom resource of a StatefulSet with these labels
 */
function aStep(
  kind: StepStatus['kind'],
  plan: Partial<ExecutionPlan> = {},
  code = 0,
  labels?: Record<string, string>,
) {
  const [region, clock] = [startupRegion(2, { image: 'redis:8' }), manualClock()];
  const [events, warnings]: [string[], string[]] = [[], []];
  const exec: Cluster['exec'] = async (_, { command }) => {
    events.push(`${command[7]} ${command[10]}`);
    return { kind: 'exited', code, output: '' };
  };
  // Without the namespace of its probe, a fence counts as enforced.
  const create: Cluster['create'] = (object, ...rest) =>
    object.kind === 'PodTemplate'
      ? Promise.reject(new KubeError('NotFound', 'no namespace', { cluster: region.cluster.name }))
      : region.cluster.create(object, ...rest);
  const cluster = { ...region.cluster, exec, create };
  const point = labels
    ? operatedPoint(region.set, labels)
    : { ...openPoint([KEY]), object: () => region.set };
  const engine = engineOf({
    point,
    restore: (keys) => {
      events.push(...keys);
      const object = keys.includes(RESOURCE) ? point.object(RESOURCE) : undefined;
      if (object !== undefined) return [{ kind: 'applied', object }];
      return keys.filter((key) => key !== ACCOUNT).map((key) => ({ kind: 'blocked', key, message: 'busy' }));
    },
  });
  const step: StepStatus = { id: `restore/${labels ? RESOURCE : KEY}`, kind, phase: 'Running' };
  const world = worldOf([
    step,
    ...(['Stop', 'Swap'] as const).map((one) => ({
      ...pendingStep(one),
      phase: 'Succeeded' as const,
      startedAt: toRfc3339(clock.now()),
    })),
  ]);
  const context: StepContext = {
    step,
    world: {
      ...world,
      plan: { ...world.plan, ...plan },
    },
    cache: emptyCache(),
    deps: depsOf({
      clock,
      ...servicesOf(() => engine),
      clusters: { objective: untouchable, region: () => ({ kind: 'available', cluster }) },
    }),
    age: millis(0),
    record: ({ notes = [] }) => void warnings.push(...notes),
    readerFor: (target) => createPassReader(target, []),
  };
  const run = async ({ act }: StepActions, age = millis(0)) => {
    const observation = await act({ ...context, age }, never);
    await region.settle(async () => '10.0.0.1');
    await clock.advance(minutes(1));
    return observation.kind;
  };
  const hasPolicy = () =>
    [...region.objects.values()].some((one) => one.kind === 'ValidatingAdmissionPolicy');
  return { ...region, events, warnings, run, hasPolicy, cache: context.cache };
}

const STOPPED = ['Stopped ask', 'Stopped ask', 'Stopped unknown', 'Stopped unknown'];

test("a unit's StatefulSet is applied only after its members were prepared", async () => {
  const { run, events, pods } = aStep('Restore');

  for (const kind of ['waiting', 'waiting', 'blocked']) expect(await run(restore)).toBe(kind);

  expect(events).toEqual([...STOPPED, KEY]);
  expect(pods()).toEqual([]);
});

test("a DR test leaves most operators' StatefulSets unprepared, as a failover does", async () => {
  const { run, events, cache, set } = aStep('Restore');
  const whole = transformedPoint({ ...openPoint([KEY]), object: () => set }, []);
  const point: DrTestPoint = {
    ...drTestPoint(openPoint(), { id: '1', namespaces: [], customResources: [] }, []),
    ...whole,
    withoutOperator: { services: [], resources: new Set(), workloads: new Set([KEY]) },
  };
  cache.point.opened = point;

  await run(restore);

  expect(events).toEqual([KEY]);
});

test("the members of Zalando's StatefulSet are prepared before its custom resource is applied", async () => {
  const { run, events } = aStep('Restore', {}, 0, { application: 'spilo', 'cluster-name': 'db' });

  // The time of the preparation does not count as the operator's silence.
  for (const kind of ['waiting', 'waiting', 'applied']) expect(await run(restore, minutes(2))).toBe(kind);

  expect(events[0]).toBe(ACCOUNT);
  expect(events.filter((event) => event !== ACCOUNT)).toEqual([...STOPPED, RESOURCE]);
  expect(await run(restore, minutes(3))).toBe('done');
});

test('the members of any other operator are left to it', async () => {
  const { run, events, pods } = aStep('Restore', {}, 0, {});

  await run(restore);

  expect([events, pods()]).toEqual([[RESOURCE], []]);
});

test.for([
  ['a failover starts the members', {}, 'blocked'],
  ['a planned move fails', { move }, 'failed'],
] as const)('if the preparation keeps failing, %s', async ([, plan, last]) => {
  const { run, events, pods } = aStep('Restore', plan, 1);

  for (const kind of ['waiting', 'waiting', last]) expect(await run(restore)).toBe(kind);

  expect(events.includes(KEY)).toBe(last !== 'failed');
  expect(pods()).toEqual([]);
});

test.for([0, 1])('a rollback unfences after the preparation, whose script exits with %i', async (code) => {
  const { run, events, pods, put, set, hasPolicy } = aStep('Reopen', { move }, code);
  put(set);

  await run(reopen);
  expect(pods().map(belongsTo(sides.from))).toEqual([false, false]);
  await run(reopen);
  expect(hasPolicy()).toBe(false);
  await run(reopen);

  expect(hasPolicy()).toBe(true);
  expect(events).toEqual(code === 0 ? STOPPED : STOPPED.map(() => 'Stopped ask'));
  expect(pods()).toEqual([]);
});

test.for([
  ['stay unhealthy', 1, 2, 'script afterStart'],
  ['do not start', 0, 0, KEY],
  ['are healthy', 0, 2, undefined],
] as const)(
  'a rollback ends when its members %s, and warns unless they work',
  async ([, code, readyReplicas, cause]) => {
    const { run, warnings, put, set, createMembers } = aStep('Reopen', { move }, code);
    put({ ...set, status: { readyReplicas } });
    if (readyReplicas > 0) createMembers();
    await run(reopen, minutes(2));

    const late = await run(reopen, minutes(3));
    const last = await run(reopen, minutes(4));

    expect([late, last]).toEqual([cause === undefined ? 'done' : 'waiting', 'done']);
    expect(warnings.map((text) => text.includes(cause ?? ''))).toEqual(cause === undefined ? [] : [true]);
  },
);

test('a restore in place prepares the new volumes before it lifts its hold', async () => {
  const { run, events, put, set, all, cluster, hasPolicy } = aStep('Start', { sourceRegion: 'eu-north' });
  const scenario = { namespace: 'dr', name: 'shop' };
  const pvcs = all({ group: '', kind: 'PersistentVolumeClaim' }).map((pvc) => ({
    ...pvc,
    spec: { volumeName: 'replaced' },
  }));
  const copies = pvcs.map((pvc) => ({
    claim: objectKey(pvc),
    profile: 'redis',
    container: 'db',
    paths: [],
    isLive: true,
  }));
  await createRestoreRecord(
    cluster,
    {
      id: drTestId(''),
      execution: 'restore',
      scenario,
      state: 'Stopped',
      pvcs,
      members: ['StatefulSet/shop/db'],
      copies,
    },
    { ...scenario, uid: 'uid', objective: 'hub' },
    never,
  );
  put(set, {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingAdmissionPolicy',
    metadata: { name: recordName(scenario) },
  });

  for (const isHeld of [true, true, false]) {
    expect(await run(start)).toBe('waiting');
    expect(hasPolicy()).toBe(isHeld);
  }

  expect(events).toEqual(['Copy ask', 'Copy ask', 'Copy no', 'Copy yes']);
});
