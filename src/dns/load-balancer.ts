/** Reads the addresses of a LoadBalancer Service from its status in a region's cluster. */

import { arrayAt, textAt } from '../api/fields.ts';
import type { ClusterAccess } from '../kube/cluster.ts';
import { SERVICES } from '../kube/resource-types.ts';

export type LoadBalancerAddresses =
  | { readonly kind: 'addresses'; readonly addresses: readonly string[] }
  /** The Service has no address yet, does not exist yet, or its cluster is unavailable. */
  | { readonly kind: 'waiting'; readonly message: string };

/** @throws KubeError */
export async function loadBalancerAddresses(
  region: ClusterAccess,
  service: { readonly namespace: string; readonly name: string },
  signal: AbortSignal,
): Promise<LoadBalancerAddresses> {
  if (region.kind === 'unavailable') return { kind: 'waiting', message: region.message };
  const object = await region.cluster.get(SERVICES, service, signal);
  const name = `Service ${service.namespace}/${service.name} in ${region.cluster.name}`;
  if (object === undefined) return { kind: 'waiting', message: `${name} does not exist` };
  const addresses = arrayAt(object, 'status', 'loadBalancer', 'ingress')
    .map((ingress) => textAt(ingress, 'ip') ?? textAt(ingress, 'hostname'))
    .filter((address) => address !== undefined);
  return addresses.length > 0
    ? { kind: 'addresses', addresses }
    : { kind: 'waiting', message: `${name} has no load balancer address yet` };
}
