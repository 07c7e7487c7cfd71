/**
 * Finds objects that serve the known objects but cannot be reached by following references from them:
 * - Services, autoscalers, PodDisruptionBudgets and policies for known workloads
 * - routes to known Services, and the EndpointSlices and workloads behind those Services
 * - bindings that grant permissions to known objects, and roles aggregated into known roles
 * - webhooks and aggregated APIs that known objects back
 * - the records of the Helm releases that installed known workloads
 *
 * A capture lists the candidates and passes them in.
 */

import { arrayAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, type ObjectRef, objectKey, refKey, refOf } from '../../../api/object.ts';
import { aggregatedVersionOf, cachedInventory, granteesOf } from '../../objects/inventory.ts';
import { type KindLookup, kindName, kindOf } from '../../objects/kinds.ts';
import { VMI } from '../../objects/kubevirt/kinds.ts';
import { isSelectedBy, type LabelSelector, labelsAt, matches, selectorAt } from '../../objects/labels.ts';
import { podTemplatesOf, serviceAccountOf, WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import { helmReleasesOf } from '../gitops/helm-releases.ts';
import { describeTracker, helmReleaseOf, isHelmRecord } from '../gitops/tracking.ts';
import { aggregationSelectors } from '../infer/access.ts';
import { backendsOf, WEBHOOK_KINDS } from '../infer/extension.ts';
import { sliceOwner } from '../infer/network.ts';
import { inferenceRules } from '../infer/rules.ts';
import { hasOrdinal, parsePvcName, pvcPrefixes } from '../infer/storage.ts';
import { ruleMatchesOf } from '../references.ts';
import type { ObjectEdge } from '../types.ts';
import { isAddedPermission, isSuppliedObject } from './added-permissions.ts';

/** A candidate that belongs with the known objects, and the known object that it serves through its `field`. */
export interface Served extends Pick<ObjectEdge, 'rule' | 'field' | 'certainty'> {
  readonly object: KubeObject;
  /** The refKey of the known object. */
  readonly by: string;
}

/**
 * @param candidates objects of the serving kinds and everything in the selected namespaces; may include known
 *   objects
 * @param lookup the same lookup as in other calls for these objects, so that the cached index is reused
 * @returns the serving objects that are not yet known, in the order of the candidates
 */
export function findServingObjects(
  known: readonly KubeObject[],
  candidates: readonly KubeObject[],
  excluded: (ref: ObjectRef) => boolean,
  lookup?: KindLookup,
): readonly Served[] {
  const index = indexKnown(known, lookup);
  return candidates.flatMap((object) => {
    const ref = refOf(object);
    if (index.keys.has(refKey(ref)) || isSuppliedObject(object) || excluded(ref)) return [];
    const served = reasonToServe(object, index);
    return served === undefined ? [] : [{ object, ...served }];
  });
}

type KnownIndex = Readonly<ReturnType<typeof indexKnown>>;

function indexKnown(known: readonly KubeObject[], lookup: KindLookup | undefined) {
  const firstBy = (keysOf: (object: KubeObject) => readonly string[]): ReadonlyMap<string, string> =>
    new Map(known.toReversed().flatMap((object) => keysOf(object).map((key) => [key, objectKey(object)])));
  return {
    inventory: cachedInventory(known, lookup),
    keys: new Set(known.map(objectKey)),
    /** Known objects by the ServiceAccount that they are or run as, in the notation of `granteesOf`. */
    accounts: firstBy(accountsOf),
    aggregating: known.filter((object) => aggregationSelectors(object).length > 0),
    /** One known object for each apiVersion. */
    versions: firstBy(({ apiVersion }) => [apiVersion]),
    /** Known Services by `namespace/label=value`, using one label from each selector. */
    services: Map.groupBy(known.filter(hasSelector), selectorKey),
    /** One known object for each kind and namespace, such as `Secret/shop`. */
    places: firstBy((object) => [`${kindOf(object)}/${object.metadata.namespace}`]),
    /** Known StatefulSets by the names of their PVCs without the ordinal, such as `shop/data-db`. */
    claimants: new Map(known.flatMap((set) => pvcPrefixes(set).map((prefix) => [prefix, set]))),
    /** One known object for each Helm release, by `describeTracker`. */
    releases: helmReleasesOf(known),
  };
}

type Reason = Omit<Served, 'object'>;

function reasonToServe(object: KubeObject, index: KnownIndex): Reason | undefined {
  const kind = kindOf(object);
  if (WEBHOOK_KINDS.includes(kind)) return backedByKnown(object, index);
  const release = isHelmRecord(object) ? helmReleaseOf(object) : undefined;
  if (release !== undefined)
    return servedBy(index.releases.get(describeTracker(release)), 'helm-release', 'metadata.labels');
  switch (kind) {
    case 'ClusterRole.rbac.authorization.k8s.io':
      return partOfRole(object, index) ?? grantedRole(object, index);
    case 'APIService.apiregistration.k8s.io':
      return servingVersion(object, index) ?? backedByKnown(object, index);
    case 'EndpointSlice.discovery.k8s.io':
      return index.keys.has(sliceOwner(object) ?? '')
        ? servedBy(sliceOwner(object), 'service-endpoints', 'metadata.labels')
        : undefined;
    case 'Service':
      return servedBy(selectedBy(object, podsBehind(object), index), 'service-selector', 'spec.selector');
    case 'NetworkPolicy.networking.k8s.io':
      return servedBy(selectedBy(object, podSelector(object), index), 'network-policy', 'spec.podSelector');
    case 'PersistentVolumeClaim':
      return adoptablePvc(object, index);
    case 'ReferenceGrant.gateway.networking.k8s.io':
      return grantForKnownReference(object, index);
    default:
      return SERVING_RULE_KINDS.has(kind)
        ? byRule(object, index)
        : (bindingOfKnownAccount(object, index) ?? backendOfKnownService(object, index));
  }
}

/** Matches an object that refers to a known object through one of the serving rules. */
function byRule(object: KubeObject, { inventory }: KnownIndex): Reason | undefined {
  const match = ruleMatchesOf(object, inventory, true).find(
    ({ rule, key }) => servesByRule(rule.name) && inventory.objects.has(key),
  );
  if (match === undefined) return undefined;
  const { rule, key, found } = match;
  return { by: key, rule: rule.name, field: found.field, certainty: rule.certainty };
}

const podSelector = (policy: KubeObject) => selectorAt(policy, 'spec', 'podSelector');

/** A Service with an empty selector selects nothing, unlike a NetworkPolicy, which then selects every pod. */
const podsBehind = (service: KubeObject): LabelSelector | undefined =>
  hasSelector(service) ? { matchLabels: labelsAt(service, 'spec', 'selector') } : undefined;

/** Returns the key of the first known workload that an object's selector matches. */
function selectedBy(
  { metadata }: KubeObject,
  selector: LabelSelector | undefined,
  { inventory }: KnownIndex,
): string | undefined {
  if (selector === undefined || metadata.namespace === undefined) return undefined;
  return inventory.workloadsMatching(metadata.namespace, selector)[0];
}

/** Matches a PVC that a known StatefulSet adopts, however many replicas it has. */
function adoptablePvc(pvc: KubeObject, { claimants }: KnownIndex): Reason | undefined {
  const { place: kindInNamespace, ordinal } = parsePvcName(pvc);
  const set = claimants.get(kindInNamespace);
  if (set === undefined || !hasOrdinal(set, ordinal)) return undefined;
  return servedBy(objectKey(set), 'claim-of-template', 'metadata.name');
}

/**
 * Matches a ReferenceGrant that allows known objects in another namespace to refer to a known object. Without it,
 * their reference is invalid.
 */
function grantForKnownReference(grant: KubeObject, { places, keys }: KnownIndex): Reason | undefined {
  const kindIn = (value: unknown) => kindName(textAt(value, 'group') ?? '', textAt(value, 'kind') ?? '');
  const isFrom = (from: unknown) => places.has(`${kindIn(from)}/${textAt(from, 'namespace')}`);
  if (!arrayAt(grant, 'spec', 'from').some(isFrom)) return undefined;
  const targets = arrayAt(grant, 'spec', 'to').map((to) => {
    const [kindInNamespace, name] = [`${kindIn(to)}/${grant.metadata.namespace}`, textAt(to, 'name')];
    return name === undefined ? places.get(kindInNamespace) : `${kindInNamespace}/${name}`;
  });
  const by = targets.find((key) => key !== undefined && keys.has(key));
  return servedBy(by, 'reference-grant', 'spec.to');
}

const servedBy = (by: string | undefined, rule: string, field: string): Reason | undefined =>
  by === undefined ? undefined : { by, rule, field, certainty: 'certain' };

function bindingOfKnownAccount(binding: KubeObject, { accounts }: KnownIndex): Reason | undefined {
  const by = granteesOf(binding)
    .map((grantee) => accounts.get(grantee))
    .find((key) => key !== undefined);
  return servedBy(by, 'binding-subject', 'subjects');
}

/**
 * Matches a configuration only if known Services back all its webhooks. A webhook without a backend would make the
 * recovery cluster reject the requests that it reviews.
 */
function backedByKnown(object: KubeObject, index: KnownIndex): Reason | undefined {
  const backends = backendsOf(object);
  const [first] = backends;
  if (first === undefined || backends.length < arrayAt(object, 'webhooks').length) return undefined;
  if (!backends.every(({ to }) => index.keys.has(refKey(to)))) return undefined;
  const rule = object.kind === 'APIService' ? 'api-service-backend' : 'webhook-backend';
  return servedBy(refKey(first.to), rule, first.field);
}

function servingVersion(object: KubeObject, { versions }: KnownIndex): Reason | undefined {
  const by = versions.get(aggregatedVersionOf(object) ?? '');
  return servedBy(by, 'aggregated-api', 'spec.version');
}

function partOfRole(role: KubeObject, { aggregating }: KnownIndex): Reason | undefined {
  const whole = aggregating.find((candidate) =>
    aggregationSelectors(candidate).some((selector) => matches(selector, role.metadata.labels ?? {})),
  );
  return servedBy(whole && objectKey(whole), 'aggregated-role', 'metadata.labels');
}

/** References to roles with a reserved name are not followed, because nearly all of those are built in. */
function grantedRole(role: KubeObject, index: KnownIndex): Reason | undefined {
  if (!isAddedPermission(role)) return undefined;
  const binding = [...index.inventory.objects.values()].find(
    (one) =>
      textAt(one, 'roleRef', 'kind') === role.kind && textAt(one, 'roleRef', 'name') === role.metadata.name,
  );
  return servedBy(binding && objectKey(binding), 'binding-role', 'roleRef.name');
}

/** Matches a workload behind a known Service, because a Service is useless without its backends. */
function backendOfKnownService(object: KubeObject, { services }: KnownIndex): Reason | undefined {
  const [service] = podTemplatesOf(object).flatMap(({ labels }) =>
    Object.entries(labels)
      .flatMap(([label, value]) => services.get(labelKey(object, label, value)) ?? [])
      .filter((one) => isSelectedBy(one, labels)),
  );
  return servedBy(service && objectKey(service), 'answers-service', 'metadata.labels');
}

export const hasSelector = (object: KubeObject): boolean =>
  kindOf(object) === 'Service' && Object.keys(labelsAt(object, 'spec', 'selector')).length > 0;

function selectorKey(service: KubeObject): string {
  const [[label, value] = ['', '']] = Object.entries(labelsAt(service, 'spec', 'selector'));
  return labelKey(service, label, value);
}

const labelKey = ({ metadata }: KubeObject, label: string, value: string): string =>
  `${metadata.namespace}/${label}=${value}`;

/** Returns the ServiceAccounts that an object is or runs as, in the notation of {@link granteesOf}. */
export function accountsOf(object: KubeObject): readonly string[] {
  const { name, namespace } = object.metadata;
  const running = podTemplatesOf(object).map((template) => `${namespace}/${serviceAccountOf(template)}`);
  const own = kindOf(object) === 'ServiceAccount' ? [`${namespace}/${name}`] : [];
  const found = [...running, ...own];
  return found.length === 0 ? [] : [...found, `${namespace}/*`];
}

/** Cluster-scoped serving kinds. A capture lists all their objects, even if they were not selected. */
export const CLUSTER_WIDE_SERVING_KINDS: readonly string[] = [
  'ClusterRole.rbac.authorization.k8s.io',
  'ClusterRoleBinding.rbac.authorization.k8s.io',
  ...WEBHOOK_KINDS,
  'APIService.apiregistration.k8s.io',
];

/** Rules whose references lead from a serving object to the object that it serves, with which it is captured. */
const SERVING_RULES: ReadonlySet<string> = new Set([
  'scale-target',
  'keda-scale-target',
  'vertical-scale-target',
  'disruption-budget',
  'ingress-backend',
  'route-backend',
  'backend-tls-target',
  'traefik-backend',
  'traefik-backend-v2',
  'istio-destination',
  'istio-ruled-host',
]);

export const servesByRule = (rule: string): boolean => SERVING_RULES.has(rule);

/** The kinds that the serving rules apply to. */
const SERVING_RULE_KINDS: ReadonlySet<string> = new Set(
  inferenceRules.flatMap(({ name, kinds }) => (servesByRule(name) && kinds !== 'all' ? kinds : [])),
);

/** Kinds that back a Service that is called from another namespace. Without them, the Service has no backends. */
export const BACKEND_KINDS: ReadonlySet<string> = new Set([
  // Pods and ReplicaSets are numerous, and nearly all of them are created by one of the other kinds.
  ...WORKLOAD_KINDS.filter((kind) => kind !== 'Pod' && kind !== 'ReplicaSet.apps'),
  'EndpointSlice.discovery.k8s.io',
  'RoleBinding.rbac.authorization.k8s.io',
  'ReferenceGrant.gateway.networking.k8s.io',
]);

/** All namespaced serving kinds. They are listed even if the selection includes only other kinds. */
export const NAMESPACED_SERVING_KINDS: ReadonlySet<string> = new Set([
  ...BACKEND_KINDS,
  ...SERVING_RULE_KINDS,
  'Service',
  'NetworkPolicy.networking.k8s.io',
  'PersistentVolumeClaim',
  // An instance is not replicated, but it has the MAC addresses and the run state of its VM.
  VMI,
]);
