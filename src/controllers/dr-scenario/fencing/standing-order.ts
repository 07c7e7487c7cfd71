/**
 * The background job that, between moves, keeps an order in the bucket for a region that the operator cannot reach, reads
 * its fence agent's answer, and withdraws every other order.
 */
import { isDeepStrictEqual } from 'node:util';
import type { FenceOrder, OrderResult } from '../../../api/fence-agent.ts';
import { scenarioLabel } from '../../../api/ownership.ts';
import { type Millis, minutes, seconds } from '../../../domain/base/time.ts';
import { orderOf, resultFor, standingOrder } from '../../../domain/executions/fencing/orders.ts';
import { knownEpoch } from '../../../domain/executions/fencing/recorded-moves.ts';
import { findAgent } from '../../../recovery/fencing/agent-mailbox.ts';
import { after } from '../../../system/kube/controller/reconciler.ts';
import type { Store } from '../../../system/store/store.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { answerWithin } from '../../optional-read.ts';
import type { ScenarioInputs } from '../inputs.ts';
import type { FencingRequest } from './request.ts';

interface OrderRequest {
  readonly label: string;
  /** A later order is of a move that this operator has missed. */
  readonly epoch: number;
  readonly agents: readonly { readonly region: string; readonly cluster: string }[];
  readonly wanted?: { readonly order: FenceOrder; readonly mayWrite: boolean; readonly isAnswering: boolean };
}

interface Standing {
  readonly result: OrderResult | undefined;
  readonly refreshAfter: Millis;
}

const TIMEOUT = seconds(10);
const AWAITING_INTERVAL = seconds(2);
const RECHECK_INTERVAL = seconds(20);
const IDLE_INTERVAL = minutes(10);

/** @returns undefined while a move runs, or if there has been none */
export function orderRequestOf(
  { parsed: { status }, executions, regions }: ScenarioInputs,
  request: FencingRequest | undefined,
): OrderRequest | undefined {
  const own = executions.filter((one) => one.status.plan?.scenarioUid === request?.scenario.uid);
  const epoch = knownEpoch(status, own);
  if (request === undefined || epoch === 0 || status.attemptedPlacement?.fromStore === true) return undefined;
  const agents = request.regions.flatMap(({ region }) => {
    const cluster = regions.get(region)?.clusterUid;
    return cluster === undefined ? [] : { region, cluster };
  });
  const common = { label: scenarioLabel(request.scenario), epoch, agents };
  const { placement } = status;
  const left = request.regions.find(({ region }) => region === placement?.left?.region);
  const kind = placement?.epoch === request.placement?.epoch ? standingOrder(status, regions) : undefined;
  if (
    kind === undefined ||
    placement?.left === undefined ||
    left === undefined ||
    left.forbidden !== undefined
  )
    return common;
  const order = orderOf(
    request.scenario,
    { ...placement, left: placement.left },
    request.spec,
    status.uncopiedData,
  );
  const isAnswering = regions.get(left.region)?.isSelfFencing === true;
  return { ...common, wanted: { order, mayWrite: kind === 'fence', isAnswering } };
}

export const createStandingOrders = (
  deps: JobQueues & Deps<'agentStore' | 'clock' | 'log'>,
): BackgroundJobs<OrderRequest, Standing> =>
  createBackgroundJobs<OrderRequest, Standing>(deps, {
    cache: { clock: deps.clock, inputKey: JSON.stringify, refreshAfter: ({ refreshAfter }) => refreshAfter },
    work: async (request, before, signal) => {
      const { agentStore: store } = deps;
      if (store === undefined) return before;
      const answer = await answerWithin(deps.clock, TIMEOUT, signal, (bounded) =>
        synchronize(request, store, bounded),
      );
      if (answer.kind === 'failed')
        deps.log.info({ scenario: request.label, problem: answer.problem }, 'fence orders are updated later');
      // A removed fence ends the order, and with it the agent's answers.
      const isKept = answer.kind === 'failed' || before?.result?.state === 'Removed';
      const result =
        (answer.kind === 'answered' ? answer.value : undefined) ?? (isKept ? before?.result : undefined);
      const isAnswering = request.wanted?.isAnswering === true;
      const routine = isAnswering || answer.kind === 'failed' ? RECHECK_INTERVAL : IDLE_INTERVAL;
      return { result, refreshAfter: isAnswering && request.wanted?.mayWrite ? AWAITING_INTERVAL : routine };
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
        { ...wanted.order, ...(wanted.mayWrite && { token: agent.report.term }) },
        signal,
      );
      result = resultFor(agent.report, wanted.order);
    } else if (stored !== undefined) await agent.mailbox.withdraw(label, signal);
  }
  return result;
}
