/** The prepare step of a test: namespaces of its own, from which nothing is seen to get out. */

import { parseRefKey } from '../../../api/object.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import { isolate, type Room } from '../../../dr-test/isolate.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { KubeError } from '../../../kube/errors.ts';
import { isDrillPoint } from '../../../replication/points/dr-test-point.ts';
import { getOne } from '../../../replication/volumes/kinds.ts';
import type { RestoreContext } from './in-region.ts';
import { describe, isObstacle, named } from './obstacle.ts';

/** @throws KubeError */
export async function prepareDrill(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { engine, identity, target, point } = context;
  const room = roomOf(context);
  if (room === undefined) return { kind: 'failed', message: 'the plan does not say what is tested' };
  let isolation: Awaited<ReturnType<typeof isolate>>;
  try {
    isolation = await isolate(room, target, signal);
  } catch (error) {
    if (!(error instanceof KubeError) || error.denial !== 'rbac') throw error;
    return { kind: 'failed', message: `${error.message}. ${rights(target.name)}` };
  }
  if (isolation.kind === 'waiting') return isolation;
  if (isolation.kind === 'open') return { kind: 'failed', message: isolation.message };
  const obstacles = (await engine.preflight(point, identity, target, signal)).filter(isObstacle);
  if (obstacles.length > 0)
    return { kind: 'blocked', message: `${target.name} is not ready: ${named(obstacles.map(describe))}` };
  const seen =
    room.probeImage === undefined ? 'whether they are isolated was not looked at' : 'nothing gets out';
  const notes = isDrillPoint(point) ? await missingThere([...point.without.keys()], target, signal) : [];
  return { kind: 'done', message: `${room.namespaces.size} namespaces are ready, and ${seen}`, notes };
}

/** Kinds that Pods or claims need by their name. */
const NEEDED = ['StorageClass.storage.k8s.io', 'RuntimeClass.node.k8s.io'];

/** What the cluster shares and a failover would make first. @throws KubeError */
async function missingThere(
  keys: readonly string[],
  target: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const wanted = keys.filter((key) => NEEDED.some((kind) => key.startsWith(`${kind}/`)));
  const found = await Promise.all(
    wanted.map(async (key) => {
      const ref = parseRefKey(key);
      return ref !== undefined && (await getOne(target, ref, ref, signal)) !== undefined;
    }),
  );
  return wanted
    .filter((_, index) => found[index] === false)
    .map((key) => `${key} is not in ${target.name}: a failover makes it, a test does not; apply it there`);
}

/** For people, whose remedy is the same for all that a test does there. */
export const rights = (region: string): string =>
  `Set recovery.tests=true in the chart's release in ${region}`;

function roomOf({ world, point, deps }: RestoreContext): Room | undefined {
  const { plan, execution } = world;
  if (plan.drill === undefined || !isDrillPoint(point)) return undefined;
  const { id, withoutIsolation } = plan.drill;
  const { namespace, name, object } = execution;
  return {
    id,
    namespaces: point.places,
    maker: { namespace, name, uid: object.metadata.uid ?? '', objective: deps.objectiveUid },
    probeImage: withoutIsolation ? undefined : deps.probeImage,
  };
}
