/** A user starts a database on an emptyDir, moves its application, and later removes the database. */

import { expectNoPromise } from '../invariants/needs.ts';
import { announceReturn } from '../invariants/one-region.ts';
import { checkOnlyCopy, checkReportedLoss, checkShownLoss } from '../invariants/only-copy.ts';
import type { Application } from '../sequence.ts';
import { CACHE, CACHE_IMAGE, workloadSpec } from '../world/applications.ts';
import { dr } from '../world/cli.ts';
import { executions, movesOf, named, scenariosOf } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { type Actions, choice, forEachApplication, start } from './action.ts';

const POD = {
  containers: [
    {
      name: 'main',
      image: CACHE_IMAGE,
      envFrom: [{ configMapRef: { name: 'settings' } }],
      volumeMounts: [{ name: 'keys', mountPath: '/data' }],
    },
  ],
  volumes: [{ name: 'keys', emptyDir: {} }],
};

/** The user gives the database up, in both regions. */
function removeCache({ regions, truth, now }: World, application: Application): void {
  truth.cacheRemovedAt.set(application, now);
  truth.hasDeletions.add(application);
  for (const { api } of regions) {
    const pods = api.all('Pod', application).filter(({ metadata }) => truth.onlyCopies.delete(metadata.uid));
    for (const object of [api.get('Deployment', application, CACHE) ?? [], pods].flat()) api.remove(object);
  }
}

export const OUTSIDE_DATA_ACTIONS: Actions = {
  'move-outside-data': {
    choices: forEachApplication((world, application, home) => {
      const [scenario] = scenariosOf(world, application);
      if (scenario === undefined || world.objective.isDown || movesOf(world, application).length > 0)
        return false;
      const planned = `${home.name === 'west' ? 'switchover' : 'failback'} ${named(scenario)}`;
      const failover = `failover ${named(scenario)} --accept-empty ${application}/${CACHE}/keys`;
      const run = async (command: string, isCaptured: boolean, back?: string) => {
        const metadata = { namespace: application, name: CACHE };
        if (home.api.get('Deployment', application, CACHE) !== undefined) return false;
        home.api.create({ kind: 'Deployment', metadata, spec: workloadSpec(CACHE, POD) });
        const podOf = () =>
          home.api.all('Pod', application).find((pod) => world.truth.onlyCopies.has(pod.metadata.uid));
        await world.until(20, () => podOf() !== undefined, 0.1);
        const pod = podOf();
        const earlier = new Set(executions(world).map((one) => one.metadata.uid));
        const started = () => executions(world).filter((one) => !earlier.has(one.metadata.uid));
        if (pod !== undefined) {
          if (isCaptured) {
            await expectNoPromise(world, application, home);
            await checkShownLoss(world, application);
          }
          announceReturn(world, scenario);
          await start(world, `${command} --yes`);
          await world.until(180, () => movesOf(world, application).length === 0);
          await world.wait(45);
          checkOnlyCopy(world, home, pod);
          for (const move of started()) checkReportedLoss(world, move, application);
          if (back !== undefined) {
            await world.wait(world.rpoSeconds);
            await dr(world, back);
            await world.until(180, () => movesOf(world, application).length === 0);
            await world.wait(45);
            checkOnlyCopy(world, home, pod);
          }
        }
        removeCache(world, application);
        const failovers = [command, back].filter((one) => one?.startsWith('failover'));
        const succeeded = started().filter(({ status }) => status?.phase === 'Succeeded');
        return pod !== undefined && succeeded.length >= failovers.length;
      };
      return [
        ...choice('planned', () => run(planned, true)),
        ...choice('planned at once', () => run(planned, false)),
        ...choice('failover', () => run(failover, true)),
        ...choice('region unaccepted', () => run(`region failover ${home.name} -A`, true)),
        ...choice('failover and back', () =>
          run(
            failover,
            true,
            `failover ${named(scenario)} --from ${world.otherRegion(home).name} --accept-empty ${application}/${CACHE}/keys --yes --no-wait`,
          ),
        ),
        ...choice('failover and open', () =>
          run(failover, true, `open ${named(scenario)} ${home.name} --yes`),
        ),
      ];
    }),
  },
};
