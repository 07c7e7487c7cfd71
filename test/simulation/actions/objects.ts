/** Administrators grant and revoke access with cluster-scoped objects, and others use an application's names in north. */
import { troubledApplications } from '../invariants/protection.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Manifest } from '../kubernetes/objects.ts';
import type { Application } from '../sequence.ts';
import {
  ACCESS,
  accessScenario,
  BINDING_PREFIX,
  binding,
  bindingsIn,
  createForeign,
  FOREIGN_MARK,
  objectFacts,
  subjectsOf,
  usersIn,
  usersOf,
} from '../world/access.ts';
import { APPLICATION_IMAGE, PORT } from '../world/applications.ts';
import { ADMIN_NAMESPACE, includingScenarioSpec } from '../world/installation.ts';
import { conditionOf, named, scenariosOf, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import {
  type Action,
  type Actions,
  type Choice,
  choice,
  forEachApplication,
  inObjective,
  start,
} from './action.ts';
import { MOVES } from './executions.ts';

/** Both regions have a binding of this name, and north's has another subject. Users leave both as they are. */
const ON_CALL = 'on-call';

const isIdle = (world: World): boolean =>
  unfinished(world).every(({ spec }) => spec?.scenario !== ACCESS && spec?.scenario !== '*');

const isProtected = (world: World): boolean =>
  isIdle(world) && accessScenario(world)?.status?.phase === 'Protected';

async function protectAccess(world: World): Promise<boolean> {
  const [{ api }] = world.regions;
  api.create(binding(ON_CALL, ['pager']));
  api.create(binding('auditors', ['ann', 'bob']));
  api.create(binding('contractor', ['carl']));
  createForeign(world, binding(ON_CALL, ['pager', `pager-${FOREIGN_MARK}`]));
  createForeign(world, binding('developers', [`developer-${FOREIGN_MARK}`]));
  world.objective.api.create({
    kind: 'DRScenario',
    metadata: { namespace: ADMIN_NAMESPACE, name: ACCESS },
    spec: includingScenarioSpec(world.setup, [`ClusterRoleBinding/${BINDING_PREFIX}*`]),
  });
  return world.until(60, () => isProtected(world));
}

/** Users edit bindings between moves, in the region that status shows as active. */
const atHome = (offer: (world: World, home: ModelCluster) => readonly Choice[]): Action['choices'] =>
  inObjective((world) => {
    const { home } = objectFacts(world);
    const isSettled = isProtected(world) && accessScenario(world)?.status?.activeRegion === home?.name;
    return (
      home !== undefined && isSettled && world.regions.every(({ isDown }) => !isDown) && offer(world, home)
    );
  });

/** Removes a binding's last subject, or the binding with its only one. */
const revocations = (world: World, region: ModelCluster, mayRevoke: (user: string) => boolean): Choice[] =>
  bindingsIn(region).flatMap((object) => {
    const users = usersOf(object);
    const user = users.at(-1) ?? '';
    if (object.metadata.name.endsWith(ON_CALL) || user.includes(FOREIGN_MARK) || !mayRevoke(user)) return [];
    return choice(user, () => {
      const { revoked, revokedBehindFence, home } = objectFacts(world);
      revoked.add(user);
      if (region !== home) revokedBehindFence.add(user);
      if (users.length === 1) region.api.remove(object);
      else region.api.patch(object, { subjects: subjectsOf(users.slice(0, -1)) });
    });
  });

/** A move there and back is one step, because a run has too few to find two by chance. */
async function moveAccess(world: World, times: number): Promise<boolean> {
  for (let move = 0; move < times; move++) {
    const scenario = accessScenario(world);
    if (scenario === undefined) return false;
    const command = scenario.status?.activeRegion === 'north' ? 'failback' : 'switchover';
    const hasSucceeded = await start(world, `${command} ${named(scenario)} --yes`);
    if (typeof hasSucceeded !== 'function') return false;
    await world.until(120, () => isIdle(world));
    if (!hasSucceeded()) return false;
    await world.until(
      60,
      () =>
        isProtected(world) && accessScenario(world)?.status?.activeRegion !== scenario.status?.activeRegion,
    );
  }
  return true;
}

const labels = { owner: FOREIGN_MARK };

/** The workload has no Pods, which would count as the application's. */
const namesakes = (namespace: Application): Readonly<Record<string, Manifest>> => ({
  service: {
    kind: 'Service',
    metadata: { namespace, name: 'web' },
    spec: { selector: labels, ports: [{ port: PORT }] },
  },
  workload: {
    kind: 'Deployment',
    metadata: { namespace, name: 'web' },
    spec: {
      replicas: 0,
      selector: { matchLabels: { app: 'web' } },
      template: {
        metadata: { labels: { app: 'web', ...labels } },
        spec: { containers: [{ name: 'main', image: APPLICATION_IMAGE }] },
      },
    },
  },
  secret: {
    kind: 'Secret',
    metadata: { namespace, name: 'credentials', labels },
    stringData: { password: 'other' },
  },
  settings: { kind: 'ConfigMap', metadata: { namespace, name: 'settings' }, data: labels },
});

/** A changed point is checked against the recovery cluster within 30 s. */
const CHECK_SECONDS = 40;

export const OBJECT_ACTIONS: Actions = {
  'protect-access': {
    weight: 0.5,
    precedes: ['move-access'],
    choices: inObjective(
      (world) =>
        world.regions.every((region) => !region.isDown && bindingsIn(region).length === 0) &&
        choice('', () => protectAccess(world)),
    ),
  },
  'move-access': {
    needs: ['protect-access'],
    weight: 0.5,
    choices: atHome((world) => [
      ...choice('once', () => moveAccess(world, 1)),
      ...choice('and back', () => moveAccess(world, 2)),
    ]),
  },
  'grant-access': {
    needs: ['move-access'],
    weight: 0.5,
    choices: atHome((world, { api }) =>
      choice('', () => {
        const user = `guest-${++objectFacts(world).grants}`;
        api.create(binding(user, [user]));
      }),
    ),
  },
  'revoke-access': {
    needs: ['move-access'],
    choices: atHome((world, home) => revocations(world, home, () => true)),
  },
  // A binding stays in effect in a fenced region, so that is where an administrator may notice it.
  'revoke-access-in-fenced-region': {
    needs: ['move-access'],
    weight: 0.5,
    choices: atHome((world, home) =>
      revocations(
        world,
        world.otherRegion(home),
        (user) => objectFacts(world).departure?.users.includes(user) === true && usersIn(home).includes(user),
      ),
    ),
  },
  'occupy-name': {
    weight: 2,
    precedes: MOVES,
    choices: forEachApplication((world, namespace, home) => {
      const [west, north] = world.regions;
      const own = () => scenariosOf(world, namespace);
      const isCalm =
        world.faults.quietSeconds() > 0 &&
        unfinished(world).length === 0 &&
        !troubledApplications(world).includes(namespace);
      const isNew =
        home.api.get('Secret', namespace, 'credentials') === undefined &&
        north.api.get('Namespace', '', namespace) === undefined;
      if (home !== west || !isCalm || !isNew || own().length === 0) return false;
      return Object.entries(namesakes(namespace))
        .filter(
          ([label]) => label !== 'workload' || west.api.get('Deployment', namespace, 'web') !== undefined,
        )
        .flatMap(([label, object]) =>
          choice(label, async () => {
            north.api.create({ kind: 'Namespace', metadata: { name: namespace } });
            createForeign(world, object);
            west.api.create({
              kind: 'Secret',
              metadata: { namespace, name: 'credentials' },
              stringData: { password: 'own' },
            });
            // No status or preview can know of the conflict before the next check.
            await world.until(world.rpoSeconds + CHECK_SECONDS, () =>
              own().every((one) => conditionOf(one, 'Feasible') === 'False'),
            );
          }),
        );
    }),
  },
};
