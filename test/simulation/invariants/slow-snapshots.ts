/** A scenario whose snapshots are slow holds its RPO, keeps its method, and gets no worse copy than a snapshot. */
import { type StoredCopy, storedCopies } from '../data/repository.ts';
import { describeFiles } from '../world/content.ts';
import { keyOf, newestPointAt, type Scenario, scenarios } from '../world/resources.ts';
import type { World } from '../world/world.ts';

/** Longer than a capture that has to be repeated from snapshots. */
const CAUSE_SECONDS = 420;
const WATCH_SECONDS = 600;

const readsDirectly = ({ status }: Scenario): boolean =>
  status?.volumes?.every(({ snapshotDriver }) => snapshotDriver === undefined) === true;

const advisesLongerRpo = ({ status }: Scenario): boolean =>
  status?.feasibility?.findings?.some(({ remedy = '' }) => /^allow .* or more/.test(remedy)) === true;

export function watchMethods(world: World): void {
  const advised = new Set<string>();
  world.objective.api.onChange(({ old, object }) => {
    if (object.kind !== 'DRScenario' || old === undefined) return;
    const [before, after] = [old as Scenario, object as Scenario];
    const torn = after.status?.volumes?.find(({ snapshot = '' }) => world.database.unguarded.has(snapshot));
    world.judge(
      'snapshot-given-up',
      torn && `${torn.claim} was read in use without a backup, although it has snapshots`,
    );
    const createdAt = Date.parse(object.metadata.creationTimestamp ?? '');
    if (world.lastActionAt < createdAt + 2000 && world.faults.periods.length === 0) {
      if (advisesLongerRpo(after)) advised.add(keyOf(after));
      world.judge(
        'needless-advice',
        readsDirectly(after) &&
          after.status?.volumes?.[0]?.slowSnapshots !== undefined &&
          after.status.phase === 'Protected' &&
          advised.has(keyOf(after)) &&
          `${keyOf(after)} advised a longer RPO, and then held its own without help`,
      );
    }
    if (!readsDirectly(before) || before.status?.volumes?.[0]?.slowSnapshots === undefined) return;
    const quiet = Math.min(world.faults.quietSeconds(), (world.now - world.lastActionAt) / 1000);
    world.judge(
      'method-flaps',
      after.status?.volumes !== undefined &&
        !readsDirectly(after) &&
        quiet > CAUSE_SECONDS &&
        `${keyOf(after)} has returned to snapshots without a cause`,
    );
  });
}

export function watchLogs(world: World): void {
  world.objective.api.onChange(({ object }) => {
    const volumes = object.kind === 'DRScenario' ? (object as Scenario).status?.volumes : undefined;
    const cut = volumes?.find(({ snapshot = '' }) => world.database.withGap.has(snapshot));
    if (volumes !== undefined)
      world.judge('log-has-gap', cut && `the log of ${cut.claim} does not continue its base`);
  });
}

/** For three minutes, points arrive, and none reads a database's data. */
export async function expectOnlyLogs(world: World): Promise<void> {
  const [{ bases }, since] = [world.database, world.now];
  await world.wait(180);
  const stale = scenarios(world).find((scenario) => !(newestPointAt(scenario) > since));
  world.judge('base-not-reused', stale && `${keyOf(stale)} got no point`);
  world.judge('base-not-reused', world.database.bases > bases && 'a new base was copied without a cause');
}

/** For five minutes, a volume that changes gets only overlays, and one that does not gets no snapshot. */
export async function expectOnlyBusyFolders(world: World): Promise<void> {
  const known = new Set(storedCopies(world.bucket).map(({ snapshot }) => snapshot));
  await world.wait(300);
  const added = storedCopies(world.bucket).filter(
    ({ snapshot, point }) => !known.has(snapshot) && world.verifiedPoints.has(point),
  );
  const byRepository = [...Map.groupBy(added, ({ repository }) => repository).values()];
  const isWasteful = (copies: readonly StoredCopy[]): boolean =>
    copies.some(({ hasOverlay }) => !hasOverlay) ||
    new Set(copies.map(({ baseTime }) => baseTime)).size > 1 ||
    new Set(copies.map(({ files }) => describeFiles(files))).size < copies.length;
  const wasteful = byRepository.find(isWasteful)?.[0]?.repository;
  world.judge('base-not-reused', added.length < 2 && 'fewer than two points have arrived');
  world.judge('base-not-reused', wasteful && `${wasteful} got a snapshot without a cause`);
}

/** Nothing copies the database any more, so it must not keep a log. */
export async function expectNoLogs(world: World): Promise<void> {
  const keepsLog = () =>
    world.regions.some((region) => world.database.running(region).some(({ log }) => log));
  await world.until(90, () => !keepsLog());
  world.judge('log-stays', keepsLog() && 'a database keeps a log that no capture will use');
}

/** For ten minutes, every scenario is Protected, and its newest point is within the RPO. */
export async function expectRpo(world: World): Promise<void> {
  let oldest = 0;
  for (let second = 0; second < WATCH_SECONDS; second += 1) {
    for (const scenario of scenarios(world)) {
      const [age, phase] = [(world.now - newestPointAt(scenario)) / 1000, scenario.status?.phase];
      oldest = Math.max(oldest, age);
      world.judge(
        'rpo-not-held',
        (age > world.rpoSeconds || phase !== 'Protected') &&
          `${keyOf(scenario)} is ${phase}, and its point is ${age} s old: ${scenario.status?.conditions?.find(({ type }) => type === 'Protected')?.message}`,
      );
    }
    await world.wait(1);
  }
  world.timeline.note('steps', `the oldest point was ${Math.ceil(oldest)} s old`);
}
