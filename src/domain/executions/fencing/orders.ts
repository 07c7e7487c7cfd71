/**
 * Defines an order and its answer, and decides whether a region's fence agent obeys it. No rule reads a wall clock, and any
 * doubt leaves the application running. Pure.
 */
import type { AgentReport, FenceOrder, OrderResult } from '../../../api/fence-agent.ts';
import { scenarioLabel } from '../../../api/ownership.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { FenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { between, seconds, type Tick } from '../../base/time.ts';
import { isOpenIn } from './epochs.ts';

export const AGENT_POLL_INTERVAL = seconds(5);
/** An agent that takes longer to answer counts as silent. */
export const MAX_AGENT_SILENCE = seconds(8);

/** When this process sent its last ping, and the echo that the agent's report had then. */
export type Ping = Readonly<{ at: Tick; earlierEcho: string | undefined }>;

export const isUnanswered = (ping: Ping | undefined, report: AgentReport | undefined, now: Tick): boolean =>
  ping !== undefined && ping.earlierEcho === report?.echo && between(ping.at, now) >= MAX_AGENT_SILENCE;

/** The challenge that a step has last seen, and since when, if it has replaced the first one. */
export type Round = Readonly<{ challenge: string | undefined; since?: Tick }>;

/** A ping, a renewal or a restart replaces the challenge and may void the order, so the agent's time starts again. */
export const roundOf = (last: Round | undefined, challenge: string | undefined, now: Tick): Round =>
  last && last.challenge === challenge ? last : { challenge, ...(last && { since: now }) };

interface Tokens {
  readonly generation: number;
  readonly nextTerm: string;
  /** The last ping whose generation is stored. */
  readonly ping?: string | undefined;
  readonly published?: Pick<AgentReport, 'term' | 'echo'>;
}

/**
 * Each ping gets a generation of its own. The operator then signs its current orders again, so only withdrawn ones lapse.
 * The agent first `announce`s it, and reads its orders once more before it `store`s it: one may have been signed with
 * the old term meanwhile, and `recover` signs only once. A later ping waits until then.
 */
export function replyToPing(nonce: string | undefined, { generation, nextTerm, ping, published }: Tokens) {
  const next = generation + 1;
  if (published?.term === nextTerm) return { kind: 'store', generation: next, echo: published.echo } as const;
  if (nonce !== ping) return { kind: 'announce', generation: next, echo: nonce } as const;
  return { kind: 'store', generation, echo: nonce } as const;
}

/** The current access rules decide, because a cut-off region's fence status is old or missing. RBAC counts as last read. */
export const mayGetOrder = (region: string, isAllowed: boolean, fences?: readonly FenceStatus[]): boolean =>
  isAllowed && !fences?.some((one) => one.region === region && one.lacks?.includes('bothWays'));

/** The bucket is not encrypted, so the order has no transforms and no scripts. */
export function orderOf(
  scenario: FenceOrder['scenario'],
  { epoch, execution, startedAt, closedAt, active, left }: FenceOrder['move'],
  { replication: { volumes, databases }, dependencies }: DRScenarioSpec,
  known?: DRScenarioStatus['uncopiedData'],
): FenceOrder {
  const profiles = databases?.profiles?.map(({ name, match }) => ({ name, ...(match && { match }) }));
  return {
    scenario: { namespace: scenario.namespace, name: scenario.name },
    move: { epoch, execution, startedAt, closedAt, active, left },
    settings: { volumes, databases: { profiles }, known },
    dependencies: { infer: dependencies.infer },
  };
}

/** `Moving`, so that no operator takes the agent's fence for the record of a completed move. */
export const placementOf = ({ move }: FenceOrder): Placement => ({ ...move, state: 'Moving' });

/** Identifies a move even if a later scenario with the same name uses its epoch again. */
export const moveIdOf = ({ epoch, startedAt }: Pick<Placement, 'epoch' | 'startedAt'>): string =>
  `${epoch}@${startedAt}`;

/** A fence gains members within its epoch, as the operator finds more workloads. */
export const memberCount = ({ left }: Pick<Placement, 'left'>): number => left?.members?.length ?? 0;

export const isAnswerTo = (result: OrderResult, move: Omit<Placement, 'state'>): boolean =>
  result.move === moveIdOf(move) && result.members >= memberCount(move);

export const resultFor = (
  report: AgentReport | undefined,
  { scenario, move }: Pick<FenceOrder, 'scenario' | 'move'>,
): OrderResult | undefined =>
  report?.results.find((one) => one.scenario === scenarioLabel(scenario) && isAnswerTo(one, move));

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
  const { epoch, left, active, startedAt, closedAt } = order.move;
  if (left.region !== region || active.region === region) return 'ignore';
  if (fence !== undefined && fence.epoch >= epoch)
    return fence.epoch === epoch && !isOpenIn(fence, region) ? 'keep' : 'outdated';
  // A move raises its epoch when it completes, which must not bring a removed fence back.
  const isObeyed = fence ? obeyed === moveIdOf(order.move) : obeyed?.endsWith(`@${startedAt}`) === true;
  if (isObeyed || closedAt !== undefined) return 'removed';
  return tokens.some((token) => token === order.token) ? 'fence' : 'ignore';
}
