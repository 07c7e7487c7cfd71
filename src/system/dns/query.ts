/** Runs DNS queries and returns missing records and server errors as values instead of exceptions. */
import { CONNREFUSED, NODATA, NOTFOUND, TIMEOUT } from 'node:dns';
import type { Resolver } from 'node:dns/promises';
import { textAt } from '../../api/fields.ts';
import { classifyNetworkError } from '../../domain/base/network-errors.ts';
import type { Millis } from '../../domain/base/time.ts';
import type { Answers, ServerReply } from '../../domain/graph/dns/classify-answers.ts';
import { withNewResolver } from './resolver.ts';

/**
 * Like {@link withNewResolver}, but throws the abort reason, so that a cancelled query is not taken for a server error.
 * @param servers `ip:port`; undefined selects the system's servers
 */
export async function withResolver<T>(
  servers: readonly string[] | undefined,
  timeout: Millis,
  signal: AbortSignal,
  use: (resolver: Resolver) => Promise<T>,
): Promise<T> {
  signal.throwIfAborted();
  try {
    return await withNewResolver({ servers, timeout }, signal, use);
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
