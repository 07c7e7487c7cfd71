/** Finds the cluster that a recovery point was captured from in the user's kubeconfig, so that a recovery can fence it. */

import { answerWithin } from '../../controllers/optional-read.ts';
import { seconds } from '../../domain/base/time.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { NAMESPACES } from '../../system/kube/resource-types.ts';
import { type ClusterOptions, chooseConnection } from '../connection/objective.ts';
import type { CliContext } from '../context.ts';

/** As long as a failover waits for a silent source. */
const MAX_SILENCE = seconds(4);

/** A restored namespace gets a new UID, so only the source has the captured one. @throws KubeError */
export async function isSourceOf(point: OpenPoint, cluster: Cluster, signal: AbortSignal): Promise<boolean> {
  const { items } = await cluster.list(NAMESPACES, {}, signal);
  return items.some(
    ({ metadata: { name, uid } }) =>
      uid !== undefined && point.object(`Namespace/${name}`)?.metadata.uid === uid,
  );
}

/**
 * Contacts only the context that the user has named, or else the one with the region's name. Any other may need a login,
 * or be a clone of the source with the same UIDs.
 * @returns the cluster, which the caller closes, or why there is none
 */
export async function findSource(
  point: OpenPoint,
  options: ClusterOptions & { readonly sourceContext?: string },
  cli: CliContext,
): Promise<Cluster | string> {
  const context = options.sourceContext ?? point.manifest.sourceRegion;
  const chosen = await chooseConnection({ ...options, ...cli, context }, cli.clock.now());
  if (chosen.kind === 'problem') return `${chosen.message}. Name its context with --source-context`;
  const cluster = cli.connect(chosen.connection, context);
  const answer = await answerWithin(cli.clock, MAX_SILENCE, cli.signal, (signal) =>
    isSourceOf(point, cluster, signal),
  );
  if (answer.kind === 'answered' && answer.value) return cluster;
  await cluster.close();
  return answer.kind === 'failed'
    ? `context ${context} does not answer: ${answer.problem}`
    : `context ${context} lacks the captured namespaces. Name another with --source-context`;
}
