/**
 * Decides when a region's fence agent gets an order, and whether it obeys one. No rule reads a wall clock, and any
 * doubt leaves the application running. Pure.
 */
import type { AgentReport, FenceOrder, OrderResult } from '../../../api/fence-agent.ts';
import { scenarioLabel } from '../../../api/ownership.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { seconds } from '../../base/time.ts';
import type { RegionFacts } from '../health/region-facts.ts';
import { isOpenIn } from './epochs.ts';

export const AGENT_POLL_INTERVAL = seconds(5);
/** An agent that takes longer to answer counts as silent. */
export const MAX_AGENT_SILENCE = seconds(8);

/** The bucket is not encrypted, so the order has no transforms and no scripts. */
export function orderOf(
  scenario: FenceOrder['scenario'],
  { epoch, execution, startedAt, active, left }: FenceOrder['move'],
  { replication: { volumes, databases }, dependencies }: DRScenarioSpec,
  known?: DRScenarioStatus['uncopiedData'],
): FenceOrder {
  const profiles = databases?.profiles?.map(({ name, match }) => ({ name, ...(match && { match }) }));
  return {
    scenario: { namespace: scenario.namespace, name: scenario.name },
    move: { epoch, execution, startedAt, active, left },
    settings: { volumes, databases: { profiles }, known },
    dependencies: { infer: dependencies.infer },
  };
}

/** `Moving`, so that no operator takes the agent's fence for the record of a completed move. */
export const placementOf = ({ move }: FenceOrder): Placement => ({ ...move, state: 'Moving' });

export const resultFor = (
  report: AgentReport | undefined,
  { scenario, move }: Pick<FenceOrder, 'scenario' | 'move'>,
): OrderResult | undefined =>
  report?.results.find((one) => one.scenario === scenarioLabel(scenario) && one.epoch === move.epoch);

/**
 * What the operator wants from the agent of the region that an application has left, between moves. The state
 * `PreviousUnreachable` already excludes every doubt about the placement itself.
 */
export function standingOrder(
  { placement, fencingState, dnsState }: DRScenarioStatus,
  regions: ReadonlyMap<string, Pick<RegionFacts, 'verdict' | 'isUnreachable'>>,
): 'fence' | 'check' | undefined {
  if (placement?.left === undefined || placement.left.tooMany === true) return undefined;
  if (placement.closedAt !== undefined)
    return placement.settled !== true && regions.get(placement.left.region)?.isUnreachable === true
      ? 'check'
      : undefined;
  const isInDoubt =
    (placement.emergency === true && placement.state === 'Partial') ||
    dnsState === 'Diverted' ||
    regions.get(placement.active.region)?.verdict === 'Failed';
  return fencingState === 'PreviousUnreachable' && !isInDoubt ? 'fence' : undefined;
}

/** Identifies a move even if a later scenario with the same name uses its epoch again. */
export const moveIdOf = ({ move }: FenceOrder): string => `${move.epoch}@${move.startedAt}`;

export interface OrderFacts {
  readonly region: string;
  /** The agent's term and challenge. */
  readonly tokens: readonly string[];
  readonly fence: Placement | undefined;
  /** The last move of this scenario whose fence, or a later one, the agent has seen. */
  readonly obeyed: string | undefined;
}

/** `keep`: the fence exists, and its Pods must end. `outdated`: a later move has written the fence. */
export function judgeOrder(
  order: FenceOrder,
  { region, tokens, fence, obeyed }: OrderFacts,
): 'fence' | 'keep' | 'removed' | 'outdated' | 'ignore' {
  const { epoch, left, active } = order.move;
  if (left.region !== region || active.region === region) return 'ignore';
  if (fence !== undefined && fence.epoch >= epoch)
    return fence.epoch === epoch && !isOpenIn(fence, region) ? 'keep' : 'outdated';
  if (obeyed === moveIdOf(order) || order.token === undefined) return 'removed';
  return tokens.includes(order.token) ? 'fence' : 'ignore';
}
