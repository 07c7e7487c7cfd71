/** A user aborts a planned move whose target already serves. Independent steps would seldom hit that short period. */
import { announceReturn } from '../invariants/one-region.ts';
import { applicationOf, movesOf, named } from '../world/resources.ts';
import { type Actions, choice, forEachScenario, start } from './action.ts';

export const ROLLBACK_ACTIONS: Actions = {
  'abort-serving-move': {
    weight: 2,
    choices: forEachScenario((world, scenario) => {
      const application = applicationOf(scenario);
      if (application === undefined || movesOf(world, application).length > 0) return false;
      const source = world.cluster(scenario.status?.activeRegion ?? 'west');
      const target = world.otherRegion(source);
      const { api } = world.objective;
      const control = (change: object) =>
        movesOf(world, application).map((move) => api.patch(move, { spec: { control: change } }));
      return ['cancel', 'delete'].flatMap((how) =>
        choice(how, async () => {
          announceReturn(world, scenario);
          const hasMoved = await start(
            world,
            `${source.name === 'west' ? 'switchover' : 'failback'} ${named(scenario)} --yes`,
          );
          const isOver = (): boolean => world.objective.isDown || movesOf(world, application).length === 0;
          await world.until(120, () => isOver() || target.api.all('Pod', application).length > 0, 0.05);
          if (isOver()) return false;
          control({ paused: true });
          // Without DNS records, the move is committed as soon as its Pods are ready, even while it is paused.
          const hasStarted = (): boolean => world.runningIn(application).includes(target);
          const hasServed = await world.until(30, hasStarted, 0.05);
          if (how === 'cancel') control({ cancelled: true });
          else for (const move of movesOf(world, application)) api.remove(move);
          return () => hasServed && typeof hasMoved === 'function' && !hasMoved();
        }),
      );
    }),
  },
};
