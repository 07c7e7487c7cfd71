/** The console's request handler: checks access, routes the request, then serves or forwards it. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '../domain/base/time.ts';
import type { Transport } from '../system/kube/client/transport.ts';
import type { GetLocal } from '../system/probes/network.ts';
import type { Guard } from './guard.ts';
import { kubeRouteOf } from './kube-routes.ts';
import type { ReadPage } from './pages.ts';
import { createPassThrough, type PassThrough, sendInspection } from './pass-through.ts';
import { sendReport } from './report.ts';
import { sendJson, sendPage, sendRefusal, setCommonHeaders } from './responses.ts';
import { isApiRequest, splitUrl } from './routes.ts';

/** The user and context that `/api/session` returns. */
export interface SessionFacts {
  /** The context of the user's kubeconfig. */
  readonly context?: string;
  /** The default namespace. */
  readonly namespace: string;
  /** Absent in a local console, and while the user is not known. */
  readonly user?: { readonly name: string; readonly canLogOut: boolean };
}

export interface ConsoleParts {
  readonly guard: Guard;
  /** A connection to the objective cluster with the credentials of the request, which the guard has allowed. */
  readonly connectionOf: (request: IncomingMessage) => Pick<Transport, 'relay'>;
  /** Undefined if the cluster rejects the user's token. */
  readonly sessionOf: (request: IncomingMessage) => Promise<SessionFacts | undefined>;
  readonly readPage: ReadPage;
  readonly clock: Clock;
  readonly getLocal: GetLocal;
  /** The limit of concurrent watches. @default 64, enough for several windows with one watch per kind */
  readonly maxWatches?: number;
}

export type Handler = (request: IncomingMessage, response: ServerResponse) => void;

export function createHandler(parts: ConsoleParts): Handler {
  const passThrough = createPassThrough(parts.maxWatches);
  return withErrorResponse((request, response) => answer(parts, passThrough, request, response));
}

/** Ensures that every request gets a response with the common headers, even if `work` throws. */
export function withErrorResponse(
  work: (request: IncomingMessage, response: ServerResponse) => Promise<void>,
): Handler {
  return (request, response) => {
    setCommonHeaders(response);
    work(request, response).catch(() => {
      // The error is unexpected and its message could contain anything, so it is not sent to the client.
      if (response.headersSent) response.destroy();
      else sendJson(response, 500, { message: 'internal error in the console server' });
    });
  };
}

const KUBE = '/api/kube';
const REPORT = /^\/api\/reports\/([a-z0-9][-a-z0-9]*)\/([a-z0-9][-.a-z0-9]*)$/;
const STATIC_FILE = /^\/([a-z0-9][-.a-z0-9]*)$/i;

async function answer(
  parts: ConsoleParts,
  passThrough: PassThrough,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const verdict = parts.guard(request);
  if (verdict.kind === 'enter')
    return void response.writeHead(303, { location: '/', 'set-cookie': verdict.cookie }).end();
  if (verdict.kind === 'refused') {
    const { message } = verdict;
    return isApiRequest(request.url ?? '')
      ? sendJson(response, 403, { message })
      : sendRefusal(response, message);
  }
  const { method = '', url = '', headers } = request;
  const { path, query } = splitUrl(url);
  if (path.startsWith(`${KUBE}/`)) {
    const { accept, 'content-type': contentType } = headers;
    const route = kubeRouteOf({ method, path: path.slice(KUBE.length), query, accept, contentType });
    if (route.kind === 'allowed') return passThrough(route, parts.connectionOf(request), request, response);
    if (route.kind === 'wrong') return sendJson(response, route.status, { message: route.message });
  }
  if (method === 'POST' && path === '/api/inspect')
    return sendInspection(request, { ...parts, transport: parts.connectionOf(request) }, response);
  if (method !== 'GET') return sendJson(response, 404, { message: 'not found' });
  const [, namespace, name] = REPORT.exec(path) ?? [];
  if (namespace !== undefined && name !== undefined)
    return sendReport({ namespace, name }, parts.connectionOf(request), response);
  if (path === '/api/session') {
    const session = await parts.sessionOf(request);
    return session === undefined
      ? sendJson(response, 401, { message: 'your token is invalid or has expired' })
      : sendJson(response, 200, session);
  }
  const file = path === '/' ? 'index.html' : STATIC_FILE.exec(path)?.[1];
  const page = file === undefined ? undefined : await parts.readPage(file);
  if (page === undefined) return sendJson(response, 404, { message: 'not found' });
  return sendPage(request, response, page);
}
