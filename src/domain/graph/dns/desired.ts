/**
 * Computes the desired targets of a scenario's DNS record and rejects changes that DNS cannot make safely. A record is
 * either A/AAAA addresses or one CNAME, and must keep its type: providers add the new type and remove the old one in
 * separate requests, so a type change either fails or leaves a gap in which the name does not exist.
 */

import { arrayAt, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { compareText } from '../../base/sorting.ts';

export type RecordType = 'A' | 'AAAA' | 'CNAME';

const IPV4 = /^(25[0-5]|2[0-4]\d|1?\d?\d)(\.(25[0-5]|2[0-4]\d|1?\d?\d)){3}$/;
const NAME = /^(?=.{1,253}$)[a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?(\.[a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?)*$/;

export interface Target {
  readonly type: RecordType;
  /** IPv6 addresses follow RFC 5952. Names are lower case, without a trailing dot. */
  readonly value: string;
}

/**
 * Parses DNS targets (IP addresses and host names) into a canonical form, so that they can be compared as text.
 * @returns undefined when `text` is neither an IP address nor a host name
 */
export function parseTarget(text: string): Target | undefined {
  const value = text.trim().toLowerCase();
  if (IPV4.test(value)) return { type: 'A', value };
  if (value.includes(':')) {
    const canonical = canonicalIpv6(value);
    return canonical === undefined ? undefined : { type: 'AAAA', value: canonical };
  }
  const name = value.endsWith('.') ? value.slice(0, -1) : value;
  // A name whose last label is a number is a mistyped address: no top-level domain is numeric (RFC 3696, 2).
  if (!NAME.test(name) || /(^|\.)\d+$/.test(name)) return undefined;
  return { type: 'CNAME', value: name };
}

/** The URL parser (WHATWG) validates and shortens IPv6 as RFC 5952 does, on every runtime alike. */
export const canonicalIpv6 = (text: string): string | undefined =>
  /^[0-9a-f:.]+$/.test(text) ? URL.parse(`http://[${text}]/`)?.hostname.slice(1, -1) : undefined;

export type DnsRecord = DRScenarioSpec['dns']['records'][number];
/** Selects one of a record's two sets of targets. */
export type Side = 'source' | 'recovery';

export interface Desired {
  readonly hostname: string;
  /** Seconds. */
  readonly ttl: number;
  /** Canonical, sorted, deduplicated and never empty. */
  readonly targets: readonly Target[];
}

export type DesiredResult =
  | { readonly kind: 'desired'; readonly desired: Desired }
  /** No address is available yet. */
  | { readonly kind: 'empty'; readonly message: string }
  | { readonly kind: 'refused'; readonly message: string };

/** In seconds. It is the lowest that Cloudflare accepts without an Enterprise plan. */
export const DEFAULT_TTL = 60;

/** A published record keeps its TTL unless the spec sets one. */
export const ttlOf = (record: DnsRecord, published?: number): number =>
  record.ttl ?? published ?? DEFAULT_TTL;

/** Returns the hostnames that a failover switches. */
export const hostnamesOf = ({ dns }: DRScenarioSpec): readonly string[] =>
  dns.records.map(({ hostname }) => hostname);

/** Changes with every edit of the records. */
export const recordsKeyOf = ({ dns }: DRScenarioSpec): string => JSON.stringify(dns.records);

/** @param addresses the addresses of one side, from the spec or from a Service's status */
export function desiredOf(record: DnsRecord, addresses: readonly string[]): DesiredResult {
  const { hostname } = record;
  if (addresses.length === 0) return { kind: 'empty', message: `there is no address for ${hostname} yet` };
  const targets = new Map<string, Target>();
  for (const address of addresses) {
    const target = parseTarget(address);
    if (target === undefined) {
      return {
        kind: 'refused',
        message: `target "${address}" of ${hostname} is neither an IP address nor a host name`,
      };
    }
    targets.set(target.value, target);
  }
  const sorted = [...targets.values()].toSorted((a, b) => compareText(a.value, b.value));
  if (sorted.length > 1 && sorted.some(({ type }) => type === 'CNAME')) {
    return {
      kind: 'refused',
      message: `${hostname} would resolve to ${valuesOf(sorted)}: a record must have either IP addresses or exactly one host name`,
    };
  }
  return { kind: 'desired', desired: { hostname, ttl: ttlOf(record), targets: sorted } };
}

export const valuesOf = (targets: readonly Target[]): string =>
  targets.map((target) => target.value).join(', ') || 'nothing';

const typesOf = (targets: readonly Target[]): readonly RecordType[] =>
  [...new Set(targets.map((target) => target.type))].toSorted();

const describeTypes = (targets: readonly Target[]): string => typesOf(targets).join('+');

/**
 * Returns why a record cannot change from `before` to `after`, or undefined if it can. An address family that only one
 * side has is also rejected: external-dns never deletes records under its safe policy (upsert-only), so the old
 * addresses would remain. The caller adds the remedy.
 */
export function changeProblem(
  hostname: string,
  before: readonly Target[],
  after: readonly Target[],
): string | undefined {
  const [was, becomes] = [describeTypes(before), describeTypes(after)];
  if (was === becomes || was === '' || becomes === '') return undefined;
  return `${hostname} would change from ${was} (${valuesOf(before)}) to ${becomes} (${valuesOf(after)}): DNS providers cannot change the record type without downtime or a stale record`;
}

const SAME_TYPES = 'use the same types on both sides';

/** Checks the spec alone for a type change. The addresses of Services are only known later. */
export function typeChange(record: DnsRecord): string | undefined {
  for (const { addresses } of [record.source, record.recovery]) {
    const result = addresses && desiredOf(record, addresses);
    if (result && result.kind !== 'desired') return result.message;
  }
  const source = specTargets(record, 'source');
  return source && dnsSwitchProblem(record, source);
}

/**
 * Returns why a failover could not switch a record that is published with `targets`. Returns undefined if it could, or
 * if the recovery addresses come from a Service and are not known yet.
 */
export function dnsSwitchProblem(record: DnsRecord, targets: readonly Target[]): string | undefined {
  const recovery = specTargets(record, 'recovery');
  const problem = recovery === undefined ? undefined : changeProblem(record.hostname, targets, recovery);
  return problem === undefined ? undefined : `${problem}; ${SAME_TYPES}`;
}

/** The targets that a record's Service currently publishes. */
export interface PublishedTargets {
  /** `namespace/name` of that Service, in the objective cluster. */
  readonly service: string;
  readonly targets: readonly Target[];
}

/**
 * Returns why `after`, the targets of `side`, must not replace the published targets, with the remedy. If the two sides
 * have different types, they must be made the same. If they already match, the record must be recreated.
 */
export function publishProblem(
  record: DnsRecord,
  side: Side,
  after: readonly Target[],
  { service, targets }: PublishedTargets,
): string | undefined {
  const problem = changeProblem(record.hostname, targets, after);
  if (problem === undefined) return undefined;
  const recreateRemedy = `delete Service ${service} in the objective cluster once, then delete the old records of ${record.hostname} and their TXT records at the DNS provider (external-dns keeps them under --policy=upsert-only); expect a gap in which the name does not resolve`;
  const other = specTargets(record, side === 'source' ? 'recovery' : 'source');
  if (other === undefined) return `${problem}; ${SAME_TYPES}, or ${recreateRemedy}`;
  const types = describeTypes(after);
  if (describeTypes(other) !== types) return `${problem}; ${SAME_TYPES}`;
  // Adding an address family leaves no stale record, and the other side has that family too.
  if (typesOf(targets).every((type) => typesOf(after).includes(type))) return undefined;
  return `${problem}; both sides of the record are now ${types}: ${recreateRemedy}`;
}

/** Returns the cause and remedy for each published record that a failover is already known to be unable to switch. */
export function unswitchableRecords(
  records: readonly DnsRecord[],
  names: readonly (PublishedTargets & { readonly hostname: string })[],
): readonly string[] {
  return records.flatMap((record) => {
    const recovery = specTargets(record, 'recovery');
    const announced = names.find(({ hostname }) => hostname === record.hostname);
    if (recovery === undefined || announced === undefined) return [];
    return publishProblem(record, 'recovery', recovery, announced) ?? [];
  });
}

/** Whether a record is published with the source addresses that its spec lists. Only captures read those of a Service. */
export function isPublished(record: DnsRecord, targets: readonly Target[] | undefined): boolean {
  return targets !== undefined && valuesOf(specTargets(record, 'source') ?? targets) === valuesOf(targets);
}

/** Returns the targets listed in the spec, or undefined if they come from a Service. */
function specTargets(record: DnsRecord, side: Side): readonly Target[] | undefined {
  const result = desiredOf(record, record[side].addresses ?? []);
  return result.kind === 'desired' ? result.desired.targets : undefined;
}

// Reads the Service, Ingress or Gateway whose load balancer is the target of a DNS record.

export interface Frontend {
  readonly kind: 'Service' | 'Ingress' | 'Gateway';
  readonly namespace: string;
  readonly name: string;
}

/** @returns undefined if the target lists its addresses */
export function frontendOf({ service, ingress, gateway }: DnsRecord[Side]): Frontend | undefined {
  if (service !== undefined) return { kind: 'Service', ...service };
  if (ingress !== undefined) return { kind: 'Ingress', ...ingress };
  return gateway && { kind: 'Gateway', ...gateway };
}

const GROUPS = { Service: '', Ingress: '.networking.k8s.io', Gateway: '.gateway.networking.k8s.io' };

export const frontendKey = ({ kind, namespace, name }: Frontend): string =>
  `${kind}${GROUPS[kind]}/${namespace}/${name}`;

/** A Gateway may report both its IP addresses and a host name for them, which one record cannot hold. */
export function frontendAddresses(object: KubeObject): readonly string[] {
  if (object.kind !== 'Gateway')
    return arrayAt(object, 'status', 'loadBalancer', 'ingress').flatMap(
      (entry) => textAt(entry, 'ip') ?? textAt(entry, 'hostname') ?? [],
    );
  const values = arrayAt(object, 'status', 'addresses')
    .filter((entry) => ['IPAddress', 'Hostname'].includes(textAt(entry, 'type') ?? 'IPAddress'))
    .flatMap((entry) => textAt(entry, 'value') ?? []);
  const ips = values.filter((value) => parseTarget(value)?.type !== 'CNAME');
  return ips.length > 0 ? ips : values;
}

/**
 * Gateway controllers may copy `spec.addresses` to the status without holding those addresses. A connection check does
 * not detect this while the previous region's load balancer still answers.
 * @returns why the targets may still belong to the previous region, with the remedy
 */
export function retainedAddressProblem(
  frontend: KubeObject | undefined,
  targets: readonly Target[],
  previous: readonly Target[],
): string | undefined {
  if (frontend?.kind !== 'Gateway' || arrayAt(frontend, 'spec', 'addresses').length === 0) return undefined;
  const retained = targets.find(({ value }) => previous.some((target) => target.value === value));
  const { namespace, name } = frontend.metadata;
  return (
    retained &&
    `Gateway ${namespace}/${name} still has the previous region's address ${retained.value}. Change its spec.addresses. If both regions share the address, set the record's targets to addresses instead of gateway`
  );
}

/** The TCP ports on which the frontend may serve, the most likely first. */
export function frontendPorts(object: KubeObject): readonly number[] {
  // Controllers also enable TLS and disable HTTP by annotation, so the spec does not tell which port is open.
  if (object.kind === 'Ingress') return [443, 80];
  return arrayAt(object, 'spec', object.kind === 'Gateway' ? 'listeners' : 'ports')
    .filter((entry) => !['UDP', 'SCTP'].includes(textAt(entry, 'protocol') ?? ''))
    .flatMap((entry) => numberAt(entry, 'port') ?? []);
}
