/** Finds the new addresses of the host names that a move has not switched, for its report. */
import { arrayAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, type ObjectRef, refKey, refOf } from '../../../api/object.ts';
import { objectsIn } from '../../../domain/data/platform/needs.ts';
import { frontendAddresses } from '../../../domain/graph/dns/desired.ts';
import { unswitchedHosts, unswitchedHostWarnings } from '../../../domain/graph/dns/unswitched-hosts.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { GATEWAYS } from '../../../system/kube/resource-types.ts';
import { readIfAllowed } from '../../optional-read.ts';
import type { StepContext } from './step.ts';

/** @throws KubeError */
export async function describeUnswitchedHosts(
  point: OpenPoint,
  { world: { plan, acceptedSpec }, deps }: StepContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const access = deps.clusters.region(plan.recoveryRegion);
  const known = new Map<string, Promise<readonly string[]>>();
  const addressesOf = (ref: ObjectRef): Promise<readonly string[]> =>
    known.getOrInsertComputed(refKey(ref), async () => {
      const live = access.kind === 'available' ? await readIfAllowed(ref, access.cluster, signal) : undefined;
      return live === undefined ? [] : frontendAddresses(live);
    });
  const addresses = new Map<string, readonly string[]>();
  for (const [host, routes] of unswitchedHosts(objectsIn(point), acceptedSpec.dns)) {
    const found = await Promise.all(routes.flatMap(frontendsOf).map(addressesOf));
    addresses.set(host, [...new Set(found.flat())]);
  }
  return unswitchedHostWarnings(addresses, plan.sourceRegion, plan.recoveryRegion);
}

/** A Gateway API route has the addresses of its Gateways. */
function frontendsOf(route: KubeObject): readonly ObjectRef[] {
  const gateways = arrayAt(route, 'spec', 'parentRefs')
    .filter((parent) => (textAt(parent, 'kind') ?? GATEWAYS.kind) === GATEWAYS.kind)
    .map((parent) => ({
      group: GATEWAYS.group,
      kind: GATEWAYS.kind,
      namespace: textAt(parent, 'namespace') ?? route.metadata.namespace ?? '',
      name: textAt(parent, 'name') ?? '',
    }));
  return gateways.length === 0 ? [refOf(route)] : gateways;
}
