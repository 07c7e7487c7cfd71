/** Runs DNS queries for probes, DNS record checks and alerts, each with a new resolver. */

import { CONNREFUSED, NODATA, NOTFOUND, TIMEOUT } from 'node:dns';
import { Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { textAt } from '../../api/fields.ts';
import { classifyNetworkError } from '../../domain/base/network-errors.ts';
import { bareHost } from '../../domain/base/proxy.ts';
import { type Millis, seconds } from '../../domain/base/time.ts';
import type { Answers, Resolution, ServerReply } from '../../domain/graph/dns/classify-answers.ts';
import { scopedAbort } from '../runtime/deadline.ts';

export interface ResolverOptions {
  /** DNS servers as `ip` or `ip:port`. Default: the system's servers. */
  readonly servers?: readonly string[] | undefined;
  /** Timeout for each of the two attempts of a query. Default: the library's timeout. */
  readonly timeout?: Millis;
}

/**
 * Runs `use` with a new resolver, so that the library's cache cannot answer in place of the server. Pending queries
 * are cancelled when `signal` aborts and when `use` settles.
 */
export async function withNewResolver<T>(
  { servers, ...options }: ResolverOptions,
  signal: AbortSignal,
  use: (resolver: Resolver) => Promise<T>,
): Promise<T> {
  const resolver = new Resolver({ ...options, tries: 2 });
  if (servers !== undefined) resolver.setServers(servers);
  using queries = scopedAbort(signal);
  queries.signal.addEventListener('abort', () => resolver.cancel());
  return await use(resolver);
}

/** Loopback names are never sent to DNS (RFC 6761). */
export const isLoopbackName = (host: string): boolean => host === 'localhost' || host.endsWith('.localhost');

// Runs DNS queries and returns missing records and server errors as values instead of exceptions.

/**
 * Like {@link withNewResolver}, but throws the abort reason, so that a cancelled query is not taken for a server error.
 */
export async function withResolver<T>(
  options: ResolverOptions,
  signal: AbortSignal,
  use: (resolver: Resolver) => Promise<T>,
): Promise<T> {
  signal.throwIfAborted();
  try {
    return await withNewResolver(options, signal, use);
  } finally {
    signal.throwIfAborted();
  }
}

type Query<T> = { readonly kind: 'found'; readonly values: readonly T[] } | Exclude<ServerReply, Answers>;

export const valuesOf = <T>(answer: Query<T>): readonly T[] => (answer.kind === 'found' ? answer.values : []);

/** A name that has no record of the requested type yields `found` with no values. */
export async function query<T>(answer: Promise<readonly T[]>): Promise<Query<T>> {
  try {
    return { kind: 'found', values: await answer };
  } catch (error) {
    const code = textAt(error, 'code');
    if (code === NODATA) return { kind: 'found', values: [] };
    if (code === NOTFOUND) return { kind: 'nxdomain' };
    const cause = code === undefined ? String(error) : (classifyNetworkError(code)?.description ?? code);
    return code === TIMEOUT || code === CONNREFUSED
      ? { kind: 'silent', message: `is unreachable (${cause})` }
      : { kind: 'unable', message: `could not answer (${cause})` };
  }
}

/** Resolver errors and timeouts are returned, not thrown. */
export type HostResolver = (host: string, signal: AbortSignal) => Promise<Resolution>;

/**
 * Resolves a hostname through the operator's system resolver, including its cache. The name may be in any zone, even a
 * private one that only this resolver knows.
 */
export function hostResolver(options: ResolverOptions): HostResolver {
  return (host, signal) =>
    withResolver(options, signal, async (resolver) => {
      const answers = await Promise.all([query(resolver.resolve4(host)), query(resolver.resolve6(host))]);
      const addresses = answers.flatMap(valuesOf);
      if (addresses.length > 0) return { kind: 'resolved', addresses };
      const failure = answers.find(({ kind }) => kind === 'silent' || kind === 'unable');
      return failure !== undefined && 'message' in failure
        ? { kind: 'unresolved', message: `the DNS resolver ${failure.message}` }
        : { kind: 'resolved', addresses };
    });
}

/** Time one query to one DNS server may take. */
export const DNS_QUERY_TIMEOUT = seconds(2);

/**
 * Lists every address of a host name, by querying the DNS servers directly.
 * @param servers DNS servers to use instead of the system's
 */
export function hostAddresses(servers?: readonly string[]): AddressesOf {
  return async (host, signal) => {
    if (isIP(bareHost({ hostname: host })) !== 0 || isLoopbackName(host)) return [];
    return withNewResolver({ servers, timeout: DNS_QUERY_TIMEOUT }, signal, async (resolver) => {
      // A dual-stack replica has an address in each family, and needs each alert only once.
      const v4 = await resolver.resolve4(host).catch(noAddresses);
      return v4.length > 0 ? v4 : resolver.resolve6(host).catch(noAddresses);
    });
  };
}

/** The request then resolves the host itself, and reports the DNS error. */
function noAddresses(error: unknown): readonly string[] {
  if (textAt(error, 'code') === undefined) throw error;
  return [];
}

/** Returns no address if the host is not a DNS name or cannot be resolved. */
export type AddressesOf = (host: string, signal: AbortSignal) => Promise<readonly string[]>;
