/** References of Gateway API resources (classes, gateways and routes) and of Traefik. */
import { type OperatorReference, referrer } from './reference.ts';

const gatewayApi = (...kinds: readonly string[]) =>
  referrer(...kinds.map((kind) => `${kind}.gateway.networking.k8s.io`));
const gateway = gatewayApi('Gateway');
const gatewayClass = gatewayApi('GatewayClass');
const route = gatewayApi('HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute', 'UDPRoute');
const requestRoute = gatewayApi('HTTPRoute', 'GRPCRoute');
const backendTLSPolicy = gatewayApi('BackendTLSPolicy');

export const trafficReferences: readonly OperatorReference[] = [
  gateway('gateway-class', 'spec.gatewayClassName', {
    to: ['GatewayClass.gateway.networking.k8s.io'],
    description: 'A Gateway is served by the controller of its GatewayClass.',
  }),
  gateway('gateway-tls-secret', 'spec.listeners[*].tls.certificateRefs[*]', {
    description: 'A listener serves the TLS certificate in a Secret.',
  }),
  gateway('gateway-client-ca', 'spec.listeners[*].tls.frontendValidation.caCertificateRefs[*]', {
    to: ['ConfigMap'],
    description: 'A listener checks its clients against certificates in a ConfigMap.',
  }),
  gatewayClass('gateway-parameters', 'spec.parametersRef', {
    to: 'named',
    protectedNamespacesOnly: true,
    description: 'A GatewayClass names the object that configures its controller.',
  }),
  route('route-parent', 'spec.parentRefs[*]', {
    to: ['Gateway.gateway.networking.k8s.io', 'Service'],
    description: 'A route is attached to a Gateway, or to a Service of a mesh.',
  }),
  route('route-backend', 'spec.rules[*].backendRefs[*]', {
    to: ['Service'],
    description: 'A route sends traffic to a Service.',
  }),
  requestRoute('route-mirror', 'spec.rules[*].filters[*].requestMirror.backendRef', {
    to: ['Service'],
    description: 'A route mirrors traffic to a Service.',
  }),
  backendTLSPolicy('backend-tls-target', 'spec.targetRefs[*]', {
    to: ['Service'],
    description: 'A policy configures TLS for connections to a Service.',
  }),
  backendTLSPolicy('backend-tls-ca', 'spec.validation.caCertificateRefs[*]', {
    to: ['ConfigMap', 'Secret'],
    namespace: 'same',
    description: 'A policy checks a Service against certificates.',
  }),
];

const GROUPS = ['traefik.io', 'traefik.containo.us'] as const;

const anyRoute = referrer('IngressRoute', 'IngressRouteTCP', 'IngressRouteUDP');
const ingressRoute = referrer('IngressRoute');
const ingressRouteTCP = referrer('IngressRouteTCP');
const tlsRoute = referrer('IngressRoute', 'IngressRouteTCP');
const traefikService = referrer('TraefikService');
const middleware = referrer('Middleware');
const serversTransport = referrer('ServersTransport');
const tlsOption = referrer('TLSOption');
const tlsStore = referrer('TLSStore');

const REFERENCES: readonly OperatorReference[] = [
  anyRoute('traefik-backend', 'spec.routes[*].services[*]', {
    to: ['Service', 'TraefikService'],
    description: 'A route sends traffic to a Service or a TraefikService.',
  }),
  ingressRoute('traefik-middleware', 'spec.routes[*].middlewares[*]', {
    to: ['Middleware'],
    description: 'A route passes requests through a Middleware.',
  }),
  ingressRouteTCP('traefik-tcp-middleware', 'spec.routes[*].middlewares[*]', {
    to: ['MiddlewareTCP'],
    description: 'A route passes connections through a MiddlewareTCP.',
  }),
  tlsRoute('traefik-tls-secret', 'spec.tls.secretName', {
    description: 'A route serves the TLS certificate in a Secret.',
  }),
  tlsRoute('traefik-tls-option', 'spec.tls.options', {
    to: ['TLSOption'],
    description: 'A route takes its TLS settings from a TLSOption.',
  }),
  ingressRoute('traefik-tls-store', 'spec.tls.store', {
    to: ['TLSStore'],
    description: 'A route takes its certificates from a TLSStore.',
  }),
  ingressRoute('traefik-transport', 'spec.routes[*].services[*].serversTransport', {
    to: ['ServersTransport'],
    description: 'A ServersTransport configures the connection to a Service.',
  }),
  traefikService('traefik-weighted-service', 'spec.weighted.services[*]', {
    to: ['Service', 'TraefikService'],
    description: 'A TraefikService divides traffic between Services.',
  }),
  traefikService('traefik-mirroring', 'spec.mirroring', {
    to: ['Service', 'TraefikService'],
    description: 'A TraefikService sends traffic to a Service, and a copy of it to others.',
  }),
  traefikService('traefik-mirror', 'spec.mirroring.mirrors[*]', {
    to: ['Service', 'TraefikService'],
    description: 'A TraefikService mirrors traffic to a Service.',
  }),
  middleware('traefik-chained-middleware', 'spec.chain.middlewares[*]', {
    to: ['Middleware'],
    description: 'A Middleware may be a chain of others.',
  }),
  middleware('traefik-error-page', 'spec.errors.service', {
    to: ['Service'],
    description: 'A Middleware takes its error pages from a Service.',
  }),
  middleware('traefik-login-secret', 'spec.*Auth.secret', {
    description: 'A Middleware compares logins with those in a Secret.',
  }),
  serversTransport('traefik-transport-authorities', 'spec.rootCAsSecrets[*]', {
    description: 'A ServersTransport checks servers against certificates in Secrets.',
  }),
  serversTransport('traefik-transport-certificate', 'spec.certificatesSecrets[*]', {
    description: 'A ServersTransport logs in with certificates in Secrets.',
  }),
  tlsOption('traefik-client-authorities', 'spec.clientAuth.secretNames[*]', {
    description: 'A TLSOption checks clients against certificates in Secrets.',
  }),
  tlsStore('traefik-store-certificate', 'spec.defaultCertificate.secretName', {
    description: 'A TLSStore takes its certificate from a Secret.',
  }),
];

/** The Traefik v2 API group has kinds with the same names, so each row exists once for each group. */
export const traefikReferences: readonly OperatorReference[] = REFERENCES.flatMap((reference) =>
  GROUPS.map((group) => {
    const inGroup = (kind: string) => (kind === 'Service' || kind === 'Secret' ? kind : `${kind}.${group}`);
    const rule = group === 'traefik.io' ? reference.rule : `${reference.rule}-v2`;
    return { ...reference, rule, from: reference.from.map(inGroup), to: [reference.to].flat().map(inGroup) };
  }),
);
