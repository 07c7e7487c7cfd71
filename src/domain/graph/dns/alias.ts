/**
 * Decides whether a record points to its desired host name when the zone serves addresses instead of a CNAME. Route 53
 * turns a load balancer's host name into an ALIAS, and other providers flatten CNAMEs; both serve the host's current
 * addresses. Such an answer comes from a single host, so one address that is unique to the desired host vouches for
 * the rest, which may have been rotated since. A proxy serves its own addresses before and after a switch, so those
 * are inconclusive.
 */
import { parseTarget } from './address.ts';
import type { Desired } from './desired.ts';

/** The result of resolving a host name. */
export type Resolution =
  /** `addresses` is empty if the name does not exist or has no address. */
  | { readonly kind: 'resolved'; readonly addresses: readonly string[] }
  | { readonly kind: 'unresolved'; readonly message: string };

export interface Host {
  readonly name: string;
  readonly found: Resolution;
}

export interface Hosts {
  /** The currently published target. */
  readonly desired: Host;
  /** The previously published target, if it is known and is a different host name. */
  readonly left: Host | undefined;
  /** The addresses served at the time of publishing. Undefined if that predates this process or the query failed. */
  readonly before: readonly string[] | undefined;
  /** True if the desired host is a load balancer's own name, so no other host shares its addresses. */
  readonly isBalancer: boolean;
}

export type AliasEvidence =
  | { readonly kind: 'shown' }
  /** The record has probably been switched, but the addresses are not conclusive. */
  | { readonly kind: 'likely'; readonly message: string }
  | { readonly kind: 'not-shown'; readonly message: string };

/** Returns the CNAME target, if there is one. */
export const aliasOf = ({ targets }: Pick<Desired, 'targets'>): string | undefined =>
  targets.find(({ type }) => type === 'CNAME')?.value;

/** @param served the addresses from one server; must not be empty */
export function classifyAddresses(served: readonly string[], hosts: Hosts): AliasEvidence {
  const { desired, before, isBalancer } = hosts;
  const answer = canonical(served);
  const prefix = `returns ${answer.join(', ')} instead of ${desired.name}`;
  if (desired.found.kind === 'unresolved')
    return notShown(`${prefix}, which could not be resolved for comparison: ${desired.found.message}`);
  const desiredAddresses = canonical(desired.found.addresses);
  const rest = answer.filter((address) => !desiredAddresses.includes(address));
  const old = describeStale(rest, hosts);
  if (old !== undefined) return notShown(`${prefix}: ${old}`);
  const known = answer.filter((address) => desiredAddresses.includes(address));
  if (known.length === 0)
    return notShown(`${prefix}, which has ${desiredAddresses.join(', ') || 'no address'}`);
  const shared = isBalancer ? undefined : describeShared(known, hosts);
  if (shared !== undefined)
    return notShown(`${prefix}: ${shared}, so the record's target cannot be determined`);
  if (rest.length > 0)
    return likely(
      `${prefix}: ${listWithVerb(rest)} not among the current addresses of ${desired.name}, but the others are; load balancers rotate their addresses`,
    );
  return isBalancer || before !== undefined
    ? { kind: 'shown' }
    : likely(`${prefix}, which has these addresses; other hosts may share them`);
}

/** Describes the addresses that show the old target is still being served, if there are any. */
function describeStale(addresses: readonly string[], { left, before = [] }: Hosts): string | undefined {
  const previousAddresses = addressesOf(left);
  const foreign = addresses.filter((address) => previousAddresses.includes(address));
  if (left !== undefined && foreign.length > 0)
    return `${listWithVerb(foreign)} from the previous target ${left.name}`;
  const earlier = addresses.filter((address) => canonical(before).includes(address));
  return earlier.length > 0 ? `${listWithVerb(earlier)} from before the change was published` : undefined;
}

/** Explains why addresses of the desired host are inconclusive. Returns undefined if they are unique to it. */
function describeShared(addresses: readonly string[], { left, before = [] }: Hosts): string | undefined {
  const previousAddresses = addressesOf(left);
  if (left !== undefined && addresses.every((address) => previousAddresses.includes(address)))
    return `${left.name} has ${addresses.length === 1 ? 'it' : 'them'} too`;
  const earlier = canonical(before);
  return addresses.some((address) => earlier.includes(address))
    ? 'it already did before the change was published'
    : undefined;
}

const addressesOf = (host: Host | undefined): readonly string[] =>
  host?.found.kind === 'resolved' ? canonical(host.found.addresses) : [];

const notShown = (message: string): AliasEvidence => ({ kind: 'not-shown', message });
const likely = (message: string): AliasEvidence => ({ kind: 'likely', message });

const listWithVerb = (addresses: readonly string[]): string =>
  `${addresses.join(', ')} ${addresses.length === 1 ? 'is' : 'are'}`;

/** Returns the values in canonical form, sorted and deduplicated. */
export const canonical = (values: readonly string[]): readonly string[] =>
  [...new Set(values.map((value) => parseTarget(value)?.value ?? value))].toSorted();
