/** A capture sees a rollout that waits for a node. It then finishes, shortly before or during a planned move. */
import { untilCaptured } from '../invariants/needs.ts';
import { announceReturn } from '../invariants/one-region.ts';
import { RELEASE } from '../invariants/rollouts.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { applicationOf, movesOf, named, unfinished } from '../world/resources.ts';
import { type Actions, choice, forEachScenario, start } from './action.ts';

const LABEL = 'example.com/new-nodes';

function labelNodes({ api }: ModelCluster, value: string | null): void {
  for (const node of api.all('Node')) api.patch(node, { metadata: { labels: { [LABEL]: value } } });
}

export const ROLLOUT_ACTIONS: Actions = {
  'finish-rollout-and-move': {
    choices: forEachScenario((world, scenario) => {
      const [application, source] = [
        applicationOf(scenario),
        world.cluster(scenario.status?.activeRegion ?? 'west'),
      ];
      const target = world.otherRegion(source);
      const web = source.api.get('Deployment', application ?? '', 'web');
      // Two releases cannot share a volume.
      if (
        application === undefined ||
        web === undefined ||
        source.api.all('PersistentVolumeClaim', application).length > 0
      )
        return false;
      if (
        source.isDown ||
        target.isDown ||
        unfinished(world).length > 0 ||
        world.homeOf(application) !== source
      )
        return false;
      const finish = (): Promise<boolean> => {
        labelNodes(source, 'true');
        const sets = () =>
          source.api
            .all('ReplicaSet', application)
            .filter(({ metadata, spec }) => metadata.labels?.['app'] === 'web' && spec.replicas > 0);
        return world.until(60, () => sets().length === 1, 0.1);
      };
      const control = (paused: boolean) =>
        movesOf(world, application).map((move) =>
          world.objective.api.patch(move, { spec: { control: { paused } } }),
        );
      return ['while-paused', 'then-lose-pod'].flatMap((when) =>
        choice(when, async () => {
          labelNodes(source, null);
          labelNodes(target, 'true');
          const template = {
            metadata: { annotations: { [RELEASE]: String(world.now) } },
            spec: { nodeSelector: { [LABEL]: 'true' } },
          };
          source.api.patch(web, {
            spec: {
              strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
              template,
            },
          });
          world.lastEditAt = world.now;
          await untilCaptured(world, application);
          if (when === 'then-lose-pod' && (await finish())) {
            labelNodes(source, null);
            for (const pod of source.api.all('Pod', application)) source.api.remove(pod);
            await world.until(5, () => false);
          }
          announceReturn(world, scenario);
          const hasMoved = await start(
            world,
            `${source.name === 'west' ? 'switchover' : 'failback'} ${named(scenario)} --yes`,
          );
          const isOver = (): boolean => world.objective.isDown || movesOf(world, application).length === 0;
          if (when === 'while-paused') {
            await world.until(
              30,
              () => isOver() || movesOf(world, application)[0]?.status?.steps?.[0]?.phase === 'Running',
              0.01,
            );
            if (!isOver()) control(true);
            await finish();
            await world.until(5, () => false);
            if (!isOver()) control(false);
          }
          await world.until(120, isOver);
          labelNodes(source, 'true');
          // A region that is rebuilt has no such nodes.
          const home = world.homeOf(application);
          if (home?.api.get('Deployment', application, 'web') !== undefined)
            home.api.patch(
              { kind: 'Deployment', metadata: { namespace: application, name: 'web' } },
              {
                spec: {
                  strategy: { type: 'Recreate', rollingUpdate: null },
                  template: { spec: { nodeSelector: { [LABEL]: null } } },
                },
              },
            );
          world.lastEditAt = world.now;
          return hasMoved;
        }),
      );
    }),
  },
};
