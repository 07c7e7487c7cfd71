/**
 * Limits the size of the objects that scenarios read, so that one scenario cannot exhaust the memory or the scratch
 * file that all of them share. A read is stopped as soon as it exceeds a limit.
 */
import type { KubeObject } from '../../api/object.ts';
import { formatBytes } from '../../domain/base/progress.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import type { LargeValues } from './large-values.ts';
import { type Size, SizeTally, sizeOf } from './object-size.ts';

export interface SizeLimits {
  readonly scenario: Size;
  /** For the sum over all scenarios. */
  readonly operator: Size;
}

const GIB = 1024 ** 3;

/**
 * An object is held several times: in the mirror, in a capture, in an opened point and in lists of the recovery
 * region. Only a few scenarios are in all of these at once, so the sum may be higher than one scenario's share.
 * @param heapBytes the heap limit of the process
 */
export const limitsFor = (heapBytes: number): SizeLimits => ({
  scenario: { total: GIB, inMemory: heapBytes / 8 },
  operator: { total: 2 * GIB, inMemory: heapBytes / 4 },
});

/** The message gives the size, the limit and the fix. */
export class ScenarioTooLargeError extends Error {
  override readonly name = 'ScenarioTooLargeError';
  readonly code = 'ScenarioTooLarge';
}

/** Counts the objects in one read of a scenario. */
export interface SizeBudget {
  /** @throws ScenarioTooLargeError */
  add(object: KubeObject): void;
  /** Records how many objects a list will return, so that a refusal can estimate the size of those not yet read. */
  expect(kind: string, namespace: string | undefined, count: number): void;
}

/** The memory policy of the process. All engines and mirrors share one. */
export interface Memory extends LargeValues {
  readonly limits: SizeLimits;
  /**
   * @param scenario counts towards the sum until its next budget, its refusal or `forget`; undefined for a preview
   * @param sizeFor how much an object counts. Default: {@link sizeOf}
   */
  budget(scenario: string | undefined, sizeFor?: (object: KubeObject) => Size): SizeBudget;
  forget(scenario: string): void;
}

type Measure = keyof Size;
const MEASURES: readonly Measure[] = ['total', 'inMemory'];

export const exceeds = (size: Size, limit: Size): boolean =>
  MEASURES.some((measure) => size[measure] > limit[measure]);

/** The objects of one kind in one namespace. */
interface Part {
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly tally: SizeTally;
  expected: number;
}

/** Every scenario reads its region's cluster-scoped objects, of which the mirror has one copy for all. */
type Usage = Record<'own' | 'shared', Size>;

export function createMemory(values: LargeValues, limits: SizeLimits): Memory {
  const scenarios = new Map<string, Usage>();
  const budget = (scenario: string | undefined, sizeFor = sizeOf): SizeBudget => {
    const usage = { own: { total: 0, inMemory: 0 }, shared: { total: 0, inMemory: 0 } };
    const parts = new Map<string, Part>();
    if (scenario !== undefined) scenarios.set(scenario, usage);
    // The sum may already include the previewed scenario, which would then count twice.
    const counted = scenario === undefined ? new Map<string, Usage>() : scenarios;
    const partOf = (kind: string, namespace: string | undefined): Part => {
      const key = `${kind} ${namespace ?? ''}`;
      return parts.getOrInsertComputed(key, () => ({ kind, namespace, tally: new SizeTally(), expected: 0 }));
    };
    return {
      expect: (kind, namespace, count) => {
        partOf(kind, namespace).expected = count;
      },
      add: (object) => {
        const { tally } = partOf(kindOf(object), object.metadata.namespace);
        const { total, inMemory } = tally;
        tally.set(object.metadata.name, sizeFor(object));
        const size = object.metadata.namespace === undefined ? usage.shared : usage.own;
        size.total += tally.total - total;
        size.inMemory += tally.inMemory - inMemory;
        const excess = findExcess(usage, counted, limits);
        if (excess === undefined) return;
        if (scenario !== undefined && scenarios.get(scenario) === usage) scenarios.delete(scenario);
        throw new ScenarioTooLargeError(describeExcess(excess, [...parts.values()], values.problem()));
      },
    };
  };
  return { ...values, limits, budget, forget: (scenario) => void scenarios.delete(scenario) };
}

interface Excess {
  readonly measure: Measure;
  readonly limit: number;
  /** What the other scenarios use, if the limit is the one for their sum. */
  readonly others?: number;
}

function findExcess(
  usage: Usage,
  scenarios: ReadonlyMap<string, Usage>,
  limits: SizeLimits,
): Excess | undefined {
  for (const measure of MEASURES) {
    const size = usage.own[measure] + usage.shared[measure];
    if (size > limits.scenario[measure]) return { measure, limit: limits.scenario[measure] };
    const limit = limits.operator[measure];
    // A scenario within an equal share is never refused, so large scenarios cannot lock out small ones.
    if (usage.own[measure] <= limit / (scenarios.size + 1)) continue;
    let others = 0;
    for (const other of scenarios.values()) if (other !== usage) others += other.own[measure];
    if (size + others > limit) return { measure, limit, others };
  }
  return undefined;
}

function describeExcess(
  { measure, limit, others }: Excess,
  parts: readonly Part[],
  scratchProblem: string | undefined,
): string {
  const sized = parts
    .map((part) => ({
      ...part,
      bytes: part.tally[measure] * Math.max(1, part.expected / Math.max(1, part.tally.count)),
    }))
    .toSorted((a, b) => b.bytes - a.bytes);
  const size = formatBytes(Math.round(sized.reduce((sum, { bytes }) => sum + bytes, 0)));
  const largest = sized.slice(0, 1).map(({ kind, namespace, bytes }) => {
    const place = namespace === undefined ? '' : ` in namespace ${namespace}`;
    return `The largest part is ${kind}${place}, with ${formatBytes(Math.round(bytes))}.`;
  });
  const what = measure === 'total' ? 'objects' : 'objects that must stay in memory';
  const scope =
    others === undefined
      ? 'for one scenario'
      : `for all scenarios, of which the others use ${formatBytes(others)}`;
  const remedies = [
    ...(measure === 'inMemory' && scratchProblem !== undefined
      ? [`Fix the operator's scratch volume: ${scratchProblem}.`]
      : []),
    'Delete unused objects (for old Helm releases, use helm upgrade --history-max), exclude a kind with spec.resources.excludeKinds,',
    measure === 'inMemory'
      ? "or raise the operator's resources.limits.memory"
      : `or move namespaces to another ${others === undefined ? 'scenario' : 'Antipode installation'}`,
  ];
  return [
    `the scenario has an estimated ${size} or more of ${what}, which exceeds the limit of ${formatBytes(Math.round(limit))} ${scope}, so it is not captured.`,
    ...largest,
    ...remedies,
  ].join(' ');
}

/** For a process that reads one scenario once: all objects stay in the heap, and no limit applies. */
export function unlimitedMemory(): Memory {
  const none = { total: Infinity, inMemory: Infinity };
  const values = { offload: (object: KubeObject) => object, problem: () => undefined };
  return createMemory(values, { scenario: none, operator: none });
}
