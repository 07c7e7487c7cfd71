/** Requests to the console's server, which forwards them to the API server with the user's own credentials. */
import { z } from 'zod';
import { parseJson } from '../../src/api/fields.ts';
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import { fromRfc3339, type Instant } from '../../src/domain/base/time.ts';

export const API = `/api/kube/apis/${API_VERSION}`;

export type Fetch = (path: string, init?: RequestInit) => Promise<Response>;

export const withTimeout =
  (fetch: Fetch, millis: number, ...signals: AbortSignal[]): Fetch =>
  (path, init) =>
    fetch(path, { ...init, signal: AbortSignal.any([...signals, AbortSignal.timeout(millis)]) });

/** An error response from the API server or a proxy, with the message of that response. */
export class RefusedError extends Error {
  override readonly name = 'RefusedError';
  readonly status: number;
  /** The Kubernetes Status reason, if the response has one. */
  readonly reason: string | undefined;
  constructor(status: number, message: string, reason?: string) {
    super(message);
    this.status = status;
    this.reason = reason;
  }
}

const refusal = z.object({ message: z.string(), reason: z.string().optional() });

/** @throws RefusedError for any response that is not 2xx */
export async function answered(response: Response): Promise<Response> {
  if (response.ok) return response;
  const { message = `HTTP status ${response.status}`, reason } = refusalIn(await response.text());
  throw new RefusedError(response.status, message, reason);
}

function refusalIn(text: string): Partial<z.infer<typeof refusal>> {
  const value = parseJson(text);
  if (value !== undefined) return refusal.safeParse(value).data ?? {};
  // A proxy's error page says no more than its status.
  return /^\s*(<|$)/.test(text) ? {} : { message: text.trim().slice(0, 500) };
}

/** The server's time, which is used because the device's clock may be wrong. */
export const timeOf = ({ headers }: Response): Instant | undefined => fromRfc3339(headers.get('date') ?? '');

const CONTENT_TYPES = { POST: 'application/json', PATCH: 'application/merge-patch+json' } as const;

/** Sends the `x-antipode` header, which a page of another site cannot set. @throws RefusedError */
export async function send(
  fetch: Fetch,
  method: 'POST' | 'PATCH',
  path: string,
  object: object,
): Promise<Response> {
  const response = await fetch(path, {
    method,
    headers: { 'content-type': CONTENT_TYPES[method], 'x-antipode': 'console' },
    body: JSON.stringify(object),
  });
  return answered(response);
}

/** @throws RefusedError */
export const read = async (fetch: Fetch, path: string): Promise<unknown> =>
  (await answered(await fetch(path))).json();

export const post = async (fetch: Fetch, path: string, object: object): Promise<unknown> =>
  (await send(fetch, 'POST', path, object)).json();

/** How the API server words a denial by RBAC, which its Status has in no field. */
const DENIAL =
  /^.* is forbidden: User ".*" cannot (\w+) resource "(.+?)" in API group ".*?"(?: in the namespace "(.+?)"| at the cluster scope)/;

export const lacksPermission = (action: string, namespace: string | undefined): string =>
  `You do not have permission to ${action} in ${namespace === undefined ? 'the whole cluster' : `namespace ${namespace}`}`;

export const messageOf = (error: unknown): string =>
  (error instanceof Error ? error.message : String(error)).replace(
    DENIAL,
    (_, verb: string, resource: string, namespace?: string) =>
      lacksPermission(`${verb} ${resource}`, namespace),
  );
