/** Users create, edit, overlap and delete scenarios, policies and recovery points. */
import type { Fields } from '../../../src/api/fields.ts';
import { confirmDeletion, giveUp } from '../invariants/last-copy.ts';
import { asTeam } from '../invariants/teams.ts';
import type { Application } from '../sequence.ts';
import { TEAM_OF, TEAMS } from '../world/applications.ts';
import { addressesOf } from '../world/dns.ts';
import {
  ADMIN_NAMESPACE,
  objectivesOf,
  partialScenarioSpec,
  policySpec,
  scenarioSpec,
} from '../world/installation.ts';
import { applicationOf, isGenerated, keyOf, pointsOf, policies, scenarios } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { type Actions, type Choice, choice, forEachScenario, inObjective } from './action.ts';

function creating(
  { objective: { api } }: World,
  kind: string,
  namespace: string,
  name: string,
  spec: Fields,
): Choice[] {
  return api.get(kind, namespace, name) === undefined
    ? choice(`${namespace}/${name}`, () => void api.create({ kind, metadata: { namespace, name }, spec }))
    : [];
}

const scenarioEdits = ({ rpoSeconds }: World): Readonly<Record<string, Fields>> => ({
  'shorter-rpo': { objectives: { rpo: `${rpoSeconds - 30}s` } },
  'less-history': { replication: { keep: 1, retention: { hourly: 0, daily: 0 } } },
  'warm-standby': { replication: { standby: 'Warm' } },
  'no-prefill': { replication: { volumes: { mover: { prefill: false } } } },
  automatic: { failover: { mode: 'Automatic' } },
  'unknown-region': { recovery: { region: 'south' } },
});

/** A team writes, in its own namespace, everything that could affect an application of the other team. */
function trespass(world: World, team: string, victim: Application): void {
  const { api } = world.objective;
  const create = (kind: string, spec: Fields): unknown =>
    api.create({ kind, metadata: { namespace: team, generateName: 'trespass-' }, spec });
  const own = scenarios(world).find(
    (one) => one.metadata.namespace === team && applicationOf(one) !== undefined,
  );
  create('DRExecution', { scenario: '*', kind: 'Failover', group: { region: 'west', allNamespaces: true } });
  if (own === undefined) return void create('DRScenario', scenarioSpec(world.setup, victim));
  const { name } = own.metadata;
  create('DRExecution', { scenario: name, kind: 'Restore', objects: [`ConfigMap/${victim}/settings`] });
  api.patch(own, { spec: { resources: { namespaces: [name, victim] } } });
}

export const PROTECTION_ACTIONS: Actions = {
  'create-scenario': {
    weight: 2,
    choices: inObjective((world) =>
      world
        .applications()
        .flatMap((name) =>
          creating(world, 'DRScenario', TEAM_OF[name], name, scenarioSpec(world.setup, name)),
        ),
    ),
  },
  'create-partial-scenario': {
    choices: inObjective((world) =>
      world
        .applications()
        .flatMap((name) =>
          creating(
            world,
            'DRScenario',
            TEAM_OF[name],
            `${name}-settings`,
            partialScenarioSpec(world.setup, name),
          ),
        ),
    ),
  },
  'edit-scenario': {
    weight: 2,
    choices: forEachScenario((world, scenario) =>
      Object.entries(scenarioEdits(world)).flatMap(([label, spec]) =>
        choice(label, () => void world.objective.api.patch(scenario, { spec })),
      ),
    ),
  },
  'edit-dns': {
    choices: forEachScenario((world, scenario) => {
      const [record] = scenario.spec?.dns?.records ?? [];
      const [source, recovery] = world.regions.map((region) => ({ addresses: addressesOf(region) }));
      const spec = { dns: { records: [{ ...record, source, recovery }] } };
      return (
        record?.source?.service !== undefined &&
        choice('', () => void world.objective.api.patch(scenario, { spec }))
      );
    }),
  },
  'suspend-scenario': {
    choices: forEachScenario((world, scenario) => {
      const suspend = scenario.spec?.suspend !== true;
      return (
        !isGenerated(scenario) &&
        choice(String(suspend), () => void world.objective.api.patch(scenario, { spec: { suspend } }))
      );
    }),
  },
  // A capture reads the CSI driver for its waiting mover, and then the mover's settings for that mover's task.
  'cancel-captures-before-their-tasks': {
    weight: 0,
    choices: forEachScenario((world, scenario) =>
      choice('', async () => {
        let expected: string[] = [];
        world.queueMillis = ({ name }, { path }) => {
          if (name !== 'west' || expected[0] === undefined || !path.includes(expected[0])) return 0;
          expected.shift();
          return expected.length === 0 ? 20_000 : 0;
        };
        const suspend = (value: boolean) => world.objective.api.patch(scenario, { spec: { suspend: value } });
        for (const end = world.now + 380_000; world.now < end; suspend(false)) {
          expected = ['/csidrivers/', '/configmaps/antipode-mover'];
          const isReached = await world.until(180, () => expected.length === 0, 0.1);
          world.judge('unexpected-error', !isReached && 'no capture has kept a waiting mover');
          await world.wait(14);
          // The mover of a scenario that stays suspended is removed as a leftover.
          suspend(true);
          await world.wait(0.3);
        }
        world.queueMillis = undefined;
      }),
    ),
  },
  'delete-scenario': {
    weight: 2,
    choices: forEachScenario((world, scenario) => choice('', () => world.objective.api.remove(scenario))),
  },
  'create-policy': {
    choices: inObjective((world) =>
      [ADMIN_NAMESPACE, ...TEAMS].flatMap((namespace) =>
        creating(world, 'DRPolicy', namespace, 'cluster', policySpec(world.setup)),
      ),
    ),
  },
  'edit-policy': {
    choices: inObjective((world) =>
      policies(world).flatMap((policy) =>
        Object.entries({
          'other-tier': {
            tiers: [
              {
                name: 'gold',
                objectives: { ...objectivesOf(world.setup), rpo: `${world.rpoSeconds - 30}s` },
              },
            ],
          },
          'ignore-shop': { namespaces: { ignore: ['shop'] } },
          'ignore-nothing': { namespaces: null },
        }).flatMap(([label, spec]) =>
          choice(`${keyOf(policy)} ${label}`, () => void world.objective.api.patch(policy, { spec })),
        ),
      ),
    ),
  },
  'delete-policy': {
    weight: 0.5,
    choices: inObjective((world) =>
      policies(world).flatMap((policy) => choice(keyOf(policy), () => world.objective.api.remove(policy))),
    ),
  },
  'delete-point': {
    choices: forEachScenario((world, scenario) =>
      Object.entries({ oldest: 0, newest: -1 }).flatMap(([label, index]) => {
        const point = pointsOf(world, scenario).at(index);
        if (point === undefined) return [];
        return choice(label, () => {
          giveUp(world, `${scenario.metadata.name}/`, 'if destroyed');
          world.objective.api.remove(point);
        });
      }),
    ),
  },
  'confirm-deletion': {
    needs: ['destroy-files', 'delete-pvc'],
    choices: forEachScenario(
      (world, scenario) =>
        scenario.status?.vanished?.point !== undefined && choice('', () => confirmDeletion(world, scenario)),
    ),
  },
  trespass: {
    weight: ({ applications }) => (new Set(applications.map((name) => TEAM_OF[name])).size > 1 ? 10 : 0.5),
    choices: inObjective((world) =>
      world.applications().flatMap((victim) => {
        const team = TEAM_OF[victim] === 'team-a' ? 'team-b' : 'team-a';
        return choice(`${team} ${victim}`, () =>
          asTeam(world, team, victim, () => trespass(world, team, victim)),
        );
      }),
    ),
  },
};
