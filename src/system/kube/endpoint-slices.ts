/** Lists the EndpointSlices of a Service. */
import { arrayAt, textsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { Cluster } from './cluster.ts';
import { listOf } from './requests.ts';

/** @throws KubeError */
export function listEndpointSlices(
  target: Cluster,
  namespace: string,
  service: string,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const kind = { group: 'discovery.k8s.io', kind: 'EndpointSlice' };
  return listOf(target, kind, { namespace, labelSelector: `kubernetes.io/service-name=${service}` }, signal);
}

/** Returns the endpoint addresses of the `kubernetes` Service. @throws KubeError */
export async function apiServers(target: Cluster, signal: AbortSignal): Promise<readonly string[]> {
  const slices = await listEndpointSlices(target, 'default', 'kubernetes', signal);
  const endpoints = slices.flatMap((slice) => arrayAt(slice, 'endpoints'));
  return endpoints.flatMap((endpoint) => textsAt(endpoint, 'addresses'));
}
