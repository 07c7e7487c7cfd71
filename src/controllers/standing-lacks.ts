/** Which of the things that an application will lack the recovery region has all the same: somebody has seen to them. */
import { parseRefKey } from '../api/object.ts';
import { missingHosts, type Places } from '../domain/feasibility/missing-dependencies/hosts.ts';
import type { Lack } from '../domain/feasibility/missing-dependencies/lack.ts';
import type { Cluster } from '../kube/cluster.ts';
import { KubeError } from '../kube/errors.ts';
import type { OpenPoint } from '../replication/engine.ts';

/**
 * Everything that is missed of what a point brings, as it would be restored.
 * @param cluster of the recovery region; undefined while it cannot be asked, and then all is missed
 */
export async function standingLacks(
  point: OpenPoint,
  places: Places,
  cluster: Cluster | undefined,
  signal: AbortSignal,
): Promise<readonly Lack[]> {
  const { lacks = [], objects } = point.manifest;
  const missed: Lack[] = [];
  for (const lack of lacks) if (!(await isThere(lack, cluster, signal))) missed.push(lack);
  const brought = objects.flatMap(({ key }) => point.object(key) ?? []);
  const known = new Set(missed.map(({ object }) => object));
  return [...missed, ...missingHosts(brought, places).filter(({ object }) => !known.has(object))];
}

async function isThere(
  { object }: Lack,
  cluster: Cluster | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  const ref = parseRefKey(object);
  if (cluster === undefined || ref === undefined) return false;
  try {
    const type = await cluster.typeFor(ref, signal);
    return type !== undefined && (await cluster.get(type, ref, signal)) !== undefined;
  } catch (error) {
    // What may not be asked is missed: a word too many costs less than one too few.
    if (!(error instanceof KubeError) || error.code !== 'Forbidden') throw error;
    return false;
  }
}
