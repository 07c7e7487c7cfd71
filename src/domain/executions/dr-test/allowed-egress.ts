/** Translates the entries of `verification.allowEgress` into NetworkPolicy rules. Pure. */

import { z } from 'zod';
import { arrayAt, at, type Fields, parseJson, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { EgressEntry } from '../../../api/v1alpha1/dr-scenario-verification.ts';
import { addressPeer } from '../../objects/address-peer.ts';
import { labelsAt } from '../../objects/labels.ts';
import { destinationOf } from '../../records/access/grant.ts';
import { API_SERVICE } from '../../records/scenario/test-namespace.ts';
import { RESOLVE_HOSTS_PROGRAM } from './embedded-programs.ts';
import { byName } from './network-policies.ts';

export const hostsOf = (entries: readonly EgressEntry[]): readonly string[] => [
  ...new Set(entries.flatMap(({ host }) => host ?? [])),
];

export function egressWarnings(entries: readonly EgressEntry[]): readonly string[] {
  const destinations = entries.map((entry) => `${destinationOf(entry)} on port ${entry.port}`);
  return entries.length === 0 ? [] : [`The DR test was allowed to reach ${destinations.join(', ')}.`];
}

export type HostAddresses = ReadonlyMap<string, readonly string[]>;

/** Hosts are resolved in the recovery region, where a private endpoint may have another address. */
export const resolveCommand = (file: string, hosts: readonly string[]): readonly string[] => [
  'node',
  '-e',
  RESOLVE_HOSTS_PROGRAM,
  file,
  ...hosts,
];

const resolved = z.array(z.array(z.union([z.ipv4(), z.ipv6()])));
/** The owner of an allowed host name must not be able to open the node or a cloud's metadata server. */
const LOCAL_ADDRESS = /^(0\.|127\.|169\.254\.|::|fe[89ab].:|fd00:ec2:|fd20:ce:)/i;

/** Reads the result of {@link resolveCommand}. */
export function hostAddressesIn(output: string, hosts: readonly string[]): HostAddresses {
  const lists = resolved.safeParse(parseJson(output)).data ?? [];
  const remote = lists.map((addresses) => addresses.filter((address) => !LOCAL_ADDRESS.test(address)));
  return new Map(hosts.map((host, index) => [host, remote[index] ?? []]));
}

/** Lines for /etc/hosts. Without them, a host that rotates its addresses would soon resolve to a forbidden one. */
export const pinnedHosts = (hosts: HostAddresses): string =>
  [...hosts].flatMap(([host, addresses]) => addresses.map((address) => `${address}\t${host}\n`)).join('');

export interface EgressFacts {
  /** The Service that the entry names, if it exists. */
  readonly service: KubeObject | undefined;
  readonly hosts: HostAddresses;
  readonly apiServers: readonly string[];
  /** The application's namespaces, under their names in both regions. */
  readonly ownNamespaces: readonly string[];
}

export type EgressRule =
  | { readonly kind: 'rule'; readonly rule: Fields }
  /** `problem` follows the destination in a sentence. */
  | { readonly kind: 'invalid'; readonly problem: string };

const invalid = (problem: string): EgressRule => ({ kind: 'invalid', problem });

/** A rule without peers would allow every address. */
const allow = (to: readonly Fields[], port: unknown): EgressRule =>
  to.length === 0
    ? invalid('has no address, or only loopback and link-local ones: correct it, or use cidr')
    : { kind: 'rule', rule: { to, ports: [{ protocol: 'TCP', port }] } };

export function egressRule(entry: EgressEntry, facts: EgressFacts): EgressRule {
  const { host, cidr, port } = entry;
  if (entry.service !== undefined) return serviceRule(entry, facts);
  if (host !== undefined) return allow((facts.hosts.get(host) ?? []).map(addressPeer), port);
  return allow([{ ipBlock: { cidr } }], port);
}

/** A NetworkPolicy sees a connection after the Service's address and port have been replaced by the Pod's. */
function serviceRule(entry: EgressEntry, { service, apiServers, ownNamespaces }: EgressFacts): EgressRule {
  if (service === undefined) return invalid('does not exist: create the Service, or correct the entry');
  const port = arrayAt(service, 'spec', 'ports').find(
    (one) => at(one, 'port') === entry.port && (textAt(one, 'protocol') ?? 'TCP') === 'TCP',
  );
  const targetPort = at(port, 'targetPort') ?? entry.port;
  const { namespace = '' } = service.metadata;
  const matchLabels = labelsAt(service, 'spec', 'selector');
  const isApi = entry.service === API_SERVICE;
  if (!isApi && ownNamespaces.includes(namespace))
    return invalid('is in a namespace of the application, whose names resolve to the test: remove the entry');
  if (!isApi && Object.keys(matchLabels).length === 0) return invalid('has no selector: use host or cidr');
  if (port === undefined) return invalid(`has no TCP port ${entry.port}: use one of the Service's ports`);
  const pods = { namespaceSelector: byName('In', [namespace]), podSelector: { matchLabels } };
  return allow(isApi ? apiServers.map(addressPeer) : [pods], targetPort);
}
