/**
 * Tests group snapshots of an application's PVCs, and the warning about snapshot skew when no group can be used.
 * The engine has only the RBAC permissions that the chart grants the operator.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { applyTo } from '../../../hack/harness/csi-claims.ts';
import { GROUP_SNAPSHOT_CLASS } from '../../../hack/harness/csi-objects.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { PublishedPoint } from '../../../src/replication/engine.ts';
import { getLab } from '../lab.ts';
import {
  aPod,
  claims,
  handlesOf,
  namesCreatedFor,
  pruneTo,
  restore,
  restoredRows,
  scenarioOf,
  snapshotsInBackend,
  specOf,
  untilDataState,
  type VolumesWorld,
  verifiedPoint,
  volumesWorld,
  withDelayedSnapshot,
} from './support.ts';

const keyOf = (namespace: string, name: string) => `PersistentVolumeClaim/${namespace}/${name}`;
const SKEW_WARNING = /were captured \d+ ms apart \(.*\): data written across them may be inconsistent/;

let world: VolumesWorld;
beforeAll(async () => {
  world = await volumesWorld(await getLab(), { backend: 'shared', chartRoles: true });
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

test('PVCs that their labels select exactly are captured at one instant, in a group snapshot', async () => {
  const namespace = await world.namespace();
  const paths = await claims(world, namespace, ['log', 'table'], { labels: { app: 'db' } });
  await claims(world, namespace, ['cache'], { labels: { app: 'web' } });
  await applyTo(world.lab.source, [aPod(namespace, 'db', ['log', 'table'])]);
  const writers = await Promise.all(paths.map((path) => world.write(path)));
  await Promise.all(writers.map((writer) => writer.reached(50)));

  const excludeCache = { volumes: { claims: [{ claim: `${namespace}/cache`, strategy: 'Exclude' }] } };
  const point = await verifiedPoint(world, specOf(world, namespace, excludeCache));
  await Promise.all(writers.map((writer) => writer.stop()));

  const { volumes = [], warnings = [], capturedAt } = point.manifest;
  const cut = volumes.filter(({ strategy }) => strategy === 'SnapshotHandle');
  expect(cut.map(({ claim }) => claim)).toEqual([keyOf(namespace, 'log'), keyOf(namespace, 'table')]);
  expect(new Set(cut.map(({ instant }) => instant))).toEqual(new Set([capturedAt]));
  expect(new Set(cut.map(({ snapshot }) => snapshot?.group)).size).toBe(1);
  expect(cut[0]?.snapshot?.group).toContain(`${namespace}/`);
  expect(warnings.join()).not.toContain('ms apart');

  const { point: opened } = await restore(world, point.manifest.name, scenarioOf(namespace));
  for (const [index, name] of ['log', 'table'].entries()) {
    await untilDataState(world, opened, keyOf(namespace, name), 'proven');
    const found = await restoredRows(world, namespace, name);
    expect(found).toMatchObject({ corrupt: [], firstMissing: undefined });
    // Both volumes have every row acknowledged before the snapshot, and none started after it.
    const acknowledged = writers[index]?.acknowledged ?? [];
    const takenAt = Date.parse(capturedAt);
    const due = acknowledged.filter(({ acknowledgedAt }) => acknowledgedAt < takenAt);
    expect(found.rows).toBeGreaterThanOrEqual(due.length);
    expect(found.lastRowAt).toBeLessThanOrEqual(takenAt + 1);
  }
  // Each member is imported with its group, and both imports are deleted afterwards.
  await waitFor({ what: 'the imported snapshots to be deleted', seconds: 120 }, async () => {
    for (const kind of ['volumegroupsnapshotcontents', 'volumesnapshotcontents', 'volumesnapshots'])
      expect(await namesCreatedFor(world.lab.recovery, kind, scenarioOf(namespace))).toEqual([]);
    return true;
  });
});

test('the snapshot skew is reported if no labels select exactly these PVCs', async () => {
  const namespace = await world.namespace();
  const first = await pointOfTwo(namespace, { labels: { app: 'db' }, others: { app: 'db' } });

  expect(groupsOf(first)).toEqual([undefined, undefined]);
  expect(first.manifest.warnings?.join()).toMatch(SKEW_WARNING);
});

test('the snapshot skew is reported if there is no VolumeGroupSnapshotClass', async () => {
  const { source } = world.lab;
  const kind = 'volumegroupsnapshotclass';
  const text = await source.kubectl(['get', kind, GROUP_SNAPSHOT_CLASS, '-o', 'json']);
  await source.kubectl(['delete', kind, GROUP_SNAPSHOT_CLASS]);
  try {
    const point = await pointOfTwo(await world.namespace(), { labels: { app: 'db' } });
    expect(groupsOf(point)).toEqual([undefined, undefined]);
    expect(point.manifest.warnings?.join()).toMatch(SKEW_WARNING);
  } finally {
    const { kind: Kind, apiVersion, metadata, ...rest }: ClassObject = JSON.parse(text);
    await applyTo(source, [{ kind: Kind, apiVersion, metadata: { name: metadata.name }, ...rest }]);
  }
});

test('all snapshots of a group stay in the storage until their recovery point is pruned', async () => {
  const namespace = await world.namespace();
  const first = await pointOfTwo(namespace, { labels: { app: 'db' } });
  const second = await verifiedPoint(world, specOf(world, namespace));
  expect(groupsOf(first)).not.toContain(undefined);
  for (const handle of handlesOf(first)) expect(await snapshotsInBackend(world)).toContain(handle);

  expect(await pruneTo(world, namespace, 1)).toEqual([first.manifest.name]);

  await waitFor(
    { what: 'the members of the group to be deleted from the storage', seconds: 120 },
    async () => {
      const there = await snapshotsInBackend(world);
      const left = handlesOf(first).filter((handle) => there.has(handle));
      if (left.length > 0) throw new Error(left.join());
      return true;
    },
  );
  for (const handle of handlesOf(second)) expect(await snapshotsInBackend(world)).toContain(handle);
});

interface ClassObject {
  readonly kind: string;
  readonly apiVersion: string;
  readonly metadata: { readonly name: string };
}

const groupsOf = ({ manifest }: PublishedPoint) =>
  (manifest.volumes ?? [])
    .filter(({ strategy }) => strategy === 'SnapshotHandle')
    .map(({ snapshot }) => snapshot?.group);

/** Captures two PVCs that one Pod uses. @param others the labels of a third, excluded PVC */
async function pointOfTwo(
  namespace: string,
  { labels, others }: { readonly labels: Labels; readonly others?: Labels },
): Promise<PublishedPoint> {
  await claims(world, namespace, ['log', 'table'], { labels });
  if (others !== undefined) await claims(world, namespace, ['cache'], { labels: others });
  await applyTo(world.lab.source, [aPod(namespace, 'db', ['log', 'table'])]);
  const excluded = { volumes: { claims: [{ claim: `${namespace}/cache`, strategy: 'Exclude' }] } };
  // Without a delay, two snapshots that are requested together may be taken at the same instant.
  const source = withDelayedSnapshot('table', 1, world.source);
  return verifiedPoint({ ...world, source }, specOf(world, namespace, excluded));
}

type Labels = Readonly<Record<string, string>>;
