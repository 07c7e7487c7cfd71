/** Lets `antipode recover` stop the application in a source that answers only through the bucket. */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../api/v1alpha1/placement.ts';
import { answerWithin } from '../../controllers/optional-read.ts';
import { seconds } from '../../domain/base/time.ts';
import { MAX_AGENT_SILENCE, orderOf } from '../../domain/executions/fencing/orders.ts';
import { findAgent, newToken } from '../../recovery/fencing/agent-mailbox.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import type { Store } from '../../system/store/store.ts';
import type { CliContext } from '../context.ts';

const POLL_INTERVAL = seconds(1);
const STORE_TIMEOUT = seconds(5);

/** The scenarios of one command share its store, and wait for a lost region only once. */
const silent = new WeakMap<Store, Set<string>>();

/** Read-only credentials are enough for a recovery, so a ping that cannot be written counts as unanswered. */
export async function agentAnswers(store: Store, cluster: string, cli: CliContext): Promise<boolean> {
  const known = silent.getOrInsert(store, new Set());
  if (known.has(cluster)) return false;
  const answer = await answerWithin(cli.clock, MAX_AGENT_SILENCE, cli.signal, async (signal) => {
    const [agent, nonce] = [await findAgent(store, cluster, signal), newToken(cli.random)];
    if (agent === undefined) return false;
    await agent.mailbox.ping(nonce, signal);
    while ((await findAgent(store, cluster, signal))?.report.echo !== nonce)
      await cli.clock.sleep(POLL_INTERVAL, signal);
    return true;
  });
  if (answer.kind === 'answered' && answer.value) return true;
  known.add(cluster);
  return false;
}

/** Orders the source to fence itself whenever it returns. @returns whether the order is in the bucket */
export async function leaveOrder(
  {
    store,
    scenario,
    sourceCluster,
  }: { store: Store; scenario: ScenarioName; sourceCluster: string | undefined },
  placement: Placement | undefined,
  spec: DRScenarioSpec,
  cli: CliContext,
): Promise<boolean> {
  const left = placement?.state === 'Whole' && placement.left?.tooMany !== true ? placement.left : undefined;
  if (sourceCluster === undefined || placement === undefined || left === undefined) return false;
  const answer = await answerWithin(cli.clock, STORE_TIMEOUT, cli.signal, async (signal) => {
    const agent = await findAgent(store, sourceCluster, signal);
    await agent?.mailbox.order(
      { ...orderOf(scenario, { ...placement, left }, spec), token: agent.report.term },
      signal,
    );
    return agent !== undefined;
  });
  if (answer.kind === 'failed')
    cli.stderr(`warning: ${left.region} has no order to fence itself: ${answer.problem}\n`);
  return answer.kind === 'answered' && answer.value;
}
