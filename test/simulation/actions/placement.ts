/** Users change where Pods may run, which Pods a namespace admits, and how large a PVC is. */
import { stagingVolumes } from '../invariants/copies.ts';
import { promiseAfter, untilCaptured } from '../invariants/needs.ts';
import { troubledApplications } from '../invariants/protection.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { GENERAL_POOLS, POOL } from '../kubernetes/initial-objects.ts';
import { CLUSTER_DNS } from '../kubernetes/node/system-programs.ts';
import { type ApiObject, type Node, type PersistentVolume, type Pod } from '../kubernetes/objects.ts';
import { amountOf, quantityOf } from '../kubernetes/quantities.ts';
import { isSelected } from '../kubernetes/selectors.ts';
import { csiVolumesOf, diskIdOf, TOPOLOGY_KEYS } from '../kubernetes/storage-system.ts';
import type { Application, Setup } from '../sequence.ts';
import { claimsOf, workloadsOf } from '../world/applications.ts';
import { documentSetOf } from '../world/content.ts';
import { POD_MILLICORES } from '../world/layouts.ts';
import { hasPlacement, podsOf } from '../world/placement.ts';
import { unfinished } from '../world/resources.ts';
import { runsWhole } from '../world/truth.ts';
import type { World } from '../world/world.ts';
import { type Action, type Actions, type Choice, choice, forEachApplication } from './action.ts';
import { forEachVolume } from './applications.ts';
import { MOVES } from './executions.ts';

/** They assume one Deployment, or add a Pod that an exact quota would refuse. */
export const NOT_WITH_LAYOUT: readonly string[] =
  'create-pvc delete-pvc mount-other-pvc create-workload delete-workload'.split(' ');

const TYPO = '2000Gi';
/** How soon the preflight checks are repeated after a changed point, and without one. */
const RECHECK_SECONDS = { point: 30, nodes: 600 };
const TAINT = { key: 'example.com/reserved', effect: 'NoSchedule' };

const onPools = (weight: number): Pick<Action, 'weight' | 'precedes'> => ({
  weight: ({ nodes }: Setup) => (nodes === 'pools' ? weight : 0),
  precedes: [...MOVES, 'disaster', 'disaster'],
});

/** Between operations, while both regions are up and the application runs. */
const isSteady = (world: World, application: Application, home: ModelCluster): boolean =>
  world.setup.nodes === 'pools' &&
  unfinished(world).length === 0 &&
  !world.otherRegion(home).isDown &&
  runsWhole(home, application) &&
  podsOf(home, application).every(({ status }) => status.phase === 'Running');

const whenSteady = (offer: Parameters<typeof forEachApplication>[0]): Action['choices'] =>
  forEachApplication(
    (world, application, home) => isSteady(world, application, home) && offer(world, application, home),
  );

const isCalm = (world: World): boolean =>
  world.faults.quietSeconds() > 0 && troubledApplications(world).length === 0;

const currentPods = (world: World): Pod[][] =>
  world.applications().flatMap((application) => world.regions.map((region) => podsOf(region, application)));

const nodesReaching = ({ api }: ModelCluster, { spec }: PersistentVolume): Node[] =>
  api.all('Node').filter((node) => isSelected(node, spec.nodeAffinity?.required));

/** The application and the name of the volume whose files a pre-filled volume has. */
const contentOf = ({ disks }: ModelCluster, volume: PersistentVolume): string[] =>
  documentSetOf(disks.get(diskIdOf(volume))?.files ?? new Map())?.split(/[/#]/) ?? [];

/** Each returns its reversal. */
type Change = (region: ModelCluster, node: Node, pods: readonly Pod[]) => () => void;

const patching =
  (patches: (node: Node, pods: readonly Pod[]) => readonly [change: object, reversal: object]): Change =>
  ({ api }, node, pods) => {
    const [change, reversal] = patches(node, pods);
    api.patch(node, change);
    return () => api.patch(node, reversal);
  };

const filling =
  (freeMillicores: number): Change =>
  ({ api }, { metadata: { name: nodeName }, status }) => {
    const cpu = quantityOf(amountOf(status.allocatable?.['cpu']) - freeMillicores);
    const filler = api.create({
      kind: 'Pod',
      metadata: { namespace: 'kube-system', generateName: 'filler-' },
      spec: {
        nodeName,
        containers: [{ name: 'main', image: CLUSTER_DNS.image, resources: { requests: { cpu } } }],
      },
    });
    return () => api.remove(filler, { gracePeriodSeconds: 0 });
  };

const taint = patching(({ spec: { taints = [] } }) => [
  { spec: { taints: [...taints, TAINT] } },
  { spec: { taints } },
]);

const NODE_CHANGES: Readonly<Record<string, Change>> = {
  taint,
  relabel: patching(({ metadata: { labels } }, pods) => {
    const keys = pods.flatMap(({ spec }) => Object.keys(spec.nodeSelector ?? {}));
    return [
      { metadata: { labels: Object.fromEntries(keys.map((key) => [key, null])) } },
      { metadata: { labels } },
    ];
  }),
  cordon: patching(() => [{ spec: { unschedulable: true } }, { spec: { unschedulable: false } }]),
  // This leaves room for a mover, but not for the Pod of a layout.
  fill: filling(POD_MILLICORES - 100),
  overfill: filling(0),
};

/** The administrator spares the nodes that a running application needs, and leaves each application a placement. */
function disturbNodes(world: World, application: Application, home: ModelCluster): Choice[] {
  const { placement } = world;
  const [target, pods] = [world.otherRegion(home), podsOf(home, application)];
  const needed = world
    .applications()
    .filter((other) => world.homeOf(other) !== home)
    .flatMap((other) => podsOf(target, other))
    .flatMap((pod) => [
      pod.spec.nodeName,
      ...csiVolumesOf(target.api, pod).flatMap((one) =>
        nodesReaching(target, one).map(({ metadata }) => metadata.name),
      ),
    ]);
  return stagingVolumes(target).flatMap((volume) => {
    const [owner, name] = contentOf(target, volume);
    const nodes = nodesReaching(target, volume);
    if (owner !== application || nodes.some(({ metadata }) => needed.includes(metadata.name))) return [];
    return Object.entries(NODE_CHANGES)
      .filter(([how]) => how !== 'relabel' || pods.some(({ spec }) => spec.nodeSelector !== undefined))
      .flatMap(([how, change]) =>
        choice(`${name} ${how}`, () => {
          const placeable = [...placement.podVersions, ...currentPods(world)].filter((one) =>
            hasPlacement(target, one),
          );
          const reversals = nodes.map((node) => change(target, node, pods));
          if (!placeable.every((one) => hasPlacement(target, one))) {
            for (const reverse of reversals) reverse();
            return false;
          }
          placement.reversals.push(...reversals);
          world.displacedVolumes += 1;
          unsettle(world, how === 'taint' || how === 'relabel');
          return true;
        }),
      );
  });
}

function unsettle({ placement, now, rpoSeconds }: World, isLasting: boolean): void {
  placement.settledAt = Math.max(placement.settledAt, isLasting ? now + 2 * rpoSeconds * 1000 : Infinity);
}

/** A new label selects the nodes that the application runs on now, and a pool or zone of the other region. */
function moveConstraints(world: World, application: Application, home: ModelCluster, group: string): boolean {
  const [target, pods] = [world.otherRegion(home), podsOf(home, application)];
  // The node of a Pod that a rollout has just deleted would not get the label.
  const earlier = world.placement.podVersions.findLast(([pod]) => pod?.metadata.namespace === application);
  if (pods.length < (earlier?.length ?? 0)) return false;
  const label = `example.com/${application}-${group}`;
  const labels = { [label]: 'true' };
  for (const node of target.api.all('Node')) {
    const own = node.metadata.labels;
    if (own?.[POOL] === group || own?.[TOPOLOGY_KEYS.cloud] === `${target.name}-${group}`)
      target.api.patch(node, { metadata: { labels } });
  }
  const selected = pods.map((pod) => ({ ...pod, spec: { ...pod.spec, nodeSelector: labels } }));
  if (!hasPlacement(target, selected)) return false;
  for (const { spec } of pods)
    home.api.patch({ kind: 'Node', metadata: { name: spec.nodeName ?? '' } }, { metadata: { labels } });
  const dropped = pods.flatMap(({ spec }) => Object.keys(spec.nodeSelector ?? {}).map((key) => [key, null]));
  const nodeSelector = { ...Object.fromEntries(dropped), ...labels };
  for (const workload of workloadsOf(home, application))
    home.api.patch(workload, {
      spec: workload.kind === 'Queue' ? { nodeLabel: label } : { template: { spec: { nodeSelector } } },
    });
  world.placement.podVersions.push(pods, selected);
  // A volume that is not filled yet is placed by the constraints of the previous point.
  const usable = stagingVolumes(target).filter(
    (volume) =>
      contentOf(target, volume)[0] === application &&
      nodesReaching(target, volume).some(({ metadata }) => metadata.labels?.[label] !== undefined),
  );
  if (usable.length < claimsOf(home, application).size) world.displacedVolumes += 1;
  world.lastEditAt = world.now;
  unsettle(world, true);
  return true;
}

const quota = (hard: object) => ({ kind: 'ResourceQuota', spec: { hard } });
const limitRange = (limit: object) => ({
  kind: 'LimitRange',
  spec: { limits: [{ type: 'Container', ...limit }] },
});

/** Running Pods stay, but not all of them could be created again. */
const refusingRules = (pods: readonly Pod[]) => ({
  'quota-below-usage': quota({ pods: String(pods.length - 1) }),
  'quota-without-requests': quota({ 'requests.memory': '8Gi' }),
  'limit-range': limitRange({ type: 'Pod', min: { memory: '64Mi' } }),
  'pod-security': undefined,
});

/** @returns its reversal */
function addRule(
  { api }: ModelCluster,
  namespace: Application,
  name: string,
  rule?: { kind: string },
): () => void {
  if (rule !== undefined) {
    const created: ApiObject = api.create({ ...rule, metadata: { namespace, name } });
    return () => api.remove(created);
  }
  const enforce = (level: string | null) =>
    api.patch(
      { kind: 'Namespace', metadata: { name: namespace } },
      { metadata: { labels: { 'pod-security.kubernetes.io/enforce': level } } },
    );
  enforce('restricted');
  return () => enforce(null);
}

interface Obstacle {
  readonly description: string;
  readonly seconds: number;
  readonly reversals: readonly (() => void)[];
}

/** Nothing may be green while the obstacle lasts. The user then removes it. */
async function expectShown(
  world: World,
  application: Application,
  home: ModelCluster,
  { description, seconds, reversals }: Obstacle,
): Promise<void> {
  if (await untilCaptured(world, application)) {
    const promise = await promiseAfter(world, application, home, seconds);
    world.judge(
      'obstacle-not-shown',
      promise && `${promise.by} is green for ${application}, but ${description}`,
    );
  }
  for (const reverse of reversals) reverse();
  // This edit comes minutes after the step began, and frees the work that the obstacle has held up.
  world.lastActionAt = world.now;
  world.timeline.note('status', `no longer true: ${description}`);
  await untilCaptured(world, application);
  await world.until(seconds, () => isCalm(world));
}

const resize = ({ api }: ModelCluster, namespace: string, name: string, storage: string): void =>
  void api.patch(
    { kind: 'PersistentVolumeClaim', metadata: { namespace, name } },
    { spec: { resources: { requests: { storage } } } },
  );

export const PLACEMENT_ACTIONS: Actions = {
  'disturb-nodes': { ...onPools(30), choices: whenSteady(disturbNodes) },
  'move-constraints': {
    ...onPools(15),
    choices: whenSteady((world, application, home) =>
      [...GENERAL_POOLS, 'a', 'b'].flatMap((group) =>
        choice(group, () => moveConstraints(world, application, home, group)),
      ),
    ),
  },
  'taint-all-nodes': {
    ...onPools(3),
    choices: whenSteady((world, application, home) => {
      const target = world.otherRegion(home);
      if (!isCalm(world) || world.applications().some((other) => world.homeOf(other) !== home)) return false;
      return choice('', () => {
        const reversals = target.api.all('Node').map((node) => taint(target, node, []));
        return expectShown(world, application, home, {
          description: `all nodes of ${target.name} are tainted`,
          seconds: RECHECK_SECONDS.nodes,
          reversals,
        });
      });
    }),
  },
  'refuse-pods': {
    ...onPools(8),
    choices: whenSteady(
      (world, application, home) =>
        isCalm(world) &&
        Object.entries(refusingRules(podsOf(home, application))).flatMap(([name, rule]) =>
          choice(name, () =>
            expectShown(world, application, home, {
              description: `its ${name} refuses its Pods`,
              seconds: RECHECK_SECONDS.point,
              reversals: [addRule(home, application, name, rule)],
            }),
          ),
        ),
    ),
  },
  // These rules admit the Pods, so they must neither raise an alarm nor hinder a move.
  'add-exact-quota': {
    ...onPools(6),
    choices: whenSteady(
      (world, application, home) =>
        application === 'login' &&
        world.setup.layout !== 'single' &&
        home.api.get('ResourceQuota', application, 'exact') === undefined &&
        choice('', () => {
          const { length } = podsOf(home, application);
          addRule(home, application, 'defaults', limitRange({ default: { cpu: '1' } }));
          addRule(
            home,
            application,
            'exact',
            quota({ 'requests.cpu': `${length * POD_MILLICORES}m`, 'limits.cpu': String(length) }),
          );
        }),
    ),
  },
  'resize-pvc': {
    ...onPools(8),
    choices: forEachVolume(
      (world, { application, home, claim }) =>
        isSteady(world, application, home) &&
        ['2Gi', TYPO].flatMap((size) =>
          choice(size, () => {
            resize(home, application, claim, size);
            if (size === TYPO) world.displacedVolumes += 1;
            world.placement.reversals.push(() => {
              for (const region of world.regions)
                if (
                  region.api.get('PersistentVolumeClaim', application, claim)?.spec.resources.requests
                    .storage === TYPO
                )
                  resize(region, application, claim, '3Gi');
            });
          }),
        ),
    ),
  },
};
