/** Reads a request body up to a size limit. */
import type { IncomingMessage } from 'node:http';
import { readLimited } from '../system/runtime/read-limited.ts';

/** The API server's size limit for a stored object. */
export const MAX_BODY_BYTES = 1.5 * 2 ** 20;

/** @returns undefined when it is longer than {@link MAX_BODY_BYTES}; the rest is left unread */
export async function readBody(request: IncomingMessage): Promise<string | undefined> {
  if (Number(request.headers['content-length'] ?? 0) > MAX_BODY_BYTES) return undefined;
  // By default, stopping early would destroy the connection before the response is sent.
  const body = await readLimited(request.iterator({ destroyOnReturn: false }), MAX_BODY_BYTES);
  return body.isTruncated ? undefined : body.bytes.toString();
}
