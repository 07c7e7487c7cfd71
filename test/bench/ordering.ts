/**
 * Measures how long it takes to discover and order the dependency graph, at three sizes to show how it scales. The
 * workloads share ConfigMaps and Secrets, with about four references per object. Discovery (the closure) starts from
 * the Services and finds the rest, as in a capture, but reads from memory. Needs no cluster.
 */
import { getHeapStatistics } from 'node:v8';
import { type KubeObject, objectKey, refKey } from '../../src/api/object.ts';
import { buildGraph } from '../../src/domain/graph/ordering/order.ts';
import { findServingObjects } from '../../src/domain/graph/selection/serving-objects.ts';
import { nextReferences } from '../../src/domain/graph/selection/supporting-objects.ts';
import { anObject } from '../support/objects.ts';
import type { Figure } from './figures.ts';

/** The limits are in milliseconds: half a second for 5,000 objects, and roughly in proportion for the other sizes. */
const SIZES = [
  { objects: 1_000, limit: 150 },
  { objects: 5_000, limit: 500 },
  { objects: 20_000, limit: 2_000 },
] as const;
const RUNS = 5;

export function orderingFigures(): readonly Figure[] {
  // Warm up, so that JIT compilation is not measured.
  medianRun(SIZES[0].objects);
  return SIZES.flatMap(({ objects: count, limit }) => {
    const { closure, order, mebibytes } = medianRun(count);
    const name = `${count} objects, ${order.edges} edges between units`;
    const both = closure.millis + order.millis;
    const times: readonly Figure[] = [
      { what: `ordering ${name}`, value: order.millis, unit: 'ms', limit },
      { what: `  including discovery, ${closure.rounds} rounds`, value: both, unit: 'ms', limit },
    ];
    const memory: Figure = {
      what: `  peak heap to discover and order ${count} objects`,
      value: mebibytes,
      unit: 'MiB',
      limit: 150,
    };
    return count === 5_000 ? [...times, memory] : times;
  });
}

/** Runs the closure and the ordering on the same objects, so that they share cached results as in a capture. */
function medianRun(count: number) {
  const runs = Array.from({ length: RUNS }, () => {
    // Use new objects, so that no run benefits from the previous run's cache.
    const objects = application(count);
    const heap = heapFrom();
    const closure = measureClosure(objects, heap.look);
    const order = measureOrder(objects);
    heap.look();
    return { closure, order, mebibytes: heap.highest() };
  });
  const total = ({ closure, order }: (typeof runs)[number]) => closure.millis + order.millis;
  const median = runs.toSorted((a, b) => total(a) - total(b))[Math.floor(RUNS / 2)];
  if (median === undefined) throw new Error('nothing was measured');
  return median;
}

/**
 * Tracks the peak heap growth from now on, including garbage. It covers everything that is cached about the objects,
 * because they are new.
 */
function heapFrom() {
  globalThis.gc?.();
  const used = () => getHeapStatistics().used_heap_size;
  const before = used();
  let highest = before;
  return {
    look: () => {
      highest = Math.max(highest, used());
    },
    highest: () => (highest - before) / 1024 / 1024,
  };
}

/** Excludes the time to read from the source, which depends on the cluster. */
function measureClosure(objects: readonly KubeObject[], look: () => void) {
  const source = new Map(objects.map((object) => [objectKey(object), object]));
  const known = new Map([...source].filter(([, { kind }]) => kind === 'Service'));
  const asked = new Set<string>();
  const options = { infer: true, lookup: () => undefined, excluded: () => false };
  const started = performance.now();
  for (let rounds = 1; ; rounds += 1) {
    const present = [...known.values()];
    const wanted = nextReferences(present, asked, options).map(({ to }) => refKey(to));
    look();
    const served = findServingObjects(present, objects, options.excluded, options.lookup);
    const serving = served.map(({ object }) => objectKey(object));
    look();
    if (wanted.length + serving.length === 0) {
      if (known.size < objects.length) throw new Error('the closure did not find all objects');
      return { millis: performance.now() - started, rounds };
    }
    for (const key of [...wanted, ...serving]) {
      asked.add(key);
      const object = source.get(key);
      if (object !== undefined) known.set(key, object);
    }
  }
}

function measureOrder(objects: readonly KubeObject[]) {
  const started = performance.now();
  const result = buildGraph(objects, [], true, []);
  const millis = performance.now() - started;
  if (result.kind !== 'graph') throw new Error(`cannot order the objects: ${result.kind}`);
  return { millis, edges: result.graph.edges.length };
}

/** Equal numbers of five kinds. Each Deployment uses twelve shared ConfigMaps and Secrets. */
function application(count: number): readonly KubeObject[] {
  const fifth = count / 5;
  return Array.from({ length: fifth }, (_, index) => [
    anObject('Deployment', `shop/app-${index}`, { spec: { template: podTemplate(index, fifth) } }),
    anObject('Service', `shop/app-${index}`, { spec: { selector: { app: `app-${index}` } } }),
    anObject('ServiceAccount', `shop/app-${index}`),
    anObject('ConfigMap', `shop/config-${index}`),
    anObject('Secret', `shop/secret-${index}`),
  ]).flat();
}

function podTemplate(index: number, fifth: number) {
  const shared = (step: number) => (index * 7 + step * 13) % fifth;
  const envFrom = Array.from({ length: 6 }, (_, step) => [
    { configMapRef: { name: `config-${shared(step)}` } },
    { secretRef: { name: `secret-${shared(step + 6)}` } },
  ]).flat();
  const containers = [{ name: 'app', image: 'registry.example.com/app:1', envFrom }];
  return {
    metadata: { labels: { app: `app-${index}` } },
    spec: { serviceAccountName: `app-${index}`, containers },
  };
}
