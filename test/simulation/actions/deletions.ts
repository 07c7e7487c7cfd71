/** Situations in which Antipode could delete the last copy of some data. */
import { textAt } from '../../../src/api/fields.ts';
import { storedCopies } from '../data/repository.ts';
import { usablePoints } from '../invariants/history.ts';
import { byUser } from '../invariants/last-copy.ts';
import { named, scenariosOf, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { type Actions, choice, forEachApplication, forEachScenario, start } from './action.ts';
import { forEachVolume } from './applications.ts';

/** Longer than the operator waits before its first prune. */
const HIDDEN_SECONDS = 800;

async function hideManifest(world: World, point: string): Promise<void> {
  const { bucket, faults } = world;
  const key = `antipode/points/${point}.json`;
  const body = bucket.objects.get(key);
  if (body === undefined) return;
  const existing = () => storedCopies(bucket).map(({ snapshot }) => snapshot);
  // The manifest is encrypted. It names the snapshot that each repository had last at its time.
  const upToPoint = storedCopies(bucket).filter(
    (copy) => copy.point.slice(0, -14) === point.slice(0, -14) && copy.point <= point,
  );
  const needed = [
    ...new Map(upToPoint.map(({ repository, snapshot }) => [repository, snapshot])).values(),
  ].filter((snapshot) => !world.damaged.has(snapshot));
  bucket.objects.delete(key);
  world.damaged.add(point);
  faults.begin(`manifest of ${point} is missing`, HIDDEN_SECONDS, () => bucket.objects.set(key, body));
  await world.wait(HIDDEN_SECONDS + 1);
  const lost = needed.find((snapshot) => !existing().includes(snapshot));
  world.judge('listed-snapshot-deleted', lost && `snapshot ${lost} was deleted while ${point} was missing`);
}

export const DELETION_ACTIONS: Actions = {
  'hide-manifest': {
    weight: 0.5,
    needs: ['capture'],
    choices: forEachScenario((world, scenario) => {
      const held = usablePoints(world, scenario).find(({ spec }) => spec?.keep !== undefined);
      return held !== undefined && choice('', () => hideManifest(world, held.metadata.name));
    }),
  },
  // Only for stored sequences: the other checks take a deleted PVC for one that the application no longer has.
  'fail-over-with-terminating-pvc': {
    weight: 0,
    choices: forEachVolume((world, { application, home, claim, disk }) => {
      const [scenario] = scenariosOf(world, application);
      const pvc = home.api.get('PersistentVolumeClaim', application, claim);
      if (scenario === undefined || pvc === undefined || unfinished(world).length > 0) return false;
      const move = (command: string) => () => {
        home.api.remove(pvc);
        world.truth.write(home, application, disk, disk.files);
        return start(world, `${command} --yes`);
      };
      return [
        ...choice('', move(`failover ${named(scenario)} --from ${home.name}`)),
        ...choice('planned', move(`switchover ${named(scenario)} --skip-preflight`)),
      ];
    }),
  },
  // Only for stored sequences: a regular capture that comes first would lack the ConfigMap too.
  'fail-over-without-settings': {
    weight: 0,
    choices: forEachApplication((world, application, home) => {
      const [scenario] = scenariosOf(world, application);
      const settings = home.api.get('ConfigMap', application, 'settings');
      if (scenario === undefined || settings === undefined) return false;
      return choice('', () => {
        world.truth.hasDeletions.add(application);
        home.api.remove(settings);
        return start(world, `failover ${named(scenario)} --from ${home.name} --yes`);
      });
    }),
  },
  'release-volume': {
    weight: 0.5,
    needs: ['failback', 'restore-in-place'],
    choices: forEachScenario((world, { status }) => {
      const { region = '', volume: name = '' } = status?.retainedVolumes?.[0] ?? {};
      const cluster = world.regions.find((one) => one.name === region && !one.isDown);
      const volume = cluster?.api.get('PersistentVolume', '', name);
      const disk = cluster?.disks.get(textAt(volume, 'spec', 'csi', 'volumeHandle') ?? '');
      if (volume === undefined || disk === undefined || unfinished(world).length > 0) return false;
      return (
        textAt(volume, 'status', 'phase') === 'Released' &&
        !disk.files.has('receipts') &&
        choice('', () => {
          world.truth.lastRows.delete(disk);
          byUser(world, () => (disk.files = new Map()));
          cluster?.api.patch(volume, { spec: { persistentVolumeReclaimPolicy: 'Delete' } });
        })
      );
    }),
  },
};
