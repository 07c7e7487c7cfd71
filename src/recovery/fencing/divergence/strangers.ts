/**
 * Finds the objects that a scenario selects in the region that it has moved to, although they are not its own. Reverse
 * replication excludes them, or a failback would copy them into the primary region.
 */
import type { KubeObject } from '../../../api/object.ts';
import { isOurs, scenarioOf } from '../../../api/ownership.ts';
import type { Side } from '../../../api/v1alpha1/placement.ts';
import { isStranger } from '../../../domain/executions/fencing/pod-membership.ts';
import {
  ownableMatcher,
  scenarioKeys,
  unfencedKeys,
} from '../../../domain/executions/ownership/scenario-objects.ts';
import type { Adoption } from '../../../domain/graph/gitops/adoption.ts';
import { describeTracker, trackerOf } from '../../../domain/graph/gitops/tracking.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { contentDifferences } from '../../../replication/objects/shared-objects.ts';
import type { ScenarioName } from '../../../replication/scenario.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { type Live, liveObjects } from './leftover-objects.ts';

export interface Arrival {
  readonly scenario: ScenarioName;
  readonly active: Side;
  /** RFC 3339. */
  readonly arrivedAt: string;
  /** The point that the move has restored, transformed for this region. Undefined if there is none, or it is lost. */
  readonly restored: OpenPoint | undefined;
  readonly policy: Adoption['policy'];
}

/** @param found what a capture of the region would contain. @throws KubeError */
export async function findStrangers(
  cluster: Cluster,
  found: Pick<PointManifest, 'objects' | 'include'>,
  { scenario, active, arrivedAt, restored, policy }: Arrival,
  signal: AbortSignal,
): Promise<string[]> {
  const unfenced = new Set(restored && unfencedKeys(found, active.namespaces));
  const isOwnable = ownableMatcher(found);
  const candidates = [...new Set([...scenarioKeys(found, active.namespaces), ...unfenced])].filter(
    (key) => restored?.object(key) === undefined || isOwnable(key),
  );
  // A deployer may be a release ahead of the recovery point. What it has added belongs to the application too.
  const trackers = new Set(
    restored?.manifest.objects.flatMap(({ key }) => trackerNames(restored.object(key))),
  );
  const isDeployed = (object: KubeObject): boolean =>
    scenarioOf(object) === undefined &&
    ((active.members === undefined && active.namespaces.includes(object.metadata.namespace ?? '')) ||
      (policy !== 'Identical' && trackerNames(object).some((name) => trackers.has(name))));
  const isOthers = ({ key, object }: Live): boolean => {
    const incoming = restored?.object(key);
    // The restore has used the region's own object of that name, which may grant more.
    if (incoming !== undefined)
      return !isOurs(object, scenario) && contentDifferences(incoming, object).length > 0;
    // An earlier stay or attempt has left it, and it was deleted in the other region since.
    if (unfenced.has(key) && isOurs(object, scenario)) return true;
    return !isDeployed(object) && isStranger(object, scenario, arrivedAt);
  };
  return (await liveObjects(cluster, candidates, signal)).filter(isOthers).map(({ key }) => key);
}

function trackerNames(object: KubeObject | undefined): readonly string[] {
  const tracker = object && trackerOf(object);
  return tracker === undefined ? [] : [describeTracker(tracker)];
}
