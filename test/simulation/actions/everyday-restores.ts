/** Users lose single files and put them back, and open a database as it was. */
import { usablePoints } from '../invariants/history.ts';
import { claimsOf } from '../world/applications.ts';
import { dr } from '../world/cli.ts';
import { NOTES } from '../world/content.ts';
import { PRIMARY } from '../world/database.ts';
import { applicationOf, executions, hasEnded, named, type Scenario } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { type Actions, choice, forEachScenario, inObjective, start } from './action.ts';

/** Captures two notes. Then one is deleted, one changed and a third added, and the user restores their folder. */
async function putBack(world: World, scenario: Scenario, claim: string) {
  const application = applicationOf(scenario);
  const write = (notes: Readonly<Record<string, string | undefined>>): void => {
    const home = application && world.homeOf(application);
    const disk = application && home?.diskOf(application, claim);
    if (home === undefined || disk === undefined) return;
    const files = new Map(disk.files);
    for (const [name, text] of Object.entries(notes)) {
      const path = `${NOTES.slice(1)}/${name}`;
      if (text === undefined) files.delete(path);
      else files.set(path, { content: `${text} at ${world.now}`, bytes: 10, modifiedAt: world.now });
    }
    world.truth.write(home, application, disk, files);
    world.lastEditAt = world.now;
  };
  write({ a: 'first', b: 'first' });
  await world.wait(2);
  await dr(world, `capture ${named(scenario)}`);
  const point = usablePoints(world, scenario).at(-1)?.metadata.name;
  write({ a: undefined, b: 'changed', c: 'added' });
  await world.wait(1);
  const command = `restore ${named(scenario)} pvc/${application}/${claim} --path ${NOTES} --point ${point}`;
  return point !== undefined && start(world, command);
}

export const EVERYDAY_RESTORE_ACTIONS: Actions = {
  'put-back': {
    command: 'restore',
    kind: 'Restore',
    choices: forEachScenario((world, scenario) => {
      const application = applicationOf(scenario);
      const home = application && world.homeOf(application);
      if (application === undefined || home === undefined) return false;
      return [...claimsOf(home, application)].flatMap(([volume, claim]) =>
        choice(volume, () => putBack(world, scenario, claim)),
      );
    }),
  },
  'undo-put-back': {
    command: 'undo',
    kind: 'Restore',
    needs: ['put-back'],
    choices: inObjective((world) =>
      executions(world)
        .filter((execution) => execution.spec?.path !== undefined && hasEnded(execution))
        .slice(-1)
        .flatMap((execution) => choice('', () => start(world, `undo ${named(execution)} --yes`))),
    ),
  },
  'open-database': {
    command: 'open-database',
    kind: 'Test',
    weight: ({ database }) => (database === 'cluster' ? 3 : 0),
    choices: forEachScenario((world, scenario) =>
      choice('', () => start(world, `open-database ${named(scenario)} login/data-${PRIMARY} --keep-for=2m`)),
    ),
  },
};
