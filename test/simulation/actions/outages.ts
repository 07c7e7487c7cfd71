/** Clusters, links, the store, operators and clocks fail for a while. */
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { type Pod } from '../kubernetes/objects.ts';
import { ANY_WRITE, FINALIZER, WRITE_FAULTS } from '../world/faults.ts';
import type { Execution } from '../world/resources.ts';
import { uidOf } from '../world/strangers.ts';
import type { World } from '../world/world.ts';
import { type Action, type Actions, type Choice, choice, inObjective } from './action.ts';
import { forEachVolume } from './applications.ts';
import { MOVES } from './executions.ts';

/** Within a request's retries, within the failure threshold, beyond it, and beyond the RPO and a step's timeout. */
const DURATIONS = [3, 15, 70, 200];
const SKEW_SECONDS = 200;

const lasting = (label: string, begin: (seconds: number) => void, durations = DURATIONS): Choice[] =>
  durations.flatMap((seconds) => choice(`${label} ${seconds}s`.trim(), () => begin(seconds)));

/** The operators run in the objective cluster, and stop with it. */
export function cutPower(world: World, cluster: ModelCluster, seconds: number): void {
  const stopped = cluster === world.objective ? world.operators : [];
  cluster.stop();
  world.lostAt.set(cluster, world.now);
  for (const operator of stopped) operator.kill(Infinity);
  world.faults.begin(`outage ${cluster.name}`, seconds, () => {
    cluster.start();
    for (const { name } of stopped) world.faults.endAfter(`${name} stopped`, 0);
  });
}

export function failStore({ bucket, faults }: World, state: 'isDown' | 'isFull', seconds: number): void {
  bucket[state] = true;
  faults.begin(state === 'isDown' ? 'outage store' : 'full store', seconds, () => (bucket[state] = false));
}

/** The connections look these faults up by their names. */
const linkFault = (kind: string, ...others: string[]): Action => ({
  choices: ({ faults }) =>
    ['objective', 'west', 'north', ...others].flatMap((name) =>
      lasting(name, (seconds) => faults.begin(`${kind} ${name}`, seconds)),
    ),
});

export const OUTAGE_ACTIONS: Actions = {
  outage: {
    weight: 4,
    choices: (world) =>
      [world.objective, ...world.regions]
        .filter((cluster) => !cluster.isDown)
        .flatMap((cluster) => lasting(cluster.name, (seconds) => cutPower(world, cluster, seconds))),
  },
  partition: linkFault('partition'),
  flaky: linkFault('flaky', 'store'),
  'slow-watches': linkFault('slow-watches'),
  slow: {
    precedes: ['cancel'],
    choices: ({ faults, regions }) =>
      regions.flatMap(({ name }) =>
        lasting(name, (seconds) => faults.begin(`slow ${name}`, seconds), [15, 70]),
      ),
  },
  'break-balancer': {
    precedes: MOVES,
    weight: ({ protection }) => (protection === 'policy' ? 0 : 3),
    choices: ({ faults, regions }) =>
      regions.flatMap(({ name }) =>
        lasting(name, (seconds) => faults.begin(`broken balancer in ${name}`, seconds), [70, 200]),
      ),
  },
  'store-outage': { choices: (world) => lasting('', (seconds) => failStore(world, 'isDown', seconds)) },
  'store-full': { choices: (world) => lasting('', (seconds) => failStore(world, 'isFull', seconds)) },
  'issuer-outage': {
    weight: ({ credentials }) => (credentials === 'identity' ? 8 : 0),
    choices: ({ faults }) => lasting('', (seconds) => faults.begin('outage issuer', seconds)),
  },
  kill: {
    weight: ({ operators }) => (operators === 'sharded' ? 12 : 2),
    choices: ({ operators }) =>
      operators.flatMap((operator) =>
        operator.isStopped ? [] : lasting(operator.name, (seconds) => operator.kill(seconds)),
      ),
  },
  'kill-at-each-step': {
    precedes: [...MOVES, 'test', 'restore-in-place'],
    weight: 0.5,
    choices: ({ objective, operators, faults, scheduler }) =>
      choice('', () => {
        const started = new Set<string>();
        faults.begin('kills at each step', 300);
        objective.api.onChange(({ object }) => {
          if (object.kind !== 'DRExecution' || !faults.has('kills at each step')) return;
          const { size } = started;
          for (const { id, phase } of (object as Execution).status?.steps ?? [])
            if (phase === 'Running') started.add(`${object.metadata.uid} ${id}`);
          // The step's first requests are on their way by then.
          if (started.size > size)
            scheduler.after(40, () => {
              for (const operator of operators) if (!operator.isStopped) operator.kill(1);
            });
        });
        return () => started.size > 0;
      }),
  },
  freeze: {
    choices: ({ operators }) =>
      operators.flatMap((operator) =>
        operator.isStopped ? [] : lasting(operator.name, (seconds) => operator.freeze(seconds)),
      ),
  },
  'fail-a-write': {
    weight: 2,
    choices: ({ faults }) =>
      WRITE_FAULTS.flatMap((fault) =>
        [5, 10, 20, 30, 45, 60, 90].flatMap((remaining) =>
          choice(`${fault} ${remaining}`, () => {
            const armed = { fault, write: ANY_WRITE, remaining };
            faults.armed = armed;
            return () => armed.remaining === 0;
          }),
        ),
      ),
  },
  'limit-capacity': {
    precedes: [...MOVES, 'test', 'restore-in-place'],
    weight: 2,
    choices: ({ regions, faults }) =>
      regions.flatMap((region) =>
        (['podCapacity', 'diskCapacity'] as const).flatMap((limit) =>
          lasting(
            `${region.name} ${limit}`,
            (seconds) => {
              region[limit] = 0;
              faults.begin(`no ${limit} in ${region.name}`, seconds, () => (region[limit] = Infinity));
            },
            [120],
          ),
        ),
      ),
  },
  'disturb-movers': {
    precedes: MOVES,
    weight: ({ movers }) => (movers === 'waiting' ? 2 : 0),
    choices: (world) =>
      world.regions
        .filter(({ isDown }) => !isDown)
        .flatMap((region) => {
          const { name, api } = region;
          const disturb = (how: string, run: (pod: Pod) => void): Choice[] =>
            choice(`${name} ${how}`, async () => {
              await world.until(world.rpoSeconds, () => world.waitingMovers.in(region).length > 0);
              const [pod] = world.waitingMovers.in(region);
              if (pod !== undefined) run(pod);
              return pod !== undefined;
            });
          const cordon = ({ spec: { nodeName = '' } }: Pod, unschedulable: boolean): void => {
            const node = api.get('Node', '', nodeName);
            if (node !== undefined) api.patch(node, { spec: { unschedulable } });
          };
          return [
            ...disturb('evict', (pod) => api.remove(pod)),
            ...disturb('cordon', (pod) => {
              cordon(pod, true);
              world.faults.begin(`cordoned ${pod.spec.nodeName} in ${name}`, 100, () => cordon(pod, false));
            }),
          ];
        }),
  },
  'foreign-finalizer': {
    precedes: ['restore-in-place', 'failback'],
    weight: 2,
    choices: forEachVolume(({ faults, regions, scheduler }, { application, home, claim }) => {
      const set = ({ api }: typeof home, ...added: string[]): void => {
        const pvc = api.get('PersistentVolumeClaim', application, claim);
        const others = pvc?.metadata.finalizers?.filter((one) => one !== FINALIZER) ?? [];
        if (pvc !== undefined) api.patch(pvc, { metadata: { finalizers: [...others, ...added] } });
      };
      const fault = `finalizer on ${application}/${claim}`;
      // Recovery points have the finalizer too, so its controller must also release the PVCs that were restored.
      const resumeController = (region: typeof home): void => {
        set(region);
        region.api.onChange(({ object: { metadata } }) => {
          if (metadata.namespace !== application || metadata.name !== claim || faults.has(fault)) return;
          if (metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes(FINALIZER))
            scheduler.after(1000, () => set(region));
        });
      };
      return choice('', () => {
        set(home, FINALIZER);
        faults.begin(fault, Infinity, () => regions.forEach(resumeController));
      });
    }),
  },
  'skew-clock': {
    choices: ({ operators, regions, faults }) =>
      [...operators, ...regions.map(({ api }) => api)].flatMap((machine) =>
        [-300, -20, 20, 300].flatMap((seconds) =>
          choice(`${machine.name} ${seconds}s`, () => {
            machine.skewMillis = seconds * 1000;
            faults.maxSkewMillis = Math.max(faults.maxSkewMillis, Math.abs(machine.skewMillis));
            if (operators.some((one) => one === machine))
              faults.noteOperatorSkew(machine.skewMillis, SKEW_SECONDS);
            faults.begin(`wrong clock of ${machine.name}`, SKEW_SECONDS, () => (machine.skewMillis = 0));
          }),
        ),
      ),
  },
  'back-up-etcd': {
    weight: 0.5,
    precedes: ['restore-etcd'],
    choices: inObjective((world) =>
      choice('', () => {
        world.etcdBackup = world.objective.api.backup();
        for (const region of world.regions) world.regionalBackups.set(uidOf(region), region.api.everything());
      }),
    ),
  },
  'restore-etcd': {
    needs: [...MOVES, 'rotate-key', 'restore-in-place'],
    weight: 1.5,
    choices: inObjective((world) => {
      const { objective, etcdBackup, dns } = world;
      return (
        etcdBackup !== undefined &&
        choice('', () => {
          cutPower(world, objective, 10);
          objective.api.restore(etcdBackup);
          world.etcdRestoredAt = world.now;
          dns.sync();
        })
      );
    }),
  },
  idle: { weight: 0.3, choices: (world) => choice('15m', () => world.wait(900)) },
  // Time costs nothing while no operator runs, so this reaches the limits that are counted in days.
  'shut-down': {
    weight: 0.5,
    choices: (world) =>
      [2, 40].flatMap((days) =>
        choice(`${days}d`, async () => {
          world.faults.endAll();
          await world.wait(1);
          for (const cluster of [world.objective, ...world.regions]) cutPower(world, cluster, days * 86_400);
          world.shutdowns.push({ from: world.now, until: world.now + days * 86_400_000 });
          await world.wait(days * 86_400 + 1);
        }),
      ),
  },
};
