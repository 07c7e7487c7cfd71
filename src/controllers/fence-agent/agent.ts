/**
 * The fence agent: one Pod in each region, which applies the fences that the operator orders through the bucket when it
 * cannot reach the API server. It never lifts a fence, and does nothing without a valid order.
 */

import { isDeepStrictEqual } from 'node:util';
import { type AgentReport, agentConfig, type FenceOrder, type OrderResult } from '../../api/fence-agent.ts';
import { parseJson, textAt } from '../../api/fields.ts';
import { scenarioLabel } from '../../api/ownership.ts';
import type { Placement } from '../../api/v1alpha1/placement.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { between, instant, seconds, type Tick } from '../../domain/base/time.ts';
import { areOnLostNodes, nodesLostBefore } from '../../domain/executions/fencing/lost-nodes.ts';
import {
  AGENT_POLL_INTERVAL,
  isAnswerTo,
  judgeOrder,
  memberCount,
  moveIdOf,
  placementOf,
} from '../../domain/executions/fencing/orders.ts';
import { AGENT_SECRET } from '../../domain/objects/own-names.ts';
import { SOURCE_STEP_LIMIT } from '../../domain/records/journal/pacing.ts';
import { mailboxOf, newToken } from '../../recovery/fencing/agent-mailbox.ts';
import { type FenceTarget, fenceRegion, readFence } from '../../recovery/fencing/fence.ts';
import { describeIsolated, isolatedPods } from '../../recovery/fencing/isolate-pods.ts';
import { livePods } from '../../recovery/fencing/stop-pods.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { readClusterUid } from '../../system/kube/cluster-uid.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { NODES, SECRETS } from '../../system/kube/resource-types.ts';
import { outcomeOf } from '../../system/request-outcome.ts';
import type { Random } from '../../system/runtime/backoff.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { Store } from '../../system/store/store.ts';
import type { OpenStore } from '../../system/store/stores.ts';
import type { Deps } from '../deps.ts';
import { answerWithin } from '../optional-read.ts';
import { withSpared } from '../shared-controllers.ts';

export interface AgentDeps extends Deps<'clock' | 'log' | 'platforms'> {
  readonly cluster: Cluster;
  readonly openStore: OpenStore;
  readonly random: Random;
}

interface Memory {
  nonce: string;
  readAt?: Tick;
  opened?: { readonly text: string; readonly store: Store; readonly cluster: Cluster };
  published?: AgentReport;
  /** By scenario. */
  results: Map<string, { readonly result: OrderResult; readonly at: Tick }>;
}

const STOPPING_INTERVAL = seconds(1);
const RECHECK_INTERVAL = seconds(30);
const ROUND_TIMEOUT = seconds(60);
/** After a longer break, an order may be of a failover that has failed since. */
const MAX_BREAK = seconds(30);
const ORDERS_AT_ONCE = 8;

/** Runs until `signal` aborts. @throws its reason */
export async function runFenceAgent(deps: AgentDeps, signal: AbortSignal): Promise<never> {
  const { clock, log } = deps;
  const memory: Memory = { nonce: newToken(deps.random), results: new Map() };
  let last: string | undefined;
  for (;;) {
    const answer = await answerWithin(clock, ROUND_TIMEOUT, signal, (bounded) => poll(memory, deps, bounded));
    const news = answer.kind === 'failed' ? `cannot watch for fence orders: ${answer.problem}` : answer.value;
    if (news !== last) log[answer.kind === 'failed' ? 'warn' : 'info']({}, news);
    last = news;
    const isStopping = memory.results.values().some(({ result }) => result.state === 'Stopping');
    await clock.sleep(
      isStopping && answer.kind !== 'failed' ? STOPPING_INTERVAL : AGENT_POLL_INTERVAL,
      signal,
    );
  }
}

const decoded = (secret: unknown, key: string): string =>
  Buffer.from(textAt(secret, 'data', key) ?? '', 'base64').toString();

/** @returns what the agent is doing. @throws KubeError, StoreError */
async function poll(memory: Memory, deps: AgentDeps, signal: AbortSignal): Promise<string> {
  const { clock } = deps;
  const secret = await deps.cluster.get(SECRETS, AGENT_SECRET, signal);
  const config = agentConfig.safeParse(parseJson(decoded(secret, 'config'))).data;
  // A backup of the Secret may have been restored in another cluster.
  if (config === undefined || config.cluster !== (await readClusterUid(deps.cluster, signal)))
    return 'waiting for the operator to connect this cluster to a bucket';
  const text = JSON.stringify([config.store, config.secrets]);
  if (memory.opened?.text !== text) {
    const store = deps.openStore(config.store, async (name) => config.secrets[name]);
    memory.opened = { text, store, cluster: { ...deps.cluster, name: config.region } };
  }
  const { store, cluster } = memory.opened;
  const mailbox = mailboxOf(store, config.cluster, config.key);
  const { labels, nonce } = await mailbox.list(signal);
  const found = await inParallel(labels, ORDERS_AT_ONCE, async (label) => {
    const order = await mailbox.readOrder(label, signal);
    return order ? [{ order, fence: await readFence({ cluster, scenario: order.scenario }, signal) }] : [];
  });
  if (between(memory.readAt ?? clock.tick(), clock.tick()) > MAX_BREAK) memory.nonce = newToken(deps.random);
  memory.readAt = clock.tick();

  const challenge = `${config.term}.${memory.nonce}`;
  const round = {
    ...deps,
    cluster,
    memory,
    secret,
    earlier: memory.results,
    tokens: [config.term, challenge],
  };
  memory.results = new Map();
  const accepted = await inParallel(found.flat(), ORDERS_AT_ONCE, (one) => accept(one, round, signal));
  const publish = async (): Promise<void> => {
    const results = [...memory.results.values()].map(({ result }) => result);
    const report = { term: config.term, challenge, echo: nonce, results };
    if (!isDeepStrictEqual(report, memory.published)) await mailbox.publish(report, signal);
    memory.published = report;
  };
  // A failover waits only for an agent that has answered. A bucket that rejects the answer must not delay the fence.
  await Promise.all([
    outcomeOf(publish(), signal),
    inParallel(accepted.flat(), ORDERS_AT_ONCE, (one) => obey(one, round, signal)),
  ]);
  await publish();
  return `watching ${store.location} for fence orders`;
}

interface Round extends AgentDeps {
  readonly memory: Memory;
  /** The results of the last round. */
  readonly earlier: Memory['results'];
  /** Its other keys are the moves that the agent has obeyed, by scenario. */
  readonly secret: unknown;
  readonly tokens: readonly string[];
}

interface Ordered {
  readonly order: FenceOrder;
  readonly fence: Placement | undefined;
}
type Finding = Pick<OrderResult, 'state' | 'message' | 'spared'>;

function earlierResult({ scenario, move }: FenceOrder, { earlier }: Round) {
  const known = earlier.get(scenarioLabel(scenario));
  return known && isAnswerTo(known.result, move) ? known : undefined;
}

function note(order: FenceOrder, found: Finding, round: Round): void {
  const about = { scenario: scenarioLabel(order.scenario), move: moveIdOf(order.move) };
  if (earlierResult(order, round)?.result.state !== found.state) round.log.info(about, found.message);
  const result = { ...about, members: memberCount(order.move), ...found };
  round.memory.results.set(result.scenario, { result, at: round.clock.tick() });
}

/** Once this is stored, the order never writes a fence again, so an administrator can remove it. @throws KubeError */
async function markObeyed(order: FenceOrder, { cluster, secret }: Round, signal: AbortSignal): Promise<void> {
  const [key, id] = [scenarioLabel(order.scenario), moveIdOf(order.move)];
  if (decoded(secret, key) !== id)
    await cluster.mergePatch(SECRETS, AGENT_SECRET, { data: { [key]: btoa(id) } }, signal);
}

/** @returns the order if it is due, with the fence that its move has already written. @throws KubeError */
async function accept({ order, fence }: Ordered, round: Round, signal: AbortSignal): Promise<Ordered[]> {
  const { cluster, memory, clock, tokens } = round;
  const [label, known] = [scenarioLabel(order.scenario), earlierResult(order, round)];
  const obeyed = decoded(round.secret, label);
  const verdict = judgeOrder(order, { region: cluster.name, tokens, fence, obeyed });
  if (verdict === 'keep' || verdict === 'outdated') await markObeyed(order, round, signal);
  if (verdict === 'removed') note(order, { state: 'Removed', message: 'its fence was removed' }, round);
  if (verdict !== 'fence' && verdict !== 'keep') return [];
  if (verdict === 'fence') {
    note(order, { state: 'Stopping', message: `fencing ${cluster.name}` }, round);
    return [{ order, fence: undefined }];
  }
  if (known === undefined || known.result.state === 'Removed') return [{ order, fence }];
  memory.results.set(label, known);
  const isDue = known.result.state === 'Stopping' || between(known.at, clock.tick()) >= RECHECK_INTERVAL;
  return isDue ? [{ order, fence }] : [];
}

async function obey(accepted: Ordered, round: Round, signal: AbortSignal): Promise<void> {
  const outcome = await outcomeOf(enforce(accepted, round, signal), signal);
  const found =
    outcome.kind === 'done' ? outcome.value : { state: 'Stopping' as const, message: outcome.error.message };
  note(accepted.order, found, round);
}

/** @throws KubeError, DeadlineExceededError */
async function enforce({ order, fence }: Ordered, round: Round, signal: AbortSignal): Promise<Finding> {
  const { cluster } = round;
  const { scenario, settings, move } = order;
  const place: FenceTarget = { cluster, scenario, settings, stepTimeout: SOURCE_STEP_LIMIT };
  // The operator's own fence for this move only gains members.
  const left = fence?.left && memberCount(fence) >= memberCount(move) ? fence.left : move.left;
  const placement = { ...(fence ?? placementOf(order)), left };
  const side = await withSpared(left, { place, spec: order, deps: round }, signal);
  // A failback may have unfenced the region since the fence was checked, and the listed Pods may be its own.
  const beforeStop = async (): Promise<void> => {
    if ((await readFence(place, signal))?.epoch !== placement.epoch)
      throw new KubeError('Conflict', 'the fence has changed', { cluster: cluster.name });
  };
  const options = { mustExist: fence !== undefined, beforeStop };
  const { kind, message } = await fenceRegion(place, placement, side, signal, options);
  await markObeyed(order, round, signal);
  // Each node that is lost before the confirmation counts, whatever the clocks say. A later one ran no Pod.
  const isConfirmed = kind === 'done' && earlierResult(order, round)?.result.state === 'Fenced';
  const nodes = isConfirmed ? [] : (await cluster.list(NODES, {}, signal)).items;
  const lost = nodesLostBefore(nodes, instant(Infinity));
  const pods = kind === 'done' || lost.length === 0 ? [] : await livePods(cluster, side, signal);
  if (kind !== 'done' && !areOnLostNodes(pods, lost)) return { state: 'Stopping', message };
  if (lost.length > 0)
    return { state: 'Unconfirmed', message: `Pods may still run on lost nodes: ${firstFew(lost, 3)}` };
  const isolated = await isolatedPods(cluster, side, signal);
  return isolated.length > 0
    ? { state: 'Unconfirmed', message: describeIsolated(isolated, side.region) }
    : { state: 'Fenced', message, ...(side.spared && { spared: [...side.spared] }) };
}
