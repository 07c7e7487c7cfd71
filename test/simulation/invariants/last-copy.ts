/** Documents that were stored once always exist somewhere, until a user gives them up or destroys the last copy. */
import { type StoredCopy, storedCopies } from '../data/repository.ts';
import { documentSetOf, mapFiles } from '../world/content.ts';
import { executions, keyOf, type Scenario, scenarios } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import type { Stopwatch } from './stopwatch.ts';

function lostSets(world: World, stored: readonly StoredCopy[]): string[] {
  const inStore = new Set(stored.map(({ files, isIntact }) => isIntact && documentSetOf(files)));
  const onDisks = new Set(
    world.regions.flatMap(({ disks, snapshots }) =>
      [...[...disks.values()].map(({ files }) => files), ...snapshots.values()].map(documentSetOf),
    ),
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

/**
 * A failover to a named point has brought destroyed files back, and the user now restores a point without them.
 * Status need not report that loss again. The files must still exist somewhere.
 */
export function expectLossFromRestore(world: World, { metadata, status }: Scenario, point: string): void {
  const hasChosenPoint = executions(world).some(
    (one) =>
      one.spec?.scenario === metadata.name &&
      one.spec.kind === 'Failover' &&
      (one.spec.recoveryPoint ?? 'latest') !== 'latest' &&
      one.status?.phase === 'Succeeded',
  );
  if (!hasChosenPoint || status?.activeRegion === undefined) return;
  const restored = storedCopies(world.bucket).filter((copy) => copy.point === point);
  for (const [set, wanted] of world.truth.wanted) {
    const [namespace, claim = ''] = wanted.destroyed?.claim.split('/') ?? [];
    if (wanted.destroyed === undefined || namespace !== metadata.name) continue;
    const disk = world.cluster(status.activeRegion).diskOf(namespace, claim);
    const isBack = disk !== undefined && documentSetOf(disk.files) === set;
    if (isBack && restored.every(({ files }) => documentSetOf(files) !== set))
      wanted.destroyed = { ...wanted.destroyed, copiedBy: [] };
  }
}

/** Confirms a mass deletion. That gives up only what the status has named, so any other one must then be reported. */
export function confirmDeletion(world: World, scenario: Scenario): void {
  const { api } = world.objective;
  const { namespace = '' } = scenario.metadata;
  const { point = '', message = '' } = scenario.status?.vanished ?? {};
  const kept = api.get('RecoveryPoint', namespace, point);
  if (kept === undefined) return;
  world.timeline.note('steps', `confirming: ${message}`);
  api.patch(kept, { spec: { keep: null } });
  for (const [set, { destroyed }] of world.truth.wanted)
    if (destroyed !== undefined && message.includes(destroyed.claim)) world.truth.wanted.delete(set);
}

/** The copy of a PVC, given as `namespace/name`, in the newest point of a scenario. */
export function newestCopy(
  { status }: Scenario,
  pvc: string,
  stored: readonly StoredCopy[],
): StoredCopy | undefined {
  const { snapshot } = status?.volumes?.find(({ claim }) => claim?.endsWith(`/${pvc}`)) ?? {};
  return stored.find((one) => one.snapshot === snapshot);
}

/** A failover can undo a destruction with a silently altered pre-filled volume. Those are not the destroyed files. */
const unaltered = ({ files }: StoredCopy): StoredCopy['files'] =>
  mapFiles(files, ({ content }) => ({ content: content.replace(/^(altered )+/, '') }));

/** A scenario that has copied a volume before and after its destruction is not green until a user has been told. */
export function checkDestructions(world: World, stored: readonly StoredCopy[], stopwatch: Stopwatch): void {
  for (const [set, { destroyed }] of world.truth.wanted)
    for (const scenario of scenarios(world)) {
      if (!destroyed?.copiedBy.includes(scenario.metadata.uid) || world.faults.quietSeconds() === 0) continue;
      const { phase } = scenario.status ?? {};
      const copy = newestCopy(scenario, destroyed.claim, stored);
      const problem = `${keyOf(scenario)} is Protected with the destroyed files of ${destroyed.claim}, which no confirmation named`;
      const isHidden =
        phase === 'Protected' &&
        copy !== undefined &&
        documentSetOf(unaltered(copy)) !== set &&
        stopwatch.secondsOf(problem) > 0;
      world.judge('deletion-not-shown', isHidden && problem);
      if (isHidden) world.truth.wanted.delete(set);
    }
}
