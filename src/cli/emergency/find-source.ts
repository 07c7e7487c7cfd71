/** Finds the cluster that a recovery point was captured from among the user's contexts, so that a recovery can fence it. */

import { answerWithin } from '../../controllers/optional-read.ts';
import { seconds } from '../../domain/base/time.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { NAMESPACES } from '../../system/kube/resource-types.ts';
import { type ClusterOptions, chooseConnection, contextNames } from '../connection/objective.ts';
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

/** Each context may need a login, so one with the region's name is the only one asked. The caller closes the result. */
export async function findSource(
  point: OpenPoint,
  options: ClusterOptions,
  cli: CliContext,
): Promise<Cluster | undefined> {
  const [choice, { sourceRegion }] = [{ ...options, ...cli }, point.manifest];
  const names = await contextNames(choice);
  let source: Cluster | undefined;
  const ask = async (context: string): Promise<void> => {
    const chosen = await chooseConnection({ ...choice, context }, cli.clock.now());
    if (chosen.kind === 'problem') return;
    const cluster = cli.connect(chosen.connection, context);
    const answer = await answerWithin(cli.clock, MAX_SILENCE, cli.signal, (signal) =>
      isSourceOf(point, cluster, signal),
    );
    if (answer.kind === 'answered' && answer.value) source ??= cluster;
    if (source !== cluster) await cluster.close();
  };
  await Promise.all((names.includes(sourceRegion) ? [sourceRegion] : names).map(ask));
  return source;
}
