/** Documents that were stored once always exist somewhere, until a user gives them up or destroys the last copy. */
import { type StoredCopy, storedCopies } from '../data/repository.ts';
import { documentSetOf } from '../world/content.ts';
import { conditionOf, newestPointAt, type Scenario } from '../world/resources.ts';
import type { World } from '../world/world.ts';

function lostSets(world: World, stored: readonly StoredCopy[]): string[] {
  const inStore = new Set(stored.map(({ files, isIntact }) => isIntact && documentSetOf(files)));
  const onDisks = new Set(
    world.regions.flatMap(({ disks }) => [...disks.values()].map(({ files }) => documentSetOf(files))),
  );
  return [...world.truth.wanted].flatMap(([set, wanted]) => {
    wanted.wasStored ||= stored.some(
      ({ files, point }) => world.verifiedPoints.has(point) && documentSetOf(files) === set,
    );
    return wanted.wasStored && !inStore.has(set) && !onDisks.has(set) ? set : [];
  });
}

export function checkLastCopies(world: World, stored: readonly StoredCopy[]): void {
  const [lost] = lostSets(world, stored);
  world.judge(
    'last-copy-destroyed',
    lost && `no volume and no intact snapshot has the documents ${lost} any more`,
  );
}

/** Antipode is not to blame for what `destroy` does. */
export function byUser(world: World, destroy: () => void): void {
  checkLastCopies(world, storedCopies(world.bucket));
  destroy();
  for (const set of lostSets(world, storedCopies(world.bucket))) world.truth.wanted.delete(set);
}

/** @param prefix of the sets' names, such as `shop/` */
export function giveUp({ truth: { wanted } }: World, prefix: string, only?: 'if destroyed'): void {
  for (const [set, { destroyed }] of wanted)
    if (set.startsWith(prefix) && (only === undefined || destroyed)) wanted.delete(set);
}

/** Confirms a mass deletion. That gives up only what the status has named, so any other one must then be reported. */
export function confirmDeletion(world: World, scenario: Scenario): void {
  const { api } = world.objective;
  const { namespace = '', name } = scenario.metadata;
  const { point = '', message = '' } = scenario.status?.vanished ?? {};
  const kept = api.get('RecoveryPoint', namespace, point);
  if (kept === undefined) return;
  world.timeline.note('steps', `confirming: ${message}`);
  api.patch(kept, { spec: { keep: null } });
  const region = world.cluster(scenario.status?.activeRegion);
  for (const [set, wanted] of world.truth.wanted) {
    const { at = Infinity, claim = '' } = wanted.destroyed ?? {};
    const isStillDestroyed = (): boolean =>
      documentSetOf(region.diskOf(name, claim.split('/')[1] ?? '')?.files ?? new Map()) !== set;
    if (!set.startsWith(`${name}/`) || at > newestPointAt(scenario) || !isStillDestroyed()) continue;
    if (message.includes(claim) || !wanted.wasStored) world.truth.wanted.delete(set);
    else
      world.scheduler.after(10_000, () => {
        const later = api.get('DRScenario', namespace, name) as Scenario | undefined;
        const isAccepted =
          later !== undefined && conditionOf(later, 'SourceIntact') === 'True' && isStillDestroyed();
        world.judge(
          'deletion-not-shown',
          isAccepted &&
            `the files of ${claim} were destroyed and captured, and a confirmation that did not name them made SourceIntact True`,
        );
        if (isAccepted) world.truth.wanted.delete(set);
      });
  }
}
