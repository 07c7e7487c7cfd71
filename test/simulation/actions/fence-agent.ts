/** A region is cut off but keeps running, and its fence agent, or what that relies on, fails or is misled. */
import { at, textAt } from '../../../src/api/fields.ts';
import { FENCE_LABEL } from '../../../src/api/ownership.ts';
import { awaitsSetup, noteRemoval } from '../invariants/fence-agent.ts';
import { fenceOf } from '../invariants/fences.ts';
import { announceReturn } from '../invariants/one-region.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import type { Application, Setup } from '../sequence.ts';
import { workloadsOf } from '../world/applications.ts';
import type { FenceAgent } from '../world/fence-agent.ts';
import { AGENT_SECRET } from '../world/installation.ts';
import { applicationOf, movesOf, named, type Scenario, verdictOf } from '../world/resources.ts';
import { uidOf } from '../world/strangers.ts';
import type { World } from '../world/world.ts';
import {
  type Action,
  type Actions,
  type Choice,
  choice,
  forEachScenario,
  type Outcome,
  start,
  succeeds,
} from './action.ts';
import { cutPower } from './outages.ts';

/** Within a poll, beyond the life of a challenge, and beyond a failover. */
const DURATIONS = [3, 40, 200];
const CUT_OFF_SECONDS = 240;
const CUT_OFF_MOVES = ['fail-over-cut-off', 'return-cut-off', 'recover-cut-off'];

export const withAgents =
  (weight: number) =>
  ({ agents }: Setup): number =>
    agents === 'running' ? weight : 0;

const forEachAgent =
  (offer: (world: World, agent: FenceAgent) => readonly Choice[] | false): Action['choices'] =>
  (world) =>
    world.agents.flatMap((agent) =>
      (offer(world, agent) || []).map(({ label, run }) => ({
        label: `${agent.region.name} ${label}`.trim(),
        run,
      })),
    );

export interface AtHome {
  readonly scenario: Scenario;
  readonly application: Application;
  readonly source: ModelCluster;
}

/** The scenarios whose application runs only in their active region, and is not moving. */
export const forEachAtHome = (offer: (world: World, home: AtHome) => readonly Choice[]): Action['choices'] =>
  forEachScenario((world, scenario) => {
    const application = applicationOf(scenario);
    const source = world.cluster(scenario.status?.activeRegion ?? 'west');
    return (
      application !== undefined &&
      world.homeOf(application) === source &&
      movesOf(world, application).length === 0 &&
      offer(world, { scenario, application, source })
    );
  });

function failOver(world: World, { scenario, source }: AtHome): Promise<Outcome> {
  announceReturn(world, scenario);
  return start(world, `failover ${named(scenario)} --from ${source.name} --yes`);
}

/** Cancels the failover as soon as one of its steps meets the condition. */
async function cancelWhen(
  world: World,
  { application }: AtHome,
  isDue: (step: { kind?: string; phase?: string }) => boolean,
): Promise<boolean> {
  const due = () => movesOf(world, application).find(({ status }) => status?.steps?.some(isDue));
  await world.until(60, () => due() !== undefined, 0.05);
  const execution = due();
  return execution !== undefined && succeeds(world, `cancel ${named(execution)}`);
}

const FAILOVERS: Readonly<Record<string, (world: World, home: AtHome) => Promise<Outcome>>> = {
  // The region's health does not show the partition yet.
  'at once': failOver,
  later: async (world, home) => {
    await world.wait(45);
    return failOver(world, home);
  },
  // Its probes fail too, so the operator cannot tell it from a region that is down.
  'as lost': async (world, home) => {
    world.faults.begin(`partition of all routes to ${home.source.name}`, CUT_OFF_SECONDS);
    await world.until(90, () => verdictOf(world, home.source.name) === 'Failed');
    await world.wait(20);
    return movesOf(world, home.application).length > 0 || failOver(world, home);
  },
  'and cancel': async (world, home) => {
    await failOver(world, home);
    return cancelWhen(world, home, ({ kind, phase }) => kind === 'SelfFence' && phase === 'Running');
  },
  'and cancel late': async (world, home) => {
    await failOver(world, home);
    return cancelWhen(world, home, () => fenceOf(home.source, home.application) !== undefined);
  },
  // The agent finds the order only after the failover has ended, and no operator can withdraw it.
  'and cancel unread': async (world, home) => {
    const { faults } = world;
    await world.wait(20);
    faults.begin(`no bucket in ${home.source.name}`, 70);
    await failOver(world, home);
    await world.until(60, () => world.bucket.keys(`${folderOf(home.source)}orders/`).length > 1, 0.05);
    faults.begin('no bucket outside the regions', 100);
    return cancelWhen(world, home, () => true);
  },
};

/** Stops the application in the target until all faults end, for long enough that the operator notices. */
async function scaleToZero(world: World, { application, source }: AtHome): Promise<void> {
  const target = world.otherRegion(source);
  const scale = ({ kind, metadata }: ApiObject, replicas: unknown): void => {
    const workload = target.api.get(kind, application, metadata.name);
    if (workload !== undefined) target.api.patch(workload, { spec: { replicas } });
  };
  const workloads = workloadsOf(target, application);
  for (const workload of workloads) scale(workload, 0);
  world.faults.begin(`${application} has no replicas`, 130, () => {
    for (const workload of workloads) scale(workload, at(workload, 'spec', 'replicas'));
  });
  await world.wait(50);
}

const folderOf = (region: ModelCluster): string => `antipode/agents/${uidOf(region)}/`;

/** Each version that a file below `prefix` has ever had, oldest first. */
const versionsIn = ({ bucket }: World, prefix: string): { name: string; body: Uint8Array }[] =>
  [...bucket.objects.versions]
    .filter(([key]) => key.startsWith(prefix) && !key.endsWith('/ping.json'))
    .flatMap(([key, versions]) =>
      versions.flatMap(({ at: time, body }) => (body ? { name: key.slice(prefix.length), time, body } : [])),
    )
    .toSorted((a, b) => a.time - b.time);

const payloadOf = (body: Uint8Array | undefined): Record<string, unknown> =>
  JSON.parse(atob(textAt(JSON.parse(Buffer.from(body ?? []).toString() || '{}'), 'payload') ?? btoa('{}')));

/** It keeps the signature of `signed`. */
const forged = (signed: Uint8Array, type: string, payload: object): Uint8Array =>
  Buffer.from(
    JSON.stringify({
      ...JSON.parse(Buffer.from(signed).toString()),
      payloadType: `application/vnd.antipode.${type}+json`,
      payload: btoa(JSON.stringify(payload)),
    }),
  );

/** What someone with the bucket's key, but no recovery key, can put into a region's folder: the files by their names there. */
function meddlings(
  world: World,
  region: ModelCluster,
): Record<string, readonly (readonly [string, Uint8Array])[]> {
  const [own, other] = [folderOf(region), folderOf(world.otherRegion(region))];
  const [orders, reports] = [versionsIn(world, `${own}orders/`), versionsIn(world, `${own}report/`)];
  const [report, ping] = [reports.at(-1)?.body, world.bucket.objects.get(`${own}orders/ping.json`)];
  const placed = (folder: string, files: typeof orders) =>
    files.map(({ name, body }) => [`${folder}/${name}`, body] as const);
  const scenarios = world.objective.api
    .all('DRScenario')
    .map(({ metadata: { namespace, name } }) => ({ namespace, name }));
  const orderFor = (scenario: (typeof scenarios)[number]) => ({
    scenario,
    move: {
      epoch: 300,
      startedAt: new Date(world.now).toISOString(),
      active: { region: world.otherRegion(region).name, namespaces: [scenario.name] },
      left: { region: region.name, namespaces: [scenario.name] },
    },
    token: payloadOf(report)['term'],
    settings: { volumes: {} },
    dependencies: { infer: true },
  });
  const results = orders.map(({ name, body }) => {
    const { epoch, startedAt } = payloadOf(body)['move'] as { epoch: number; startedAt: string };
    return {
      scenario: name.replace('.json', ''),
      move: `${epoch}@${startedAt}`,
      members: 100,
      state: 'Fenced',
      message: 'forged',
    };
  });
  const confirmations = reports.filter(({ body }) => JSON.stringify(payloadOf(body)).includes('"Fenced"'));
  return {
    'oldest-order': placed('orders', orders.slice(0, 1)),
    'last-order': placed('orders', orders.filter(({ body }) => 'token' in payloadOf(body)).slice(-1)),
    'foreign-order': placed('orders', versionsIn(world, `${other}orders/`).slice(-1)),
    'forged-order': ping
      ? scenarios.map((one) => [
          `orders/${one.namespace}.${one.name}.json`,
          forged(ping, 'fence-order', orderFor(one)),
        ])
      : [],
    'oldest-report': placed('report', reports.slice(0, 1)),
    'old-confirmation': placed('report', confirmations.slice(-1)),
    'foreign-report': placed('report', versionsIn(world, `${other}report/`).slice(-1)),
    'forged-report': report
      ? [['report/report.json', forged(report, 'agent-report', { ...payloadOf(report), results })]]
      : [],
  };
}

const isFence = ({ metadata }: ApiObject): boolean => metadata.labels?.[FENCE_LABEL] !== undefined;

/** Only what the agent reads goes back, because the other models cannot follow a restore of Pods and volumes. */
function restoreEtcd(world: World, region: ModelCluster, earlier: readonly ApiObject[]): void {
  const isRestored = (object: ApiObject): boolean => isFence(object) || object.metadata.name === AGENT_SECRET;
  for (const application of world.applications()) {
    noteRemoval(world, region, application);
    world.departures.of(region, application).removed = undefined;
  }
  cutPower(world, region, 10);
  const now = region.api.backup();
  region.api.restore({
    ...now,
    objects: [...now.objects.filter((one) => !isRestored(one)), ...earlier.filter(isRestored)],
  });
}

export const FENCE_AGENT_ACTIONS: Actions = {
  'fail-over-cut-off': {
    weight: withAgents(4),
    choices: forEachAtHome((world, home) =>
      Object.entries(FAILOVERS).flatMap(([label, run]) =>
        choice(label, () => {
          world.faults.begin(`partition ${home.source.name}`, CUT_OFF_SECONDS);
          return run(world, home);
        }),
      ),
    ),
  },
  // The source is down during the failover, and then has power again, but no route to the operator.
  'return-cut-off': {
    weight: withAgents(2),
    choices: forEachAtHome((world, home) =>
      ['', 'without operator', 'after a cancel'].flatMap((label) =>
        choice(label, async () => {
          const { application, source } = home;
          const [isSetUp, cutAt] = [!awaitsSetup(world, source), world.now];
          cutPower(world, source, Infinity);
          let outcome = await failOver(world, home);
          if (label === 'after a cancel')
            outcome = await cancelWhen(
              world,
              home,
              ({ kind, phase }) => kind === 'SelfFence' && phase === 'Skipped',
            );
          await world.until(120, () => movesOf(world, application).length === 0);
          await world.wait(10);
          const { isComplete, orderedAt } = world.departures.of(source, application);
          // If the failover was refused, the departure is that of an earlier one, which `open` has reversed.
          const isOwed = isSetUp && isComplete && orderedAt > cutAt && world.faults.periods.length === 1;
          if (label === 'without operator')
            for (const operator of world.operators) if (!operator.isStopped) operator.kill(90);
          world.faults.begin(`partition ${source.name}`, CUT_OFF_SECONDS);
          world.faults.endAfter(`outage ${source.name}`, 0);
          await world.wait(60);
          if (isOwed)
            world.judge(
              'not-self-fenced',
              world.runningIn(application).includes(source) &&
                `${source.name} has returned, and keeps running ${application}`,
            );
          return outcome;
        }),
      ),
    ),
  },
  // Only stored sequences use it, because other steps would capture the stopped application.
  'return-as-only-copy': {
    weight: 0,
    choices: forEachAtHome((world, home) =>
      choice('', async () => {
        const { application, source } = home;
        cutPower(world, source, Infinity);
        const outcome = await failOver(world, home);
        await world.until(120, () => movesOf(world, application).length === 0);
        await scaleToZero(world, home);
        world.faults.begin(`partition ${source.name}`, CUT_OFF_SECONDS);
        world.faults.endAfter(`outage ${source.name}`, 0);
        return outcome;
      }),
    ),
  },
  'disturb-agent': {
    weight: withAgents(2),
    precedes: CUT_OFF_MOVES,
    choices: forEachAgent((world, agent) =>
      DURATIONS.flatMap((seconds) => [
        ...choice(`kill ${seconds}s`, () => agent.kill(seconds)),
        ...choice(`freeze ${seconds}s`, () => agent.freeze(seconds)),
        ...choice(`lose-bucket ${seconds}s`, () =>
          world.faults.begin(`no bucket in ${agent.region.name}`, seconds),
        ),
        ...choice(`lose-both ${seconds}s`, () => {
          for (const fault of ['no bucket in', 'partition'])
            world.faults.begin(`${fault} ${agent.region.name}`, seconds);
        }),
      ]),
    ),
  },
  'skew-agent': {
    weight: withAgents(0.7),
    precedes: CUT_OFF_MOVES,
    choices: forEachAgent(({ faults }, agent) =>
      [-86_400, -300, 300, 86_400].flatMap((seconds) =>
        choice(`${seconds}s`, () => {
          agent.skewMillis = seconds * 1000;
          faults.begin(`wrong clock of ${agent.name}`, CUT_OFF_SECONDS, () => (agent.skewMillis = 0));
        }),
      ),
    ),
  },
  meddle: {
    weight: withAgents(2),
    needs: CUT_OFF_MOVES,
    choices: forEachAgent((world, { region }) =>
      Object.entries(meddlings(world, region)).flatMap(([label, files]) =>
        files.length === 0
          ? []
          : choice(label, () => {
              for (const [name, body] of files) {
                world.bucket.objects.set(folderOf(region) + name, body);
                world.planted.set(folderOf(region) + name, body);
              }
              world.meddledAt = world.now;
              world.faults.begin(`meddled with the folder of ${region.name}`, 1);
            }),
      ),
    ),
  },
  // The manual's advice for a region that has fenced itself, and is needed again while it is cut off.
  'remove-own-fence': {
    weight: withAgents(1.5),
    needs: CUT_OFF_MOVES,
    choices: forEachAgent((world, { region }) =>
      world.applications().flatMap((application) => {
        const name = fenceOf(region, application)?.metadata.name;
        if (name === undefined || region.isDown || !world.faults.has(`partition ${region.name}`)) return [];
        return choice(application, () => {
          noteRemoval(world, region, application);
          for (const object of region.api.everything())
            if (isFence(object) && object.metadata.name === name) region.api.remove(object);
        });
      }),
    ),
  },
  'restore-regional-etcd': {
    weight: withAgents(0.7),
    needs: CUT_OFF_MOVES,
    choices: forEachAgent((world, { region }) => {
      const backup = world.regionalBackups.get(uidOf(region));
      return !region.isDown && backup !== undefined && choice('', () => restoreEtcd(world, region, backup));
    }),
  },
};
