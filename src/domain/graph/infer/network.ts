/**
 * Rules for Services, Ingresses and Istio. A Service may exist long before its pods, so no rule makes it wait for them.
 * An object that routes traffic depends on its Services. Units ensure that those have backends: a Service belongs to
 * the unit of the workload that it selects, and an Ingress starts when that unit is ready. NetworkPolicies are handled
 * in pod-constraints.ts.
 */
import { arrayAt, at, textAt } from '../../../api/fields.ts';
import { type KubeObject, refOf } from '../../../api/object.ts';
import { parsePath, valuesAt } from '../../objects/field-path.ts';
import { type Inventory, perInventory } from '../../objects/inventory.ts';
import { kindOf } from '../../objects/kinds.ts';
import { resolveServiceName } from './host-names.ts';
import { clusterWide, type FoundReference, inSameNamespace, type Rule, serviceWithBackends } from './rule.ts';

const INGRESS = 'Ingress.networking.k8s.io';
const LEGACY_CLASS = 'kubernetes.io/ingress.class';

export const networkRules: readonly Rule[] = [
  {
    // Pod names resolve only through the governing Service, and peers look each other up at startup.
    name: 'governing-service',
    kinds: ['StatefulSet.apps'],
    certainty: 'certain',
    description: 'The pods of a StatefulSet find each other through its governing Service.',
    find: (set) =>
      inSameNamespace(set, { kind: 'Service', name: at(set, 'spec', 'serviceName') }, 'spec.serviceName'),
  },
  {
    name: 'external-name',
    kinds: ['Service'],
    certainty: 'certain',
    description: 'An ExternalName Service is another name for a Service of the same cluster.',
    inspects: 'others',
    find: externalName,
  },
  {
    // The endpoints come first, so that the Service has a backend by the time its dependants start.
    name: 'service-endpoints',
    kinds: ['Service'],
    certainty: 'certain',
    description: 'A Service without a selector is backed by manually created Endpoints and EndpointSlices.',
    inspects: 'others',
    find: endpoints,
  },
  {
    name: 'ingress-class',
    kinds: [INGRESS],
    certainty: 'certain',
    description: 'An Ingress is served by the controller of its IngressClass.',
    find: (ingress) =>
      ingressClass(at(ingress, 'spec', 'ingressClassName'), 'spec.ingressClassName', false).concat(
        ingressClass(
          ingress.metadata.annotations?.[LEGACY_CLASS],
          `metadata.annotations["${LEGACY_CLASS}"]`,
          true,
        ),
      ),
  },
  {
    name: 'ingress-class-parameters',
    kinds: ['IngressClass.networking.k8s.io'],
    certainty: 'certain',
    protectedNamespacesOnly: true,
    description: 'An IngressClass names the object that configures its controller.',
    find: classParameters,
  },
  {
    name: 'ingress-tls-secret',
    kinds: [INGRESS],
    certainty: 'certain',
    description: 'An Ingress serves the TLS certificate in a Secret.',
    find: (ingress) =>
      arrayAt(ingress, 'spec', 'tls').flatMap((tls, index) =>
        inSameNamespace(
          ingress,
          { kind: 'Secret', name: at(tls, 'secretName') },
          `spec.tls[${index}].secretName`,
        ),
      ),
  },
  {
    name: 'ingress-backend',
    kinds: [INGRESS],
    certainty: 'certain',
    description: 'An Ingress sends traffic to a Service.',
    find: (ingress) => [
      ...backend(ingress, at(ingress, 'spec', 'defaultBackend'), 'spec.defaultBackend'),
      ...arrayAt(ingress, 'spec', 'rules').flatMap((rule, index) =>
        arrayAt(rule, 'http', 'paths').flatMap((route, position) =>
          backend(ingress, at(route, 'backend'), `spec.rules[${index}].http.paths[${position}].backend`),
        ),
      ),
    ],
  },
];

/** An Ingress backend: a Service, or any object that the controller understands. */
function backend(ingress: KubeObject, value: unknown, path: string): readonly FoundReference[] {
  const kind = textAt(value, 'resource', 'kind');
  const group = textAt(value, 'resource', 'apiGroup') ?? '';
  return [
    ...inSameNamespace(
      ingress,
      { kind: 'Service', name: at(value, 'service', 'name') },
      `${path}.service.name`,
    ),
    ...(kind !== undefined
      ? inSameNamespace(
          ingress,
          { group, kind, name: at(value, 'resource', 'name') },
          `${path}.resource.name`,
        )
      : []),
  ];
}

/** The legacy annotation only selects a controller, so no IngressClass has to exist for it. */
const ingressClass = (name: unknown, field: string, optional: boolean): readonly FoundReference[] =>
  clusterWide('networking.k8s.io', 'IngressClass', name, field, optional);

function classParameters(ingressClassObject: KubeObject): readonly FoundReference[] {
  const parameters = at(ingressClassObject, 'spec', 'parameters');
  const kind = textAt(parameters, 'kind');
  const name = textAt(parameters, 'name');
  if (kind === undefined || name === undefined) return [];
  const ref = { group: textAt(parameters, 'apiGroup') ?? '', kind, name };
  const namespace = textAt(parameters, 'namespace');
  const isNamespaced = textAt(parameters, 'scope') === 'Namespace' && namespace !== undefined;
  return [{ to: isNamespaced ? { ...ref, namespace } : ref, field: 'spec.parameters.name' }];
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
const CERTIFICATES = parsePath('spec.servers[*].tls.credentialName');

/**
 * Rules for Istio, which refers to Services by short or full host name and to Gateways as `namespace/name`.
 */
export const istioRules: readonly Rule[] = [
  {
    name: 'istio-destination',
    kinds: [VIRTUAL_SERVICE],
    certainty: 'certain',
    description: 'A VirtualService sends traffic to a Service.',
    inspects: 'others',
    find: (object, inventory) => hosts(object, inventory, DESTINATIONS),
  },
  {
    name: 'istio-ruled-host',
    kinds: [`DestinationRule.${GROUP}`],
    certainty: 'certain',
    description: 'A DestinationRule configures the traffic to a Service.',
    inspects: 'others',
    find: (object, inventory) => hosts(object, inventory, DESTINATION_RULE_HOST),
  },
  {
    name: 'istio-gateway',
    kinds: [VIRTUAL_SERVICE],
    certainty: 'certain',
    description: 'A VirtualService takes the traffic that arrives at a Gateway.',
    find: gateways,
  },
  {
    name: 'istio-gateway-certificate',
    kinds: [`Gateway.${GROUP}`],
    certainty: 'certain',
    description:
      'A Gateway serves the TLS certificate in a Secret in the namespace of its proxy, which is often its own namespace.',
    find: certificates,
  },
];

function hosts(
  object: KubeObject,
  inventory: Inventory,
  paths: readonly (readonly string[])[],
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

/** These references are optional, because the proxy may run in another namespace. */
function certificates({ metadata: { namespace }, ...object }: KubeObject): readonly FoundReference[] {
  return valuesAt(object, CERTIFICATES).flatMap(({ value: name, path: field }) =>
    typeof name === 'string' && namespace !== undefined
      ? [{ to: { group: '', kind: 'Secret', namespace, name }, field, optional: true }]
      : [],
  );
}
