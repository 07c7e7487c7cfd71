/**
 * The background job that, between moves, keeps an order in the bucket for a region that the operator cannot reach, reads
 * its fence agent's answer, and withdraws every other order.
 */
import { isDeepStrictEqual } from 'node:util';
import type { FenceOrder, OrderResult } from '../../../api/fence-agent.ts';
import { scenarioLabel } from '../../../api/ownership.ts';
import { type Millis, minutes, seconds } from '../../../domain/base/time.ts';
import { orderOf, resultFor } from '../../../domain/executions/fencing/orders.ts';
import { knownEpoch } from '../../../domain/executions/fencing/recorded-moves.ts';
import { findAgent } from '../../../recovery/fencing/agent-mailbox.ts';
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
  readonly agents: readonly { readonly region: string; readonly cluster: string }[];
  readonly wanted?: { readonly order: FenceOrder; readonly mayOrder: boolean; readonly isAnswering: boolean };
}

interface Standing {
  readonly result: OrderResult | undefined;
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
  const epoch = knownEpoch(status, own);
  if (epoch === 0 || isMoving(inputs) || status.attemptedPlacement?.fromStore === true) return undefined;
  const agents = [...regions].flatMap(([region, { clusterUid: cluster }]) =>
    cluster ? { region, cluster } : [],
  );
  const common = { label: scenarioLabel(scenario), epoch, agents };
  if (request?.placement === undefined || object.metadata.deletionTimestamp !== undefined) return common;
  const { placement, fences, mayOrder = false } = found ?? {};
  // Until the fences are read, the order of a move that has just ended stays, unless that was rolled back.
  if (placement === undefined || placement.epoch < request.placement.epoch)
    return { ...common, agents: agents.filter(({ region }) => region !== request.placement?.left?.region) };
  const { left } = placement;
  const isAllowed = request.regions.some((one) => one.region === left?.region && one.forbidden === undefined);
  if (left === undefined || !isAllowed || fences?.some(({ region }) => region === left.region)) return common;
  const order = orderOf(scenario, { ...placement, left }, request.spec, status.uncopiedData);
  const isAnswering = regions.get(left.region)?.isSelfFencing === true;
  return { ...common, wanted: { order, mayOrder, isAnswering } };
}

export const createStandingOrders = (
  deps: JobQueues & Deps<'agentStore' | 'clock' | 'log'>,
): BackgroundJobs<OrderRequest, Standing> =>
  createBackgroundJobs<OrderRequest, Standing>(deps, {
    cache: { clock: deps.clock, inputKey: JSON.stringify, refreshAfter: ({ refreshAfter }) => refreshAfter },
    work: async (request, before, signal) => {
      const { agentStore: store } = deps;
      const run = async (bounded: AbortSignal) => store && synchronize(request, store, bounded);
      const answer = await answerWithin(deps.clock, TIMEOUT, signal, run);
      if (answer.kind === 'failed') {
        deps.log.info({ scenario: request.label, problem: answer.problem }, 'fence orders are updated later');
        return { result: before?.result, refreshAfter: RECHECK_INTERVAL };
      }
      const { isAnswering, mayOrder } = request.wanted ?? {};
      // A silent agent's confirmation may be of a fence that is long gone.
      const result = isAnswering || answer.value?.state !== 'Fenced' ? answer.value : undefined;
      const interval = mayOrder ? AWAITING_INTERVAL : RECHECK_INTERVAL;
      return { result, isWithdrawn: !request.wanted, refreshAfter: isAnswering ? interval : IDLE_INTERVAL };
    },
    isNews: (before, standing) => !isDeepStrictEqual(before?.result, standing?.result),
    next: (standing) => after(standing?.refreshAfter ?? IDLE_INTERVAL),
  });

/** @throws StoreError, KubeError */
async function synchronize(
  { label, epoch, agents, wanted }: OrderRequest,
  store: Store,
  signal: AbortSignal,
): Promise<OrderResult | undefined> {
  let result: OrderResult | undefined;
  for (const { region, cluster } of agents) {
    const agent = await findAgent(store, cluster, signal);
    const stored = await agent?.mailbox.readOrder(label, signal);
    if (agent === undefined || (stored?.move.epoch ?? 0) > epoch) continue;
    if (wanted?.order.move.left.region === region) {
      await agent.mailbox.order(
        { ...wanted.order, ...(wanted.mayOrder && { token: agent.report.term }) },
        signal,
      );
      result = resultFor(agent.report, wanted.order);
    } else if (stored !== undefined) await agent.mailbox.withdraw(label, signal);
  }
  return result;
}
