/**
 * Builds the connection to a region with `clusterRef.endpoint`. Pure.
 *
 * No Secret has a say in it: the RegionHealth names the server, and the Deployment names the identity. That identity
 * only impersonates the region's ServiceAccount, to which the chart's RBAC roles and admission policies apply.
 */
import { at, type Fields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { type ClusterEndpoint, clusterEndpoint } from '../../../api/v1alpha1/region-health.ts';
import type { Instant } from '../../../domain/base/time.ts';
import { kubeconfigDigest, parseKubeconfig, singleContextKubeconfig } from '../client/kubeconfig.ts';
import { type RegionConnection, unavailable } from './region-access.ts';
import type { Login } from './region-logins.ts';

export function endpointOf(region: KubeObject): ClusterEndpoint | undefined {
  const written = at(region, 'spec', 'clusterRef', 'endpoint');
  return written === undefined ? undefined : clusterEndpoint.safeParse(written).data;
}

/** How the operator reaches an API server. */
export type Route = Omit<ClusterEndpoint, 'serviceAccount'>;

/** The route as an entry of a kubeconfig's `clusters`. */
export const clusterEntry = ({ server, certificateAuthority, tlsServerName, proxyURL }: Route): Fields => ({
  server,
  ...(certificateAuthority !== undefined && {
    'certificate-authority-data': Buffer.from(certificateAuthority).toString('base64'),
  }),
  ...(tlsServerName !== undefined && { 'tls-server-name': tlsServerName }),
  ...(proxyURL !== undefined && { 'proxy-url': proxyURL }),
});

const userOf = ({ serviceAccount: { namespace, name } }: ClusterEndpoint): string =>
  `system:serviceaccount:${namespace}:${name}`;

/** It omits the token, so a renewal does not change the region's status. */
export const endpointDigest = (endpoint: ClusterEndpoint): string =>
  kubeconfigDigest(JSON.stringify([clusterEntry(endpoint), userOf(endpoint)]));

export function endpointConnection(
  region: string,
  endpoint: ClusterEndpoint,
  login: Login | undefined,
  now: Instant,
): RegionConnection {
  if (login === undefined)
    return unavailable(
      'IdentityUnavailable',
      `RegionHealth ${region} has spec.clusterRef.endpoint, but the operator has no identity for it: add ${region} to the chart value regionIdentities`,
    );
  if (login.kind === 'none')
    return unavailable(
      'IdentityUnavailable',
      `the operator has no ${login.provider} token for ${region}: ${login.problem}. It keeps trying; check the chart value regionIdentities`,
    );
  const own = { impersonation: { 'Impersonate-User': userOf(endpoint) }, digest: endpointDigest(endpoint) };
  // The objective cluster's credentials are never sent to an address from a spec.
  if (login.kind === 'own') return { kind: 'connection', connection: { ...login.connection, ...own } };
  const text = JSON.stringify(
    singleContextKubeconfig(region, clusterEntry(endpoint), { token: login.issued.token }),
  );
  const parsed = parseKubeconfig(text, { kind: 'secret' }, now);
  if (parsed.kind === 'invalid')
    return unavailable(
      'KubeconfigInvalid',
      `spec.clusterRef.endpoint of RegionHealth ${region} cannot be used: ${parsed.message}. Correct it, or run kubectl dr region add again`,
    );
  const end = { of: 'token', at: login.issued.expiresAt } as const;
  return { kind: 'connection', connection: { ...parsed.connection, ...own, arn: login.arn, end } };
}
