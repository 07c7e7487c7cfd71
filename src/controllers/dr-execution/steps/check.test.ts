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
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { millis, minutes, toRfc3339 } from '../../../domain/base/time.ts';
import { databasesIn } from '../../../domain/data/databases/test-coverage.ts';
import { drTestNamespace } from '../../../domain/data/transforms/test-namespaces.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { SqliteCheck, SqliteCheckState } from '../../../replication/volume-requests.ts';
import { emptyCache } from '../cache.ts';
import { createPassReader } from '../running/pass-reader.ts';
import { checkDatabase } from './check.ts';
import { inRegion } from './in-region.ts';
import type { StepContext } from './step.ts';

const namespace = drTestNamespace('t1', 'shop');
const database = {
  profile: 'sqlite',
  pod: 'web',
  container: 'app',
  mounts: ['/data'],
  paths: ['/data/a.db'],
};
const volumes: PointVolume[] = [
  {
    claim: 'PersistentVolumeClaim/shop/data',
    strategy: 'Mover',
    reason: '',
    databases: [{ ...database, fingerprint: [] }],
  },
];
const pod = anObject('Pod', `${namespace}/web`, {
  spec: {
    containers: [{ name: 'app', volumeMounts: [{ name: 'data', mountPath: '/data', subPath: 'web' }] }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
  },
});

/** `checked` has the files that the mover was asked to check, and the names of the scripts that ran. */
function setup(state: SqliteCheckState) {
  const [clock, checked] = [manualClock(), new Array<string>()];
  const { cluster, put } = memoryCluster('eu-north', { '': ['Pod'] });
  put(pod);
  const [name] = databasesIn(volumes).keys();
  const step = {
    id: `check/${name}`,
    kind: 'Check',
    phase: 'Running',
    appliedAt: toRfc3339(clock.now()),
  } as const;
  const engine = {
    ...engineOf({ point: { ...openPoint(), manifest: { ...openPoint().manifest, volumes } } }),
    checkSqlite: async ({ files }: SqliteCheck) => {
      checked.push(...files.map(({ claim, path }) => `${claim} ${path}`));
      return state;
    },
  };
  const context: StepContext = {
    step,
    world: worldOf([step]),
    cache: emptyCache(),
    deps: depsOf({
      clock,
      ...servicesOf(() => engine),
      clusters: { objective: untouchable, region: () => ({ kind: 'available', cluster }) },
      hooks: {
        forget: () => undefined,
        stateOf: (_execution, _step, { hooks }) => {
          checked.push(...hooks.map((hook) => hook.name));
          return { outcomes: undefined, since: clock.tick() };
        },
      },
    }),
    age: millis(0),
    record: () => undefined,
    readerFor: (target) => createPassReader(target, []),
  };
  const check = () => inRegion(context, never, (restoring) => checkDatabase(restoring, 't1', never));
  return { clock, checked, check };
}

const FILE = `PersistentVolumeClaim/${namespace}/data web/a.db`;

test.each([
  ['passed', 'done'],
  ['failed', 'failed'],
  ['starting', 'waiting'],
] as const)("if the mover's check of the restored file is %s, the step is %s", async (state, kind) => {
  const { check, checked } = setup({ kind: state, message: '' });

  expect(await check()).toMatchObject({ kind });
  expect(checked).toEqual([FILE]);
});

test("the mover's check fails after checkTimeout", async () => {
  const { check, clock } = setup({ kind: 'running', message: '' });

  await clock.advance(minutes(29));
  expect(await check()).toMatchObject({ kind: 'waiting' });
  await clock.advance(minutes(2));
  expect(await check()).toMatchObject({ kind: 'failed', message: expect.stringContaining('checkTimeout') });
});

test('without a mover, the script does the check', async () => {
  const { check, checked } = setup({ kind: 'unavailable' });

  expect([await check(), await check()]).toMatchObject([{ kind: 'waiting' }, { kind: 'waiting' }]);
  expect(checked).toEqual([FILE, 'sqlite-integrity', 'sqlite-integrity']);
});
