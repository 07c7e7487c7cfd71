/** A user gets destroyed files back from a pre-filled volume that was set aside. */
import { storedCopies } from '../data/repository.ts';
import { announceReturn } from '../invariants/one-region.ts';
import { documentSetOf } from '../world/content.ts';
import { MOVER_NAMESPACE } from '../world/installation.ts';
import { executions, named, type Scenario, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { type Actions, choice, forEachScenario, type Outcome, start } from './action.ts';

type Entry = NonNullable<NonNullable<Scenario['status']>['setAside']>[number];

async function rescue(world: World, scenario: Scenario, entry: Entry, command: string): Promise<Outcome> {
  const { region = '', volume = '', claim = '' } = entry;
  const setIn = (cluster: string, [namespace = '', name = '']: readonly string[]) =>
    documentSetOf(world.cluster(cluster).diskOf(namespace, name)?.files ?? new Map());
  const wanted = setIn(region, [MOVER_NAMESPACE, ...volume.split('/').slice(1)]);
  const hasUnknownDamage = storedCopies(world.bucket).some(({ isIntact }) => !isIntact);
  const before = new Set(executions(world).map(({ metadata }) => metadata.uid));
  announceReturn(world, scenario);
  const outcome = await start(world, `${command} --yes`);
  const { uid } = executions(world).find(({ metadata }) => !before.has(metadata.uid))?.metadata ?? {};
  await world.until(120, () => unfinished(world).every(({ metadata }) => metadata.uid !== uid));
  const {
    phase,
    message = '',
    plan,
  } = executions(world).find(({ metadata }) => metadata.uid === uid)?.status ?? {};
  if (wanted === undefined || hasUnknownDamage) return outcome;
  const isLost =
    phase === 'Succeeded'
      ? setIn(plan?.recoveryRegion ?? region, claim.split('/').slice(1)) !== wanted
      : /damaged/.test(message);
  world.judge('advice-lost-data', isLost && `kubectl dr ${command} did not bring ${wanted} back: ${message}`);
  return outcome;
}

export const RESCUE_ACTIONS: Actions = {
  rescue: {
    weight: 2,
    needs: ['destroy-files'],
    choices: forEachScenario((world, scenario) => {
      const { setAside: [entry] = [], conditions = [], activeRegion } = scenario.status ?? {};
      if (entry?.point === undefined) return false;
      const advice = conditions.find(({ type }) => type === 'SourceIntact')?.message ?? '';
      const commands = {
        restore: /To restore it, run: kubectl dr (.*? --in-place)/.exec(advice)?.[1],
        failover: entry.region !== activeRegion && `failover ${named(scenario)} --point ${entry.point}`,
      };
      return Object.entries(commands).flatMap(([label, command]) =>
        command ? choice(label, () => rescue(world, scenario, entry, command)) : [],
      );
    }),
  },
};
