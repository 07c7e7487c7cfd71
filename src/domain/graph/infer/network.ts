/**
 * Rules for Services, Ingresses and Istio. A Service may exist long before its pods, so no rule makes it wait for them.
 * An object that routes traffic depends on its Services. Units ensure that those have backends: a Service belongs to
 * the unit of the workload that it selects, and an Ingress starts when that unit is ready. NetworkPolicies are handled
 * in pod-constraints.ts.
 */

import { at, textAt } from '../../../api/fields.ts';
import { type KubeObject, refOf } from '../../../api/object.ts';
import { type FieldPath, parsePath, type ValueAt, valuesAt } from '../../objects/field-path.ts';
import { type Inventory, perInventory } from '../../objects/inventory.ts';
import { kindOf } from '../../objects/kinds.ts';
import { resolveServiceName } from './host-names.ts';
import {
  clusterWide,
  defineRule,
  type FoundReference,
  inSameNamespace,
  namedAt,
  type Rule,
  serviceWithBackends,
  typedReference,
} from './rule.ts';

const INGRESS = 'Ingress.networking.k8s.io';
const LEGACY_CLASS = 'kubernetes.io/ingress.class';

export const networkRules: readonly Rule[] = [
  // Pod names resolve only through the governing Service, and peers look each other up at startup.
  defineRule('governing-service', ['StatefulSet.apps'], {
    description: 'The pods of a StatefulSet find each other through its governing Service.',
    find: namedAt('spec.serviceName', 'Service'),
  }),
  defineRule('external-name', ['Service'], {
    description: 'An ExternalName Service is another name for a Service of the same cluster.',
    findAmong: externalName,
  }),
  // The endpoints come first, so that the Service has a backend by the time its dependants start.
  defineRule('service-endpoints', ['Service'], {
    description: 'A Service without a selector is backed by manually created Endpoints and EndpointSlices.',
    findAmong: endpoints,
  }),
  defineRule('ingress-class', [INGRESS], {
    description: 'An Ingress is served by the controller of its IngressClass.',
    find: ingressClasses,
  }),
  defineRule('ingress-class-parameters', ['IngressClass.networking.k8s.io'], {
    protectedNamespacesOnly: true,
    description: 'An IngressClass names the object that configures its controller.',
    find: classParameters,
  }),
  defineRule('ingress-tls-secret', [INGRESS], {
    description: 'An Ingress serves the TLS certificate in a Secret.',
    find: namedAt('spec.tls[*].secretName', 'Secret'),
  }),
  defineRule('ingress-backend', [INGRESS], {
    description: 'An Ingress sends traffic to a Service.',
    find: (ingress) =>
      BACKENDS.flatMap((path) => valuesAt(ingress, path)).flatMap((found) => backend(ingress, found)),
  }),
];

const BACKENDS = ['spec.defaultBackend', 'spec.rules[*].http.paths[*].backend'].map(parsePath);
const backendService = namedAt('service.name', 'Service');

/** An Ingress backend: a Service, or any object that the controller understands. */
function backend(ingress: KubeObject, { value, path }: ValueAt): readonly FoundReference[] {
  const [kind, group] = ['kind', 'apiGroup'].map((field) => textAt(value, 'resource', field));
  const resources = kind === undefined ? [] : namedAt('resource.name', kind, group)(ingress, value, path);
  return [...backendService(ingress, value, path), ...resources];
}

/** The legacy annotation only selects a controller, so no IngressClass has to exist for it. */
function ingressClasses({ spec, metadata }: KubeObject): readonly FoundReference[] {
  const named = (name: unknown, field: string, optional: boolean) =>
    clusterWide('networking.k8s.io', 'IngressClass', name, field, optional);
  return [
    ...named(at(spec, 'ingressClassName'), 'spec.ingressClassName', false),
    ...named(metadata.annotations?.[LEGACY_CLASS], `metadata.annotations["${LEGACY_CLASS}"]`, true),
  ];
}

function classParameters(ingressClassObject: KubeObject): readonly FoundReference[] {
  const parameters = at(ingressClassObject, 'spec', 'parameters');
  const namespace = textAt(parameters, 'scope') === 'Namespace' ? textAt(parameters, 'namespace') : undefined;
  return typedReference(parameters, namespace).map((to) => ({ to, field: 'spec.parameters.name' }));
}

function externalName(service: KubeObject, inventory: Inventory): readonly FoundReference[] {
  const { namespace } = service.metadata;
  const name = textAt(service, 'spec', 'externalName');
  if (namespace === undefined || name === undefined || textAt(service, 'spec', 'type') !== 'ExternalName') {
    return [];
  }
  // Search domains do not apply to an ExternalName, so only a full name resolves to a Service.
  const to = name.includes('.svc') ? resolveServiceName(name, namespace, inventory) : undefined;
  return to === undefined ? [] : [{ to, field: 'spec.externalName' }];
}

const SERVICE_NAME_LABEL = 'kubernetes.io/service-name';

/** The slices of each Service, by the Service's key. */
const slicesByService = perInventory(({ objects }) => Map.groupBy(objects.values(), sliceOwner));

/** Returns the key of the Service that an EndpointSlice belongs to, or undefined for any other object. */
export function sliceOwner(object: KubeObject): string | undefined {
  if (kindOf(object) !== 'EndpointSlice.discovery.k8s.io') return undefined;
  const name = object.metadata.labels?.[SERVICE_NAME_LABEL];
  return name === undefined ? undefined : `Service/${object.metadata.namespace}/${name}`;
}

function endpoints(service: KubeObject, inventory: Inventory): readonly FoundReference[] {
  const { namespace, name } = service.metadata;
  const hasNoSelector = at(service, 'spec', 'selector') === undefined;
  if (!hasNoSelector || textAt(service, 'spec', 'type') === 'ExternalName') return [];
  const field = 'metadata.name';
  const slices = slicesByService(inventory).get(`Service/${namespace}/${name}`) ?? [];
  return [
    ...inSameNamespace(service, { kind: 'Endpoints', name }, field, true),
    ...slices.map((slice) => ({ to: refOf(slice), field })),
  ];
}

const GROUP = 'networking.istio.io';
const VIRTUAL_SERVICE = `VirtualService.${GROUP}`;

const DESTINATIONS = [
  'spec.http[*].route[*].destination.host',
  'spec.http[*].mirror.host',
  'spec.http[*].mirrors[*].destination.host',
  'spec.tcp[*].route[*].destination.host',
  'spec.tls[*].route[*].destination.host',
].map(parsePath);
const DESTINATION_RULE_HOST = [parsePath('spec.host')];
const GATEWAYS = parsePath('spec.gateways[*]');
const certificates = namedAt('spec.servers[*].tls.credentialName', 'Secret');

/** Rules for Istio, which refers to Services by short or full host name and to Gateways as `namespace/name`. */
export const istioRules: readonly Rule[] = [
  defineRule('istio-destination', [VIRTUAL_SERVICE], {
    description: 'A VirtualService sends traffic to a Service.',
    findAmong: (object, inventory) => hosts(object, inventory, DESTINATIONS),
  }),
  defineRule('istio-ruled-host', [`DestinationRule.${GROUP}`], {
    description: 'A DestinationRule configures the traffic to a Service.',
    findAmong: (object, inventory) => hosts(object, inventory, DESTINATION_RULE_HOST),
  }),
  defineRule('istio-gateway', [VIRTUAL_SERVICE], {
    description: 'A VirtualService takes the traffic that arrives at a Gateway.',
    find: gateways,
  }),
  defineRule('istio-gateway-certificate', [`Gateway.${GROUP}`], {
    description:
      'A Gateway serves the TLS certificate in a Secret in the namespace of its proxy, which is often its own namespace.',
    // These references are optional, because the proxy may run in another namespace.
    find: (gateway) => certificates(gateway).map((found) => ({ ...found, optional: true })),
  }),
];

function hosts(
  object: KubeObject,
  inventory: Inventory,
  paths: readonly FieldPath[],
): readonly FoundReference[] {
  const { namespace } = object.metadata;
  if (namespace === undefined) return [];
  return paths.flatMap((path) =>
    valuesAt(object, path).flatMap(({ value, path: field }) => {
      const to = typeof value === 'string' ? resolveServiceName(value, namespace, inventory) : undefined;
      // The reference is optional because the host may belong to a ServiceEntry instead.
      return to === undefined ? [] : serviceWithBackends({ to, field, optional: true }, inventory);
    }),
  );
}

function gateways(object: KubeObject): readonly FoundReference[] {
  return valuesAt(object, GATEWAYS).flatMap(({ value, path: field }) => {
    const [first, second] = typeof value === 'string' ? value.split('/') : [];
    const [namespace, name] = second === undefined ? [object.metadata.namespace, first] : [first, second];
    if (namespace === undefined || name === undefined || value === 'mesh') return [];
    return [{ to: { group: GROUP, kind: 'Gateway', namespace, name }, field }];
  });
}
