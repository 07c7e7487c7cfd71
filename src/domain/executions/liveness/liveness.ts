/**
 * Decides whether the operator and its shards are running, and so whether any status can be trusted. The CLI, `doctor`
 * and the console all ask here. It uses the best evidence that the reader may see: Leases, regions or scenarios. Pure.
 */
import { storedRegion } from '../../../api/v1alpha1/stored.ts';
import { firstFew } from '../../base/first-few.ts';
import { formatDuration, type Instant, type Millis, millis } from '../../base/time.ts';
import { homeRegionOf, leaseNameOf, SHARD_LABEL } from '../../records/scenario/shards.ts';
import { holderOf, leaseSign, type Resource, regionSign, type Sign, scenarioSign } from './signs.ts';

export const DEFAULT_OPERATOR_NAMESPACE = 'antipode-system';

/** The objects as the API server returned them, with `managedFields`. Omit those that could not be read. */
export interface LivenessFacts {
  /** The API server's time, from before the objects were read. */
  readonly now: Instant;
  /** Those that {@link leasesToRead} names. */
  readonly leases: readonly Resource[];
  readonly regions: readonly Resource[];
  /** Used only if there are no regions. */
  readonly scenarios: readonly Resource[];
}

type State = 'Live' | 'Stale' | 'Unknown';

export interface OperatorLiveness {
  /** Absent for the main operator, and where only scenarios were read. */
  readonly shard?: string | undefined;
  readonly state: State;
  readonly evidence?: 'Lease' | 'RegionHealth' | 'DRScenario';
  /** The holder of the Lease. */
  readonly leader?: string | undefined;
  /** For `Stale`: the time since the last sign of life. */
  readonly silentMillis?: Millis;
  /** The regions to which `state` applies, with the scenarios whose primary region they are. */
  readonly regions: readonly string[];
}

export interface Liveness {
  /** The worst state of any operator. */
  readonly state: State;
  readonly operators: readonly OperatorLiveness[];
}

/** The label may name no shard, so it counts only until an operator has reported. */
export function shardOf(region: Resource): string | undefined {
  const { operator } = storedRegion(region).status ?? {};
  return operator === undefined ? region.metadata.labels?.[SHARD_LABEL] : operator.shard;
}

const shardsOf = (regions: readonly Resource[]): readonly (string | undefined)[] => [
  ...new Set([undefined, ...regions.map(shardOf)]),
];

/** @param fallback used until an operator has reported its namespace */
export const operatorNamespaceOf = (
  regions: readonly Resource[],
  fallback = DEFAULT_OPERATOR_NAMESPACE,
): string =>
  regions.flatMap((region) => storedRegion(region).status?.operator?.namespace ?? [])[0] ?? fallback;

export const leasesToRead = (
  regions: readonly Resource[],
  fallbackNamespace?: string,
): readonly { readonly namespace: string; readonly name: string }[] =>
  shardsOf(regions).map((shard) => ({
    namespace: operatorNamespaceOf(regions, fallbackNamespace),
    name: leaseNameOf(shard),
  }));

export function livenessOf(facts: LivenessFacts): Liveness {
  const operators = shardsOf(facts.regions).map((shard) => judge(shard, facts));
  const worst = (['Stale', 'Unknown'] as const).find((state) => operators.some((one) => one.state === state));
  return { state: worst ?? 'Live', operators };
}

function judge(shard: string | undefined, facts: LivenessFacts): OperatorLiveness {
  const { now, leases, regions, scenarios } = facts;
  const lease = leases.find(({ metadata }) => metadata.name === leaseNameOf(shard));
  const renewal = lease && leaseSign(lease, now);
  const evidence = regions.length > 0 ? 'RegionHealth' : 'DRScenario';
  const signs =
    evidence === 'DRScenario'
      ? signsByRegion(scenarios, now)
      : regions
          .filter((region) => shardOf(region) === shard)
          .map((region) => ({ name: region.metadata.name, sign: regionSign(region, now) }));
  const known = { shard, leader: holderOf(lease), regions: signs.map(({ name }) => name) };
  if (renewal?.isOverdue === true) return { ...known, ...staleFor([renewal]), evidence: 'Lease' };
  // A leader can renew its Lease without doing any work.
  const overdue = signs.flatMap(({ name, sign }) => (sign?.isOverdue === true ? { name, ...sign } : []));
  if (overdue.length > 0)
    return { ...known, ...staleFor(overdue), evidence, regions: overdue.map(({ name }) => name) };
  if (renewal !== undefined) return { ...known, state: 'Live', evidence: 'Lease' };
  const seen = signs.filter(({ sign }) => sign !== undefined).length;
  // Scenarios do not name their shard, so each region needs its own sign.
  const isLive = seen > 0 && (evidence === 'RegionHealth' || seen === signs.length);
  return isLive ? { ...known, state: 'Live', evidence } : { ...known, state: 'Unknown' };
}

const staleFor = (signs: readonly Sign[]): Pick<OperatorLiveness, 'state' | 'silentMillis'> => ({
  state: 'Stale',
  silentMillis: millis(Math.max(0, Math.min(...signs.map(({ age }) => age)))),
});

/** One process writes all scenarios of a region, so their newest sign counts. */
function signsByRegion(
  scenarios: readonly Resource[],
  now: Instant,
): readonly { readonly name: string; readonly sign: Sign | undefined }[] {
  return [...Map.groupBy(scenarios, homeRegionOf)].map(([name, inRegion]) => ({
    name,
    sign: inRegion
      .flatMap((scenario) => scenarioSign(scenario, now) ?? [])
      .toSorted((a, b) => a.age - b.age)[0],
  }));
}

// What the CLI and the console say about an operator that is not running.

export interface StaleNotice {
  /** The cause, in lower case. */
  readonly message: string;
  readonly consequence: string;
  readonly steps: readonly { readonly purpose: string; readonly command: string }[];
}

export const UNVERIFIED = 'cannot verify that the operator is running, so this information may be stale';

export function describeSilence(operator: OperatorLiveness): string {
  const { shard, evidence, leader, regions, silentMillis } = operator;
  const who = shard === undefined ? 'the operator' : `shard ${shard}`;
  const time = formatDuration(millis(Math.max(1000, silentMillis ?? 0)));
  if (evidence === 'Lease')
    return leader === undefined
      ? `${who} stopped ${time} ago`
      : `${who} has not renewed its lease for ${time}`;
  const what = evidence === 'DRScenario' ? 'updated the scenarios of' : 'checked';
  return `${who} has not ${what} ${firstFew(regions, 3)} for ${time}`;
}

/** @returns undefined unless an operator is stale */
export function staleNotice({ operators }: Liveness, program = 'kubectl dr'): StaleNotice | undefined {
  const stale = operators.filter(({ state }) => state === 'Stale');
  if (stale.length === 0) return undefined;
  const regions = stale.flatMap((one) => one.regions);
  const isPartial = stale.length < operators.length;
  const scope = isPartial ? ` for ${firstFew(regions, 3)}` : '';
  const verb = stale.every(({ evidence }) => evidence === 'Lease') ? 'have' : 'may have';
  const work =
    isPartial && regions.length === 0
      ? 'Policies, downloads and operations on whole regions'
      : `Health checks, captures and failovers${scope}`;
  return {
    message: firstFew(stale.map(describeSilence), 3, '; '),
    consequence: `${work} ${verb} stopped. Their status is out of date.`,
    steps: [
      { purpose: 'Find the cause', command: `${program} doctor` },
      {
        purpose: 'Emergency recovery, if the operator cannot be restarted',
        command: `${program} recover --help`,
      },
    ],
  };
}

export const ifClusterIsLost = (program: string): string =>
  `for emergency recovery without the objective cluster, see ${program} recover --help`;
