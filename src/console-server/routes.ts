/** Reads a request: its URL, its cookies and its body. The guard decides whether it is allowed. */
import type { IncomingMessage } from 'node:http';
import { readLimited } from '../system/runtime/read-limited.ts';

/** The parts of a request that routing and access control use. */
export type ConsoleRequest = Pick<IncomingMessage, 'method' | 'url' | 'headers'>;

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
