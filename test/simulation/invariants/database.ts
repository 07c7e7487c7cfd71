/** A clustered database is reported as it is, keeps one history, and is never left locked. */
import { textAt } from '../../../src/api/fields.ts';
import { drTestNamespace } from '../../../src/domain/data/transforms/test-namespaces.ts';
import { type Member, PRIMARY, REPLICA, UPLOADS } from '../world/database.ts';
import { type Execution, type Scenario, scenariosOf, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import type { Stopwatch } from './stopwatch.ts';

const POINT_LABEL = 'antipode.dev/volume-point';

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
    if (world.setup.election === 'operator' && container.podName === REPLICA)
      checkElection(world, member, stopwatch);
    world.judge('lock-stays', isLocked && lasts(`${name} stays locked`));
    if (world.setup.backups === 'local') {
      world.judge('local-copy-stays', member.abandonCopy && lasts(`${name} keeps its local copy`));
      const hasCause = member.hasRefusedCopy === true || faults.quietSeconds() < noticeSeconds(world);
      world.judge(
        'needless-lock',
        isLocked && !hasCause && `${name} is locked, although it can make a local copy`,
      );
    }
    const isGreen = scenariosOf(world, 'login').some(
      ({ status }) => status?.phase === 'Protected' && status.activeRegion === region.name,
    );
    if (container.namespace === 'login' && !database.works(member))
      world.judge('outage-not-shown', isGreen && lasts(`${name} is down, and its scenario is healthy`));
  }
}

export function watchLocalCopies(world: World): void {
  world.objective.api.onChange(({ object }) => {
    const volumes = object.kind === 'DRScenario' ? (object as Scenario).status?.volumes : undefined;
    const lost = volumes?.find(({ snapshot = '' }) => world.database.partial.has(snapshot));
    if (volumes !== undefined)
      world.judge(
        'partial-copy-kept',
        lost && `${lost.claim} was read from a local copy that had been deleted`,
      );
  });
}

/** A row may name a file that was written a moment earlier, so no snapshot of the files may overtake the database's. */
export function watchCopyOrder(world: World): void {
  for (const { api } of world.regions)
    api.onChange(({ object }) => {
      if (object.kind !== 'VolumeSnapshot') return;
      const point = object.metadata.labels?.[POINT_LABEL];
      const { files = [], rows = [] } = Object.groupBy(
        api.all('VolumeSnapshot', 'login').filter(({ metadata }) => metadata.labels?.[POINT_LABEL] === point),
        ({ spec }) => (spec.source.persistentVolumeClaimName === UPLOADS ? 'files' : 'rows'),
      );
      if (files.length > 0)
        world.judge(
          'row-without-file',
          rows.some((snapshot) => textAt(snapshot, 'status', 'creationTime') === undefined) &&
            `the files of ${point} can be older than its database`,
        );
    });
}

const MAX_RIVAL_SECONDS = 10;
const MAX_HOLD_SECONDS = 10;

/** An operator may elect the replica, and its Service sends writes to every primary until then. */
function checkElection(world: World, replica: Member, stopwatch: Stopwatch): void {
  const { region, isRival, firstRow } = replica;
  const isReached = world.database.admitsClients(replica);
  const hold = `clients cannot reach the database in ${region.name}`;
  const isIdle = world.faults.quietSeconds() > 0 && unfinished(world).length === 0;
  const primary = world.database.member(region, 'login', PRIMARY);
  const isHeld = !isReached || primary?.isUnlabelled === true;
  world.judge('clients-held', isIdle && isHeld && stopwatch.secondsOf(hold) > MAX_HOLD_SECONDS && hold);
  world.judge(
    'rival-reached',
    (world.setup.clients === 'held' ? isRival && isReached : replica.hasMetClient) &&
      world.faults.quietSeconds() === Infinity &&
      `clients can write to the second primary ${REPLICA} in ${region.name}`,
  );
  if (!isRival) return;
  const rivalry = `${REPLICA} in ${region.name} stays a second primary`;
  world.judge('rival-primary', stopwatch.secondsOf(rivalry) > MAX_RIVAL_SECONDS && rivalry);
  const isPlanned = unfinished(world).some(({ status }) => status?.plan?.move?.planned === true);
  world.judge(
    'replica-behind',
    isPlanned &&
      primary !== undefined &&
      primary.firstRow !== firstRow &&
      `${REPLICA} started in ${region.name} with ${firstRow} instead of ${primary.firstRow}`,
  );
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
