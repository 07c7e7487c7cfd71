/** Chooses the objects in the previous region that the scenario adopts: all except platform objects in both regions. */
import { isOurs } from '../../../api/ownership.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { isPvcKey, keysIn, liveObjects } from '../../../fencing/divergence/objects.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { KubeError } from '../../../kube/errors.ts';
import type { Engine, OpenPoint } from '../../../replication/engine.ts';
import { renamedBy } from '../../../replication/points/wanted-point.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';

interface Adoption {
  readonly scenario: ScenarioIdentity;
  readonly placement: Placement;
  readonly engine: Pick<Engine, 'preflight'>;
  readonly left: Cluster;
  readonly active: Cluster;
}

/**
 * Selects PVCs, objects that were restored from that region, and objects that would conflict with a failback.
 * @param point the departure point
 * @throws KubeError
 */
export async function keysToAdopt(
  point: OpenPoint,
  { scenario, placement, engine, left, active }: Adoption,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const keys = keysIn(point.manifest.objects, placement.left?.namespaces ?? []);
  const conflicts = await engine.preflight(point, scenario, left, signal);
  const unreadable = conflicts.find(
    (conflict) => conflict.kind === 'blocked' && conflict.isUnreadable === true,
  );
  if (unreadable?.kind === 'blocked')
    throw new KubeError('Unavailable', unreadable.message, { cluster: left.name });
  const conflictingKeys = new Set(
    conflicts.flatMap((conflict) => (conflict.kind === 'foreign' ? [conflict.key] : [])),
  );
  // The preflight check takes these for platform objects. That is a heuristic, which a later point may contradict.
  const platformKeys = keys.filter((key) => !conflictingKeys.has(key));
  const renamed = renamedBy(placement.departure?.transforms ?? []);
  const copies = await liveObjects(active, platformKeys.map(renamed), signal);
  const restored = new Set(copies.filter(({ object }) => isOurs(object, scenario)).map(({ key }) => key));
  return keys.filter((key) => isPvcKey(key) || conflictingKeys.has(key) || restored.has(renamed(key)));
}
