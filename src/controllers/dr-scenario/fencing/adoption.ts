/** Which of the objects that an application has left in a region become the scenario's: all but what a platform puts into both. */
import { isOurs } from '../../../api/ownership.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { isClaim, keysIn, liveObjects } from '../../../fencing/divergence/objects.ts';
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

/** Claims, what was restored from there, and what would be in the way of a return. @param point by which it left. @throws KubeError */
export async function keysToAdopt(
  point: OpenPoint,
  { scenario, placement, engine, left, active }: Adoption,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const keys = keysIn(point.manifest.objects, placement.left?.namespaces ?? []);
  const obstacles = await engine.preflight(point, scenario, left, signal);
  const unseen = obstacles.find((one) => one.kind === 'blocked' && one.isUnseen === true);
  if (unseen?.kind === 'blocked') throw new KubeError('Unavailable', unseen.message, { cluster: left.name });
  const inTheWay = new Set(obstacles.flatMap((one) => (one.kind === 'foreign' ? [one.key] : [])));
  // These pass for a platform's, by a guess that a later point need not bear out.
  const passing = keys.filter((key) => !inTheWay.has(key));
  const renamed = renamedBy(placement.departure?.transforms ?? []);
  const copies = await liveObjects(active, passing.map(renamed), signal);
  const restored = new Set(copies.filter(({ object }) => isOurs(object, scenario)).map(({ key }) => key));
  return keys.filter((key) => isClaim(key) || inTheWay.has(key) || restored.has(renamed(key)));
}
