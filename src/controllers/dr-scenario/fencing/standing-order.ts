/**
 * The background job that, between moves, keeps an order in the bucket for a region that the operator cannot reach, reads
 * its fence agent's answer, and withdraws every other order. One for an unreachable active region only loses its token, so
 * that the agent keeps reporting whether a failover that did not complete has stopped the application.
 */
import { isDeepStrictEqual } from 'node:util';
import type { FenceOrder, OrderResult } from '../../../api/fence-agent.ts';
import { scenarioLabel } from '../../../api/ownership.ts';
import { type Millis, minutes, seconds } from '../../../domain/base/time.ts';
import { mayGetOrder, orderOf, resultFor } from '../../../domain/executions/fencing/orders.ts';
import { knownEpoch } from '../../../domain/executions/fencing/recorded-moves.ts';
import type { FencingState } from '../../../domain/executions/fencing/state.ts';
import { findAgent } from '../../../recovery/fencing/agent-mailbox.ts';
import { removalCommand } from '../../../recovery/fencing/policy.ts';
import { after } from '../../../system/kube/controller/reconciler.ts';
import type { Store } from '../../../system/store/store.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { answerWithin } from '../../optional-read.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';
import { type FencingRequest, type FencingResult, isMoving } from './request.ts';

interface OrderRequest {
  readonly label: string;
  /** A later order is of a move that this operator has missed. */
  readonly epoch: number;
  readonly agents: readonly Readonly<{ region: string; cluster: string; isAnswering: boolean }>[];
  readonly wanted?: { readonly order: FenceOrder; readonly mayOrder: boolean };
  /** The active region, unless the operator has read its fence. */
  readonly unseen?: string | undefined;
  readonly isDeleted?: boolean;
}

interface Standing {
  readonly result?: OrderResult | undefined;
  /** The active region, or that of a withdrawn order, if it has fenced itself. */
  readonly stopped?: string | undefined;
  /** The scenario is deleted, and has no order any more. */
  readonly isWithdrawn?: boolean;
  readonly refreshAfter: Millis;
}

const TIMEOUT = seconds(10);
const AWAITING_INTERVAL = seconds(2);
const RECHECK_INTERVAL = seconds(10);
const IDLE_INTERVAL = minutes(10);

/**
 * @param request undefined if another scenario has taken over
 * @returns undefined, which leaves the orders alone, before any move and during one
 */
export function orderRequestOf(
  inputs: ScenarioInputs,
  request: FencingRequest | undefined,
  found: FencingResult | undefined,
): OrderRequest | undefined {
  const { object, parsed, executions, regions } = inputs;
  const [{ status }, scenario] = [parsed, identityOf(inputs)];
  const own = executions.filter((one) => one.status.plan?.scenarioUid === scenario.uid);
  const isDeleted = object.metadata.deletionTimestamp !== undefined;
  // Its executions may have been deleted with it, so a deleted scenario withdraws an order of any epoch.
  const epoch = isDeleted ? Infinity : knownEpoch(status, own);
  if (epoch === 0 || isMoving(inputs) || (status.attemptedPlacement?.fromStore && !isDeleted))
    return undefined;
  const agents = [...regions].flatMap(([region, { clusterUid: cluster, isSelfFencing = false }]) =>
    cluster ? { region, cluster, isAnswering: isSelfFencing } : [],
  );
  const label = scenarioLabel(scenario);
  if (request === undefined || isDeleted) return { label, epoch, agents, isDeleted };
  const { placement, fences, mayOrder = false } = found ?? {};
  const isRead = (placement?.epoch ?? 0) >= (request.placement?.epoch ?? 0);
  const { region: active } = request.placement?.active ?? request.spec.source;
  const isSeen = isRead && fences?.some(({ region }) => region === active);
  const unseen = isSeen && !regions.get(active)?.isUnreachable ? undefined : active;
  const common = { label, epoch, agents, unseen };
  // Until the fences are read, the order of a move that has just ended stays, unless that was rolled back.
  if (request.placement === undefined || placement === undefined || !isRead)
    return { ...common, agents: agents.filter(({ region }) => region !== request.placement?.left?.region) };
  const { left } = placement;
  const isAllowed = request.regions.some((one) => one.region === left?.region && one.forbidden === undefined);
  if (left === undefined || !mayGetOrder(left.region, isAllowed, status.gates)) return common;
  if (fences?.some(({ region }) => region === left.region)) return common;
  const order = orderOf(scenario, { ...placement, left }, request.spec, status.uncopiedData);
  return { ...common, wanted: { order, mayOrder } };
}

export function selfFencedState(request?: OrderRequest, standing?: Standing): FencingState | undefined {
  if (request?.unseen === undefined || request.unseen !== standing?.stopped) return undefined;
  const message = `the application is down in ${request.unseen}, which fenced itself for a failover and is unreachable. Fail over again, or start it by running there: ${removalCommand(request.label)}`;
  return { kind: 'ActiveFenced', message };
}

export const createStandingOrders = (
  deps: JobQueues & Deps<'agentStore' | 'clock' | 'log'>,
): BackgroundJobs<OrderRequest, Standing> =>
  createBackgroundJobs<OrderRequest, Standing>(deps, {
    cache: { clock: deps.clock, inputKey: JSON.stringify, refreshAfter: ({ refreshAfter }) => refreshAfter },
    work: async (request, before, signal) => {
      const { agentStore: store } = deps;
      const run = async (bounded: AbortSignal) => store && synchronize(request, before, store, bounded);
      const answer = await answerWithin(deps.clock, TIMEOUT, signal, run);
      if (answer.kind === 'answered')
        return answer.value ?? { isWithdrawn: true, refreshAfter: IDLE_INTERVAL };
      deps.log.info({ scenario: request.label, problem: answer.problem }, 'fence orders are updated later');
      return { ...before, isWithdrawn: false, refreshAfter: RECHECK_INTERVAL };
    },
    isNews: (old, now) => !isDeepStrictEqual([old?.result, old?.stopped], [now?.result, now?.stopped]),
    next: (standing) => after(standing?.refreshAfter ?? IDLE_INTERVAL),
  });

/** @throws StoreError, KubeError */
async function synchronize(
  { label, epoch, agents, wanted, unseen, isDeleted = false }: OrderRequest,
  before: Standing | undefined,
  store: Store,
  signal: AbortSignal,
): Promise<Standing> {
  // The agent forgets a withdrawn order, but the scenario's last Event needs its answer.
  let { result, stopped } = (isDeleted && before) || {};
  let isAwaited = false;
  for (const { region, cluster, isAnswering } of agents) {
    const agent = await findAgent(store, cluster, signal);
    const stored = await agent?.mailbox.readOrder(label, signal);
    const isWanted = wanted?.order.move.left.region === region;
    isAwaited ||= isAnswering && (isWanted || (stored !== undefined && region === unseen));
    if (agent === undefined || (stored?.move.epoch ?? 0) > epoch) continue;
    const { mailbox, report } = agent;
    if (isWanted) {
      await mailbox.order({ ...wanted.order, ...(wanted.mayOrder && { token: report.term }) }, signal);
      result = resultFor(report, wanted.order);
      // A silent agent's confirmation may be of a fence that is long gone.
      if (!isAnswering && result?.state === 'Fenced') result = undefined;
    } else if (stored !== undefined && (stored.move.left.region === region || isDeleted)) {
      const move = { ...stored.move, closedAt: undefined };
      if (region === unseen) await mailbox.order({ ...stored, move, token: undefined }, signal);
      else await mailbox.withdraw(label, signal);
      const answer = isAnswering ? resultFor(report, stored) : undefined;
      if (answer && isDeleted) result = answer;
      if (answer && answer.state !== 'Removed' && (region === unseen || isDeleted)) stopped = region;
    }
  }
  const interval = wanted?.mayOrder ? AWAITING_INTERVAL : RECHECK_INTERVAL;
  return { result, stopped, isWithdrawn: isDeleted, refreshAfter: isAwaited ? interval : IDLE_INTERVAL };
}
