/**
 * Finds the values in an object that tie it to the source region or cluster: registries, cloud resources, zones and
 * cloud identities. It reads exactly the fields that transforms can change, so each reference has a fix. Secret data
 * is never read, because the results are published.
 */

import { arrayAt, at, fieldsAt, textAt } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { isImageField } from '../../../data/transforms/names.ts';
import { type Rewriter, rewrite } from '../../../data/transforms/rewrite.ts';
import { mapTexts } from '../../../data/transforms/text.ts';
import { activeText } from '../../../graph/infer/settings.ts';
import { IDENTITY_ANNOTATIONS } from '../../../objects/cloud-identity.ts';
import { type Path, pathText } from '../../../objects/field-path.ts';
import { kindOf } from '../../../objects/kinds.ts';
import { podTemplatesOf } from '../../../objects/pod-template.ts';
import { type AddressUse, addressAnnotations, assignedAddresses, withRole } from './addresses.ts';

export type ReferenceKind =
  /** A registry whose host name contains the source region. */
  | 'registry'
  /** A registry whose host name does not show its regions. */
  | 'unlocated-registry'
  /** A project in OpenShift's internal registry. */
  | 'internal-registry'
  /** A cloud resource whose name contains the source region. */
  | 'resource'
  /** A regional cloud resource whose ID does not show the region, such as a subnet. */
  | 'resource-id'
  /** An address that a Gateway or load balancer requests. */
  | 'address'
  | 'zone'
  | 'identity';

export interface RegionReference {
  readonly kind: ReferenceKind;
  readonly value: string;
  readonly field: string;
  /** The annotation of an identity, or the node label of a zone. */
  readonly key?: string;
  /** True if a recovery certainly needs the value. Otherwise only the application knows whether it does. */
  readonly isRequired: boolean;
}

/** The provider's names of both regions, such as `eu-west-1`. Undefined if unknown. */
export interface ProviderRegions {
  readonly source: string | undefined;
  readonly recovery: string | undefined;
}

export function referencesOf(object: KubeObject, regions: ProviderRegions): readonly RegionReference[] {
  // Two clusters in one region share its registries and cloud resources.
  const region = regions.source === regions.recovery ? undefined : regions.source?.toLowerCase();
  return [
    ...registriesOf(object, region),
    ...(region === undefined ? [] : [...resourcesOf(object, region), ...zonesOf(object, region)]),
    ...requestsOf(object),
    ...identitiesOf(object),
  ];
}

/** Amazon ECR, Google Artifact Registry, and the regional endpoints of Azure Container Registry. */
const REGIONAL_REGISTRIES: readonly RegExp[] = [
  /^\d{12}\.dkr[.-]ecr(?:-fips)?\.([a-z0-9-]+)\.(?:amazonaws\.com(?:\.cn)?|on\.aws)$/,
  /^([a-z0-9-]+)-docker\.pkg\.dev$/,
  /^[a-z0-9-]+\.([a-z0-9]+)\.geo\.azurecr\.(?:io|cn|us)$/,
];
const AZURE_REGISTRY = /^[a-z0-9-]+\.azurecr\.(?:io|cn|us)$/;
const INTERNAL_REGISTRY = /^image-registry\.openshift-image-registry\.svc(?:\.cluster\.local)?:5000$/;

function registriesOf(object: KubeObject, region: string | undefined): readonly RegionReference[] {
  const found: RegionReference[] = [];
  const collect: Rewriter = ({ name, value, path }) => {
    const registry = isImageField(name, path) && typeof value === 'string' && registryOf(value, region);
    if (registry) found.push({ ...registry, field: pathText(path) });
    return undefined;
  };
  rewrite(object, [collect], () => undefined);
  return found;
}

function registryOf(image: string, region: string | undefined): Omit<RegionReference, 'field'> | undefined {
  const [host = '', project, name] = image.split('/');
  if (INTERNAL_REGISTRY.test(host))
    // Every OpenShift cluster provides the images of the project `openshift`.
    return project === 'openshift' || name === undefined
      ? undefined
      : { kind: 'internal-registry', value: `${host}/${project}`, isRequired: true };
  if (region === undefined || project === undefined) return undefined;
  if (REGIONAL_REGISTRIES.some((pattern) => pattern.exec(host)?.[1] === region))
    return { kind: 'registry', value: host, isRequired: true };
  return AZURE_REGISTRY.test(host)
    ? { kind: 'unlocated-registry', value: host, isRequired: false }
    : undefined;
}

/** ARNs, and Google's resource names. The first group is the region. */
const REGIONAL_NAMES: readonly RegExp[] = [
  /\barn:aws[a-z-]{0,16}:[a-z0-9-]{1,64}:([a-z0-9-]{1,32}):\d{12}:[\w+=.@:/-]{1,400}/g,
  /\bprojects\/[\w.:-]{1,100}\/(?:locations|regions)\/([a-z0-9-]{1,32})\/[\w./-]{1,400}/g,
];
/** AWS IDs, and Azure's disk encryption sets, which must be in the region of their disks. */
const RESOURCE_ID =
  /(?<![\w-])(?:subnet|sg|vpc|eipalloc|fs|fsap)-(?:[0-9a-f]{17}|[0-9a-f]{8})(?![\w-])|\/subscriptions\/[\w-]{36}\/resourceGroups\/[\w.()-]{1,90}\/providers\/Microsoft\.Compute\/diskEncryptionSets\/[\w-]{1,80}/gi;

const LOAD_BALANCER_ANNOTATION =
  /^(alb\.ingress\.kubernetes\.io\/|service\.beta\.kubernetes\.io\/aws-load-balancer-)/;
const CLASS_KINDS: ReadonlySet<string> = new Set([
  'StorageClass.storage.k8s.io',
  'VolumeAttributesClass.storage.k8s.io',
]);
/** Kinds that configure the load balancers and network of their own cluster. */
const NETWORK_KIND = /\.(elbv2\.k8s\.aws|gateway\.k8s\.aws|vpcresources\.k8s\.aws|eks\.amazonaws\.com)$/;
/** Tags and labels of cloud resources only describe them. */
const DESCRIPTIVE = /(^|[/-])(tags?|labels)($|[A-Z_])/;
const LOCATION_PARAMETER = /^(location|region|zones?)$/i;

/** Whether a controller of the recovery cluster reads this field, and can only use resources of its own region. */
function isControllerSetting(kind: string, path: Path): boolean {
  if (path.some((step) => DESCRIPTIVE.test(String(step)))) return false;
  if (path[0] === 'metadata') return LOAD_BALANCER_ANNOTATION.test(String(path[2]));
  return CLASS_KINDS.has(kind) ? path[0] === 'parameters' : NETWORK_KIND.test(kind);
}

function resourcesOf(object: KubeObject, region: string): readonly RegionReference[] {
  const kind = kindOf(object);
  const found: RegionReference[] = [];
  mapTexts(object, (whole, path) => {
    const isRequired = isControllerSetting(kind, path);
    if (!isRequired && !whole.includes(region)) return whole;
    const text = activeText(String(path.at(-1)), whole);
    const add = (referenceKind: ReferenceKind, value: string) =>
      found.push({ kind: referenceKind, value, field: pathText(path), isRequired });
    for (const pattern of REGIONAL_NAMES)
      for (const [name, where] of text.matchAll(pattern)) if (where === region) add('resource', name);
    if (!isRequired) return whole;
    for (const [id] of text.matchAll(RESOURCE_ID)) add('resource-id', id);
    if (CLASS_KINDS.has(kind) && LOCATION_PARAMETER.test(String(path[1])))
      for (const place of text.split(/\s*,\s*/)) if (isWithin(region, place)) add('resource', place);
    return whole;
  });
  return found;
}

/** Whether `place` is the region or one of its zones: `eu-west-1a`, `europe-west1-b`, `westeurope-1`. */
const isWithin = (region: string, place: string): boolean =>
  place.startsWith(region) &&
  (/\d$/.test(region) ? /^(-?[a-z])?$/ : /^(-\d[a-z]?)?$/).test(place.slice(region.length));

const TOPOLOGY_LABELS: readonly string[] = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region'];

/** Finds scheduling constraints that only nodes of the source region satisfy. No autoscaler can help with these. */
function zonesOf(object: KubeObject, region: string): readonly RegionReference[] {
  return podTemplatesOf(object).flatMap(({ spec, path }) => {
    const pinned = (key: string, values: readonly unknown[], field: string): readonly RegionReference[] => {
      const places = values.filter((value) => typeof value === 'string');
      return TOPOLOGY_LABELS.includes(key) && places.every((place) => isWithin(region, place))
        ? places.map((value) => ({ kind: 'zone', key, value, field: `${path}.${field}`, isRequired: true }))
        : [];
    };
    const selected = Object.entries(fieldsAt(spec, 'nodeSelector') ?? {}).flatMap(([key, value]) =>
      pinned(key, [value], 'nodeSelector'),
    );
    const required = at(spec, 'affinity', 'nodeAffinity', 'requiredDuringSchedulingIgnoredDuringExecution');
    const terms = arrayAt(required, 'nodeSelectorTerms').map((term) =>
      arrayAt(term, 'matchExpressions')
        .filter((expression) => textAt(expression, 'operator') === 'In')
        .flatMap((expression) =>
          pinned(textAt(expression, 'key') ?? '', arrayAt(expression, 'values'), 'affinity.nodeAffinity'),
        ),
    );
    // Terms are alternatives, so one that allows another region is enough.
    return [...selected, ...(terms.every((term) => term.length > 0) ? terms.flat() : [])];
  });
}

/** An annotation certainly requests an address if the source's load balancer has got it. */
function requestsOf(object: KubeObject): readonly RegionReference[] {
  const isAssigned = (value: string): boolean =>
    withRole('balancer', [value]).some(([address]) => new Map(assignedAddresses(object)).has(address));
  const annotated = addressAnnotations(object)
    .filter(({ value }) => isAssigned(value))
    .map(({ key, value }) => ({
      value,
      field: pathText(['metadata', 'annotations', key]),
      isRequired: true,
    }));
  const isGateway = kindOf(object) === 'Gateway.gateway.networking.k8s.io';
  const listed = (isGateway ? arrayAt(object, 'spec', 'addresses') : []).map((address, index) => ({
    value: textAt(address, 'value') ?? '',
    field: pathText(['spec', 'addresses', index, 'value']),
    // A name can stand for a different address in each region.
    isRequired: (textAt(address, 'type') ?? 'IPAddress') === 'IPAddress',
  }));
  return [...annotated, ...listed].flatMap((one) => (one.value === '' ? [] : { ...one, kind: 'address' }));
}

/** Leaves out the uses that {@link referencesOf} reports. */
export const withoutReferences = (uses: readonly AddressUse[]): readonly AddressUse[] =>
  uses.filter(({ user, field }) => !requestsOf(user).some((request) => request.field === field));

function identitiesOf(object: KubeObject): readonly RegionReference[] {
  if (kindOf(object) !== 'ServiceAccount') return [];
  return Object.values(IDENTITY_ANNOTATIONS).flatMap((key) => {
    const value = object.metadata.annotations?.[key] ?? '';
    const field = pathText(['metadata', 'annotations', key]);
    return value === '' ? [] : [{ kind: 'identity', key, value, field, isRequired: false }];
  });
}
