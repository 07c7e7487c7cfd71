/**
 * Streams responses to the browser: those of the API server, with status, content type and date, and the contents of
 * recovery points. If either side disconnects, the other is closed too.
 */

import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { definedFields, parseJson } from '../api/fields.ts';
import { type Client, inspection, readInspection } from '../replication/inspect/client.ts';
import { InspectError } from '../replication/inspect/error.ts';
import type { ApiRequest } from '../system/kube/client/api-request.ts';
import type { Transport } from '../system/kube/client/transport.ts';
import { KubeError } from '../system/kube/errors.ts';
import { orError } from '../system/runtime/deadline.ts';
import { deferred } from '../system/runtime/disposal.ts';
import type { KubeRoute } from './kube-routes.ts';
import { sendJson, whenClosed } from './responses.ts';
import { readBody } from './routes.ts';

export type PassThrough = (
  route: Extract<KubeRoute, { kind: 'allowed' }>,
  transport: Pick<Transport, 'relay'>,
  request: IncomingMessage,
  response: ServerResponse,
) => Promise<void>;

/** @param maxWatches the limit of concurrent watches */
export function createPassThrough(maxWatches = 64): PassThrough {
  let watches = 0;
  return async ({ request: apiRequest, lasts }, transport, request, response) => {
    if (lasts && watches >= maxWatches)
      return sendJson(response, 429, { message: 'too many console windows are open: close some of them' });
    const sent = await withBody(apiRequest, request);
    if (sent === undefined) {
      response.setHeader('connection', 'close');
      return sendJson(response, 413, {
        message: 'the request body exceeds the size limit of the API server',
      });
    }
    if (lasts) watches += 1;
    using _ = lasts ? deferred(() => (watches -= 1)) : undefined;
    await relay(sent, transport, response);
  };
}

async function withBody(apiRequest: ApiRequest, request: IncomingMessage): Promise<ApiRequest | undefined> {
  const { 'content-type': contentType } = request.headers;
  if (apiRequest.method === 'GET' || contentType === undefined) return apiRequest;
  const text = await readBody(request);
  return text === undefined ? undefined : { ...apiRequest, body: { contentType, text } };
}

async function relay(
  sent: ApiRequest,
  transport: Pick<Transport, 'relay'>,
  response: ServerResponse,
): Promise<void> {
  const signal = whenClosed(response);
  const answer = await orError(transport.relay(sent, signal), KubeError, signal);
  if (answer instanceof KubeError) return sendJson(response, 502, { message: answer.message });
  const { status, contentType, date, body } = answer;
  response.writeHead(status, {
    ...definedFields({ 'content-type': contentType, date }),
    // Otherwise nginx buffers the events of a watch until it has a few kilobytes.
    'x-accel-buffering': 'no',
  });
  // A watch may be idle for a long time, and the client needs to know that it is established.
  response.flushHeaders();
  // If one side disconnects, the pipeline closes the other, so there is no client left to report the error to.
  await pipeline(body, response).catch(() => undefined);
}

/** Serves a diff, listing or file from a recovery point, which it requests with the user's credentials. */
export async function sendInspection(
  request: IncomingMessage,
  client: Omit<Client, 'signal'>,
  response: ServerResponse,
): Promise<void> {
  const { data } = inspection.safeParse(parseJson((await readBody(request)) ?? ''));
  if (data === undefined)
    return sendJson(response, 400, { message: 'the request is not a valid inspection' });
  const signal = whenClosed(response);
  // A browser must never render a user's file in the console's origin.
  response.setHeader('content-type', 'application/octet-stream');
  try {
    for await (const chunk of readInspection(data, { ...client, signal }))
      if (!response.write(chunk)) await once(response, 'drain', { signal });
    response.end();
  } catch (error) {
    if (response.headersSent || !(error instanceof InspectError || error instanceof KubeError)) throw error;
    sendJson(response, 502, { message: error.message });
  }
}
