/**
 * Publishes DNS records through external-dns. Each record has one ExternalName Service in the objective cluster, whose
 * annotations hold the targets, so switching DNS means changing an annotation. Only external-dns writes to the DNS
 * provider. This module deletes nothing and never changes a Service that Antipode does not own.
 */
import { createHash } from 'node:crypto';
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { type AddressCheck, addressChecks } from '../../domain/graph/dns/address-check.ts';
import {
  type Desired,
  type DnsRecord,
  desiredOf,
  type Frontend,
  frontendAddresses,
  frontendOf,
  parseTarget,
  publishProblem,
  retainedAddressProblem,
  type Side,
  type Target,
  ttlOf,
  valuesOf,
} from '../../domain/graph/dns/desired.ts';
import { matches } from '../../domain/objects/labels.ts';
import { EXTERNAL_DNS_PREFIXES } from '../../domain/objects/routed-hostnames.ts';
import { denialOf, describeDenial, toPublish } from '../../domain/records/access/grant.ts';
import type { Cluster, ClusterAccess } from '../../system/kube/cluster.ts';
import { grantOf } from '../../system/kube/confined-cluster.ts';
import { GATEWAYS, INGRESSES, SERVICES } from '../../system/kube/resource-types.ts';

/** Holds a hash of the hostname, so that a record's Service can be found in any namespace. */
export const RECORD_LABEL = 'antipode.dev/dns-record';
/** The region that the record points to. It is stored on the Service, so it outlives executions, scenarios and status. */
export const REGION_ANNOTATION = 'antipode.dev/region';
/** ExternalName Services require a name, which the `target` annotation overrides. RFC 2606 reserves `.invalid`. */
const PLACEHOLDER = 'see-annotations.invalid';

export interface PublishRecordRequest {
  readonly scenario: { readonly namespace: string; readonly name: string };
  readonly record: DnsRecord;
  readonly side: Side;
  /** Name of that side's region. */
  readonly regionName: string;
  /** That region's cluster, used to read the addresses of a Service, Ingress or Gateway. */
  readonly region: ClusterAccess;
  /** Runs before the record's targets or region change. @returns why they must not change yet */
  readonly check?: (checks: readonly AddressCheck[]) => Promise<string | undefined>;
}

export type PublishRecordResult =
  | {
      readonly kind: 'announced';
      readonly desired: Desired;
      /** The Service as external-dns names it: `service/<namespace>/<name>`. */
      readonly resource: string;
      /** True if the targets changed, in which case DNS may still serve the previous ones. */
      readonly isChanged: boolean;
    }
  /** No address is available or serving yet, so the caller should retry. Nothing was written. */
  | { readonly kind: 'waiting'; readonly message: string }
  /** The record cannot be published as specified. Nothing was written. */
  | { readonly kind: 'refused'; readonly message: string };

export type DnsPublisher = ReturnType<typeof externalDnsPublisher>;

/** A DNS record as currently published by its Service. */
export interface PublishedRecord {
  readonly hostname: string;
  /** Name of the Service, in the scenario's namespace. */
  readonly service: string;
  /** Undefined if the annotation has been removed from the Service. */
  readonly region: string | undefined;
  readonly targets: readonly Target[];
  /** Seconds. */
  readonly ttl?: number | undefined;
}

export const externalDnsPublisher = (objective: Cluster) => ({
  /** Points the record's Service at the targets of the given side, unless it is up to date. @throws KubeError */
  announce: (request: PublishRecordRequest, signal: AbortSignal) => publishRecord(objective, request, signal),
});

/** Determines the targets that the record has for one side. @throws KubeError */
export async function resolveRecord(
  { record, side, region }: Pick<PublishRecordRequest, 'record' | 'side' | 'region'>,
  signal: AbortSignal,
): Promise<
  | { readonly kind: 'desired'; readonly desired: Desired; readonly frontend: KubeObject | undefined }
  | Exclude<PublishRecordResult, { kind: 'announced' }>
> {
  const wanted = frontendOf(record[side]);
  const frontend = wanted && (await readFrontend(region, wanted, signal));
  if (typeof frontend === 'string') return { kind: 'waiting', message: frontend };
  const result = desiredOf(record, frontend ? frontendAddresses(frontend) : (record[side].addresses ?? []));
  if (result.kind === 'desired') return { ...result, frontend };
  return result.kind === 'empty' ? { kind: 'waiting', message: result.message } : result;
}

async function publishRecord(
  objective: Cluster,
  request: PublishRecordRequest,
  signal: AbortSignal,
): Promise<PublishRecordResult> {
  const { scenario, regionName, region, record } = request;
  const denial =
    region.kind === 'available' ? denialOf(grantOf(region.cluster), toPublish(record.hostname)) : undefined;
  if (denial !== undefined) return { kind: 'refused', message: describeDenial(denial) };
  const result = await resolveRecord(request, signal);
  if (result.kind !== 'desired') return result;
  const name = serviceName(record.hostname);
  const [existing, publishers] = await Promise.all([
    objective.get(SERVICES, { namespace: scenario.namespace, name }, signal),
    objective.list(SERVICES, { labelSelector: `${RECORD_LABEL}=${hashOf(record.hostname)}` }, signal),
  ]);
  const desired = { ...result.desired, ttl: ttlOf(record, existing && publishedTtl(existing)) };
  const wanted = buildRecordService(scenario, desired, regionName);
  const problem = conflict(request, desired, existing, publishers.items);
  if (problem !== undefined) return { kind: 'refused', message: problem };
  const isChanged =
    existing !== undefined && valuesOf(publishedTargets(existing)) !== valuesOf(desired.targets);
  const isMoved = existing?.metadata.annotations?.[REGION_ANNOTATION] !== regionName;
  if (request.check !== undefined && (isChanged || isMoved)) {
    const previous = isMoved && existing !== undefined ? publishedTargets(existing) : [];
    const retained = retainedAddressProblem(result.frontend, desired.targets, previous);
    if (retained !== undefined)
      return { kind: 'waiting', message: `${desired.hostname} is not switched, because ${retained}` };
    const notServing = await request.check(addressChecks(request.record, desired.targets, result.frontend));
    if (notServing !== undefined)
      return {
        kind: 'waiting',
        message: `${desired.hostname} is not switched, because ${notServing}. If only the operator cannot reach it, set check.protocol to None in the record`,
      };
  }
  if (existing === undefined || !isUpToDate(existing, wanted)) {
    // Do not force when creating: a Service with this name that is created concurrently must not be overwritten.
    await objective.apply(wanted, { fieldManager: FIELD_MANAGER, force: existing !== undefined }, signal);
  }

  return { kind: 'announced', desired, resource: `service/${scenario.namespace}/${name}`, isChanged };
}

const hashOf = (hostname: string): string => createHash('sha256').update(hostname).digest('hex').slice(0, 10);

/** Returns a readable name of at most 63 characters, unique per hostname: `antipode-shop-example-com-1a2b3c4d5e`. */
export function serviceName(hostname: string): string {
  const readable = hostname
    .replace('*', 'any')
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(0, 42);
  return `antipode-${readable.replace(/-+$/, '')}-${hashOf(hostname)}`;
}

/**
 * Builds the Service that makes external-dns publish `desired`.
 * @param region the region that the targets belong to
 */
export function buildRecordService(
  scenario: PublishRecordRequest['scenario'],
  desired: Desired,
  region: string,
): KubeObject {
  const content = {
    hostname: desired.hostname,
    target: desired.targets.map((target) => target.value).join(','),
    ttl: String(desired.ttl),
  };
  const annotations = Object.fromEntries(
    EXTERNAL_DNS_PREFIXES.flatMap((prefix) =>
      Object.entries(content).map(([key, value]) => [prefix + key, value]),
    ),
  );
  const alias = desired.targets.find((target) => target.type === 'CNAME');
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      namespace: scenario.namespace,
      name: serviceName(desired.hostname),
      labels: { [SCENARIO_LABEL]: scenarioLabel(scenario), [RECORD_LABEL]: hashOf(desired.hostname) },
      annotations: { ...annotations, [REGION_ANNOTATION]: region },
    },
    spec: { type: 'ExternalName', externalName: alias?.value ?? PLACEHOLDER },
  };
}

/** Whether a live Service already carries every label and annotation of `wanted`, and its spec. */
function isUpToDate(existing: KubeObject, wanted: KubeObject): boolean {
  return (
    matches({ matchLabels: wanted.metadata.labels }, existing.metadata.labels ?? {}) &&
    matches({ matchLabels: wanted.metadata.annotations }, existing.metadata.annotations ?? {}) &&
    textAt(existing, 'spec', 'type') === 'ExternalName' &&
    textAt(existing, 'spec', 'externalName') === textAt(wanted, 'spec', 'externalName')
  );
}

/** Returns why the Service must not be written, or undefined if there is no conflict. */
function conflict(
  { scenario, record, side }: PublishRecordRequest,
  desired: Desired,
  existing: KubeObject | undefined,
  publishers: readonly KubeObject[],
): string | undefined {
  // If two Services publish the same hostname, external-dns merges their targets.
  const duplicate = publishers.find((publisher) => publisher.metadata.namespace !== scenario.namespace);
  if (duplicate !== undefined) {
    const other =
      duplicate.metadata.labels?.[SCENARIO_LABEL] ?? `in namespace ${duplicate.metadata.namespace}`;
    return `${desired.hostname} is already published by scenario ${other} (Service ${duplicate.metadata.namespace}/${duplicate.metadata.name}): remove the record from one of the two scenarios and delete that Service`;
  }
  if (existing === undefined) return undefined;
  const service = `${scenario.namespace}/${existing.metadata.name}`;
  const location = `Service ${service} in the objective cluster`;
  const owner = existing.metadata.labels?.[SCENARIO_LABEL];
  if (owner === undefined || existing.metadata.labels?.[RECORD_LABEL] !== hashOf(desired.hostname)) {
    return `cannot publish ${desired.hostname}: ${location} exists and was not created by Antipode. Rename or delete that Service`;
  }
  if (owner !== scenarioLabel(scenario)) {
    return `${desired.hostname} is already published by scenario ${owner} (${location}): remove the record from one of the two scenarios. To keep it in this one, then run: kubectl -n ${scenario.namespace} label --overwrite service ${existing.metadata.name} ${SCENARIO_LABEL}=${scenarioLabel(scenario)}`;
  }
  const announced = { service, targets: publishedTargets(existing) };
  return publishProblem(record, side, desired.targets, announced);
}

/** Lists the DNS records that a scenario's Services currently publish. @throws KubeError */
export async function listPublishedRecords(
  objective: Cluster,
  scenario: PublishRecordRequest['scenario'],
  signal: AbortSignal,
): Promise<readonly PublishedRecord[]> {
  const { namespace } = scenario;
  const labelSelector = `${SCENARIO_LABEL}=${scenarioLabel(scenario)},${RECORD_LABEL}`;
  const { items } = await objective.list(SERVICES, { namespace, labelSelector }, signal);
  return items.flatMap((service) => {
    const hostname = readAnnotation(service, 'hostname');
    const region = service.metadata.annotations?.[REGION_ANNOTATION];
    const targets = publishedTargets(service);
    return hostname === undefined
      ? []
      : [{ hostname, service: service.metadata.name, region, targets, ttl: publishedTtl(service) }];
  });
}

/** Reads an external-dns annotation under the newer prefix. */
const readAnnotation = (service: KubeObject, key: string): string | undefined =>
  service.metadata.annotations?.[`${EXTERNAL_DNS_PREFIXES[1]}${key}`];

function publishedTtl(service: KubeObject): number | undefined {
  const ttl = Number(readAnnotation(service, 'ttl'));
  return Number.isInteger(ttl) && ttl > 0 ? ttl : undefined;
}

function publishedTargets(existing: KubeObject): readonly Target[] {
  return (readAnnotation(existing, 'target') ?? '')
    .split(',')
    .map(parseTarget)
    .filter((target) => target !== undefined);
}

const FRONTEND_TYPES = { Service: SERVICES, Ingress: INGRESSES, Gateway: GATEWAYS };

/** @returns the object if it has an address, and otherwise what is being waited for. @throws KubeError */
async function readFrontend(
  region: ClusterAccess,
  { kind, namespace, name }: Frontend,
  signal: AbortSignal,
): Promise<KubeObject | string> {
  if (region.kind === 'unavailable') return region.message;
  const object = await region.cluster.get(FRONTEND_TYPES[kind], { namespace, name }, signal);
  const title = `${kind} ${namespace}/${name} in ${region.cluster.name}`;
  if (object === undefined) return `${title} does not exist`;
  return frontendAddresses(object).length > 0 ? object : `${title} has no load balancer address yet`;
}
