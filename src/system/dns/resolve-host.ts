/**
 * Resolves a hostname through the operator's system resolver, including its cache. The name may be in any zone, even a
 * private one that only this resolver knows.
 */

import type { Millis } from '../../domain/base/time.ts';
import type { Resolution } from '../../domain/graph/dns/classify-answers.ts';
import { query, valuesOf, withResolver } from './query.ts';

/** Resolver errors and timeouts are returned, not thrown. */
export type HostResolver = (host: string, signal: AbortSignal) => Promise<Resolution>;

interface Options {
  /** Per query. The resolver counts as unreachable after two attempts. */
  readonly timeout: Millis;
  /** `ip:port` of DNS servers instead of the system's. */
  readonly servers?: readonly string[];
}

export function hostResolver({ timeout, servers }: Options): HostResolver {
  return (host, signal) =>
    withResolver(servers, timeout, signal, async (resolver) => {
      const answers = await Promise.all([query(resolver.resolve4(host)), query(resolver.resolve6(host))]);
      const addresses = answers.flatMap(valuesOf);
      if (addresses.length > 0) return { kind: 'resolved', addresses };
      const failure = answers.find(({ kind }) => kind === 'silent' || kind === 'unable');
      return failure !== undefined && 'message' in failure
        ? { kind: 'unresolved', message: `the DNS resolver ${failure.message}` }
        : { kind: 'resolved', addresses };
    });
}
