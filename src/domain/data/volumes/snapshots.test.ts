import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { volumes } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { minutes, seconds, tick } from '../../base/time.ts';
import { decideFeasibility } from '../../executions/feasibility/feasibility.ts';
import { nextCapture, withinLimit } from '../../executions/protection/capture-schedule.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { groupLabels, snapshotLimit, snapshotSkewWarnings } from './snapshots.ts';

const drivers = [{ snapshotDriver: 'ebs.csi.aws.com' }, { snapshotDriver: 'pd.csi.storage.gke.io' }, {}];
const google = snapshotLimit(volumes.parse({}), drivers);

test('the strictest driver decides, unless the spec has an interval', () => {
  expect(google?.interval).toBe(minutes(12));
  expect(snapshotLimit(volumes.parse({ minSnapshotInterval: '0s' }), drivers)?.interval).toBe(0);
  expect(snapshotLimit(volumes.parse({}), [{ snapshotDriver: 'csi.example.com' }])).toBeUndefined();
});

test.each([0, 3])(
  'after %i failures, a capture waits for the limit however short the RPO is',
  (consecutiveFailures) => {
    const last = { startedAt: tick(0), endedAt: tick(5000), took: seconds(5) };
    const history = {
      rpo: minutes(1),
      last,
      durations: [last.took],
      consecutiveFailures,
      spread: 0,
      now: last.endedAt,
    };

    expect(withinLimit(nextCapture(history), history, google).delay).toBe(minutes(12) - last.took);
  },
);

test('an RPO that the limit does not allow is a finding that names the driver', () => {
  const recovery = { kind: 'not-rehearsed', message: '' } as const;
  const facts = {
    rto: minutes(10),
    captures: [seconds(5)],
    forecast: undefined,
    recovery,
    isTested: false,
    store: [],
    plan: [],
    lacks: [],
    snapshotLimit: google,
  };

  expect(decideFeasibility({ ...facts, rpo: minutes(10) })).toMatchObject({
    reason: 'RPOTooShort',
    message: expect.stringContaining('pd.csi.storage.gke.io'),
  });
  expect(decideFeasibility({ ...facts, rpo: minutes(15) }).findings).toEqual([]);
});

const pvc = (name: string, labels: Readonly<Record<string, string>>) =>
  anObject('PersistentVolumeClaim', `shop/${name}`, { metadata: { labels } });

test('selects the group by labels that all members share and no other PVC matches', () => {
  const members = [pvc('log', { app: 'db', part: 'log' }), pvc('table', { app: 'db', part: 'table' })];

  expect(groupLabels(members, [pvc('cache', { app: 'web' })])).toEqual({ app: 'db' });
});

test('forms no group if the labels would also select another PVC', () => {
  const members = [pvc('log', { app: 'db' }), pvc('table', { app: 'db' })];

  expect(groupLabels(members, [pvc('old', { app: 'db', state: 'unused' })])).toBeUndefined();
});

test('forms no group for PVCs without a common label, or for a single PVC', () => {
  expect(groupLabels([pvc('log', { a: '1' }), pvc('table', { a: '2' })], [])).toBeUndefined();
  expect(groupLabels([pvc('log', {}), pvc('table', {})], [])).toBeUndefined();
  expect(groupLabels([pvc('log', { app: 'db' })], [])).toBeUndefined();
  expect(groupLabels([], [])).toBeUndefined();
});

const volume = (name: string, instant?: string): PointVolume => ({
  claim: `PersistentVolumeClaim/shop/${name}`,
  strategy: instant === undefined ? 'Exclude' : 'SnapshotHandle',
  reason: '',
  ...(instant === undefined ? {} : { instant }),
});

const DB = 'StatefulSet.apps/shop/db';
const own = {
  units: [{ id: DB, objects: [DB, 'PersistentVolumeClaim/shop/log', 'PersistentVolumeClaim/shop/table'] }],
  edges: [],
};

test('reports how far apart the PVCs of one unit were captured', () => {
  const taken = [volume('log', '2026-11-23T12:00:00.100Z'), volume('table', '2026-11-23T12:00:00.350Z')];

  expect(snapshotSkewWarnings(taken, own)).toEqual([
    `the PVCs of ${DB} were captured 250 ms apart (log, table): data written across them may be inconsistent`,
  ]);
});

test('does not warn about simultaneous snapshots, a single PVC, or PVCs without data', () => {
  const at = '2026-11-23T12:00:00.100Z';

  expect(snapshotSkewWarnings([volume('log', at), volume('table', at)], own)).toEqual([]);
  expect(snapshotSkewWarnings([volume('log', at)], own)).toEqual([]);
  expect(snapshotSkewWarnings([volume('log', at), volume('table')], own)).toEqual([]);
});

test('a shared PVC counts for every unit that uses it', () => {
  const shared = 'PersistentVolumeClaim/shop/table';
  const units = [
    { id: shared, objects: [shared] },
    { id: DB, objects: [DB, 'PersistentVolumeClaim/shop/log'] },
    { id: 'Deployment.apps/shop/web', objects: ['Deployment.apps/shop/web'] },
  ];
  const edges = [
    { from: DB, to: shared, because: [] },
    { from: 'Deployment.apps/shop/web', to: shared, because: [] },
  ];
  const taken = [volume('log', '2026-11-23T12:00:01Z'), volume('table', '2026-11-23T12:00:00Z')];

  expect(snapshotSkewWarnings(taken, { units, edges })).toEqual([
    expect.stringContaining(`${DB} were captured 1000 ms`),
  ]);
});

test('the units that only depend on the owner of the PVCs do not repeat its warning', () => {
  const dependents = ['Service/shop/db-rw', 'PodDisruptionBudget.policy/shop/db'];
  const units = [...dependents.map((id) => ({ id, objects: [id] })), ...own.units];
  const edges = dependents.map((from) => ({ from, to: DB, because: [] }));
  const taken = [volume('log', '2026-11-23T12:00:01Z'), volume('table', '2026-11-23T12:00:00Z')];

  expect(snapshotSkewWarnings(taken, { units, edges })).toEqual([expect.stringContaining(DB)]);
});

test.each([
  ['ordered members of one database', {}, 0],
  ['two PVCs of one member', { pod: 'db-0' }, 1],
  ['two databases', { health: { isHealthy: true, cluster: 'b' } }, 1],
  ['members without an order', { order: undefined }, 1],
  ['a member whose profile failed', { problem: 'timed out' }, 1],
])('counts the warnings for %s', (_, change, count) => {
  const health = { isHealthy: true, cluster: 'a' };
  const first = { profile: 'mysql', pod: 'db-0', container: 'db', mounts: [], paths: [], health, order: 0 };
  const taken = [
    { ...volume('log', '2026-11-23T12:00:00Z'), databases: [first] },
    {
      ...volume('table', '2026-11-23T12:00:09Z'),
      databases: [{ ...first, pod: 'db-1', order: 1, ...change }],
    },
  ];

  expect(snapshotSkewWarnings(taken, own)).toHaveLength(count);
});

test('the members of a StatefulSet with one PVC each are told apart from one writer with several', () => {
  const taken = [volume('data-db-0', '2026-11-23T12:00:01Z'), volume('data-db-1', '2026-11-23T12:00:00Z')];
  const units = [{ id: DB, objects: [DB, ...taken.map(({ claim }) => claim)] }];

  expect(snapshotSkewWarnings(taken, { units, edges: [] })).toEqual([
    expect.stringContaining('replicas catch up'),
  ]);
});
