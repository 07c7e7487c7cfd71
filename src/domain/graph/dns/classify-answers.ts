/**
 * Decides whether every authoritative server returns exactly the desired targets. Each server's reply, including a
 * timeout, is passed in as a value.
 */
import { type Desired, parseTarget, type RecordType, valuesOf } from './desired.ts';

// Decides whether a record points to its desired host name when the zone serves addresses instead of a CNAME. Route 53
// turns a load balancer's host name into an ALIAS, and other providers flatten CNAMEs; both serve the host's current
// addresses. Such an answer comes from a single host, so one address that is unique to the desired host vouches for
// the rest, which may have been rotated since. A proxy serves its own addresses before and after a switch, so those
// are inconclusive.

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

/** Returns the CNAME target, if there is one. */
export const aliasOf = ({ targets }: Pick<Desired, 'targets'>): string | undefined =>
  targets.find(({ type }) => type === 'CNAME')?.value;

/** @param served the addresses from one server; must not be empty */
export function classifyAddresses(served: readonly string[], hosts: Hosts): Finding {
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
    ? { kind: 'right' }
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

const notShown = (message: string): Finding => ({ kind: 'wrong', message });
const likely = (message: string): Finding => ({ kind: 'likely', message });

const listWithVerb = (addresses: readonly string[]): string =>
  `${addresses.join(', ')} ${addresses.length === 1 ? 'is' : 'are'}`;

/** Returns the values in canonical form, sorted and deduplicated. */
const canonical = (values: readonly string[]): readonly string[] =>
  [...new Set(values.map((value) => parseTarget(value)?.value ?? value))].toSorted();

type Finding =
  | { readonly kind: 'right' }
  /** `likely`: the record has probably been switched, but the addresses are not conclusive. */
  | { readonly kind: 'likely' | 'wrong'; readonly message: string };

export interface Answers {
  readonly kind: 'answers';
  /** The values by record type, as the server returned them. A type without records is empty. */
  readonly records: Readonly<Record<RecordType, readonly string[]>>;
  /** The longest TTL among the address records, in seconds. Undefined for a CNAME, whose TTL is not available. */
  readonly ttl: number | undefined;
}

export type ServerReply =
  | Answers
  | { readonly kind: 'nxdomain' }
  /** The query timed out or the connection was refused. */
  | { readonly kind: 'silent'; readonly message: string }
  /** The server returned an error such as REFUSED or SERVFAIL. */
  | { readonly kind: 'unable'; readonly message: string };

export interface ServerView {
  /** The server's name in messages: `ns1.example.com` or `192.0.2.53:53`. */
  readonly server: string;
  readonly reply: ServerReply;
}

export type AnswerClass =
  | { readonly kind: 'matches'; readonly message: string }
  /** At least one server answers and none contradicts, but some are unreachable or inconclusive. */
  | { readonly kind: 'partial'; readonly message: string }
  | { readonly kind: 'differs'; readonly message: string };

/** @param hosts the resolved addresses of the published host name; see `needsHosts` */
export function classifyAnswers(desired: Desired, views: readonly ServerView[], hosts?: Hosts): AnswerClass {
  if (views.length === 0) {
    return { kind: 'differs', message: `no authoritative server was found for ${desired.hostname}` };
  }
  const responding = views.flatMap(({ server, reply }) =>
    isDefiniteReply(reply) ? [{ server, reply }] : [],
  );
  // A server that returns an error is treated as unreachable, and the remaining servers decide.
  const silent = views.filter(({ reply }) => !isDefiniteReply(reply));
  const findings = responding.map((view) => ({ view, ...findingOf(desired, view, hosts) }));
  const wrong = findings.flatMap((finding) => (finding.kind === 'wrong' ? finding.message : []));
  if (wrong.length > 0) return { kind: 'differs', message: wrong.join('; ') };
  const errors = silent.map(({ server, reply }) => `${server} ${'message' in reply ? reply.message : ''}`);
  if (responding.length === 0) return { kind: 'differs', message: errors.join('; ') };
  const right = findings.flatMap(({ kind, view }) => (kind === 'right' ? view : []));
  const inconclusive = findings.flatMap((finding) => (finding.kind === 'likely' ? finding.message : []));
  const parts = [...(right.length > 0 ? [describeMatch(desired, right)] : []), ...inconclusive];
  const message = parts.join('; ') + ttlNote(desired, responding);
  if (silent.length === 0 && inconclusive.length === 0) return { kind: 'matches', message };
  return {
    kind: 'partial',
    message: errors.length === 0 ? message : `${message}; could not be checked: ${errors.join('; ')}`,
  };
}

type DefiniteReply = Extract<ServerReply, { readonly kind: 'answers' | 'nxdomain' }>;

export const isDefiniteReply = (reply: ServerReply): reply is DefiniteReply =>
  reply.kind === 'answers' || reply.kind === 'nxdomain';

/** True if a host name is desired but addresses are served, so the host must be resolved to compare them. */
export const needsHosts = (desired: Desired, views: readonly ServerView[]): boolean =>
  aliasOf(desired) !== undefined && answerOf(views) === 'addresses';

type AnswerKind = 'nothing' | 'alias' | 'addresses';

/** Returns the kind of record that the servers hold for the name: `addresses` if any server has them. */
export function answerOf(views: readonly ServerView[]): AnswerKind {
  const kinds = new Set(views.map(({ reply }) => kindOf(reply)));
  if (kinds.has('addresses')) return 'addresses';
  return kinds.has('alias') ? 'alias' : 'nothing';
}

function kindOf(reply: ServerReply): AnswerKind {
  if (reply.kind !== 'answers' || servedValues(reply).length === 0) return 'nothing';
  return reply.records.CNAME.length > 0 ? 'alias' : 'addresses';
}

/** Returns the name's own address records across all servers, or undefined if no server answered. */
export function addressesServed(views: readonly ServerView[]): readonly string[] | undefined {
  if (!views.some(({ reply }) => isDefiniteReply(reply))) return undefined;
  return canonical(
    views.flatMap(({ reply }) =>
      reply.kind === 'answers' && kindOf(reply) === 'addresses' ? servedValues(reply) : [],
    ),
  );
}

function findingOf(
  desired: Desired,
  { server, reply }: ServerView & { readonly reply: DefiniteReply },
  hosts: Hosts | undefined,
): Finding {
  const wrong = (message: string): Finding => ({ kind: 'wrong', message: `${server} ${message}` });
  if (reply.kind === 'nxdomain') return wrong(`reports that ${desired.hostname} does not exist`);
  const served = servedValues(reply);
  const values = desired.targets.map((target) => target.value);
  if (served.length === values.length && values.every((value) => served.includes(value)))
    return { kind: 'right' };
  if (hosts === undefined || kindOf(reply) !== 'addresses')
    return wrong(`returns ${served.join(', ') || 'nothing'} instead of ${values.join(', ')}`);
  const evidence = classifyAddresses(served, hosts);
  return evidence.kind === 'right' ? evidence : { ...evidence, message: `${server} ${evidence.message}` };
}

/** Address queries follow CNAMEs, so if there is a CNAME the addresses belong to its target. */
const servedValues = ({ records }: Answers): readonly string[] =>
  canonical(records.CNAME.length > 0 ? records.CNAME : [...records.A, ...records.AAAA]);

function describeMatch(desired: Desired, views: readonly ServerView[]): string {
  const alias = aliasOf(desired);
  const served = canonical(
    views.flatMap(({ reply }) => (reply.kind === 'answers' ? servedValues(reply) : [])),
  );
  const own = served.filter((value) => value !== alias);
  const answer =
    alias === undefined || own.length === 0
      ? valuesOf(desired.targets)
      : `${own.join(', ')} (addresses of ${alias})`;
  return `${desired.hostname} resolves to ${answer} on ${views.map(({ server }) => server).join(', ')}`;
}

/** In seconds, or 0 if no server reports one. */
export const longestTtl = (views: readonly ServerView[]): number =>
  Math.max(0, ...views.map(({ reply }) => (reply.kind === 'answers' ? (reply.ttl ?? 0) : 0)));

/** A TTL above the desired one keeps clients on the failed region for longer. */
function ttlNote(desired: Desired, views: readonly ServerView[]): string {
  const longest = longestTtl(views);
  return longest > desired.ttl
    ? `; warning: it is served with a TTL of ${longest}s instead of ${desired.ttl}s, so clients may cache the old answer for that long`
    : '';
}
