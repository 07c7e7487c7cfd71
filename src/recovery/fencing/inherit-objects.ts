/** Transfers the objects that an earlier scenario has labelled in a region to the one that inherits its fence. */
import { type KubeObject, refOf } from '../../api/object.ts';
import {
  DESIRED_DIGEST_ANNOTATION,
  PURPOSE_LABEL,
  SCENARIO_LABEL,
  scenarioLabel,
} from '../../api/ownership.ts';
import type { Side } from '../../api/v1alpha1/placement.ts';
import { isOwnableKind } from '../../domain/executions/ownership/scenario-objects.ts';
import { homeOf } from '../../domain/records/access/objects.ts';
import { mayWrite } from '../../domain/records/access/requests.ts';
import { listScenarioObjects } from '../../replication/restore/standby/live.ts';
import { inheritVolumes } from '../../replication/volumes/kept-volumes.ts';
import { grantOf } from '../../system/kube/confined-cluster.ts';
import { MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { FenceTarget } from './fence.ts';

/**
 * Idempotent. Helper objects stay with the earlier scenario, because its recovery points may need them.
 * @param holder the earlier scenario's label. @throws KubeError
 */
export async function inheritObjects(
  place: FenceTarget,
  holder: string,
  { namespaces }: Side,
  signal: AbortSignal,
): Promise<void> {
  const { cluster, scenario } = place;
  const grant = grantOf(cluster);
  const isInherited = (object: KubeObject): boolean => {
    const { labels = {}, annotations = {} } = object.metadata;
    const home = homeOf(refOf(object));
    if (PURPOSE_LABEL in labels || (grant !== undefined && !mayWrite(grant, refOf(object)))) return false;
    if (home !== undefined) return namespaces.includes(home);
    // An included original was not restored, but got the label when the application left.
    return DESIRED_DIGEST_ANNOTATION in annotations || isOwnableKind(refOf(object));
  };
  const found = await listScenarioObjects(cluster, holder, undefined, new Set(), signal);
  const patch = { metadata: { labels: { [SCENARIO_LABEL]: scenarioLabel(scenario) } } };
  const inherited = [...found.values()].filter(({ object }) => isInherited(object));
  await inParallel(inherited, MAX_PARALLEL_REQUESTS, ({ type, object }) =>
    cluster.mergePatch(type, object.metadata, patch, signal),
  );
  await inheritVolumes(place, holder, namespaces, signal);
}
