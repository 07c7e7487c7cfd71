/** Decides whether and when a request may be retried. */
import { type Millis, seconds } from '../domain/time.ts';

/** A 429 is returned before the request is processed. A 503 or 504 may come from a proxy after the server acted. */
export function worthRetrying(status: number, request: { readonly repeat: 'repeatable' | 'once' }): boolean {
  return status === 429 || (request.repeat === 'repeatable' && (status === 503 || status === 504));
}

/** Whether the failure guarantees that the server never received the request. */
export function neverSent(failure: unknown): boolean {
  return failure instanceof Error && 'code' in failure && failure.code === 'ECONNREFUSED';
}

/** Parses a Retry-After header. API servers send whole seconds. */
export function retryAfter(header: string | string[] | undefined): Millis | undefined {
  const value = typeof header === 'string' ? Number(header) : Number.NaN;
  return Number.isFinite(value) && value >= 0 ? seconds(value) : undefined;
}
