/** Green means recoverable: kills a region while something is green, and compares what returns with the promise. */
import { cutPower, failStore } from '../actions/outages.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { dr } from '../world/cli.ts';
import { hostnameOf } from '../world/installation.ts';
import {
  conditionOf,
  executions,
  movesOf,
  newestPointAt,
  scenariosOf,
  unfinished,
  verdictOf,
} from '../world/resources.ts';
import { runsWhole } from '../world/truth.ts';
import type { World } from '../world/world.ts';
import { hasIntactCopy } from './damage.ts';
import { lostChanges, toleranceMillis } from './moves.ts';
import { attend, describeStatus } from './on-call.ts';
import { readPreview } from './one-region.ts';
import {
  checkPredictions,
  isPromised,
  type Predicted,
  predictableApplications,
  readPredictions,
} from './prediction.ts';
import { type Promised, readPromises } from './promises.ts';
import { servingProblem } from './protection.ts';

/** One reconcile of a scenario, and one synchronisation of external-dns. */
const FIRST_RECORD_SECONDS = 10;
const RECOVERY_SECONDS = 400;

/**
 * All other faults end, and the region stays down until the end of the run or the next disaster.
 * @param mayLoseStore the store is lost too, if status says that no failover needs it
 * @returns false if nothing was green or retired, and no operator is missing
 */
export async function disaster(world: World, region: ModelCluster, mayLoseStore: boolean): Promise<boolean> {
  // Status needs a moment to show what a user has just done.
  await world.wait(2);
  // One copy stands in for another, but no check was due to find that all of them are damaged.
  const promises = (await readPromises(world, region)).filter(
    ({ application }) =>
      world.recentHarms(application).length === 0 || hasIntactCopy(world, application, region),
  );
  const isInformative = promises.length + world.truth.retired.size > 0 || world.setup.addOn === 'missing';
  if (!isInformative || region.isDown) return false;
  const losesStore =
    mayLoseStore &&
    promises.length > 0 &&
    promises.every(({ application }) => needsNoStore(world, application));
  for (const { application, by, lossMillis } of promises)
    world.timeline.note('steps', `${by} promises that ${application} loses at most ${lossMillis} ms`);
  const [lostAt, target] = [world.now, world.otherRegion(region)];
  // After damage that status could not know yet, only the failover's own report is binding.
  const unharmed = promises.filter(({ application }) => world.recentHarms(application).length === 0);
  const predictable = world.setup.failover === 'Manual' && !losesStore ? predictableApplications(world) : [];
  world.faults.endAll();
  cutPower(world, region, Infinity);
  if (losesStore) failStore(world, 'isDown', Infinity);
  await world.until(
    150,
    () => verdictOf(world, region.name) === 'Failed' && verdictOf(world, target.name) === 'Healthy',
  );
  // A user who goes back to the point before a mass deletion accepts its age.
  const binding = unharmed.filter(
    ({ application }) =>
      !world.truth.hasDeletions.has(application) ||
      scenariosOf(world, application).every(({ status }) => status?.vanished?.point === undefined),
  );
  const predictions = await readPredictions(world, region, predictable);
  if (world.setup.failover === 'Manual' || promises.length === 0)
    await failOverRegion(world, region, promises, predictions);
  for (const { application, data, lossMillis } of predictions.filter(isPromised))
    if (data === 'Complete' && lossMillis !== undefined)
      checkLoss(world, { application, by: 'the preview', lossMillis }, region, lostAt);
  const isBack = ({ application }: Pick<Promised, 'application'>): boolean =>
    servingProblem(world, application, target) === undefined &&
    movesOf(world, application).every(({ spec }) => spec?.scenario === '*');
  await attend(world, RECOVERY_SECONDS, () =>
    promises.every(isBack) ? [] : world.applications().filter((application) => !isBack({ application })),
  );
  for (const { application, by } of promises) {
    const problem = servingProblem(world, application, target);
    const lost = losesStore ? `${region.name} and the store were` : `${region.name} was`;
    world.judge(
      'not-recovered',
      problem &&
        `${by} was green when ${lost} lost, but ${problem}. ${await describeStatus(world, application)}`,
    );
  }
  for (const promise of binding) checkLoss(world, promise, region, lostAt);
  if (!losesStore)
    await expectNewPoints(
      world,
      promises.map(({ application }) => application),
      lostAt,
    );
  return true;
}

/** If this succeeds, the user believes that everything is back, and looks no further. */
async function failOverRegion(
  world: World,
  region: ModelCluster,
  promises: readonly Promised[],
  predictions: readonly Predicted[],
): Promise<void> {
  const { output } = await dr(world, `region failover ${region.name} -A --yes --no-wait`);
  readPreview(world, output);
  const status = () =>
    executions(world).find(({ metadata, spec }) => spec?.scenario === '*' && output.includes(metadata.name))
      ?.status;
  const phase = (): string | undefined => status()?.phase;
  await world.until(30, () => phase() === 'Succeeded' || phase() === 'Failed');
  const target = world.otherRegion(region);
  await checkPredictions(
    world,
    predictions,
    target,
    (key) => status()?.steps?.find(({ id }) => id?.endsWith(`/${key}`))?.phase,
  );
  if (phase() !== 'Succeeded') return;
  for (const { application, by } of promises) {
    const check = () =>
      movesOf(world, application).length === 0 && servingProblem(world, application, target);
    // A scenario that was created while the application was away publishes its first record when that returns.
    if (runsWhole(target, application) && !world.dns.records.has(hostnameOf(application)))
      await world.until(FIRST_RECORD_SECONDS, () => !check() || world.homeOf(application) !== target);
    const problem = check();
    world.judge(
      'not-recovered',
      problem && `${by} was green, and the failover of ${region.name} succeeded, but ${problem}`,
    );
  }
}

/** The condition does not promise that a refresh in progress can finish, or that a misplaced volume can be replaced. */
const needsNoStore = (world: World, application: Application): boolean =>
  world.faults.quietSeconds() > world.rpoSeconds &&
  world.now > world.placement.settledAt &&
  world.recentHarms(application).length === 0 &&
  unfinished(world).length === 0 &&
  world.regions.every((region) =>
    region.api
      .all('Pod')
      .every(
        (pod) =>
          pod.metadata.labels?.['antipode.dev/mover'] === undefined ||
          world.waitingMovers.isIdle(region, pod),
      ),
  ) &&
  scenariosOf(world, application).every(
    (scenario) =>
      scenario.status?.phase === 'Protected' &&
      conditionOf(scenario, 'RegionalCopyReady') === 'True' &&
      world.now - newestPointAt(scenario) > 25_000,
  );

function checkLoss(
  world: World,
  { application, by, lossMillis }: Promised,
  source: ModelCluster,
  lostAt: number,
): void {
  const worst = lostChanges(world, application, source, lostAt).find(
    ({ from }) => lostAt - from > lossMillis + toleranceMillis(world, from),
  );
  world.judge(
    'loss-understated',
    worst &&
      `${by} promised that ${application} loses at most ${Math.round(lossMillis / 1000)} s, but it lost ${Math.round((lostAt - worst.from) / 1000)} s: ${worst.description}`,
  );
}

/** The mover keeps copying while the old region is down. */
async function expectNewPoints(
  world: World,
  applications: readonly Application[],
  lostAt: number,
): Promise<void> {
  const troubled = (): Application[] =>
    applications.filter((name) => {
      const active = scenariosOf(world, name).filter(({ spec }) => spec?.suspend !== true);
      return active.length > 0 && !active.some((one) => newestPointAt(one) > lostAt + 10_000);
    });
  await attend(world, 660, troubled);
  const [left] = troubled();
  world.judge(
    'not-protected-again',
    left && `${left} has no new point while its old region is down. ${await describeStatus(world, left)}`,
  );
}
