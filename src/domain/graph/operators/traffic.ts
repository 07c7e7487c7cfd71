/** References of Gateway API resources (classes, gateways and routes) and of Traefik. */
import type { OperatorReference } from './reference.ts';

const GATEWAY_ROUTES: readonly string[] = [
  'HTTPRoute.gateway.networking.k8s.io',
  'GRPCRoute.gateway.networking.k8s.io',
  'TLSRoute.gateway.networking.k8s.io',
  'TCPRoute.gateway.networking.k8s.io',
  'UDPRoute.gateway.networking.k8s.io',
];

export const trafficReferences: readonly OperatorReference[] = [
  {
    rule: 'gateway-class',
    from: ['Gateway.gateway.networking.k8s.io'],
    path: 'spec.gatewayClassName',
    to: ['GatewayClass.gateway.networking.k8s.io'],
    description: 'A Gateway is served by the controller of its GatewayClass.',
  },
  {
    rule: 'gateway-tls-secret',
    from: ['Gateway.gateway.networking.k8s.io'],
    path: 'spec.listeners[*].tls.certificateRefs[*]',
    to: ['Secret'],
    description: 'A listener serves the TLS certificate in a Secret.',
  },
  {
    rule: 'gateway-client-ca',
    from: ['Gateway.gateway.networking.k8s.io'],
    path: 'spec.listeners[*].tls.frontendValidation.caCertificateRefs[*]',
    to: ['ConfigMap'],
    description: 'A listener checks its clients against certificates in a ConfigMap.',
  },
  {
    rule: 'gateway-parameters',
    from: ['GatewayClass.gateway.networking.k8s.io'],
    path: 'spec.parametersRef',
    to: 'named',
    protectedNamespacesOnly: true,
    description: 'A GatewayClass names the object that configures its controller.',
  },
  {
    rule: 'route-parent',
    from: GATEWAY_ROUTES,
    path: 'spec.parentRefs[*]',
    to: ['Gateway.gateway.networking.k8s.io', 'Service'],
    description: 'A route is attached to a Gateway, or to a Service of a mesh.',
  },
  {
    rule: 'route-backend',
    from: GATEWAY_ROUTES,
    path: 'spec.rules[*].backendRefs[*]',
    to: ['Service'],
    description: 'A route sends traffic to a Service.',
  },
  {
    rule: 'route-mirror',
    from: ['HTTPRoute.gateway.networking.k8s.io', 'GRPCRoute.gateway.networking.k8s.io'],
    path: 'spec.rules[*].filters[*].requestMirror.backendRef',
    to: ['Service'],
    description: 'A route mirrors traffic to a Service.',
  },
  {
    rule: 'backend-tls-target',
    from: ['BackendTLSPolicy.gateway.networking.k8s.io'],
    path: 'spec.targetRefs[*]',
    to: ['Service'],
    description: 'A policy configures TLS for connections to a Service.',
  },
  {
    rule: 'backend-tls-ca',
    from: ['BackendTLSPolicy.gateway.networking.k8s.io'],
    path: 'spec.validation.caCertificateRefs[*]',
    to: ['ConfigMap', 'Secret'],
    namespace: 'same',
    description: 'A policy checks a Service against certificates.',
  },
];

const GROUPS = ['traefik.io', 'traefik.containo.us'] as const;
const ROUTES = ['IngressRoute', 'IngressRouteTCP', 'IngressRouteUDP'] as const;

const REFERENCES: readonly (OperatorReference & { readonly to: readonly string[] })[] = [
  {
    rule: 'traefik-backend',
    from: ROUTES,
    path: 'spec.routes[*].services[*]',
    to: ['Service', 'TraefikService'],
    description: 'A route sends traffic to a Service or a TraefikService.',
  },
  {
    rule: 'traefik-middleware',
    from: ['IngressRoute'],
    path: 'spec.routes[*].middlewares[*]',
    to: ['Middleware'],
    description: 'A route passes requests through a Middleware.',
  },
  {
    rule: 'traefik-tcp-middleware',
    from: ['IngressRouteTCP'],
    path: 'spec.routes[*].middlewares[*]',
    to: ['MiddlewareTCP'],
    description: 'A route passes connections through a MiddlewareTCP.',
  },
  {
    rule: 'traefik-tls-secret',
    from: ['IngressRoute', 'IngressRouteTCP'],
    path: 'spec.tls.secretName',
    to: ['Secret'],
    description: 'A route serves the TLS certificate in a Secret.',
  },
  {
    rule: 'traefik-tls-option',
    from: ['IngressRoute', 'IngressRouteTCP'],
    path: 'spec.tls.options',
    to: ['TLSOption'],
    description: 'A route takes its TLS settings from a TLSOption.',
  },
  {
    rule: 'traefik-tls-store',
    from: ['IngressRoute'],
    path: 'spec.tls.store',
    to: ['TLSStore'],
    description: 'A route takes its certificates from a TLSStore.',
  },
  {
    rule: 'traefik-transport',
    from: ['IngressRoute'],
    path: 'spec.routes[*].services[*].serversTransport',
    to: ['ServersTransport'],
    description: 'A ServersTransport configures the connection to a Service.',
  },
  {
    rule: 'traefik-weighted-service',
    from: ['TraefikService'],
    path: 'spec.weighted.services[*]',
    to: ['Service', 'TraefikService'],
    description: 'A TraefikService divides traffic between Services.',
  },
  {
    rule: 'traefik-mirroring',
    from: ['TraefikService'],
    path: 'spec.mirroring',
    to: ['Service', 'TraefikService'],
    description: 'A TraefikService sends traffic to a Service, and a copy of it to others.',
  },
  {
    rule: 'traefik-mirror',
    from: ['TraefikService'],
    path: 'spec.mirroring.mirrors[*]',
    to: ['Service', 'TraefikService'],
    description: 'A TraefikService mirrors traffic to a Service.',
  },
  {
    rule: 'traefik-chained-middleware',
    from: ['Middleware'],
    path: 'spec.chain.middlewares[*]',
    to: ['Middleware'],
    description: 'A Middleware may be a chain of others.',
  },
  {
    rule: 'traefik-error-page',
    from: ['Middleware'],
    path: 'spec.errors.service',
    to: ['Service'],
    description: 'A Middleware takes its error pages from a Service.',
  },
  {
    rule: 'traefik-login-secret',
    from: ['Middleware'],
    path: 'spec.*Auth.secret',
    to: ['Secret'],
    description: 'A Middleware compares logins with those in a Secret.',
  },
  {
    rule: 'traefik-transport-authorities',
    from: ['ServersTransport'],
    path: 'spec.rootCAsSecrets[*]',
    to: ['Secret'],
    description: 'A ServersTransport checks servers against certificates in Secrets.',
  },
  {
    rule: 'traefik-transport-certificate',
    from: ['ServersTransport'],
    path: 'spec.certificatesSecrets[*]',
    to: ['Secret'],
    description: 'A ServersTransport logs in with certificates in Secrets.',
  },
  {
    rule: 'traefik-client-authorities',
    from: ['TLSOption'],
    path: 'spec.clientAuth.secretNames[*]',
    to: ['Secret'],
    description: 'A TLSOption checks clients against certificates in Secrets.',
  },
  {
    rule: 'traefik-store-certificate',
    from: ['TLSStore'],
    path: 'spec.defaultCertificate.secretName',
    to: ['Secret'],
    description: 'A TLSStore takes its certificate from a Secret.',
  },
];

/**
 * References of Traefik resources. The Traefik v2 API group has kinds with the same names.
 * One row per API group, in which Traefik's own kinds are qualified with that group.
 */
export const traefikReferences: readonly OperatorReference[] = REFERENCES.flatMap((reference) =>
  GROUPS.map((group) => {
    const inGroup = (kind: string) => (kind === 'Service' || kind === 'Secret' ? kind : `${kind}.${group}`);
    const rule = group === 'traefik.io' ? reference.rule : `${reference.rule}-v2`;
    return { ...reference, rule, from: reference.from.map(inGroup), to: reference.to.map(inGroup) };
  }),
);
