/**
 * Decides how much of a region the mover's work may use at once: Pods, CPU of nodes, attachments and storage pools.
 * Work takes all of its shares together and needs no more later, so copies cannot deadlock each other. Work that is
 * alone always starts, and the scheduler then decides whether it fits. Pure.
 */
import { arrayAt, at, type Fields, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parseQuantity, sumOf } from '../../base/quantity.ts';
import { matches, selectorAt } from '../../objects/labels.ts';
import { isSchedulableNode } from '../../objects/nodes.ts';
import { nodesFor, nodesReaching } from '../volumes/scheduling.ts';

export interface Share {
  readonly key: string;
  readonly amount: number;
  /** For all running work with this key together. */
  readonly limit: number;
}

export interface MoverDemand {
  /** Urgent: its application is frozen or stopped. First: a whole volume, which can take hours. */
  readonly kind: 'Urgent' | 'Incremental' | 'First' | 'Upkeep';
  /** The fields of a Pod spec that restrict its nodes. */
  readonly pod?: Fields;
  /** It runs on a node that reaches this PersistentVolume. */
  readonly volume?: KubeObject | undefined;
  /** The CSI driver of which it needs an attachment. */
  readonly driver?: string | undefined;
  readonly clone?:
    | Readonly<{ storageClass: string | undefined; bytes: number; isThick?: boolean }>
    | undefined;
}

export interface RegionCapacity {
  readonly nodes: readonly KubeObject[];
  readonly csiNodes: readonly KubeObject[];
  /** CSIStorageCapacity objects, which only some drivers publish. */
  readonly pools: readonly KubeObject[];
}

/** First copies get this part of the free attachments and storage, and so do all others. The rest stays free. */
const PART = 1 / 3;
/** Thick snapshots may have taken two thirds of the space since it was measured. */
const THICK_PART = PART / 3;

export function sharesOf(demand: MoverDemand, capacity: RegionCapacity, maxPods: number): readonly Share[] {
  const { kind } = demand;
  const nodes = candidateNodes(demand, capacity.nodes);
  // The scheduler spreads the Pods if each can have a node of its own.
  const isCrowded = nodes.length > 0 && nodes.length < maxPods;
  const local = [
    ...(isCrowded ? nodeShares(demand, nodes, capacity) : []),
    ...poolShares(demand, nodes, capacity),
  ];
  // It never waits, but keeps other work from starting beside it.
  if (kind === 'Urgent') return local.map((share) => ({ ...share, limit: Infinity }));
  return [one('pods', maxPods), ...(kind === 'Incremental' ? [] : [one(kind, maxPods - 1)]), ...local];
}

const one = (key: string, limit: number): Share => ({ key, amount: 1, limit });
const laneOf = ({ kind }: MoverDemand): string => (kind === 'First' ? 'first' : 'other');

function candidateNodes({ pod = {}, volume }: MoverDemand, all: readonly KubeObject[]) {
  const name = textAt(pod, 'nodeName');
  if (name !== undefined) return all.filter(({ metadata }) => metadata.name === name);
  const reaching = volume === undefined ? all : nodesReaching(volume, all);
  const open = nodesFor(pod, reaching).filter(isSchedulableNode);
  return open.length > 0 ? open : reaching;
}

function nodeShares(demand: MoverDemand, nodes: readonly KubeObject[], capacity: RegionCapacity): Share[] {
  const { kind, driver } = demand;
  const names = nodes.map(({ metadata }) => metadata.name).join();
  const cores = nodes.map((node) => parseQuantity(at(node, 'status', 'allocatable', 'cpu')) ?? Infinity);
  const busy = sumOf(cores, (count) => Math.ceil(count / 2));
  const free = sumOf(nodes, (node) => freeAttachments(node, driver, capacity));
  return [
    one(`nodes ${names}`, busy + 1),
    ...(kind === 'First' ? [one(`first nodes ${names}`, busy)] : []),
    ...(driver === undefined ? [] : [one(`${laneOf(demand)} attachments ${driver} ${names}`, free * PART)]),
  ];
}

type Driver = string | undefined;

/** Preemption does not detach a disk at once, so idle movers leave a part of a node's attachments to applications. */
export const isCrowdedNode = (name: string | undefined, driver: Driver, capacity: RegionCapacity): boolean =>
  capacity.nodes.some(
    (node) => node.metadata.name === name && freeAttachments(node, driver, capacity, PART) < 0,
  );

function freeAttachments(node: KubeObject, driver: Driver, { csiNodes }: RegionCapacity, spared = 0): number {
  const csiNode = csiNodes.find(({ metadata }) => metadata.name === node.metadata.name);
  const entry = arrayAt(csiNode, 'spec', 'drivers').find((each) => textAt(each, 'name') === driver);
  const attached = arrayAt(node, 'status', 'volumesAttached').filter((each) =>
    textAt(each, 'name')?.startsWith(`kubernetes.io/csi/${driver}^`),
  );
  return (numberAt(entry, 'allocatable', 'count') ?? Infinity) * (1 - spared) - attached.length;
}

function poolShares(demand: MoverDemand, nodes: readonly KubeObject[], capacity: RegionCapacity): Share[] {
  const { clone, driver } = demand;
  const pool = clone && poolOf(clone.storageClass, driver, nodes, capacity);
  if (clone === undefined || pool === undefined) return [];
  const limit = pool.free * (clone.isThick === true ? THICK_PART : PART);
  return [{ key: `${laneOf(demand)} ${pool.key}`, amount: clone.bytes, limit }];
}

export const bytesOf = (volume: KubeObject): number =>
  parseQuantity(textAt(volume, 'spec', 'capacity', 'storage')) ?? 0;

/** The emptiest pool on these nodes. Classes of one driver often share a pool, so it is identified by its topology. */
export function poolOf(
  storageClass: string | undefined,
  driver: string | undefined,
  nodes: readonly KubeObject[],
  { pools }: RegionCapacity,
): { readonly key: string; readonly free: number } | undefined {
  return pools
    .filter((pool) => textAt(pool, 'storageClassName') === storageClass)
    .flatMap((pool) => {
      const [topology, free] = [selectorAt(pool, 'nodeTopology'), parseQuantity(at(pool, 'capacity'))];
      if (topology === undefined || free === undefined) return [];
      if (!nodes.some(({ metadata }) => matches(topology, metadata.labels ?? {}))) return [];
      return [{ key: `pool ${driver} ${JSON.stringify(topology)}`, free }];
    })
    .toSorted((a, b) => b.free - a.free)[0];
}
