/** `--include-deleted` brings back an application that was protected until its namespace was deleted. */
import type { Application } from '../sequence.ts';
import { applicationOf, scenarios, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { usablePoints } from './history.ts';
import { describeStatus, releaseExecutions } from './on-call.ts';
import { servingProblem } from './protection.ts';

/** The region's deleted applications. None if anything else is wrong, because one scenario can hold up another. */
export function recoverableDeletions(world: World, region: string): Application[] {
  const isFaultDue = (world.faults.armed?.remaining ?? 0) > 0;
  if (world.harms.some(({ remains }) => remains()) || unfinished(world).length > 0 || isFaultDue) return [];
  const troubled = scenarios(world).filter(({ status }) => status?.phase !== 'Protected');
  const deleted = troubled.flatMap((scenario) => {
    const application = applicationOf(scenario);
    const deletion = application && world.truth.retired.get(application);
    if (application === undefined || deletion?.wasProtected !== true) return [];
    const isIntact =
      scenario.status?.ownership?.state === 'NamespaceDeleted' &&
      scenario.spec?.suspend !== true &&
      usablePoints(world, scenario).length > 0 &&
      world.faults.quietSeconds() > (world.now - deletion.at) / 1000 + world.rpoSeconds;
    return isIntact && deletion.region.name === region ? application : [];
  });
  return deleted.length === troubled.length ? deleted : [];
}

export async function expectReturn(world: World, application: Application, from: string): Promise<void> {
  const problem = () => servingProblem(world, application, world.otherRegion(world.cluster(from)));
  let isBack = false;
  for (let round = 0; round < 30 && !isBack; round++) {
    // It may come after an application whose DNS is switched only on request.
    await releaseExecutions(world);
    isBack = await world.until(10, () => problem() === undefined);
  }
  world.judge(
    'not-recovered',
    !isBack &&
      `the failover of ${from} included deleted applications, but ${problem()}. ${await describeStatus(world, application)}`,
  );
}
