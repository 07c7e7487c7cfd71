/** Lets `antipode recover` stop the application in a source that answers only through the bucket. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../api/v1alpha1/placement.ts';
import { answerWithin } from '../../controllers/optional-read.ts';
import { seconds } from '../../domain/base/time.ts';
import { orderOf } from '../../domain/executions/fencing/orders.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import { findAgent, newToken } from '../../recovery/fencing/agent-mailbox.ts';
import { readMarker } from '../../replication/points/ownership-marker.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import type { Store } from '../../system/store/store.ts';
import type { CliContext } from '../context.ts';
import type { OpenStore } from '../recover/store-options.ts';
import type { StoredPoint } from './stored-points.ts';

const STORE_TIMEOUT = seconds(5);

/**
 * The UID of the cluster that the point's installation has last captured in that region. A move's final point, and one
 * that is not verified yet, do not name it. @param points newest first. @throws StoreError
 */
export async function clusterOf(
  { sourceRegion, objective }: PointManifest,
  points: readonly StoredPoint[],
  store: Store,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const one of points) {
    if (one.sourceRegion !== sourceRegion || one.objective !== objective) continue;
    const cluster = (await readMarker(store, one.name, signal))?.verified?.sourceCluster;
    if (cluster !== undefined) return cluster;
  }
  return undefined;
}

/**
 * Starts the agent's time to answer, unless an earlier scenario of this command has.
 * @returns true, false if there is no agent, or why the ping failed
 */
export async function pingAgent({ store, agentPings }: OpenStore, cluster: string, cli: CliContext) {
  if (agentPings.has(cluster)) return true;
  const answer = await answerWithin(cli.clock, STORE_TIMEOUT, cli.signal, async (signal) => {
    const agent = await findAgent(store, cluster, signal);
    await agent?.mailbox.ping(newToken(cli.random), signal);
    if (agent) agentPings.set(cluster, { at: cli.clock.tick(), earlierEcho: agent.report.echo });
  });
  return answer.kind === 'failed' ? answer.problem : agentPings.has(cluster);
}

type Source = Readonly<{ store: Store; scenario: ScenarioName; sourceCluster: string | undefined }>;

/** Orders the source to fence itself whenever it returns. @returns whether the order is in the bucket */
export async function leaveOrder(
  { store, scenario, sourceCluster, uncopiedData }: Source & Pick<DRScenarioStatus, 'uncopiedData'>,
  placement: Placement | undefined,
  spec: DRScenarioSpec,
  cli: CliContext,
): Promise<boolean> {
  const left = placement?.state === 'Whole' && placement.left?.tooMany !== true ? placement.left : undefined;
  if (sourceCluster === undefined || placement === undefined || left === undefined) return false;
  const order = orderOf(scenario, { ...placement, left }, spec, uncopiedData);
  let token: string | undefined;
  const answer = await answerWithin(cli.clock, STORE_TIMEOUT, cli.signal, async (signal) => {
    // The agent reads its orders after it has published a new term, so it finds this order, or this finds that term.
    for (;;) {
      const agent = await findAgent(store, sourceCluster, signal);
      if (agent === undefined || agent.report.term === token) return;
      await agent.mailbox.order({ ...order, token: agent.report.term }, signal);
      token = agent.report.term;
    }
  });
  const risk = token === undefined ? 'has no order' : 'may ignore its order';
  if (answer.kind === 'failed')
    cli.stderr(`warning: ${left.region} ${risk} to fence itself: ${answer.problem}\n`);
  return token !== undefined;
}
