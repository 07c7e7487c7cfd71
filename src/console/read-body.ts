/** Reads a request body up to a size limit. */
import type { IncomingMessage } from 'node:http';

/** The API server's size limit for a stored object. */
export const MAX_BODY_BYTES = 1.5 * 2 ** 20;

/** @returns undefined when it is longer than {@link MAX_BODY_BYTES}; the rest is left unread */
export async function readBody(request: IncomingMessage): Promise<string | undefined> {
  if (Number(request.headers['content-length'] ?? 0) > MAX_BODY_BYTES) return undefined;
  const chunks: Buffer[] = [];
  let length = 0;
  // By default, leaving the loop early would destroy the connection before the response is sent.
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > MAX_BODY_BYTES) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}
