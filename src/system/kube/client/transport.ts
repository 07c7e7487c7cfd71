/**
 * Sends REST calls to one API server. It handles authentication, connection pooling, a deadline for every call and
 * retries within that deadline, and maps errors to {@link KubeError}. `cluster-client.ts` builds the object API on it.
 */

import { textAt } from '../../../api/fields.ts';
import { classifyNetworkError } from '../../../domain/base/network-errors.ts';
import type { ProxyFor } from '../../../domain/base/proxy.ts';
import {
  type Clock,
  between as elapsedBetween,
  type Millis,
  millis,
  seconds,
  type Tick,
} from '../../../domain/base/time.ts';
import { type BackoffPolicy, backoffDelay, type Random } from '../../runtime/backoff.ts';
import { DeadlineExceededError, openWithin, orAborted, withDeadline } from '../../runtime/deadline.ts';
import { readLimited } from '../../runtime/read-limited.ts';
import { createSlots, type Slots } from '../../runtime/slots.ts';
import { NotLeadingError } from '../controller/leader-election.ts';
import { KubeError } from '../errors.ts';
import type { ClientObserver } from '../observers.ts';
import { type ApiRequest, type ApiResponse, startHttp, toHttp } from './api-request.ts';
import {
  type ConnectionPool,
  MAX_CONNECTIONS,
  type MessageSocket,
  type OpenPool,
  type PoolKind,
} from './connection-pool.ts';
import { createIdentityCheck, type IdentityCheck } from './identity-check.ts';
import type { Connection } from './kubeconfig.ts';
import { ProxyError } from './proxy-error.ts';
import { errorFromFailure, errorFromResponse, isObjectMissing, malformed } from './status-error.ts';

/** The time limit of a call, including its retries and the wait for a free connection. */
export const CALL_DEADLINE = seconds(10);
/** The time limit of one page of a list. */
export const LIST_DEADLINE = seconds(60);
const RETRY: BackoffPolicy = { base: millis(200), max: seconds(3) };
/** A few attempts cover a server restart. Retrying until the deadline would only delay the error. */
const CONNECTION_ATTEMPTS = 3;

export interface Transport {
  readonly cluster: string;
  /** @throws KubeError; the signal's reason if the caller aborted */
  call(request: ApiRequest, signal: AbortSignal): Promise<ApiResponse>;
  /**
   * Opens a stream that lasts until it ends, fails or `signal` aborts; `signal`
   * should be for this stream alone. The deadline covers only the opening.
   * @throws KubeError
   */
  stream(request: ApiRequest, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  /**
   * Sends the request once and returns the response, whatever its status, with at most `maxBytes` of the body.
   * @throws KubeError if there is no response
   */
  pass(request: ApiRequest, maxBytes: number, signal: AbortSignal): Promise<BufferedResponse>;
  /**
   * Sends the request once and returns as soon as the headers arrive, whatever the status. The body is streamed.
   * As for `stream`, `signal` should be for this response alone, and the deadline covers only the headers.
   * @throws KubeError if there is no response
   */
  relay(request: ApiRequest, signal: AbortSignal): Promise<StreamedResponse>;
  /** Counts the 429 and 503 responses so far, including those to calls that later succeeded. */
  throttledResponses(): number;
  /**
   * Opens a WebSocket on a dedicated connection. The deadline covers only the handshake. The socket is returned
   * paused: the caller resumes and closes it.
   * @throws KubeError, with the server's message if it refuses the handshake
   */
  webSocket(request: ApiRequest, protocol: string, signal: AbortSignal): Promise<MessageSocket>;
  /** Uses the credentials of `connection`, which must be for the same server, for all later requests. */
  renew(connection: Connection): void;
  /** Destroys all pooled connections. Later calls throw. */
  close(): Promise<void>;
}

export type BufferedResponse = Pick<StreamedResponse, 'status' | 'date'> & { readonly text: string };

export interface StreamedResponse {
  readonly status: number;
  readonly contentType: string | undefined;
  /** The response's Date header. */
  readonly date: string | undefined;
  readonly body: AsyncIterable<Uint8Array>;
}

export interface TransportOptions {
  readonly cluster: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: ClientObserver;
  readonly openPool: OpenPool;
  /** Runs right before each attempt to send a write or start a command. It refuses by throwing NotLeadingError. */
  readonly beforeWrite?: (request: ApiRequest) => void;
  /** Default {@link CALL_DEADLINE}. */
  readonly callDeadline?: Millis;
  /** Default {@link LIST_DEADLINE}; for each page. */
  readonly listDeadline?: Millis;
  /** Default {@link MAX_CONNECTIONS}. */
  readonly maxConnections?: number;
  /** Applies if the kubeconfig has no `proxy-url`. Default: a direct connection. */
  readonly proxyFor?: ProxyFor | undefined;
}

export function createTransport(connection: Connection, options: TransportOptions): Transport {
  const proxy = connection.proxyUrl ?? options.proxyFor?.(new URL(connection.server));
  const pool = options.openPool(connection, options.maxConnections ?? MAX_CONNECTIONS, proxy);
  const lastAnswer = options.clock.tick();
  const caller: Caller = {
    connection,
    options,
    pool,
    lastAnswer,
    slots: createSlots(),
    refusals: 0,
    renewals: 0,
    identity: createIdentityCheck({
      ...options,
      knownUid: connection.knownUid,
      call: (request, signal) => callWithRetries(caller, request, signal),
    }),
  };
  return {
    cluster: options.cluster,
    call: (request, signal) => observed(caller, request, signal, () => call(caller, request, signal)),
    stream: (request, signal) => observed(caller, request, signal, () => openStream(caller, request, signal)),
    pass: (request, maxBytes, signal) =>
      observed(caller, request, signal, () => pass(caller, request, maxBytes, signal)),
    relay: (request, signal) => observed(caller, request, signal, () => relay(caller, request, signal)),
    throttledResponses: () => caller.refusals,
    webSocket: (request, protocol, signal) =>
      observed(caller, request, signal, () => openWebSocket(caller, request, protocol, signal)),
    renew: (renewed) => {
      caller.renewals += 1;
      caller.identity.forget();
      pool.renew(renewed);
    },
    close: () => pool.close(),
  };
}

interface Caller {
  readonly connection: Connection;
  readonly options: TransportOptions;
  readonly pool: ConnectionPool;
  /** When the server last responded to any request. */
  lastAnswer: Tick;
  /** One for each connection of the current pool for calls. */
  slots: Slots;
  refusals: number;
  /** How often the credentials were replaced. */
  renewals: number;
  readonly identity: IdentityCheck;
}

/** Reports the call to the observer, and ensures that it throws only a KubeError, NotLeadingError or the signal's reason. */
async function observed<T>(
  { options, connection }: Caller,
  request: ApiRequest,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const { cluster, clock, observer } = options;
  const start = clock.tick();
  const report = (code: string): void =>
    observer.request({ cluster, verb: request.verb, code, millis: elapsedBetween(start, clock.tick()) });
  try {
    // The deadline starts after the login.
    if (connection.logIn !== undefined) await orAborted(connection.logIn(), signal);
    const result = await work();
    report('OK');
    return result;
  } catch (error) {
    const mapped = errorFromFailure(error, { cluster, ...request });
    const isRefused = error instanceof NotLeadingError;
    report(signal.aborted || isRefused ? 'Cancelled' : mapped.code);
    signal.throwIfAborted();
    throw isRefused ? error : mapped;
  }
}

/** A health check runs beside the identity check. In sequence, a slow server would look like a failed one. */
async function call(caller: Caller, request: ApiRequest, signal: AbortSignal): Promise<ApiResponse> {
  if (request.isUrgent !== true || request.method !== 'GET') return callWithRetries(caller, request, signal);
  const response = callWithRetries(caller, { ...request, isUnchecked: true }, signal);
  // Its error is thrown below, unless the check fails.
  response.catch(() => undefined);
  await caller.identity.confirm(request, signal);
  return response;
}

async function callWithRetries(
  caller: Caller,
  request: ApiRequest,
  signal: AbortSignal,
): Promise<ApiResponse> {
  const { clock, random } = caller.options;
  const limit = limitOf(caller, request);
  const { attempts = CONNECTION_ATTEMPTS } = request;
  const start = clock.tick();
  return withDeadline(clock, limit, signal, async (bounded) => {
    for (let attempt = 0; ; attempt += 1) {
      const outcome = await tryOnce(caller, request, bounded);
      if (outcome.kind !== 'retry') return outcome;
      const wait = millis(Math.max(backoffDelay(RETRY, attempt, random), outcome.after ?? 0));
      const left = limit - elapsedBetween(start, clock.tick());
      // If the wait would pass the deadline, throw now: a timeout would hide the real error.
      const shouldGiveUp = wait >= left || (outcome.unanswered && attempt + 1 >= attempts);
      if (shouldGiveUp) throw outcome.error;
      await clock.sleep(wait, bounded);
    }
  });
}

function limitOf({ options }: Caller, request: ApiRequest): Millis {
  if (request.deadline !== undefined) return request.deadline;
  return request.verb === 'list'
    ? (options.listDeadline ?? LIST_DEADLINE)
    : (options.callDeadline ?? CALL_DEADLINE);
}

type Outcome =
  | ApiResponse
  | {
      readonly kind: 'retry';
      readonly error: KubeError;
      readonly unanswered: boolean;
      readonly after?: Millis | undefined;
    };

async function tryOnce(caller: Caller, request: ApiRequest, signal: AbortSignal): Promise<Outcome> {
  const context = { cluster: caller.options.cluster, ...request };
  const { renewals } = caller;
  let answer: Awaited<ReturnType<typeof exchange>>;
  try {
    answer = await exchangeInTurn(caller, request, signal);
  } catch (failure) {
    // A call that ran out of time or was cancelled has no time for another attempt.
    signal.throwIfAborted();
    // The identity check has had its own attempts.
    if (failure instanceof NotLeadingError || failure instanceof KubeError) throw failure;
    const error = errorFromFailure(failure, context);
    if (classifyNetworkError(textAt(failure, 'code') ?? '')?.category === 'client-closed') throw error;
    const safe = request.repeat === 'repeatable' || neverSent(failure);
    if (error.code === 'Unreachable' && safe) return { kind: 'retry', error, unanswered: true };
    throw error;
  }
  const { status, text, after } = answer;
  if (status === 429 || status === 503) caller.refusals += 1;
  if (status >= 200 && status < 300) return { kind: 'ok', text };
  // For other methods, a 404 may mean that the namespace is missing, which is an error.
  const lookedUp = request.method === 'GET' || request.method === 'DELETE';
  if (lookedUp && isObjectMissing(status, text)) return { kind: 'object-missing' };
  const error = errorFromResponse(status, text, context);
  // The credentials were rotated while the request was in flight. The server did not act on it, so a retry is safe.
  if (status === 401 && renewals !== caller.renewals) return { kind: 'retry', error, unanswered: false };
  if (worthRetrying(status, request)) return { kind: 'retry', error, unanswered: false, after };
  throw error;
}

/**
 * Calls wait here instead of in undici, which destroys a connection for each queued request that has been aborted.
 * Under overload, those handshakes would make the next requests time out too, indefinitely.
 */
function exchangeInTurn(caller: Caller, request: ApiRequest, signal: AbortSignal) {
  const { clock, maxConnections: limit = MAX_CONNECTIONS } = caller.options;
  const turn = { start: clock.tick(), slots: caller.slots };
  const send = (): ReturnType<typeof exchange> => exchange(caller, request, turn, signal);
  return request.isUrgent === true ? send() : caller.slots.run({ key: 'calls', limit }, signal, send);
}

async function exchange(
  caller: Caller,
  request: ApiRequest,
  { start, slots }: { readonly start: Tick; readonly slots: Slots },
  signal: AbortSignal,
) {
  const via = await prepare(caller, request.isUrgent === true ? 'urgent calls' : 'calls', request, signal);
  try {
    const response = await startHttp(via, toHttp(caller.connection, request, via.headers, signal));
    caller.lastAnswer = caller.options.clock.tick();
    const read = response.statusCode === 200 ? request.read : undefined;
    const text = await (read?.(response.body) ?? response.body.text());
    return { status: response.statusCode, text, after: retryAfter(response.headers['retry-after']) };
  } catch (error) {
    if (!signal.aborted) caller.identity.forget();
    // No request got a response while this one waited, so the pool's idle connections are probably dead too.
    // Each of them would make a later call wait for its full deadline.
    const silent = caller.lastAnswer < start;
    // A call that queued for an earlier pool says nothing about its replacement.
    const isCurrent = request.isUrgent === true || slots === caller.slots;
    if (silent && isCurrent && signal.reason instanceof DeadlineExceededError) {
      via.retire();
      if (request.isUrgent === true) caller.pool.retireCalls();
      caller.slots = createSlots();
    }
    throw error;
  }
}

function pass(
  caller: Caller,
  request: ApiRequest,
  maxBytes: number,
  signal: AbortSignal,
): Promise<BufferedResponse> {
  return withDeadline(caller.options.clock, limitOf(caller, request), signal, async (bounded) => {
    const { statusCode, headers, body } = await sendOnce(caller, 'calls', request, bounded);
    const text = (await readLimited(body, maxBytes)).bytes.toString();
    return { status: statusCode, text, date: textAt(headers, 'date') };
  });
}

/** The last checks before each attempt to send a request. */
async function prepare(caller: Caller, use: PoolKind, request: ApiRequest, signal: AbortSignal) {
  const { renewals } = caller;
  await caller.identity.confirm(request, signal);
  const via = await caller.pool.authenticated(use);
  // Behind a gateway for several clusters, new credentials may select another one.
  if (renewals !== caller.renewals) await caller.identity.confirm(request, signal);
  guardWrite(caller, request);
  return via;
}

async function sendOnce(caller: Caller, use: PoolKind, request: ApiRequest, signal: AbortSignal) {
  const via = await prepare(caller, use, request, signal);
  return startHttp(via, toHttp(caller.connection, request, via.headers, signal));
}

function openStream(caller: Caller, request: ApiRequest, signal: AbortSignal) {
  return openWithin(caller.options.clock, limitOf(caller, request), signal, async (open) => {
    const { statusCode, body } = await sendOnce(caller, 'watches', request, open);
    if (statusCode === 200) return watched(caller, body, signal);
    throw errorFromResponse(statusCode, await body.text(), { cluster: caller.options.cluster, ...request });
  });
}

/** A watch that ends is the first sign that its server is gone, and that the next connection may reach another. */
async function* watched({ identity }: Caller, body: AsyncIterable<Uint8Array>, signal: AbortSignal) {
  try {
    yield* body;
  } finally {
    if (!signal.aborted) identity.forget();
  }
}

function relay(caller: Caller, request: ApiRequest, signal: AbortSignal): Promise<StreamedResponse> {
  return openWithin(caller.options.clock, limitOf(caller, request), signal, async (open) => {
    // The response can stay open indefinitely, so it must not occupy a connection that calls wait for.
    const { statusCode, headers, body } = await sendOnce(caller, 'watches', request, open);
    return {
      status: statusCode,
      contentType: textAt(headers, 'content-type'),
      date: textAt(headers, 'date'),
      body,
    };
  });
}

function openWebSocket(
  caller: Caller,
  request: ApiRequest,
  protocol: string,
  signal: AbortSignal,
): Promise<MessageSocket> {
  const { connection, options, pool } = caller;
  return withDeadline(options.clock, limitOf(caller, request), signal, async (bounded) => {
    await caller.identity.confirm(request, bounded);
    guardWrite(caller, request);
    const upgrade = await pool.webSocket(toHttp(connection, request, {}, bounded), protocol);
    if (upgrade.kind === 'open') return upgrade.socket;
    const context = { cluster: options.cluster, ...request };
    throw upgrade.kind === 'refused'
      ? errorFromResponse(upgrade.status, upgrade.text, context)
      : malformed(context, `the server does not support ${protocol}`);
  });
}

function guardWrite({ options }: Caller, request: ApiRequest): void {
  const isWrite = request.method !== 'GET' || request.verb === 'exec';
  if (isWrite && request.isRelease !== true && request.isUnchecked !== true) options.beforeWrite?.(request);
}

/** A 429 is returned before the request is processed. A 503 or 504 may come from a proxy after the server acted. */
function worthRetrying(status: number, request: Pick<ApiRequest, 'repeat' | 'retriesServerError'>): boolean {
  if (status === 500) return request.retriesServerError === true;
  return status === 429 || (request.repeat === 'repeatable' && (status === 503 || status === 504));
}

/** Whether the failure guarantees that the server never received the request. */
function neverSent(failure: unknown): boolean {
  return failure instanceof ProxyError || textAt(failure, 'code') === 'ECONNREFUSED';
}

/** Parses a Retry-After header. API servers send whole seconds. */
function retryAfter(header: string | string[] | undefined): Millis | undefined {
  const value = typeof header === 'string' ? Number(header) : Number.NaN;
  return Number.isFinite(value) && value >= 0 ? seconds(value) : undefined;
}
