/** Whether Antipode's account in a region may close it and come back to it: asked beforehand, and once for all scenarios. */

import { at } from '../api/fields.ts';
import { between, type Clock, seconds, type Tick } from '../domain/time.ts';
import type { Cluster, ResourceType } from '../kube/cluster.ts';
import { ADMISSION_POLICIES, ADMISSION_POLICY_BINDINGS, PODS, PVCS } from '../kube/resource-types.ts';

/** The first is what other accounts of the chart lack. */
const NEEDED = [
  ['delete', PVCS],
  ['delete', PODS],
  ['update', ADMISSION_POLICIES],
  ['create', ADMISSION_POLICY_BINDINGS],
] as const;
const REMEMBERED = seconds(20);

/** Answers what is missing, with the remedy; undefined when nothing is. @throws KubeError */
export type GateRights = (cluster: Cluster, signal: AbortSignal) => Promise<string | undefined>;

export function gateRights(clock: Pick<Clock, 'tick'>): GateRights {
  const known = new WeakMap<Cluster, { readonly missing: string | undefined; readonly at: Tick }>();
  return async (cluster, signal) => {
    const last = known.get(cluster);
    if (last !== undefined && between(last.at, clock.tick()) < REMEMBERED) return last.missing;
    let missing = await missingIn(cluster, signal);
    if (missing !== undefined && last?.missing === undefined) {
      // A server that starts knows no roles yet, and says no: this throws until it is ready.
      await cluster.raw('/readyz', signal, { attempts: 1 });
      missing = await missingIn(cluster, signal);
    }
    known.set(cluster, { missing, at: clock.tick() });
    return missing;
  };
}

async function missingIn(cluster: Cluster, signal: AbortSignal): Promise<string | undefined> {
  for (const [verb, type] of NEEDED)
    if (!(await may(cluster, verb, type, signal)))
      return `the account in ${cluster.name} lacks the rights: install the chart there with bothWays=true`;
  return undefined;
}

async function may(
  cluster: Cluster,
  verb: string,
  { group, resource }: ResourceType,
  signal: AbortSignal,
): Promise<boolean> {
  const spec = { resourceAttributes: { verb, group, resource } };
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    metadata: { name: '' },
    spec,
  };
  return at(await cluster.create(review, signal), 'status', 'allowed') === true;
}
