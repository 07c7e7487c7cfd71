/** Nothing is green while a region is the wrong cluster, or the store or the source is down. strangers.ts judges the requests. */
import { isWrongCluster } from '../actions/identity.ts';
import { conditionOf, keyOf, policies, scenarios } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import type { Check } from './checks.ts';
import type { Stopwatch } from './stopwatch.ts';

/** A health check, and a reconcile of the scenario. */
const WRONG_CLUSTER_SECONDS = 25;
/** The pause between two checks, the second attempt, and a reconcile before and after each. */
const STORE_SECONDS = 110;
/** Requests that time out, `failure.for`, two more health checks, and a reconcile. */
const SOURCE_SECONDS = 70;
/** A policy reads its scenarios every 20 s. */
const COVERAGE_SECONDS = 30;
/** After a fault, an operator may first need a new Lease. */
const LEASE_SECONDS = 20;
/** These keep no operator from observing and publishing. */
const STORE_UNRELATED = /store$|(west|north)$/;
const SOURCE_UNRELATED = /^(outage|partition) (west|north)$/;
const CLUSTER_UNRELATED = /store$|^wrong (kubeconfig|address)|^unaccepted/;

export function checkIdentity(world: World, stopwatch: Stopwatch): void {
  const observedSeconds = (cause: string, unrelated: RegExp): number =>
    Math.min(stopwatch.secondsOf(cause), world.faults.quietSeconds(unrelated) - LEASE_SECONDS);
  const expectNotGreen = (check: Check, cause: string, limit: number, unrelated: RegExp): void => {
    const seconds = observedSeconds(cause, unrelated);
    if (seconds <= limit) return;
    const [green] = [
      ...scenarios(world).filter(
        (one) => one.status?.phase === 'Protected' || conditionOf(one, 'Ready') === 'True',
      ),
      ...policies(world).filter(
        (one) =>
          seconds > limit + COVERAGE_SECONDS &&
          world.applications().length > 0 &&
          conditionOf(one, 'Covered') === 'True',
      ),
    ];
    world.judge(check, green && `${green.kind} ${keyOf(green)} is green, although ${cause} for ${seconds} s`);
  };
  for (const { name } of world.regions)
    if (isWrongCluster(world, name))
      expectNotGreen(
        'wrong-cluster-not-shown',
        `${name} has been another cluster`,
        WRONG_CLUSTER_SECONDS,
        CLUSTER_UNRELATED,
      );
  for (const scenario of scenarios(world)) {
    const left = scenario.status?.placement?.left?.region;
    if (left === undefined || !isWrongCluster(world, left)) continue;
    if (
      observedSeconds(`${keyOf(scenario)} has left the wrong cluster`, CLUSTER_UNRELATED) >
      WRONG_CLUSTER_SECONDS
    )
      world.judge(
        'wrong-cluster-not-shown',
        conditionOf(scenario, 'Fenced') === 'True' &&
          `${keyOf(scenario)} counts another cluster than ${left} as fenced`,
      );
  }
  for (const { name, isDown } of world.regions) {
    if (!isDown && !world.faults.has(`partition ${name}`)) continue;
    for (const scenario of scenarios(world).filter(({ status }) => status?.activeRegion === name)) {
      const cause = `${name}, where ${keyOf(scenario)} runs, has not answered`;
      // The stopwatch only runs for a problem, because a lost region may never return.
      const isGreen = scenario.status?.phase === 'Protected' || conditionOf(scenario, 'Ready') === 'True';
      world.judge(
        'source-outage-not-shown',
        isGreen &&
          observedSeconds(cause, SOURCE_UNRELATED) > SOURCE_SECONDS &&
          `${cause} for ${SOURCE_SECONDS} s, and it is green`,
      );
    }
  }
  if (!world.laptop.has(world.keyFile))
    world.judge(
      'unsaved-key-not-shown',
      scenarios(world).some(({ status }) => status?.phase === 'Protected') &&
        'a scenario is green, but the recovery key exists only in the objective cluster',
    );
  if (world.bucket.isDown)
    expectNotGreen('store-outage-not-shown', 'the store has been down', STORE_SECONDS, STORE_UNRELATED);
}
