/**
 * Parses, adds and formats Kubernetes resource quantities. CPU is counted in millicores and every other resource in its
 * base unit, both rounded up as the scheduler does.
 */
import { type Fields, fieldsAt } from '../../api/fields.ts';

/** By resource name: `cpu` in millicores, `memory` in bytes, `pods`, `nvidia.com/gpu`… */
export type Amounts = ReadonlyMap<string, number>;

const SUFFIXES: ReadonlyMap<string, number> = new Map([
  ['n', 1e-9],
  ['u', 1e-6],
  ['m', 1e-3],
  ['', 1],
  ['k', 1e3],
  ['M', 1e6],
  ['G', 1e9],
  ['T', 1e12],
  ['P', 1e15],
  ['E', 1e18],
  ['Ki', 2 ** 10],
  ['Mi', 2 ** 20],
  ['Gi', 2 ** 30],
  ['Ti', 2 ** 40],
  ['Pi', 2 ** 50],
  ['Ei', 2 ** 60],
]);
const QUANTITY = /^([+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)([A-Za-z]*)$/;

/** @returns undefined if the value is not a valid quantity (k8s.io/apimachinery, api/resource) */
export function parseQuantity(value: unknown): number | undefined {
  if (typeof value === 'number') return Number.isFinite(value) ? value : undefined;
  const match = typeof value === 'string' ? QUANTITY.exec(value) : null;
  const factor = SUFFIXES.get(match?.[2] ?? '');
  const quantity = match === null || factor === undefined ? Number.NaN : Number(match[1]) * factor;
  return Number.isFinite(quantity) ? quantity : undefined;
}

/** Converts a quantity to the unit of {@link Amounts}. @param resource may be a quota name such as `requests.cpu` */
export function amount(resource: string, value: unknown): number {
  const quantity = parseQuantity(value) ?? 0;
  // Subtract an epsilon so that floating-point error, as in 0.1 + 0.2, does not round up.
  return Math.ceil((isCpu(resource) ? quantity * 1000 : quantity) - 1e-6);
}

const isCpu = (resource: string): boolean => resource === 'cpu' || resource.endsWith('.cpu');

/** The amounts of a map of quantities, such as `resources.requests` or `status.allocatable`. */
export function amountsAt(value: unknown, ...path: readonly string[]): Amounts {
  const quantities: Fields = fieldsAt(value, ...path) ?? {};
  return new Map(Object.entries(quantities).map(([resource, text]) => [resource, amount(resource, text)]));
}

export const sumOf = <T>(items: readonly T[], valueOf: (item: T) => number): number =>
  items.reduce((sum, item) => sum + valueOf(item), 0);

export function plus(...all: readonly Amounts[]): Amounts {
  return merge(all, (a, b) => a + b);
}

/** Returns the maximum of each resource. */
export function maxAmounts(...all: readonly Amounts[]): Amounts {
  return merge(all, Math.max);
}

/** Subtracts `others` from `amounts` for each resource, with a minimum of zero. */
export function subtractAmounts(amounts: Amounts, others: Amounts): Amounts {
  return new Map(
    [...amounts].map(([resource, value]) => [resource, Math.max(0, value - (others.get(resource) ?? 0))]),
  );
}

function merge(all: readonly Amounts[], join: (a: number, b: number) => number): Amounts {
  const result = new Map<string, number>();
  for (const amounts of all)
    for (const [resource, value] of amounts) result.set(resource, join(result.get(resource) ?? 0, value));
  return result;
}

export function times(amounts: Amounts, count: number): Amounts {
  return new Map([...amounts].map(([resource, value]) => [resource, value * count]));
}

/** Formats an amount to two decimals: `1500m` for CPU, `1.5Gi` for memory, `3` for anything else. */
export function formatAmount(resource: string, value: number): string {
  if (isCpu(resource)) return value % 1000 === 0 ? `${value / 1000}` : `${value}m`;
  const isBytes =
    resource.includes('memory') || resource.includes('storage') || resource.includes('hugepages');
  const [unit, size] = [...SUFFIXES].findLast(
    ([name, factor]) => isBytes && /^[KMGT]i$/.test(name) && value >= factor,
  ) ?? ['', 1];
  return `${Math.round((value / size) * 100) / 100}${unit}`;
}

/** `1500m cpu, 2Gi memory`; `nothing` when all are zero. */
export function formatAmounts(amounts: Amounts): string {
  const parts = [...amounts].filter(([, value]) => value > 0);
  if (parts.length === 0) return 'nothing';
  return parts.map(([resource, value]) => `${formatAmount(resource, value)} ${resource}`).join(', ');
}
