/**
 * The fence agent: one Pod in each region, which applies the fences that the operator orders through the bucket when it
 * cannot reach the API server. It never lifts a fence, and does nothing without a valid order.
 */

import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { type AgentReport, agentConfig, type FenceOrder, type OrderResult } from '../../api/fence-agent.ts';
import { numberAt, parseJson, textAt } from '../../api/fields.ts';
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
  replyToPing,
} from '../../domain/executions/fencing/orders.ts';
import { AGENT_SECRET } from '../../domain/objects/own-names.ts';
import { SOURCE_STEP_LIMIT } from '../../domain/records/journal/pacing.ts';
import { type Mailbox, mailboxOf, newToken } from '../../recovery/fencing/agent-mailbox.ts';
import { type FenceTarget, fenceRegion, readFence } from '../../recovery/fencing/fence.ts';
import { describeIsolated, isolatedPods } from '../../recovery/fencing/isolate-pods.ts';
import { livePods } from '../../recovery/fencing/stop-pods.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { readClusterUid } from '../../system/kube/cluster-uid.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { NODES, SECRETS } from '../../system/kube/resource-types.ts';
import { outcomeOf } from '../../system/request-outcome.ts';
import type { Random } from '../../system/runtime/backoff.ts';
import { waitAtMost } from '../../system/runtime/deadline.ts';
import { createSlots, type Slots } from '../../system/runtime/slots.ts';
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
  /** Ends the work that outlasts a round. */
  readonly signal: AbortSignal;
  nonce: string;
  /** The last ping for which it has replaced its tokens. */
  ping?: string | undefined;
  readAt?: Tick;
  opened?: { readonly text: string; readonly store: Store; readonly cluster: Cluster };
  published?: AgentReport;
  /** Its last write of the generation, which a restore of etcd may undo. */
  written?: unknown;
  isBusy?: boolean;
  /** By scenario. Each is followed on its own, so that a slow or unreadable one delays no other. */
  readonly orders: Map<string, Tracked>;
  readonly slots: Slots;
}

interface Tracked {
  readAt: Tick;
  /** The term that was published when its last read began. */
  readIn?: string | undefined;
  /** It is unread or not yet obeyed. */
  isOwed: boolean;
  /** The operator has recorded the confirmation, so no failover waits for this order. */
  isSettled?: boolean;
  running?: Promise<void> | undefined;
  known?: { readonly result: OrderResult; readonly at: Tick } | undefined;
}

const BUSY_INTERVAL = seconds(1);
const RECHECK_INTERVAL = seconds(30);
const ROUND_TIMEOUT = seconds(60);
/** After a longer break, an order may be of a failover that has failed since. */
const MAX_BREAK = seconds(30);
const ORDERS_AT_ONCE = 8;

/** Runs until `signal` aborts. @throws its reason */
export async function runFenceAgent(deps: AgentDeps, signal: AbortSignal): Promise<never> {
  const { clock, log } = deps;
  const memory: Memory = { signal, nonce: newToken(deps.random), orders: new Map(), slots: createSlots() };
  let last: string | undefined;
  for (;;) {
    memory.isBusy = false;
    const answer = await answerWithin(clock, ROUND_TIMEOUT, signal, async (bounded) => {
      let doing: string | undefined;
      while (doing === undefined) doing = await poll(memory, deps, bounded);
      return doing;
    });
    const news = answer.kind === 'failed' ? `cannot watch for fence orders: ${answer.problem}` : answer.value;
    if (news !== last) log[answer.kind === 'failed' ? 'warn' : 'info']({}, news);
    last = news;
    await clock.sleep(memory.isBusy ? BUSY_INTERVAL : AGENT_POLL_INTERVAL, signal);
  }
}

/** The Secret's `owed`: by scenario, the oldest generation that pings have left valid for an unread or unfinished order. */
const owedOrders = z.record(z.string(), z.int().nonnegative()).catch({});

const decoded = (secret: unknown, key: string): string =>
  Buffer.from(textAt(secret, 'data', key) ?? '', 'base64').toString();
const generationOf = (secret: unknown): number => Number.parseInt(decoded(secret, 'generation'), 10) || 0;

/** @returns what the agent is doing, or undefined if a ping needs another round at once. @throws KubeError, StoreError */
async function poll(memory: Memory, deps: AgentDeps, signal: AbortSignal): Promise<string | undefined> {
  const [{ clock }, { orders }] = [deps, memory];
  // Their writes to the Secret may come after this read.
  const busy = new Set(orders.keys().filter((label) => orders.get(label)?.running));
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
  const now = clock.tick();
  if (between(memory.readAt ?? now, now) > MAX_BREAK) {
    memory.nonce = newToken(deps.random);
    for (const one of orders.values()) one.isOwed = true;
  }
  memory.readAt = now;

  const newest = generationOf(secret) < generationOf(memory.written) ? memory.written : secret;
  const generation = generationOf(newest);
  const termOf = (count: number): string => `${config.term}.${count}`;
  const stored = owedOrders.parse(parseJson(decoded(newest, 'owed')));
  const oldestOf = (label: string) => Math.min(numberAt(stored, label) ?? generation, generation);
  const termsOf = (label: string, token = '') => {
    const count = Number.parseInt(token.slice(config.term.length + 1), 10);
    // It publishes the next generation before it stores that, so that counts too.
    return count >= oldestOf(label) && count <= generation + 1 ? [termOf(count)] : [];
  };
  const round = { ...deps, cluster, mailbox, memory, secret, termsOf };
  for (const label of orders.keys()) if (!labels.includes(label) && !busy.has(label)) orders.delete(label);
  for (const label of new Set(labels).difference(busy)) {
    const tracked = orders.getOrInsert(label, { readAt: now, isOwed: true });
    if (tracked.isSettled && tracked.known?.result.state === 'Fenced' && !isDue(tracked, now)) continue;
    const work = (bounded: AbortSignal) => follow(label, tracked, round, bounded);
    tracked.running = answerWithin(clock, ROUND_TIMEOUT, memory.signal, work).then((answer) => {
      if (answer.kind === 'failed')
        deps.log.warn({ scenario: label }, `cannot follow its order: ${answer.problem}`);
      tracked.running = undefined;
    });
  }
  const running = [...orders.values()].flatMap((one) => one.running ?? []);
  await waitAtMost(clock, BUSY_INTERVAL, Promise.all(running), signal);
  const reply = replyToPing(nonce, { ...memory, generation, nextTerm: termOf(generation + 1) });
  const { echo, generation: next } = reply;
  const term = termOf(next);
  const results = [...orders.values()].flatMap(({ known }) => known?.result ?? []);
  const isBusy = orders.values().some((one) => one.running || one.known?.result.state === 'Stopping');
  const report = { term, challenge: `${term}.${memory.nonce}`, echo, results };
  if (!isDeepStrictEqual(report, memory.published)) await mailbox.publish(report, signal);
  [memory.published, memory.isBusy] = [report, isBusy];
  if (reply.kind === 'announce') return undefined;
  const open = [...orders].filter(([, one]) => one.isOwed || (one.readIn !== term && !one.isSettled));
  const older = open.map(([label]) => [label, oldestOf(label)] as const).filter(([, count]) => count < next);
  const owed = Object.fromEntries(older);
  const data = { generation: btoa(`${next}`), owed: btoa(JSON.stringify(owed)) };
  if (next !== generationOf(secret) || !isDeepStrictEqual(owed, stored))
    await cluster.mergePatch(SECRETS, AGENT_SECRET, { data }, signal);
  [memory.written, memory.ping] = [{ data }, echo];
  return nonce === echo ? `watching ${store.location} for fence orders` : undefined;
}

interface Round extends AgentDeps {
  readonly mailbox: Mailbox;
  readonly memory: Memory;
  /** Its other keys are the moves that the agent has obeyed, by scenario. */
  readonly secret: unknown;
  readonly termsOf: (label: string, token?: string) => readonly string[];
}

type Ordered = Readonly<{ order: FenceOrder; fence: Placement | undefined; mustExist: boolean }>;
type Finding = Pick<OrderResult, 'state' | 'message' | 'spared'>;

const isDue = ({ known }: Tracked, now: Tick): boolean =>
  known === undefined ||
  ['Stopping', 'Removed'].includes(known.result.state) ||
  between(known.at, now) >= RECHECK_INTERVAL;

/** Once this is stored, the order never writes a fence again, so an administrator can remove it. @throws KubeError */
async function markObeyed(order: FenceOrder, { cluster, secret }: Round, signal: AbortSignal): Promise<void> {
  const [key, id] = [scenarioLabel(order.scenario), moveIdOf(order.move)];
  if (decoded(secret, key) !== id)
    await cluster.mergePatch(SECRETS, AGENT_SECRET, { data: { [key]: btoa(id) } }, signal);
}

/** @throws KubeError, StoreError */
async function follow(label: string, tracked: Tracked, round: Round, signal: AbortSignal): Promise<void> {
  const { cluster, memory, clock, termsOf } = round;
  const readIn = memory.published?.term;
  // Orders that are not yet obeyed do not queue behind the others.
  const inSlot = <T>(task: string, work: () => Promise<T>) =>
    memory.slots.run({ key: `${task} ${tracked.isOwed}`, limit: ORDERS_AT_ONCE }, signal, work);
  const { order, fence } = await inSlot('read', async () => {
    const read = await round.mailbox.readOrder(label, signal);
    return { order: read, fence: read && (await readFence({ cluster, scenario: read.scenario }, signal)) };
  });
  const isLate = between(tracked.readAt, clock.tick()) > MAX_BREAK;
  if (isLate && order?.token?.endsWith(memory.nonce)) memory.nonce = newToken(round.random);
  const tokens = termsOf(label, order?.token).flatMap((term) => [term, `${term}.${memory.nonce}`]);
  const obeyed = decoded(round.secret, label);
  const verdict = order ? judgeOrder(order, { region: cluster.name, tokens, fence, obeyed }) : 'ignore';
  [tracked.readAt, tracked.readIn] = [clock.tick(), readIn];
  tracked.isOwed = verdict === 'fence';
  tracked.isSettled = order?.move.closedAt !== undefined;
  const isAnswered = order && tracked.known && isAnswerTo(tracked.known.result, order.move);
  if (!isAnswered || verdict === 'ignore' || verdict === 'outdated') tracked.known = undefined;
  if (order === undefined || verdict === 'ignore') return;
  const note = (found: Finding): void => {
    const about = { scenario: label, move: moveIdOf(order.move) };
    if (tracked.known?.result.state !== found.state) round.log.info(about, found.message);
    tracked.known = { result: { ...about, members: memberCount(order.move), ...found }, at: clock.tick() };
  };
  if (verdict === 'removed') return note({ state: 'Removed', message: 'its fence was removed' });
  // A failover waits only for an agent that has answered.
  if (verdict === 'fence') note({ state: 'Stopping', message: `fencing ${cluster.name}` });
  else await markObeyed(order, round, signal);
  if (verdict === 'outdated' || !isDue(tracked, clock.tick())) return;
  const kept = verdict === 'keep' ? fence : undefined;
  // An administrator may remove this move's fence before it gets the order's epoch.
  const mustExist = kept !== undefined || fence?.startedAt === order.move.startedAt;
  const obey = () => enforce({ order, fence: kept, mustExist }, round, signal);
  const outcome = await outcomeOf(inSlot('fence', obey), signal);
  note(outcome.kind === 'done' ? outcome.value : { state: 'Stopping', message: outcome.error.message });
  if (outcome.kind === 'done') tracked.isOwed = false;
}

/** @throws KubeError, DeadlineExceededError */
async function enforce(
  { order, fence, mustExist }: Ordered,
  round: Round,
  signal: AbortSignal,
): Promise<Finding> {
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
  const { kind, message } = await fenceRegion(place, placement, side, signal, { mustExist, beforeStop });
  await markObeyed(order, round, signal);
  // Each node that is lost before the confirmation counts, whatever the clocks say. A later one ran no Pod.
  const wasFenced = round.memory.orders.get(scenarioLabel(scenario))?.known?.result.state === 'Fenced';
  const nodes = kind === 'done' && wasFenced ? [] : (await cluster.list(NODES, {}, signal)).items;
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
