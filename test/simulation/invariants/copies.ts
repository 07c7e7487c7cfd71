/** While status is green, the copies that it names are intact, apart from damage that no check was due to find yet. */
import type { Disk } from '../data/disk.ts';
import type { StoredCopy } from '../data/repository.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { PersistentVolume } from '../kubernetes/objects.ts';
import { boundVolume, diskIdOf } from '../kubernetes/storage-system.ts';
import { documentSetOf } from '../world/content.ts';
import { MOVER_NAMESPACE } from '../world/installation.ts';
import { applicationOf, conditionOf, keyOf, scenarios, unfinished } from '../world/resources.ts';
import type { Harm, World } from '../world/world.ts';
import type { Stopwatch } from './stopwatch.ts';

const STATUS_LAG_SECONDS = 30;
export const PURPOSE_LABEL = 'antipode.dev/volume-purpose';

export const stagingVolumes = ({ api }: ModelCluster): PersistentVolume[] =>
  api
    .all('PersistentVolumeClaim', MOVER_NAMESPACE)
    .flatMap(
      ({ metadata }) =>
        (metadata.labels?.[PURPOSE_LABEL] === 'staging' &&
          boundVolume(api, MOVER_NAMESPACE, metadata.name)) ||
        [],
    );

/** A seed is an alias of the application's old volume, from which a new one is filled. */
export const stagingDisks = (region: ModelCluster): Disk[] =>
  stagingVolumes(region)
    .filter(({ metadata }) => !metadata.name.endsWith('-seed'))
    .flatMap((volume) => region.disks.get(diskIdOf(volume)) ?? []);

export function checkCopies(world: World, stored: readonly StoredCopy[], stopwatch: Stopwatch): void {
  if (world.faults.quietSeconds() === 0 || unfinished(world).some(({ spec }) => spec?.kind !== 'Inspect'))
    return;
  for (const scenario of scenarios(world)) {
    const { phase, volumes = [], activeRegion } = scenario.status ?? {};
    if (phase !== 'Protected') continue;
    const judge = (to: Harm['to'], problem: string | false): void => {
      const harms = world.harms.filter(
        (harm) => harm.application === applicationOf(scenario) && harm.to === to,
      );
      const limit =
        Math.max(STATUS_LAG_SECONDS, ...harms.map(({ seconds }) => seconds)) +
        world.faults.maxSkewMillis / 1000;
      world.judge(
        'damage-not-noticed',
        problem && stopwatch.secondsOf(problem) > limit && `for ${limit} s, ${problem}`,
      );
    };
    for (const { claim, snapshot } of volumes) {
      if (snapshot === undefined) continue;
      const copy = stored.find((one) => one.snapshot === snapshot);
      judge(
        'packs',
        !copy?.isIntact &&
          `${keyOf(scenario)} is Protected, but its copy of ${claim} is ${copy ? 'damaged' : 'gone'}`,
      );
      const set = copy && documentSetOf(copy.files);
      if (set === undefined || conditionOf(scenario, 'RegionalCopyReady') !== 'True') continue;
      const isPrefilled = stagingDisks(world.otherRegion(world.cluster(activeRegion))).some(
        ({ files }) => documentSetOf(files) === set,
      );
      judge(
        'prefill',
        !isPrefilled &&
          `${keyOf(scenario)} has RegionalCopyReady, but no pre-filled volume has the files of ${claim}`,
      );
    }
  }
}
