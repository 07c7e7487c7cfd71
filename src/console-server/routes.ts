/** Reads a request: its route, its cookies and its body. The guard decides whether it is allowed. */
import type { IncomingMessage } from 'node:http';
import { readLimited } from '../system/runtime/read-limited.ts';
import { type KubeRoute, kubeRouteOf } from './kube-routes.ts';

export type Route =
  /** A static file. */
  | { readonly kind: 'page'; readonly name: string }
  /** The user and cluster information. */
  | { readonly kind: 'session' }
  /** An execution's verified report. */
  | { readonly kind: 'report'; readonly namespace: string; readonly name: string }
  /** A diff, listing or file from a recovery point. */
  | { readonly kind: 'inspect' }
  | { readonly kind: 'kube'; readonly route: KubeRoute }
  | { readonly kind: 'unknown' };

/** The parts of a request that routing and access control use. */
export type ConsoleRequest = Pick<IncomingMessage, 'method' | 'url' | 'headers'>;

const KUBE = '/api/kube';
const REPORT = /^\/api\/reports\/([a-z0-9][-a-z0-9]*)\/([a-z0-9][-.a-z0-9]*)$/;

export function routeOf({ method = '', url = '', headers }: ConsoleRequest): Route {
  const { path, query } = splitUrl(url);
  if (path.startsWith(`${KUBE}/`)) {
    const { accept, 'content-type': contentType } = headers;
    const request = { method, path: path.slice(KUBE.length), query, accept, contentType };
    return { kind: 'kube', route: kubeRouteOf(request) };
  }
  if (method === 'POST' && path === '/api/inspect') return { kind: 'inspect' };
  if (method !== 'GET') return { kind: 'unknown' };
  if (path === '/api/session') return { kind: 'session' };
  const [, namespace, execution] = REPORT.exec(path) ?? [];
  if (namespace !== undefined && execution !== undefined)
    return { kind: 'report', namespace, name: execution };
  if (path === '/') return { kind: 'page', name: 'index.html' };
  const [, name] = /^\/([a-z0-9][-.a-z0-9]*)$/i.exec(path) ?? [];
  return name === undefined ? { kind: 'unknown' } : { kind: 'page', name };
}

/** Splits a URL without normalising it. `URL` would resolve `..` segments. */
export function splitUrl(url: string): { readonly path: string; readonly query: string } {
  const mark = url.indexOf('?');
  return mark < 0 ? { path: url, query: '' } : { path: url.slice(0, mark), query: url.slice(mark + 1) };
}

/** Whether the request is for the API, and therefore expects JSON instead of HTML. */
export const isApiRequest = (url: string): boolean => splitUrl(url).path.startsWith('/api/');

/** Reads one cookie from a Cookie header. @returns an empty string if the cookie is absent */
export function cookieOf(header: string, name: string): string {
  const start = `${name}=`;
  const pair = header.split(/; */).find((one) => one.startsWith(start));
  return pair?.slice(start.length) ?? '';
}

/** The API server's size limit for a stored object. */
export const MAX_BODY_BYTES = 1.5 * 2 ** 20;

/**
 * Reads a request body up to a size limit.
 * @returns undefined when it is longer than {@link MAX_BODY_BYTES}; the rest is left unread
 */
export async function readBody(request: IncomingMessage): Promise<string | undefined> {
  if (Number(request.headers['content-length'] ?? 0) > MAX_BODY_BYTES) return undefined;
  // By default, stopping early would destroy the connection before the response is sent.
  const body = await readLimited(request.iterator({ destroyOnReturn: false }), MAX_BODY_BYTES);
  return body.isTruncated ? undefined : body.bytes.toString();
}
