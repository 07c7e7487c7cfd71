/**
 * Kills the operator at each write to the recovery region while it restores PVCs: importing snapshots (single or
 * grouped), creating the PVCs, verifying and annotating them, and deleting the imports. After each kill, a new
 * operator with no memory of the first must complete the restore.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import { CONTENT, GROUP_CONTENT, SNAPSHOT } from '../../../src/replication/volumes/kinds.ts';
import { restoreAll } from '../engine/support.ts';
import { getLab } from '../lab.ts';
import { KilledError } from '../store/support.ts';
import { killAtEachWrite, killedAtWrite, type Moment, untilKilled } from '../support/killed-process.ts';
import { countFor, snapshotsOf } from './leftovers.ts';
import {
  claims,
  scenarioOf,
  signal,
  specOf,
  type VolumesWorld,
  verifiedPoint,
  volumesWorld,
} from './support.ts';

const TEST_TIMEOUT = 40 * 60_000;

let world: VolumesWorld;
beforeAll(async () => {
  world = await volumesWorld(await getLab(), { backend: 'shared' });
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

/** An application with two recovery points. Each PVC has a file that identifies the recovery point. */
interface Setting {
  readonly namespace: string;
  readonly names: readonly string[];
  readonly folders: readonly string[];
  readonly older: string;
  readonly newer: string;
}
type Which = 'older' | 'newer';

async function setUp(names: readonly string[], isGroup: boolean): Promise<Setting> {
  const namespace = await world.namespace();
  const folders = await claims(world, namespace, names, { labels: { app: 'db' } });
  const pointWith = async (which: Which): Promise<string> => {
    await Promise.all(folders.map((folder) => writeFile(join(folder, 'state'), which)));
    const { manifest } = await verifiedPoint(world, specOf(world, namespace));
    const groups = (manifest.volumes ?? []).map(({ snapshot }) => snapshot?.groupHandle !== undefined);
    expect(groups).toEqual(names.map(() => isGroup));
    return manifest.name;
  };
  const points = { older: await pointWith('older'), newer: await pointWith('newer') };
  const setting = { namespace, names, folders, ...points };
  // Every killed restore starts from the same state: the namespace exists and has no PVCs.
  await restored(world, setting, points.newer);
  await removeClaims(setting);
  return setting;
}

/** Restores a recovery point as an execution does, and waits until all volume data is verified. */
async function restored(operator: VolumesWorld, { namespace, names }: Setting, name: string): Promise<void> {
  const { engine, recovery } = operator;
  const point = await engine.open(name, signal);
  await restoreAll(engine, point, scenarioOf(namespace), recovery, signal);
  const keys = names.map((claim) => `PersistentVolumeClaim/${namespace}/${claim}`);
  const proven = await waitFor({ what: `${name} to be verified`, seconds: 120, every: 100 }, async () => {
    const [proof] = await Promise.allSettled([engine.verifyVolumes(point, keys, recovery, signal)]);
    // A killed operator does not retry.
    if (proof.status === 'rejected' && proof.reason instanceof KilledError) return proof.reason;
    if (proof.status === 'rejected') throw proof.reason;
    const kinds = [...proof.value.values()].map(({ kind }) => kind);
    return kinds.every((kind) => kind === 'proven') ? kinds : undefined;
  });
  if (proven instanceof KilledError) throw proven;
  expect(proven).toHaveLength(names.length);
}

async function killAt(n: number, moment: Moment, setting: Setting, next: Which): Promise<string | undefined> {
  const { namespace, names, folders } = setting;
  const process = killedAtWrite(n, moment);
  const dying = {
    ...world,
    recovery: process.cluster(world.recovery),
    engine: world.anotherEngine((store) => process.store(store)),
  };
  const stored = snapshotsOf(world, folders);
  await untilKilled(process, restored(dying, setting, setting.newer));
  const what = `${moment}: ${process.writes[n - 1] ?? 'nothing'}`;
  // PVCs from the newer recovery point conflict with the older one, so an administrator deletes them.
  if (next === 'older') await removeClaims(setting);

  await restored({ ...world, engine: world.anotherEngine() }, setting, setting[next]);
  for (const name of names) {
    const folder = await world.csi.recovery.volumePath(namespace, name);
    expect(await readFile(join(folder, 'state'), 'utf8'), `${what}: ${name}`).toBe(next);
  }
  await waitFor(
    { what: `${what}: the imported snapshots to be deleted`, seconds: 120, every: 200 },
    async () => {
      const left = [SNAPSHOT, CONTENT, GROUP_CONTENT].map((kind) =>
        countFor(world.recovery, kind, namespace),
      );
      expect(await Promise.all(left)).toEqual([0, 0, 0]);
      return true;
    },
  );
  expect(snapshotsOf(world, folders), `${what}: snapshots of the recovery points`).toEqual(stored);
  await removeClaims(setting);
  return process.isKilled() ? (process.writes[n - 1] ?? '') : undefined;
}

const removeClaims = ({ namespace }: Setting) =>
  world.lab.recovery.kubectl(['-n', namespace, 'delete', 'pvc', '--all', '--wait']);

const CASES = [
  { what: 'a snapshot', names: ['db'], isGroup: false, kills: 6, moment: 'never sent', next: 'newer' },
  {
    what: 'a group snapshot',
    names: ['log', 'table'],
    isGroup: true,
    kills: 16,
    moment: 'answer lost',
    next: 'older',
  },
] as const;

test.concurrent.each(CASES)(
  'after a kill at any write ($moment) while restoring PVCs from $what, the next operator restores the $next recovery point and leaves no imports behind',
  async ({ names, isGroup, kills, moment, next }) => {
    const setting = await setUp(names, isGroup);
    const killed = await killAtEachWrite((n) => killAt(n, moment, setting, next));
    expect(killed.length).toBeGreaterThanOrEqual(kills);
  },
  TEST_TIMEOUT,
);
