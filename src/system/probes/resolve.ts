/**
 * Resolves a probe's host by querying the DNS servers directly. The system lookup (getaddrinfo) shares a small thread
 * pool with file I/O, so during a DNS outage a few probes would block the whole operator. As a result, /etc/hosts and
 * search domains are ignored: probe hosts must be fully qualified names or IP addresses.
 */
import type { Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { textAt } from '../../api/fields.ts';
import { classifyNetworkError } from '../../domain/base/network-errors.ts';
import { bareHost } from '../../domain/base/proxy.ts';
import { type Clock, millis } from '../../domain/base/time.ts';
import { isLoopbackName, withNewResolver } from '../dns/resolver.ts';
import { ProbeFailure } from './failure.ts';

/** True if the error is about the name. Every other error is a failure of the resolver. */
const isNameNotFound = (code: string): boolean => classifyNetworkError(code)?.category === 'dns-not-found';

/**
 * How long to wait for an IPv4 address once an IPv6 address is known. This is much longer than in RFC 8305 because only
 * one address is tried: an observer without IPv6 must not mistake a slow DNS answer for an endpoint without IPv4.
 */
const IPV4_GRACE_PERIOD = millis(500);

/**
 * @param host a name or an address; an IPv6 address may be in brackets, as in URLs
 * @param servers DNS servers to use instead of the system's, as `address` or `address:port`
 * @returns an IPv4 address if there is one, otherwise an IPv6 address. It does not wait for both, because some DNS
 *   servers never answer AAAA queries.
 * @throws ProbeFailure with reason `dns` or `resolver`; the latter also if `signal` aborts before an address is found
 */
export async function resolveHost(
  host: string,
  clock: Clock,
  signal: AbortSignal,
  servers?: readonly string[],
): Promise<string> {
  const bare = bareHost({ hostname: host });
  if (isIP(bare) !== 0) return bare;
  if (isLoopbackName(bare)) return '127.0.0.1';
  return withNewResolver({ servers }, signal, async (resolver) => {
    const address = await firstAddress(resolver, bare, clock);
    if (!signal.aborted) return address;
    throw new ProbeFailure('resolver', `the operator's DNS resolver timed out resolving ${bare}`);
  });
}

type Answer =
  { readonly kind: 'address'; readonly address: string } | { readonly kind: 'none'; readonly code: string };

async function firstAddress(resolver: Resolver, host: string, clock: Clock): Promise<string> {
  const v4 = answerOf(resolver.resolve4(host));
  const v6 = answerOf(resolver.resolve6(host));
  const first = await Promise.race([
    v4.then((answer) => (answer.kind === 'address' ? answer : v6)),
    v6.then((answer) => (answer.kind === 'address' ? preferIpv4(v4, answer, clock) : v4)),
  ]);
  if (first.kind === 'address') return first.address;
  const codes = (await Promise.all([v4, v6])).flatMap((answer) =>
    answer.kind === 'none' ? answer.code : [],
  );
  if (codes.every(isNameNotFound)) throw new ProbeFailure('dns', `no DNS address for ${host}`);
  throw new ProbeFailure(
    'resolver',
    `the operator's DNS resolver failed to resolve ${host}: ${[...new Set(codes)].join(', ')}`,
  );
}

/** Returns the IPv4 answer if it has an address and arrives in time, otherwise the IPv6 answer. */
async function preferIpv4(v4: Promise<Answer>, v6: Answer, clock: Clock): Promise<Answer> {
  const settled = new AbortController();
  // The sleep rejects only because the other answer came first.
  const fallback = clock.sleep(IPV4_GRACE_PERIOD, settled.signal).then(
    () => v6,
    () => v6,
  );
  const answer = await Promise.race([v4, fallback]);
  settled.abort();
  return answer.kind === 'address' ? answer : v6;
}

function answerOf(lookup: Promise<readonly string[]>): Promise<Answer> {
  return lookup.then(
    ([address]): Answer =>
      address === undefined ? { kind: 'none', code: 'ENODATA' } : { kind: 'address', address },
    (error: unknown): Answer => ({ kind: 'none', code: textAt(error, 'code') ?? 'UNKNOWN' }),
  );
}
