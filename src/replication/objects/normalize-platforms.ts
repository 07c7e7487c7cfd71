/**
 * Removes the fields that the controllers of GKE, OpenShift and ECK write outside `status`. They name the source cluster's
 * load balancers, domain and certificate authority. Stored digests include them, so these rules can change without a
 * new point format, and also apply to existing points.
 */
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { HOOK_FINALIZER } from '../../domain/graph/gitops/deployers.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import { drop, dropEntries, withoutKeys } from './editing.ts';

const ROUTE = 'Route.route.openshift.io';
const HOST_GENERATED = 'openshift.io/host.generated';

const under = (prefix: string, names: readonly string[]) => names.map((name) => `${prefix}/${name}`);

const SERVING_CERT_STATUS = [
  'serving-cert-signed-by',
  'serving-cert-generation-error',
  'serving-cert-generation-error-num',
];

const STATUS_ANNOTATIONS: Readonly<Record<string, readonly string[]>> = {
  'Ingress.networking.k8s.io': under('ingress.kubernetes.io', [
    'backends',
    'forwarding-rule',
    'https-forwarding-rule',
    'https-target-proxy',
    'redirect-url-map',
    'ssl-cert',
    'static-ip',
    'target-proxy',
    'url-map',
  ]),
  'Gateway.gateway.networking.k8s.io': under('networking.gke.io', [
    'addresses',
    'backend-services',
    'firewalls',
    'forwarding-rules',
    'health-checks',
    'last-reconcile-time',
    'ssl-certificates',
    'target-http-proxies',
    'target-https-proxies',
    'url-maps',
  ]),
  Service: [
    'cloud.google.com/neg-status',
    ...under('service.kubernetes.io', [
      'backend-service',
      'firewall-rule',
      'firewall-rule-for-hc',
      'healthcheck',
      'tcp-forwarding-rule',
      'udp-forwarding-rule',
    ]),
    ...under('service.alpha.openshift.io', SERVING_CERT_STATUS),
    ...under('service.beta.openshift.io', SERVING_CERT_STATUS),
  ],
  // With it, ECK up to 3.2 starts one master at a time, and the first never finds a majority. ECK reads it back from the data.
  'Elasticsearch.elasticsearch.k8s.elastic.co': ['elasticsearch.k8s.elastic.co/cluster-uuid'],
  ServiceAccount: ['openshift.io/internal-registry-pull-secret-ref'],
};

/** No sync of Argo CD knows the copy, so it could never be deleted. */
function withoutHookFinalizer(object: KubeObject): KubeObject {
  if (object.metadata.finalizers?.includes(HOOK_FINALIZER) !== true) return object;
  const { finalizers: all, ...metadata } = object.metadata;
  const finalizers = all.filter((name) => name !== HOOK_FINALIZER);
  return { ...object, metadata: finalizers.length === 0 ? metadata : { ...metadata, finalizers } };
}

export function withoutPlatformState(captured: KubeObject): KubeObject {
  const object = withoutHookFinalizer(captured);
  const kind = kindOf(object);
  if (kind === 'ConfigMap') return withoutInjectedBundle(object);
  if (hasGeneratedHost(object))
    return withoutAnnotations(withBody(object, drop(object, ['spec', 'host'])), [HOST_GENERATED]);
  const annotations = STATUS_ANNOTATIONS[kind];
  return annotations === undefined ? object : withoutAnnotations(object, annotations);
}

/** A host that a transform changed is the user's choice, so it no longer counts as generated. */
export function withChosenHost(original: KubeObject, transformed: KubeObject): KubeObject {
  const isChosen =
    kindOf(original) === ROUTE && textAt(original, 'spec', 'host') !== textAt(transformed, 'spec', 'host');
  return isChosen ? withoutAnnotations(transformed, [HOST_GENERATED]) : transformed;
}

/** A generated host is `<name>-<namespace>.<domain>`. The annotation alone may be left over from an earlier host. */
function hasGeneratedHost(object: KubeObject): boolean {
  const { name, annotations } = object.metadata;
  return (
    kindOf(object) === ROUTE &&
    annotations?.[HOST_GENERATED] === 'true' &&
    textAt(object, 'spec', 'host')?.startsWith(`${name.replaceAll('.', '-')}-`) === true
  );
}

function withoutInjectedBundle(configMap: KubeObject): KubeObject {
  const { labels, annotations } = configMap.metadata;
  const injected = [
    ...(annotations?.['service.beta.openshift.io/inject-cabundle'] === 'true' ? ['service-ca.crt'] : []),
    ...(labels?.['config.openshift.io/inject-trusted-cabundle'] === 'true' ? ['ca-bundle.crt'] : []),
  ];
  if (injected.length === 0) return configMap;
  return withBody(configMap, dropEntries(configMap, ['data'], injected));
}

function withBody({ apiVersion, kind, metadata }: KubeObject, body: object): KubeObject {
  return { ...body, apiVersion, kind, metadata };
}

export function withoutAnnotations(object: KubeObject, names: readonly string[]): KubeObject {
  const { annotations: all, ...metadata } = object.metadata;
  const annotations = withoutKeys(all, names);
  return { ...object, metadata: annotations === undefined ? metadata : { ...metadata, annotations } };
}
