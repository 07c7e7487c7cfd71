/**
 * Finds the host names that an object routes: those of Ingresses, of Gateway API, OpenShift, Traefik, Istio and
 * other routes, and those in external-dns annotations. A DNS switch uses this to find the objects that must be
 * ready before a record changes.
 */
import { type KubeObject, objectKey } from '../../api/object.ts';
import { parsePath, valuesAt } from './field-path.ts';
import { kindOf } from './kinds.ts';

/** Matches any host name. */
const ANY = '*';

interface HostnameSource {
  readonly kinds: readonly string[];
  /** The path of the routes. Each value is a separate route, which accepts any host name if it specifies none. */
  readonly routes: string;
  /** The path of the host names within a route. */
  readonly names: string;
  /** Extracts the host names from a value. By default the value is a single host name. */
  readonly read?: (value: string) => readonly string[];
}

const gatewayRoutes = (...kinds: readonly string[]) =>
  kinds.map((kind) => `${kind}.gateway.networking.k8s.io`);
const traefik = (kind: string) => [`${kind}.traefik.io`, `${kind}.traefik.containo.us`];
/** Istio writes `namespace/host` where only some namespaces may serve a host. */
const withoutNamespace = (host: string) => [host.slice(host.indexOf('/') + 1)];

const HOSTNAME_SOURCES: readonly HostnameSource[] = [
  { kinds: ['Ingress.networking.k8s.io', 'Ingress.extensions'], routes: 'spec.rules[*]', names: 'host' },
  { kinds: gatewayRoutes('HTTPRoute', 'GRPCRoute', 'TLSRoute'), routes: 'spec', names: 'hostnames[*]' },
  { kinds: gatewayRoutes('TCPRoute', 'UDPRoute'), routes: 'spec', names: 'hostnames[*]' },
  { kinds: gatewayRoutes('Gateway', 'ListenerSet'), routes: 'spec.listeners[*]', names: 'hostname' },
  { kinds: ['Route.route.openshift.io'], routes: 'spec', names: 'host' },
  { kinds: traefik('IngressRoute'), routes: 'spec.routes[*]', names: 'match', read: hostsOfMatch },
  { kinds: traefik('IngressRouteTCP'), routes: 'spec.routes[*]', names: 'match', read: hostsOfMatch },
  { kinds: traefik('IngressRouteUDP'), routes: 'spec.routes[*]', names: 'match', read: hostsOfMatch },
  { kinds: ['VirtualService.networking.istio.io'], routes: 'spec', names: 'hosts[*]' },
  {
    kinds: ['Gateway.networking.istio.io'],
    routes: 'spec.servers[*]',
    names: 'hosts[*]',
    read: withoutNamespace,
  },
  { kinds: ['HTTPProxy.projectcontour.io'], routes: 'spec.virtualhost', names: 'fqdn' },
  { kinds: ['VirtualServer.k8s.nginx.org', 'TransportServer.k8s.nginx.org'], routes: 'spec', names: 'host' },
  { kinds: ['Mapping.getambassador.io', 'Host.getambassador.io'], routes: 'spec', names: 'hostname' },
  { kinds: ['ApisixRoute.apisix.apache.org'], routes: 'spec.http[*]', names: 'match.hosts[*]' },
  { kinds: ['DomainMapping.serving.knative.dev'], routes: 'metadata', names: 'name' },
];

const BY_KIND = new Map(
  HOSTNAME_SOURCES.flatMap(({ kinds, routes, names, read = (name: string) => [name] }) => {
    const source = { routes: parsePath(routes), names: parsePath(names), read };
    return kinds.map((kind) => [kind, source] as const);
  }),
);

export const ROUTE_KINDS: readonly string[] = [...BY_KIND.keys()];

/**
 * external-dns reads only one prefix: by default the first up to 0.21 and the second from 0.22, with no fallback.
 * Antipode reads both, and writes the same values under both.
 */
export const EXTERNAL_DNS_PREFIXES = [
  'external-dns.alpha.kubernetes.io/',
  'external-dns.kubernetes.io/',
] as const;

/** Annotations with additional, comma-separated host names. */
const ANNOTATIONS: readonly string[] = [
  ...EXTERNAL_DNS_PREFIXES.map((prefix) => `${prefix}hostname`),
  'nginx.ingress.kubernetes.io/server-alias',
];

/**
 * Returns the distinct host names that an object routes, in lower case. `*.example.com` stands for all subdomains
 * of example.com, and `*` for any name. The list is empty for an object that is not a route or that only routes
 * traffic inside the cluster.
 */
export function hostnamesRoutedBy(object: KubeObject): readonly string[] {
  const annotated = ANNOTATIONS.flatMap((name) => object.metadata.annotations?.[name]?.split(',') ?? []);
  const names = [...annotated.map((name) => name.trim()).filter(Boolean), ...ownNames(object)];
  return [...new Set(names.map(normalised))];
}

/** Host names are compared in lower case and without a trailing dot. */
const normalised = (name: string): string => name.toLowerCase().replace(/\.$/, '');

function ownNames(object: KubeObject): readonly string[] {
  const source = BY_KIND.get(kindOf(object));
  if (source === undefined || isInsideMesh(object)) return [];
  const names = valuesAt(object, source.routes).flatMap(({ value }) => {
    const found = valuesAt(value, source.names).flatMap((name) =>
      typeof name.value === 'string' ? name.value : [],
    );
    return found.length === 0 ? [ANY] : found.flatMap(source.read);
  });
  const isWildcard = valuesAt(object, WILDCARD_POLICY)[0]?.value === 'Subdomain';
  // With wildcardPolicy Subdomain, an OpenShift Route names one host but also serves its siblings.
  return isWildcard ? names.map((name) => name.replace(/^[^.]+/, '*')) : names;
}

const WILDCARD_POLICY = parsePath('spec.wildcardPolicy');

/** A VirtualService without a Gateway only routes traffic inside the mesh. */
function isInsideMesh(object: KubeObject): boolean {
  const gateways = valuesAt(object, parsePath('spec.gateways[*]'));
  return (
    kindOf(object) === 'VirtualService.networking.istio.io' && gateways.every(({ value }) => value === 'mesh')
  );
}

/**
 * Returns the hosts in a Traefik rule such as ``Host(`a.example`) && PathPrefix(`/b`)``. A rule without a host
 * matcher accepts any host.
 */
function hostsOfMatch(rule: string): readonly string[] {
  const found = [...rule.matchAll(/(!\s*)?\b(Host\w*)\(\s*((?:[`"][^`"]*[`"][\s,]*)+)\)/g)];
  const hosts = found.flatMap(([, not, matcher = '', list = '']) => {
    const values = [...list.matchAll(/[`"]([^`"]*)[`"]/g)].map(([, value = '']) => value);
    if (not !== undefined) return [];
    return matcher.endsWith('Regexp') ? values.map(nameOfExpression) : values;
  });
  return hosts.length === 0 ? [ANY] : hosts;
}

/** Reduces a pattern such as `^[a-z]+\.shop\.example$` or `{any:.+}.shop.example` to the wildcard `*.shop.example`. */
function nameOfExpression(expression: string): string {
  const labels = expression.replaceAll('\\', '').replace(/^\^/, '').replace(/\$$/, '').split('.');
  const literal = labels.slice(labels.findLastIndex((label) => !/^[a-z0-9-]+$/i.test(label)) + 1);
  return literal.length === labels.length ? literal.join('.') : [ANY, ...literal].join('.');
}

/**
 * Returns the keys of the objects that would route a request for a host name. As in a proxy, an exact match wins,
 * then the nearest wildcard, then the routes that accept any name.
 */
export function routesOf(hostname: string, objects: Iterable<KubeObject>): readonly string[] {
  const wanted = normalised(hostname);
  const above = wanted.split('.').map((_, index, labels) => [ANY, ...labels.slice(index + 1)].join('.'));
  const nearest = new Map([wanted, ...above].map((name) => [name, new Set<string>()]));
  for (const object of objects) {
    for (const name of hostnamesRoutedBy(object)) nearest.get(name)?.add(objectKey(object));
  }
  return [...(nearest.values().find(({ size }) => size > 0) ?? [])];
}
