/**
 * The request handler of the in-cluster console. It has no RBAC permissions and no state: each request to the API
 * server carries the user's token, over connections that have no credentials of their own.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '../../domain/base/time.ts';
import type { Transport } from '../../system/kube/client/transport.ts';
import type { GetLocal } from '../../system/probes/network.ts';
import { createHandler, type Handler, type SessionFacts, withErrorResponse } from '../handler.ts';
import type { ReadPage } from '../pages.ts';
import { sendJson } from '../responses.ts';
import { isApiRequest } from '../routes.ts';
import { type AccessDecision, decideAccess, LOG_IN } from './access.ts';
import { logIn, sendLogIn, showLogIn } from './log-in.ts';
import {
  type Caller,
  callerOf,
  cookieFor,
  identifyToken,
  namespaceOf,
  namespaceOfAccount,
  withToken,
} from './token.ts';

/** Each browser opens four. */
const MAX_WATCHES = 1000;

export interface ClusterConsoleParts {
  /** A transport without credentials. */
  readonly transport: Pick<Transport, 'relay' | 'pass'>;
  readonly readPage: ReadPage;
  readonly clock: Clock;
  readonly getLocal: GetLocal;
}

export function createClusterHandler(parts: ClusterConsoleParts): Handler {
  const { transport } = parts;
  const open = createHandler({
    ...parts,
    // The request has already passed the access check below.
    guard: () => ({ kind: 'allowed' }),
    connectionOf: (request) => {
      const { token } = knownCaller(request);
      return { relay: (apiRequest, signal) => transport.relay(withToken(apiRequest, token), signal) };
    },
    sessionOf: (request) => sessionOf(request, parts),
    maxWatches: MAX_WATCHES,
  });
  return (request, response) => {
    const decision = decideAccess(request);
    if (decision.kind === 'open') return open(request, response);
    withErrorResponse(() => respondTo(decision, request, response, transport))(request, response);
  };
}

async function respondTo(
  decision: Exclude<AccessDecision, { kind: 'open' }>,
  request: IncomingMessage,
  response: ServerResponse,
  transport: Pick<Transport, 'pass'>,
): Promise<void> {
  switch (decision.kind) {
    case 'alive':
      return void response.writeHead(200, { 'content-type': 'text/plain' }).end('ok\n');
    case 'to-log-in':
      return void response.writeHead(303, { location: LOG_IN }).end();
    case 'log-in-page':
      return showLogIn(request, response, transport);
    case 'log-in':
      return logIn(request, response, transport);
    case 'log-out': {
      const { host = '' } = request.headers;
      response.setHeader('set-cookie', [cookieFor('token', '', host), cookieFor('namespace', '', host)]);
      return sendJson(response, 200, {});
    }
    case 'refused': {
      const { status, message } = decision;
      return isApiRequest(request.url ?? '')
        ? sendJson(response, status, { message })
        : sendLogIn(response, status, { problem: message });
    }
  }
}

async function sessionOf(
  request: IncomingMessage,
  { transport }: ClusterConsoleParts,
): Promise<SessionFacts | undefined> {
  const { token, by } = knownCaller(request);
  const who = await identifyToken(token, transport);
  if (who.kind === 'refused') return undefined;
  const chosen = namespaceOf(request.headers);
  if (who.kind === 'unanswered') return { namespace: chosen ?? 'default' };
  const { name } = who;
  const namespace = chosen ?? namespaceOfAccount(name) ?? 'default';
  return { namespace, user: { name, canLogOut: by === 'cookie' } };
}

function knownCaller({ headers }: IncomingMessage): Caller {
  const caller = callerOf(headers);
  if (caller === undefined) throw new Error('a request without a token passed the access check');
  return caller;
}
