/** Decides how the operator reaches a region's API server, and warns of routes that are known to fail. Pure. */
import type { Fields } from '../../api/fields.ts';
import type { Connection } from '../../kube/kubeconfig.ts';
import type { RouteOptions } from './options.ts';

export interface Route {
  readonly server: string;
  /** PEM. Undefined: a publicly trusted CA. */
  readonly authority: string | undefined;
  readonly tlsServerName: string | undefined;
  readonly proxyUrl: string | undefined;
}

export interface RouteSources {
  /** The user's own route to the cluster. */
  readonly context: Route;
  /** The route with which the operator has already reached this cluster, if any. */
  readonly stored: Route | undefined;
  /** The cluster's own CA, which signs the certificate of its internal addresses. */
  readonly clusterAuthority: string | undefined;
  /** The content of --certificate-authority. */
  readonly givenAuthority: string | undefined;
}

export function routeOf({ server, kubeConfig, proxyUrl }: Connection): Route {
  const { caData, tlsServerName } = kubeConfig.getCurrentCluster() ?? {};
  const authority = caData ? Buffer.from(caData, 'base64').toString() : undefined;
  return { server, authority, tlsServerName: tlsServerName || undefined, proxyUrl };
}

/** Options win over the stored route, which wins over the context's. Running the command again keeps a working route. */
export function chooseRoute(options: RouteOptions, sources: RouteSources): Route {
  const { context, stored, clusterAuthority, givenAuthority } = sources;
  const server = options.server?.replace(/\/+$/, '') ?? stored?.server ?? context.server;
  const known = [stored, context].filter((route) => route?.server === server);
  // The context and the cluster know the current CA, which matters after a rotation.
  const authorities =
    server !== context.server
      ? [(known[0] ?? context).authority, clusterAuthority]
      : known.map((route) => route?.authority);
  // A CA in a kubeconfig replaces the public ones, so none is added to a route that works without.
  const isPublic =
    options.certificateAuthority === '' ||
    (known.length > 0 && known.every((route) => route?.authority === undefined));
  return {
    server,
    authority: givenAuthority ?? (isPublic ? undefined : bundle(authorities)),
    tlsServerName: (options.tlsServerName ?? known[0]?.tlsServerName) || undefined,
    proxyUrl: (options.proxyUrl ?? (stored ?? context).proxyUrl) || undefined,
  };
}

function bundle(authorities: readonly (string | undefined)[]): string | undefined {
  const certificates = authorities.flatMap(
    (pem) => pem?.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [],
  );
  return [...new Set(certificates)].map((certificate) => `${certificate}\n`).join('') || undefined;
}

/** The route as an entry of a kubeconfig's `clusters`. */
export const clusterEntry = ({ server, authority, tlsServerName, proxyUrl }: Route): Fields => ({
  server,
  ...(authority !== undefined && { 'certificate-authority-data': Buffer.from(authority).toString('base64') }),
  ...(tlsServerName !== undefined && { 'tls-server-name': tlsServerName }),
  ...(proxyUrl !== undefined && { 'proxy-url': proxyUrl }),
});

const DIRECT = "Pass --server with the address of the cluster's own API server";

/** @param others the connections of the other regions, by name */
export function routeWarnings(own: Connection, others: ReadonlyMap<string, Connection>): readonly string[] {
  const sharing = [...others].filter(([, { host }]) => host === own.host).map(([name]) => name);
  return [
    own.server.includes('/k8s/clusters/') &&
      `${own.server} is a Rancher proxy. It accepts ServiceAccount tokens only with JWT authentication (Rancher 2.9 or later), and the region is unreachable while Rancher is down. ${DIRECT}`,
    sharing.length > 0 &&
      `${own.host} also serves ${sharing.join(', ')}. If it fails, Antipode can reach none of these regions and cannot fail over between them. ${DIRECT}`,
    own.proxyUrl !== undefined &&
      `the operator connects through the proxy ${new URL(own.proxyUrl).host}. To remove it from the kubeconfig, pass --proxy-url ''`,
  ].filter((warning) => warning !== false);
}
