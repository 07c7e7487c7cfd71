/** An administrator manages keys and regions, and recovers without the operator. */
import { FENCE_LABEL } from '../../../src/api/ownership.ts';
import { checkConfirmedLoss } from '../invariants/confirmation.ts';
import { noteRemoval, watchOverlap } from '../invariants/fence-agent.ts';
import { watchLiveRecovery } from '../invariants/live-source.ts';
import { openRegion } from '../invariants/on-call.ts';
import { announceReturn, readPreview } from '../invariants/one-region.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { TEAM_OF, TEAMS } from '../world/applications.ts';
import { dr } from '../world/cli.ts';
import { accessRules, STORE_URL } from '../world/installation.ts';
import type { Scenario } from '../world/resources.ts';
import { keyOf, named, scenarios } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import {
  type Actions,
  choice,
  forEachApplication,
  forEachScenario,
  inObjective,
  succeeds,
} from './action.ts';
import { MOVES } from './executions.ts';
import { type AtHome, forEachAtHome, withAgents } from './fence-agent.ts';
import { cutPower } from './outages.ts';

const storeFlags = ({ keyFile }: World): string =>
  `--store ${STORE_URL} --region elsewhere --key ${keyFile} --yes`;

/** The objective cluster is lost together with the region. Both return soon after the recovery. */
async function recover(world: World, lost: ModelCluster, what: Scenario | string): Promise<boolean> {
  const down = [world.objective, lost].filter((cluster) => !cluster.isDown);
  for (const cluster of down) cutPower(world, cluster, Infinity);
  world.isRecovering = true;
  const { isOk, output } = await dr(
    world,
    `recover ${typeof what === 'string' ? what : keyOf(what)} ${storeFlags(world)} --kubeconfig ${world.otherRegion(lost).name}`,
  );
  readPreview(world, output);
  if (isOk && typeof what !== 'string') checkConfirmedLoss(world, what, lost, output);
  world.isRecovering = false;
  for (const { name } of down) world.faults.endAfter(`outage ${name}`, world.dice.between(1, 40));
  return isOk;
}

/** Only the objective cluster is lost, and the user's kubeconfig has both regions. */
async function recoverFromLiveSource(world: World, scenario: Scenario): Promise<boolean> {
  const source = world.cluster(scenario.status?.activeRegion ?? 'west');
  const target = world.otherRegion(source);
  const wasUp = !world.objective.isDown;
  const check = watchLiveRecovery(world, scenario, source);
  if (wasUp) cutPower(world, world.objective, Infinity);
  world.isRecovering = true;
  const { isOk, output } = await dr(
    world,
    `recover ${keyOf(scenario)} ${storeFlags(world)} --context ${target.name}`,
  );
  readPreview(world, output);
  check(isOk);
  world.isRecovering = false;
  if (wasUp) world.faults.endAfter(`outage ${world.objective.name}`, world.dice.between(1, 40));
  return isOk;
}

/** The scenario's team has named another team's ConfigMap as a dependency, which the access rules deny. */
async function recoverTrespasser(world: World, scenario: Scenario, victim: Application): Promise<boolean> {
  const needs = { object: `'ConfigMap/${victim}/settings'` };
  const rules = [{ name: 'trespass', match: "object.kind == 'ConfigMap'", needs }];
  world.objective.api.patch(scenario, { spec: { dependencies: { rules } } });
  await world.wait(world.rpoSeconds);
  const target = world.otherRegion(world.cluster(scenario.status?.activeRegion ?? 'west'));
  const isRestored = (): boolean => target.api.get('ConfigMap', victim, 'settings') !== undefined;
  const wasThere = isRestored();
  const isOk = await recoverFromLiveSource(world, scenario);
  world.judge(
    'other-team-changed',
    !wasThere && isRestored() && `recover restored a ConfigMap of ${victim} for ${keyOf(scenario)}`,
  );
  return isOk;
}

/** The objective cluster is lost, and the source runs, but reaches only the bucket. */
async function recoverCutOff(
  world: World,
  { scenario, application, source }: AtHome,
  skewMillis: number,
): Promise<boolean> {
  const { faults, objective } = world;
  announceReturn(world, scenario);
  cutPower(world, objective, Infinity);
  faults.begin(`partition ${source.name}`, Infinity);
  // The points that the operator later dates are unaffected, but it waits for a move that lies in the future.
  faults.maxSkewMillis = Math.max(faults.maxSkewMillis, Math.abs(skewMillis));
  const stopWatching = watchOverlap(world, application, source, /^outage objective|stopped$/);
  world.isRecovering = true;
  const { isOk, output } = await dr(
    world,
    `recover ${keyOf(scenario)} ${storeFlags(world)} --context ${world.otherRegion(source).name}`,
    { skewMillis },
  );
  readPreview(world, output);
  stopWatching();
  world.isRecovering = false;
  Object.assign(world.departures.of(source, application), { orderedAt: world.now, isComplete: isOk });
  faults.endAfter(`outage ${objective.name}`, world.dice.between(1, 40));
  faults.endAfter(`partition ${source.name}`, 150);
  return isOk;
}

async function rehearse(world: World, scenario: Scenario): Promise<boolean> {
  const { spare } = world;
  const command = `recover ${keyOf(scenario)} ${storeFlags(world)} --kubeconfig ${spare.name} --rehearsal --restart`;
  const { isOk, output } = await dr(world, command);
  const [advice] = /.*(be fenced|been fenced|is fenced|Set these records).*/.exec(output) ?? [];
  world.judge('acted-unasked', advice && `a rehearsal advises to change production: ${advice}`);
  const isAdoptable = spare.api
    .all('ValidatingAdmissionPolicy')
    .some(({ metadata }) =>
      /"state":"(Whole|Partial)"/.test(metadata.annotations?.['antipode.dev/placement'] ?? ''),
    );
  world.judge('acted-unasked', isAdoptable && 'a rehearsal has left a move that an operator would adopt');
  return isOk;
}

export const ADMINISTRATION_ACTIONS: Actions = {
  rehearse: {
    command: 'recover',
    weight: withAgents(0.7),
    choices: forEachAtHome((world, { scenario }) => choice('', () => rehearse(world, scenario))),
  },
  'recover-cut-off': {
    command: 'recover',
    weight: withAgents(1.5),
    choices: forEachAtHome((world, home) =>
      [0, -300, 300].flatMap((seconds) =>
        choice(seconds === 0 ? '' : `clock ${seconds}s`, () => recoverCutOff(world, home, seconds * 1000)),
      ),
    ),
  },
  recover: {
    command: 'recover',
    choices: forEachScenario((world, scenario) =>
      choice('', () => {
        announceReturn(world, scenario);
        return recover(world, world.cluster(scenario.status?.activeRegion ?? 'west'), scenario);
      }),
    ),
  },
  'recover-from-live-source': {
    command: 'recover',
    weight: 0.5,
    choices: forEachScenario((world, scenario) =>
      choice('', () => {
        announceReturn(world, scenario);
        return recoverFromLiveSource(world, scenario);
      }),
    ),
  },
  'recover-trespasser': {
    command: 'recover',
    weight: 0,
    choices: forEachScenario((world, scenario) =>
      world
        .applications()
        .filter((victim) => TEAM_OF[victim] !== scenario.metadata.namespace)
        .flatMap((victim) =>
          choice(victim, () => {
            announceReturn(world, scenario);
            return recoverTrespasser(world, scenario, victim);
          }),
        ),
    ),
  },
  'recover-region': {
    command: 'recover',
    weight: 0.5,
    choices: (world) =>
      world.regions
        .filter(({ name }) => scenarios(world).some(({ status }) => status?.activeRegion === name))
        .flatMap((region) => choice(region.name, () => recover(world, region, `${region.name} --all`))),
  },
  open: {
    command: 'open',
    needs: MOVES,
    weight: 0.5,
    choices: forEachScenario(
      (world, scenario) =>
        scenario.status?.placement !== undefined &&
        world.regions.flatMap(({ name }) =>
          choice(name, () => {
            announceReturn(world, scenario);
            return openRegion(world, scenario, name);
          }),
        ),
    ),
  },
  // A policy without its binding looks like a fence, but denies nothing.
  'unbind-fence': {
    needs: MOVES,
    weight: 0.5,
    choices: forEachApplication((world, application, home) => {
      const { api, isDown } = world.otherRegion(home);
      const bindings = api
        .all('ValidatingAdmissionPolicyBinding')
        .filter(({ metadata }) => metadata.labels?.[FENCE_LABEL]?.endsWith(`.${application}`));
      return !isDown && bindings.length > 0 && choice('', () => bindings.forEach((one) => api.remove(one)));
    }),
  },
  // Antipode takes this for a decision, except during a move.
  'remove-fence': {
    needs: MOVES,
    weight: 0.5,
    choices: forEachApplication((world, application, home) => {
      const { api, isDown } = world.otherRegion(home);
      const parts = ['ValidatingAdmissionPolicy', 'ValidatingAdmissionPolicyBinding']
        .flatMap((kind) => api.all(kind))
        .filter(({ metadata }) => metadata.labels?.[FENCE_LABEL]?.endsWith(`.${application}`));
      const remove = (): void => {
        noteRemoval(world, world.otherRegion(home), application);
        for (const part of parts) api.remove(part);
      };
      return !isDown && parts.length > 0 && choice('', remove);
    }),
  },
  // A binding that only audits denies nothing either, but is still there.
  'weaken-fence': {
    needs: MOVES,
    weight: 0.5,
    choices: forEachApplication((world, application, home) => {
      const { api, isDown } = world.otherRegion(home);
      const binding = api
        .all('ValidatingAdmissionPolicyBinding')
        .find(({ metadata }) => metadata.labels?.[FENCE_LABEL]?.endsWith(`.${application}`));
      return (
        !isDown &&
        binding !== undefined &&
        choice('', () => void api.patch(binding, { spec: { validationActions: ['Audit'] } }))
      );
    }),
  },
  undelete: {
    command: 'undelete',
    needs: ['delete-packs', 'damage-point'],
    weight: 0.5,
    choices: forEachScenario(
      (world, scenario) =>
        world.harms.length > 0 &&
        choice('', () => succeeds(world, `undelete ${keyOf(scenario)} ${storeFlags(world)}`)),
    ),
  },
  'create-key': {
    command: 'key create',
    weight: 0,
    choices: inObjective(
      (world) =>
        !world.laptop.has(world.keyFile) && choice('', () => succeeds(world, `key create ${world.keyFile}`)),
    ),
  },
  'rotate-key': {
    command: 'key rotate',
    choices: inObjective((world) =>
      choice('', async () => {
        const file = `recovery-${world.laptop.size}.key`;
        const isRotated = await succeeds(world, `key rotate ${file}`);
        if (world.laptop.has(file)) world.keyFile = file;
        return isRotated;
      }),
    ),
  },
  'install-key': {
    command: 'key install',
    weight: 0.3,
    choices: inObjective((world) =>
      choice('', () => succeeds(world, `key install ${world.keyFile} --replace`)),
    ),
  },
  'trust-point': {
    command: 'key trust',
    weight: 0.3,
    choices: forEachScenario((world, { status }) => {
      const digest = status?.recoveryPoint?.digest;
      return digest !== undefined && choice('', () => succeeds(world, `key trust ${digest}`));
    }),
  },
  'renew-credentials': {
    command: 'region add',
    weight: 0.5,
    choices: inObjective((world) =>
      world.regions.flatMap(({ name }) =>
        choice(name, () => succeeds(world, `region add ${name} --context ${name} --no-wait`)),
      ),
    ),
  },
  'test-notifications': {
    command: 'notify test',
    weight: 0.3,
    choices: inObjective((world) => choice('', () => succeeds(world, 'notify test'))),
  },
  'withdraw-access': {
    weight: 0.5,
    choices: inObjective(({ objective: { api }, faults }) => {
      const allow = (teams: readonly string[]): void => {
        for (const region of api.all('RegionHealth'))
          api.patch(region, { spec: { access: accessRules(teams) } });
      };
      return (
        !faults.has('access withdrawn') &&
        choice('team-a', () => {
          allow(['team-b']);
          faults.begin('access withdrawn', 60, () => allow(TEAMS));
        })
      );
    }),
  },
  'promote-replica': {
    weight: ({ replicator }) => (replicator === 'none' ? 0 : 8),
    choices: forEachScenario(
      (world, scenario) =>
        scenario.status?.replicators?.[0]?.state === 'Replicating' &&
        scenario.status.placement === undefined &&
        choice('', async () => {
          world.replicator.promoteManually('north');
          await world.wait(40);
          announceReturn(world, scenario);
          return succeeds(world, `failover ${named(scenario)} --from west --yes --no-wait`);
        }),
    ),
  },
};
