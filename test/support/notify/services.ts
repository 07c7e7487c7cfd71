/** Loopback servers that accept and refuse requests as Slack, Teams Workflows and PagerDuty document it. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { z } from 'zod';
import { parseJson } from '../../../src/api/fields.ts';
import { KEY_OF_SERVER_CERTIFICATE, SERVER_CERTIFICATE } from '../kube/certificates.ts';

export type Service = (body: unknown, request: IncomingMessage) => readonly [status: number, body: string];

export interface RunningService {
  readonly url: string;
  readonly port: number;
  /** The bodies of the accepted requests. */
  readonly accepted: unknown[];
  close(): Promise<void>;
}

export async function serve(
  service: Service,
  { isTls = false, host = '127.0.0.1', port: wanted = 0 } = {},
): Promise<RunningService> {
  const accepted: unknown[] = [];
  const handle = (request: IncomingMessage, response: ServerResponse): void => {
    text(request)
      .then((raw) => {
        const [status, answer] = service(parseJson(raw), request);
        if (status < 300) accepted.push(parseJson(raw));
        response.writeHead(status).end(answer);
      })
      .catch(() => response.writeHead(500).end());
  };
  const server = isTls
    ? createTlsServer({ cert: SERVER_CERTIFICATE, key: KEY_OF_SERVER_CERTIFICATE }, handle)
    : createServer(handle);
  await new Promise<void>((resolve) => server.listen(wanted, host, resolve));
  const { port } = server.address() as AddressInfo;
  const close = () => new Promise<void>((resolve) => server.close(() => resolve()));
  return { url: `${isTls ? 'https' : 'http'}://${host}:${port}`, port, accepted, close };
}

const isJson = ({ headers }: IncomingMessage) => headers['content-type']?.startsWith('application/json');
const plainText = (max: number) =>
  z.object({ type: z.literal('plain_text'), text: z.string().min(1).max(max) });
const slackBlocks = z.object({
  blocks: z
    .array(
      z.union([
        z.object({ type: z.literal('header'), text: plainText(150) }),
        z.object({ type: z.literal('section'), text: plainText(3000) }),
      ]),
    )
    .optional(),
});

export const SLACK_PATH = '/services/T000/B000/hunter2hunter2';

export const slack: Service = (body, request) => {
  if (request.url !== SLACK_PATH) return [404, 'no_service'];
  if (!isJson(request) || body === undefined) return [400, 'invalid_payload'];
  if (!z.object({ text: z.string().min(1) }).safeParse(body).success) return [400, 'no_text'];
  return slackBlocks.safeParse(body).success ? [200, 'ok'] : [400, 'invalid_blocks'];
};

const card = z.object({
  type: z.literal('AdaptiveCard'),
  version: z.enum(['1.2', '1.3', '1.4']),
  body: z.array(z.object({ type: z.string() })).min(1),
});
const teamsMessage = z.object({
  type: z.literal('message'),
  attachments: z
    .array(z.object({ contentType: z.literal('application/vnd.microsoft.card.adaptive'), content: card }))
    .min(1),
});

export const TEAMS_PATH = '/workflows/1/triggers/manual/paths/invoke?api-version=2016-06-01&sig=hunter2';

/** Stricter than Teams, which can respond with 202 and fail the workflow run afterwards. */
export const teams: Service = (body, request) => {
  if (request.url !== TEAMS_PATH) return [401, '{"error":{"code":"AuthorizationFailed"}}'];
  return isJson(request) && teamsMessage.safeParse(body).success && JSON.stringify(body).length < 28_000
    ? [202, '']
    : [400, '{"error":{"code":"TriggerInputSchemaMismatch"}}'];
};

export const ROUTING_KEY = 'hunter2'.padEnd(32, '0');
const keys = { routing_key: z.string(), dedup_key: z.string().min(1).max(255) };
const pagerDutyEvent = z.union([
  z.object({ ...keys, event_action: z.literal('resolve') }),
  z.object({
    ...keys,
    event_action: z.literal('trigger'),
    payload: z.object({
      summary: z.string().min(1).max(1024),
      source: z.string().min(1),
      severity: z.enum(['critical', 'error', 'warning', 'info']),
      timestamp: z.iso.datetime().optional(),
    }),
  }),
]);

/** @param open the summaries of the open alerts by dedup key, which the service updates */
export const pagerDuty =
  (open: Map<string, string>): Service =>
  (body) => {
    const event = pagerDutyEvent.safeParse(body).data;
    if (event === undefined) return [400, '{"status":"invalid event","message":"Event object is invalid"}'];
    if (event.routing_key !== ROUTING_KEY) return [400, 'Invalid routing key'];
    if (event.event_action === 'trigger') open.set(event.dedup_key, event.payload.summary);
    else open.delete(event.dedup_key);
    return [202, '{"status":"success","message":"Event processed"}'];
  };
