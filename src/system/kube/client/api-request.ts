/** The requests and responses of the transport, and their HTTP form. */
import type { Dispatcher } from 'undici';
import { FIELD_MANAGER } from '../../../api/ownership.ts';
import type { Millis } from '../../../domain/base/time.ts';
import { orAborted } from '../../runtime/deadline.ts';
import type { RawOptions, Releasing } from '../cluster.ts';
import type { Authenticated, HttpRequest, HttpResponse } from './connection-pool.ts';
import type { Connection, RequestHeaders } from './kubeconfig.ts';

/** Whether a request may be resent when it is unknown if the server processed it. */
export type Repeatable = 'repeatable' | 'once';

export interface ApiRequest extends Releasing, RawOptions {
  /** For messages and metrics: `get`, `list`, `apply`… */
  readonly verb: string;
  readonly method: Dispatcher.HttpMethod;
  /** Path and query below the server's URL, starting with a slash. */
  readonly path: string;
  readonly kind: string;
  /** `shop/web`, absent for lists. */
  readonly name?: string;
  readonly body?: { readonly contentType: string; readonly text: string };
  /** Default `application/json`. */
  readonly accept?: string;
  /** Additional headers, with lowercase names. Authentication headers override them. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly repeat: Repeatable;
  /** It only reads, and is sent without waiting for the identity check. */
  readonly isUnchecked?: boolean;
  /** Defaults to the transport's call or list deadline. */
  readonly deadline?: Millis;
  /** Turns the body of a successful response into its `text`, once per attempt. By default the whole body is read. */
  readonly read?: (body: AsyncIterable<Buffer>) => Promise<string>;
}

/** A repeatable GET. @param details replace the defaults */
export const getRequest = (path: string, details: Partial<ApiRequest> = {}): ApiRequest => ({
  verb: 'get',
  method: 'GET',
  path,
  kind: path,
  repeat: 'repeatable',
  ...details,
});

export type ApiResponse =
  | { readonly kind: 'ok'; readonly text: string }
  /** A GET or DELETE returned 404 because the named object is missing, while its kind and path exist. */
  | { readonly kind: 'object-missing' };

// Converts an ApiRequest to an HTTP request.

/**
 * undici honours the signal only once a request has a connection. This also rejects while the request is waiting for
 * one; the request is then never sent.
 */
export const startHttp = ({ send }: Authenticated, request: HttpRequest): Promise<HttpResponse> =>
  orAborted(send(request), request.signal);

export function toHttp(
  connection: Connection,
  request: ApiRequest,
  authentication: RequestHeaders,
  signal: AbortSignal,
): HttpRequest {
  const { origin, pathname } = new URL(connection.server);
  return {
    origin,
    path: `${pathname === '/' ? '' : pathname}${request.path}`,
    method: request.method,
    headers: {
      'user-agent': FIELD_MANAGER,
      accept: request.accept ?? 'application/json',
      ...request.headers,
      ...authentication,
      ...(request.body && { 'content-type': request.body.contentType }),
    },
    body: request.body?.text ?? null,
    signal,
  };
}
