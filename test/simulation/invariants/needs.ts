/** No reader promises a recovery from a point that lacks what a running workload needs. */
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { newestPointAt, policies, scenariosOf } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { COVERAGE_LAG_SECONDS, type Promised, readPromises } from './promises.ts';

/** @returns whether every scenario of the application has captured its present state in time */
export async function untilCaptured(world: World, application: Application): Promise<boolean> {
  const since = world.now + world.faults.maxSkewMillis + 1000;
  // A policy replaces a deleted scenario, which then has its own capture to make.
  if (policies(world).length > 0 && scenariosOf(world, application).length === 0)
    await world.until(COVERAGE_LAG_SECONDS, () => scenariosOf(world, application).length > 0);
  return world.until(world.rpoSeconds, () =>
    scenariosOf(world, application).every((one) => newestPointAt(one) > since),
  );
}

/** Call it after removing an object that the application needs. */
export async function expectNoPromise(
  world: World,
  application: Application,
  home: ModelCluster,
): Promise<void> {
  if (!(await untilCaptured(world, application))) return;
  const promise = await promiseAfter(world, application, home, 0);
  world.judge(
    'need-not-shown',
    promise && `${promise.by} is green, but the newest point of ${application} lacks a needed object`,
  );
}

/** @param seconds how long the check that finds the problem may take */
export async function promiseAfter(
  world: World,
  application: Application,
  home: ModelCluster,
  seconds: number,
): Promise<Promised | undefined> {
  await world.wait(seconds + COVERAGE_LAG_SECONDS);
  return (await readPromises(world, home)).find((one) => one.application === application);
}
