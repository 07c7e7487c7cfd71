/** Lists a scenario's standby and active objects in a recovery cluster. Those with a copy of its label are omitted. */
import { objectKey } from '../../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel, scenarioOf } from '../../../api/ownership.ts';
import { isViewKind } from '../../../domain/graph/selection/platform-objects.ts';
import { kindName } from '../../../domain/objects/kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import type { SourceObject } from '../../source/source.ts';

/** The maximum number of concurrent lists. */
const PARALLEL = 4;

export type Live = SourceObject;

/**
 * @param kinds `Deployment.apps` and so on; undefined for every kind the cluster serves
 * @param needed the kinds for which a forbidden list is an error; other forbidden kinds cannot have our objects
 * @throws KubeError
 */
export async function listScenarioObjects(
  cluster: Cluster,
  scenario: ScenarioIdentity | string,
  kinds: ReadonlySet<string> | undefined,
  needed: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Live>> {
  const types = (await cluster.discover(signal)).filter(
    (type) =>
      type.verbs.includes('list') &&
      type.verbs.includes('create') &&
      type.group !== 'events.k8s.io' &&
      !isViewKind(kindName(type.group, type.kind)) &&
      (kinds === undefined || kinds.has(kindName(type.group, type.kind))),
  );
  const labelSelector = `${SCENARIO_LABEL}=${scenarioLabel(scenario)}`;
  const found = new Map<string, Live>();
  await inParallel(types, PARALLEL, async (type) => {
    const isNeeded = needed.has(kindName(type.group, type.kind));
    const list = await orError(cluster.list(type, { labelSelector }, signal), KubeError);
    if (list instanceof KubeError) {
      const isGone = list.code === 'NotFound' || list.status === 405;
      if (isGone || (list.code === 'Forbidden' && !isNeeded)) return;
      throw list;
    }
    for (const object of list.items)
      if (scenarioOf(object) !== undefined) found.set(objectKey(object), { object, type });
  });
  return found;
}
