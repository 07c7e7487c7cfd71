/** References of Traefik resources. The Traefik v2 API group has kinds with the same names. */
import type { OperatorReference } from './reference.ts';

const GROUPS = ['traefik.io', 'traefik.containo.us'] as const;
const ROUTES = ['IngressRoute', 'IngressRouteTCP', 'IngressRouteUDP'] as const;

/**
 * Builds one row per API group. The kinds in `from`, and those passed to `inGroup`, are qualified with that group.
 */
function rows(
  reference: Omit<OperatorReference, 'from' | 'to'>,
  from: readonly string[],
  to: (inGroup: (kind: string) => string) => readonly string[],
): readonly OperatorReference[] {
  return GROUPS.map((group) => {
    const inGroup = (kind: string) => `${kind}.${group}`;
    const rule = group === 'traefik.io' ? reference.rule : `${reference.rule}-v2`;
    return { ...reference, rule, from: from.map(inGroup), to: to(inGroup) };
  });
}

export const traefikReferences: readonly OperatorReference[] = [
  ...rows(
    {
      rule: 'traefik-backend',
      path: 'spec.routes[*].services[*]',
      description: 'A route sends traffic to a Service or a TraefikService.',
    },
    ROUTES,
    (inGroup) => ['Service', inGroup('TraefikService')],
  ),
  ...rows(
    {
      rule: 'traefik-middleware',
      path: 'spec.routes[*].middlewares[*]',
      description: 'A route passes requests through a Middleware.',
    },
    ['IngressRoute'],
    (inGroup) => [inGroup('Middleware')],
  ),
  ...rows(
    {
      rule: 'traefik-tcp-middleware',
      path: 'spec.routes[*].middlewares[*]',
      description: 'A route passes connections through a MiddlewareTCP.',
    },
    ['IngressRouteTCP'],
    (inGroup) => [inGroup('MiddlewareTCP')],
  ),
  ...rows(
    {
      rule: 'traefik-tls-secret',
      path: 'spec.tls.secretName',
      description: 'A route serves the TLS certificate in a Secret.',
    },
    ['IngressRoute', 'IngressRouteTCP'],
    () => ['Secret'],
  ),
  ...rows(
    {
      rule: 'traefik-tls-option',
      path: 'spec.tls.options',
      description: 'A route takes its TLS settings from a TLSOption.',
    },
    ['IngressRoute', 'IngressRouteTCP'],
    (inGroup) => [inGroup('TLSOption')],
  ),
  ...rows(
    {
      rule: 'traefik-tls-store',
      path: 'spec.tls.store',
      description: 'A route takes its certificates from a TLSStore.',
    },
    ['IngressRoute'],
    (inGroup) => [inGroup('TLSStore')],
  ),
  ...rows(
    {
      rule: 'traefik-transport',
      path: 'spec.routes[*].services[*].serversTransport',
      description: 'A ServersTransport configures the connection to a Service.',
    },
    ['IngressRoute'],
    (inGroup) => [inGroup('ServersTransport')],
  ),
  ...rows(
    {
      rule: 'traefik-weighted-service',
      path: 'spec.weighted.services[*]',
      description: 'A TraefikService divides traffic between Services.',
    },
    ['TraefikService'],
    (inGroup) => ['Service', inGroup('TraefikService')],
  ),
  ...rows(
    {
      rule: 'traefik-mirroring',
      path: 'spec.mirroring',
      description: 'A TraefikService sends traffic to a Service, and a copy of it to others.',
    },
    ['TraefikService'],
    (inGroup) => ['Service', inGroup('TraefikService')],
  ),
  ...rows(
    {
      rule: 'traefik-mirror',
      path: 'spec.mirroring.mirrors[*]',
      description: 'A TraefikService mirrors traffic to a Service.',
    },
    ['TraefikService'],
    (inGroup) => ['Service', inGroup('TraefikService')],
  ),
  ...rows(
    {
      rule: 'traefik-chained-middleware',
      path: 'spec.chain.middlewares[*]',
      description: 'A Middleware may be a chain of others.',
    },
    ['Middleware'],
    (inGroup) => [inGroup('Middleware')],
  ),
  ...rows(
    {
      rule: 'traefik-error-page',
      path: 'spec.errors.service',
      description: 'A Middleware takes its error pages from a Service.',
    },
    ['Middleware'],
    () => ['Service'],
  ),
  ...rows(
    {
      rule: 'traefik-login-secret',
      path: 'spec.*Auth.secret',
      description: 'A Middleware compares logins with those in a Secret.',
    },
    ['Middleware'],
    () => ['Secret'],
  ),
  ...rows(
    {
      rule: 'traefik-transport-authorities',
      path: 'spec.rootCAsSecrets[*]',
      description: 'A ServersTransport checks servers against certificates in Secrets.',
    },
    ['ServersTransport'],
    () => ['Secret'],
  ),
  ...rows(
    {
      rule: 'traefik-transport-certificate',
      path: 'spec.certificatesSecrets[*]',
      description: 'A ServersTransport logs in with certificates in Secrets.',
    },
    ['ServersTransport'],
    () => ['Secret'],
  ),
  ...rows(
    {
      rule: 'traefik-client-authorities',
      path: 'spec.clientAuth.secretNames[*]',
      description: 'A TLSOption checks clients against certificates in Secrets.',
    },
    ['TLSOption'],
    () => ['Secret'],
  ),
  ...rows(
    {
      rule: 'traefik-store-certificate',
      path: 'spec.defaultCertificate.secretName',
      description: 'A TLSStore takes its certificate from a Secret.',
    },
    ['TLSStore'],
    () => ['Secret'],
  ),
];
