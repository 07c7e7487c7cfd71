/** A clustered database is reported as it is, keeps one history, and is never left locked. */
import { drTestNamespace } from '../../../src/domain/data/transforms/test-namespaces.ts';
import { PRIMARY, REPLICA } from '../world/database.ts';
import { type Execution, scenariosOf, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import type { Stopwatch } from './stopwatch.ts';

/** Until the next capture has ended. */
const noticeSeconds = (world: World): number => world.rpoSeconds + 60;

export function checkDatabase(world: World, stopwatch: Stopwatch): void {
  const { database, faults } = world;
  const isUndisturbed = faults.quietSeconds(/^broken/) > 0 && unfinished(world).length === 0;
  for (const member of world.regions.flatMap((region) => database.running(region))) {
    const { region, container, isLocked } = member;
    const name = `${container.namespace}/${container.podName} in ${region.name}`;
    const lasts = (problem: string) =>
      isUndisturbed && stopwatch.secondsOf(problem) > noticeSeconds(world) && problem;
    world.judge(
      'members-diverged',
      database.hasDiverged(member) && `${name} has a row that its primary lacks`,
    );
    world.judge('lock-stays', isLocked && lasts(`${name} stays locked`));
    const isGreen = scenariosOf(world, 'login').some(
      ({ status }) => status?.phase === 'Protected' && status.activeRegion === region.name,
    );
    if (container.namespace === 'login' && !database.works(member))
      world.judge('outage-not-shown', isGreen && lasts(`${name} is down, and its scenario is healthy`));
  }
}

/** An execution may claim success only if the members that worked in the source have worked in its target. */
export function watchServing(world: World): void {
  const { database, objective, scheduler, regions } = world;
  const workedAt = new Map<string, number>();
  const sample = (): void => {
    for (const member of regions.flatMap((region) => database.running(region)))
      if (database.works(member))
        workedAt.set(
          `${member.region.name}/${member.container.namespace}/${member.container.podName}`,
          world.now,
        );
  };
  const poll = (): void => {
    sample();
    scheduler.after(500, poll);
  };
  poll();
  objective.api.onChange(({ object }) => {
    if (object.kind !== 'DRExecution') return;
    const { plan, conditions = [], startedAt = '' } = (object as Execution).status ?? {};
    if (plan === undefined) return;
    const wasWhole = world.faults.quietSeconds(new RegExp(`^(?!broken ${plan.sourceRegion})`)) === Infinity;
    const claims = ['ApplicationServes', 'Proven', ...(wasWhole ? ['Moved'] : [])];
    const claim = conditions.find(({ reason = '' }) => claims.includes(reason));
    if (claim === undefined) return;
    sample();
    const place = `${plan.recoveryRegion}/${plan.drill?.id === undefined ? 'login' : drTestNamespace(plan.drill.id, 'login')}`;
    const down = (wasWhole ? [PRIMARY, REPLICA] : [PRIMARY]).find(
      (pod) => (workedAt.get(`${place}/${pod}`) ?? 0) < Date.parse(startedAt),
    );
    world.judge(
      'served-while-down',
      down && `${object.metadata.name} reports ${claim.reason}, but ${place}/${down} never worked`,
    );
  });
}
