/** Runs whole executions through the operator's reconcile loop, with a manual clock. */

import { afterEach, describe, expect, test } from 'vitest';
import { type Driven, driven } from '../../../test/support/dr-execution/driven.ts';
import { engineOf, openPoint, scenarioSpec, worldOf } from '../../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import { type AllServices, servicesOf } from '../../../test/support/services.ts';
import type { KubeObject } from '../../api/object.ts';
import type { DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { type Clock, type Millis, minutes, seconds } from '../../domain/base/time.ts';
import { buildRecordService } from '../../recovery/dns/external-dns.ts';
import { PointDamagedError } from '../../replication/engine.ts';
import type { KeptPoint } from '../../replication/kept-points.ts';
import { orAborted } from '../../system/runtime/deadline.ts';
import { StoreError } from '../../system/store/store.ts';

const RECONCILING = [
  { type: 'Ready', status: 'Unknown' },
  { type: 'Reconciling', status: 'True' },
];
const STALLED = [
  { type: 'Ready', status: 'False' },
  { type: 'Stalled', status: 'True' },
];

let operator: Driven | undefined;
afterEach(() => operator?.stop());

const automaticSpec = drScenarioSpec.parse({
  ...scenarioSpec,
  dns: { records: [] },
  failover: { mode: 'Automatic' },
});
const withoutDns = drScenarioSpec.parse({ ...scenarioSpec, dns: { records: [] } });
const counted = (steps: readonly StepStatus[] = []) => {
  const counts: Record<string, number> = {};
  for (const { kind, phase } of steps) counts[`${kind} ${phase}`] = (counts[`${kind} ${phase}`] ?? 0) + 1;
  return counts;
};

/** Returns an engine whose store is slow to open a point, and a count of the calls. */
function slowStore(clock: Clock, takes: Millis) {
  const calls = { opens: 0 };
  const engine: AllServices = {
    ...engineOf({}),
    open: async (_name, signal) => {
      calls.opens += 1;
      await clock.sleep(takes, signal);
      return openPoint();
    },
  };
  return { engine, asked: calls };
}

test('a failover that cannot fence its source starts only once a finalizer keeps its scenario', async () => {
  operator = driven({ acceptedSpec: withoutDns });

  const { steps } = await operator.during(seconds(10));

  const start = operator.writes.findIndex(({ phase }) => phase === 'Running');
  expect(steps?.map(({ kind }) => kind)).not.toContain('Close');
  expect(operator.finalizers[start]).toEqual(['antipode.dev/gates']);
});

describe('a recovery point that takes longer to read than a pass may last', () => {
  const restarted = worldOf([
    { id: 'prepare', kind: 'Prepare', phase: 'Running' },
    { id: 'report', kind: 'Report', phase: 'Pending' },
  ]).execution.status;
  const reading = (takes: Millis, status?: DRExecutionStatus) => {
    let calls = { opens: 0 };
    operator = driven({
      acceptedSpec: withoutDns,
      ...(status === undefined ? {} : { status }),
      deps: (clock) => {
        const store = slowStore(clock, takes);
        ({ asked: calls } = store);
        return { ...servicesOf(() => store.engine) };
      },
    });
    return { operator, asked: calls };
  };

  test('is reported as being read, and is read only once per execution', async () => {
    const { operator: execution, asked: calls } = reading(seconds(150));

    expect(await execution.during(seconds(10))).toMatchObject({
      phase: 'Pending',
      message: 'reading recovery point point-1',
      conditions: [{ type: 'Admitted', status: 'Unknown', reason: 'ReadingRecoveryPoint' }, ...RECONCILING],
    });
    expect(await execution.during(minutes(3))).toMatchObject({ phase: 'Succeeded' });
    expect(calls.opens).toBe(1);
  });

  test('does not count against the step timeouts of a resumed execution', async () => {
    const { operator: execution, asked: calls } = reading(minutes(8), restarted);

    expect(await execution.during(minutes(1))).toMatchObject({
      phase: 'Running',
      message: 'preparing (reading recovery point point-1)',
    });
    expect(await execution.during(minutes(8))).toMatchObject({ phase: 'Succeeded' });
    expect(calls.opens).toBe(1);
  });

  test('times out when the read never finishes', async () => {
    const never = minutes(100_000);
    const begun = await reading(never).operator.during(minutes(35));
    await operator?.stop();
    const resumed = await reading(never, restarted).operator.during(minutes(35));

    expect(begun).toMatchObject({
      phase: 'Refused',
      message: expect.stringContaining('recovery point point-1 was not read within 30m'),
    });
    expect(resumed).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('recovery point point-1 was not read within 30m'),
    });
  });

  test('is also imported in the background when it is a Velero backup', async () => {
    let imports = 0;
    operator = driven({
      acceptedSpec: withoutDns,
      recoveryPoint: 'nightly',
      deps: (clock) => ({
        ...servicesOf(() => ({
          ...engineOf({}),
          importBackup: async (_name, _scenario, _spec, signal) => {
            imports += 1;
            await clock.sleep(seconds(150), signal);
            const manifest = manifestOf({ name: 'nightly' });
            return { kind: 'imported', point: { manifest, digest: 'sha256:right' } };
          },
        })),
      }),
    });

    expect(await operator.during(seconds(10))).toMatchObject({
      phase: 'Pending',
      message: 'reading recovery point nightly',
    });
    expect(await operator.during(minutes(3))).toMatchObject({ phase: 'Succeeded' });
    expect(imports).toBe(1);
  });
});

test("a point in the scenario's previous store is read from that store", async () => {
  const store = { s3: { bucket: 'former', region: 'eu-north-1', forcePathStyle: false } };
  const time = '2026-01-01T00:00:00.000Z';
  const point = { name: 'point-1', capturedAt: time, verifiedAt: time, digest: 'sha256:right' };
  const read = new Set<string>();
  operator = driven({
    acceptedSpec: withoutDns,
    points: [{ ...point, objects: 1, bytes: 1, store }],
    deps: () => ({
      ...servicesOf(({ replication }) => {
        read.add(JSON.stringify(replication.store));
        return engineOf({});
      }),
    }),
  });

  expect(await operator.during(minutes(1))).toMatchObject({ phase: 'Succeeded', plan: { store } });
  expect([...read].map((text) => JSON.parse(text))).toEqual([store]);
});

describe('the stored points of a recreated scenario', () => {
  const time = '2026-01-01T00:00:00.000Z';
  const stored: KeptPoint = {
    name: 'point-1',
    capturedAt: time,
    objects: 1,
    bytes: 1,
    digest: 'sha256:right',
    claimsWithData: 0,
    claims: 0,
    scenario: { namespace: 'dr', name: 'shop', uid: 'lost' },
    sourceRegion: 'eu-west',
    objective: 'uid-lost',
    foreign: true,
  };
  const { claimsWithData: _, scenario: __, sourceRegion: ___, objective: ____, ...listed } = stored;
  const restoring = (
    options: Parameters<typeof driven>[0],
    engineOptions: Parameters<typeof engineOf>[0] = {},
  ) => {
    const engine = engineOf({ points: [stored], ...engineOptions });
    operator = driven({
      acceptedSpec: withoutDns,
      deps: () => ({ ...servicesOf(() => engine) }),
      ...options,
    });
    return operator.during(minutes(1));
  };

  test('the newest is restored after it is read completely, with a warning in the report', async () => {
    const status = await restoring({ points: [] });

    expect(status).toMatchObject({ phase: 'Succeeded', plan: { recoveryPoint: 'point-1' } });
    expect(status.report?.warnings).toContainEqual(
      expect.stringMatching(
        /point-1 was read completely.* not verified .* another objective cluster, uid-lost/,
      ),
    );
  });

  test('a listed but unverified point is restored when it is named', async () => {
    const status = await restoring({ points: [listed], recoveryPoint: 'point-1' });

    expect(status).toMatchObject({ phase: 'Succeeded', plan: { pointUnproven: expect.any(String) } });
  });

  test('a point that cannot be read completely is refused', async () => {
    const open = () => Promise.reject(new PointDamagedError('recovery point point-1: its archive is gone'));

    expect(await restoring({ points: [] }, { open })).toMatchObject({
      phase: 'Refused',
      message: expect.stringContaining('RecoveryPointDamaged'),
    });
  });

  test('a point whose volume data is in another region is refused', async () => {
    const volume = {
      claim: 'PersistentVolumeClaim/shop/db',
      strategy: 'SnapshotHandle' as const,
      reason: '',
    };
    const manifest = manifestOf({ volumes: [volume], recoveryRegion: 'eu-south' });
    const point = { ...openPoint(), manifest };

    expect(await restoring({ points: [] }, { point })).toMatchObject({
      phase: 'Refused',
      message: expect.stringMatching(/NoVerifiedRecoveryPoint.*volume data in eu-south, not in eu-north/),
    });
  });

  test('an automatic failover waits instead of restoring them', async () => {
    const automatic = { automatic: true, acceptedSpec: automaticSpec, points: [listed] };

    expect(await restoring(automatic)).toMatchObject({
      phase: 'Pending',
      conditions: [{ reason: 'NoVerifiedRecoveryPoint' }, ...RECONCILING],
      message: expect.stringMatching(/only unverified ones.*spec\.recoveryPoint/),
    });
  });

  test('the execution waits while the store is unreachable', async () => {
    let isDown = true;
    operator = driven({
      acceptedSpec: withoutDns,
      points: [],
      deps: () => ({
        ...servicesOf(() => ({
          ...engineOf({}),
          list: async () => {
            if (isDown) throw new StoreError('StoreUnavailable', 'bucket points does not answer');
            return [stored];
          },
        })),
      }),
    });

    expect(await operator.during(minutes(1))).toMatchObject({
      phase: 'Pending',
      message: 'bucket points does not answer',
    });
    isDown = false;
    expect(await operator.during(minutes(1))).toMatchObject({ phase: 'Succeeded' });
  });

  test('without any point in the store there is nothing to restore', async () => {
    expect(await restoring({ points: [] }, { points: [] })).toMatchObject({
      phase: 'Refused',
      message: expect.stringContaining('there is nothing to restore'),
    });
  });
});

describe('a user', () => {
  const deps = () => ({ ...servicesOf(() => engineOf({})) });

  test('approves a waiting execution with the command that its status shows', async () => {
    const more: { approval: 'Required'; control?: object } = { approval: 'Required' };
    operator = driven({ acceptedSpec: withoutDns, more, deps });

    expect(await operator.during(minutes(1))).toMatchObject({
      phase: 'Pending',
      message: 'waiting for approval to restore point-1 in eu-north: kubectl dr approve failover-1 -n dr',
      conditions: [{ type: 'Admitted', status: 'Unknown', reason: 'WaitsForApproval' }, ...RECONCILING],
    });
    more.control = { approved: true };
    expect(await operator.during(minutes(1))).toMatchObject({ phase: 'Succeeded' });
  });

  test('pauses an execution, which then neither continues nor ends, and resumes it', async () => {
    const more = { control: { paused: true } };
    operator = driven({ acceptedSpec: withoutDns, more, deps });

    const paused = await operator.during(minutes(1));
    expect(paused).toMatchObject({ phase: 'Running', message: expect.stringContaining('paused on request') });
    expect(paused.conditions).toContainEqual(expect.objectContaining({ type: 'Complete', reason: 'Paused' }));
    more.control = { paused: false };
    expect(await operator.during(minutes(1))).toMatchObject({ phase: 'Succeeded' });
  });

  test('cancels an execution before it begins, and while it is paused', async () => {
    const cancelled = { control: { cancelled: true } };
    operator = driven({ acceptedSpec: withoutDns, more: cancelled, deps });
    expect(await operator.during(minutes(1))).toMatchObject({
      phase: 'Refused',
      conditions: [{ reason: 'Cancelled' }, ...STALLED],
    });
    await operator.stop();

    const more: { control: object } = { control: { paused: true } };
    operator = driven({ acceptedSpec: withoutDns, more, deps });
    await operator.during(minutes(1));
    more.control = { paused: true, cancelled: true };
    expect(await operator.during(minutes(1))).toMatchObject({
      phase: 'Failed',
      message: 'cancelled on request: restored objects are kept',
    });
  });
});

describe('an automatic failover', () => {
  const automatic = { automatic: true, acceptedSpec: automaticSpec };

  test('waits while the recovery region is unreachable, and reports it', async () => {
    operator = driven({ ...automatic, deps: () => ({ ...servicesOf(() => engineOf({})) }) });
    operator.verdicts.set('eu-north', 'Unreachable');

    expect(await operator.during(minutes(1))).toMatchObject({
      phase: 'Pending',
      message: expect.stringContaining('the recovery region eu-north is Unreachable'),
      conditions: [
        { type: 'Admitted', status: 'Unknown', reason: 'RecoveryRegionUnhealthy' },
        ...RECONCILING,
      ],
    });
    operator.verdicts.set('eu-north', 'Healthy');
    expect(await operator.during(minutes(1))).toMatchObject({ phase: 'Succeeded' });
  });

  test('reads a temporarily damaged point again', async () => {
    let isDamaged = true;
    const opening = (clock: Clock) => async () => {
      await clock.sleep(seconds(8), new AbortController().signal);
      if (isDamaged) throw new PointDamagedError('recovery point point-1: it is not there');
      return openPoint();
    };
    operator = driven({
      ...automatic,
      deps: (clock) => ({ ...servicesOf(() => engineOf({ open: opening(clock) })) }),
    });

    const damaged = {
      phase: 'Pending',
      message: 'recovery point point-1: it is not there; no other verified recovery point is intact',
      conditions: [{ reason: 'RecoveryPointDamaged' }, ...RECONCILING],
    };
    expect(await operator.during(seconds(20))).toMatchObject(damaged);
    const { length } = operator.writes;
    expect(await operator.during(minutes(2))).toMatchObject(damaged);
    expect(operator.writes).toHaveLength(length);
    isDamaged = false;
    expect(await operator.during(minutes(1))).toMatchObject({ phase: 'Succeeded' });
  });

  test('stops waiting and is refused once the source has recovered', async () => {
    operator = driven({ ...automatic, deps: () => ({ ...servicesOf(() => engineOf({})) }) });
    operator.verdicts.set('eu-north', 'Unreachable');
    await operator.during(minutes(1));
    operator.verdicts.set('eu-west', 'Healthy');

    expect(await operator.during(minutes(1))).toMatchObject({
      phase: 'Refused',
      message: expect.stringContaining('refused (SourceNotFailed)'),
    });
  });

  test('waits for a manual failover, and does not overwrite what it recovered', async () => {
    const manual = worldOf([]).execution.status;
    const others = new Map<string, DRExecutionStatus>([['by-hand', manual]]);
    operator = driven({ ...automatic, others, deps: () => ({ ...servicesOf(() => engineOf({})) }) });

    expect(await operator.during(minutes(1))).toMatchObject({
      phase: 'Pending',
      message: 'DRExecution by-hand is running on shop: wait for it to finish',
    });
    others.set('by-hand', { ...manual, phase: 'Succeeded', finishedAt: '2026-01-01T00:02:00.000Z' });
    expect(await operator.during(minutes(1))).toMatchObject({
      phase: 'Refused',
      message: expect.stringContaining('shop already runs in eu-north'),
    });
  });

  test('differs from a manual one, which is refused immediately for a damaged point', async () => {
    const open = () => Promise.reject(new PointDamagedError('it is not there'));
    operator = driven({ deps: () => ({ ...servicesOf(() => engineOf({ open })) }) });
    expect(await operator.during(seconds(1))).toMatchObject({ phase: 'Refused' });
  });
});

test('an execution that resumes a partial one restores what is missing without rerunning Jobs', async () => {
  const keys = ['Job.batch/shop/migrate', 'ConfigMap/shop/web'];
  const point = {
    ...openPoint(keys),
    object: (key: string) =>
      key === keys[0] ? anObject('Job', 'shop/migrate') : anObject('ConfigMap', 'shop/web'),
  };
  const calls: string[] = [];
  const engine = engineOf({
    point,
    restore: (given) => {
      calls.push(...given);
      return [{ kind: 'applied', object: anObject('ConfigMap', 'shop/web') }];
    },
  });
  const first = worldOf([
    { id: 'prepare', kind: 'Prepare', phase: 'Succeeded' },
    { id: `restore/${keys[0]}`, kind: 'Restore', phase: 'Succeeded', attempts: 1 },
    { id: `restore/${keys[1]}`, kind: 'Restore', phase: 'Failed', attempts: 1 },
  ]).execution.status;
  const others = new Map<string, DRExecutionStatus>([['first', { ...first, phase: 'Failed' }]]);
  operator = driven({ acceptedSpec: withoutDns, others, deps: () => ({ ...servicesOf(() => engine) }) });

  const { phase, steps } = await operator.during(minutes(1));

  expect([phase, calls]).toEqual(['Succeeded', ['ConfigMap/shop/web']]);
  expect(steps?.[1]).toMatchObject({ phase: 'Succeeded', message: expect.stringContaining('not run again') });
});

describe('a published DNS record that cannot be switched', () => {
  const desired = {
    hostname: 'shop.example.com',
    ttl: 30,
    targets: [{ type: 'CNAME' as const, value: 'shop-1.elb.example.com' }],
  };
  const service = buildRecordService({ namespace: 'dr', name: 'shop' }, desired, 'eu-west');
  const failingOver = (services: readonly KubeObject[]) =>
    driven({
      services,
      deps: () => ({
        ...servicesOf(() => engineOf({})),
        announcer: { announce: async () => ({ kind: 'refused', message: 'types differ' }) },
      }),
    });

  test('is reported up front, and does not block the restore', async () => {
    operator = failingOver([service]);
    await operator.during(minutes(1));

    const warning = expect.stringMatching(
      /some DNS records cannot be switched: shop\.example\.com would change from CNAME .* to A/,
    );
    expect(operator.writes.find(({ phase }) => phase === 'Running')).toMatchObject({
      message: warning,
      conditions: [
        { type: 'Admitted', status: 'True', message: warning },
        { type: 'Complete', message: 'restoring recovery point point-1 in eu-north' },
        ...RECONCILING,
      ],
    });
    expect(operator.writes.at(-1)).toMatchObject({
      phase: 'Failed',
      steps: [{ phase: 'Succeeded' }, { id: 'dns/shop.example.com', phase: 'Failed' }, { phase: 'Skipped' }],
    });
  });

  test('is not reported when no record is published yet', async () => {
    operator = failingOver([]);
    await operator.during(minutes(1));

    expect(operator.writes.find(({ phase }) => phase === 'Running')).toMatchObject({
      message: 'restoring recovery point point-1 in eu-north',
    });
  });
});

describe('a unit whose restore hangs', () => {
  const hanging: AllServices = {
    ...engineOf({ point: openPoint(['ConfigMap/shop/fine', 'ConfigMap/shop/hangs']) }),
    restore: (_point, [key = ''], _scenario, _target, _options, signal) =>
      key === 'ConfigMap/shop/fine'
        ? Promise.resolve([{ kind: 'applied', object: anObject('ConfigMap', 'shop/fine') }])
        : orAborted(new Promise(() => {}), signal),
  };

  test('times out without failing the other units', async () => {
    operator = driven({ acceptedSpec: withoutDns, deps: () => ({ ...servicesOf(() => hanging) }) });

    const after2m = await operator.during(minutes(2));
    const { phase, steps } = await operator.during(minutes(6));

    expect(counted(after2m.steps)).toMatchObject({ 'Restore Succeeded': 1, 'Restore Running': 1 });
    expect(phase).toBe('Failed');
    expect(steps?.find(({ id }) => id === 'restore/ConfigMap/shop/hangs')).toMatchObject({
      phase: 'Failed',
      message: expect.stringMatching(/^timed out after 5m: eu-north did not complete the step within 1m15s/),
    });
  });
});

describe('many units at once', () => {
  const units = Array.from({ length: 120 }, (_, index) => `ConfigMap/shop/c${index}`);
  const running = worldOf([
    { id: 'prepare', kind: 'Prepare', phase: 'Succeeded' },
    ...units.map(
      (unit): StepStatus => ({
        id: `restore/${unit}`,
        kind: 'Restore',
        phase: 'Running',
        needs: ['prepare'],
      }),
    ),
    { id: 'report', kind: 'Report', phase: 'Pending' },
  ]);
  const { status, plan } = { ...running.execution, plan: { ...running.plan, stepTimeout: '1m' } };
  const applying = (clock: Clock, takes: Millis): AllServices => ({
    ...engineOf({ point: openPoint(units) }),
    restore: async (_point, [key = ''], _scenario, _target, _options, signal) => {
      await clock.sleep(takes, signal);
      return [{ kind: 'applied', object: anObject('ConfigMap', key.slice('ConfigMap/'.length)) }];
    },
  });

  test('each get their full timeout, however long they wait for a slot', async () => {
    operator = driven({
      acceptedSpec: withoutDns,
      status: { ...status, plan },
      deps: (clock) => ({ ...servicesOf(() => applying(clock, seconds(40))) }),
    });

    const { phase, steps } = await operator.during(minutes(5));

    expect(counted(steps)).toEqual({
      'Prepare Succeeded': 1,
      'Restore Succeeded': units.length,
      'Report Succeeded': 1,
    });
    expect(phase).toBe('Succeeded');
  });
});

test('a finished step does not run again when its journal conflicts with an edit', async () => {
  const restored: string[] = [];
  const engine = engineOf({
    point: openPoint(['db', 'web']),
    restore: (keys) => {
      restored.push(...keys);
      return [];
    },
  });
  let writes = 0;
  operator = driven({
    acceptedSpec: withoutDns,
    conflicts: () => (writes += 1) % 3 !== 0,
    deps: () => ({ ...servicesOf(() => engine) }),
  });

  expect(await operator.during(seconds(10))).toMatchObject({ phase: 'Succeeded' });
  expect(restored).toHaveLength(2);
});
