/** The body of a rate-limited upload. It carries its own hash, because the client cannot hash a stream in advance. */
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { fieldsAt, textAt } from '../../api/fields.ts';
import { limitedChunks, type RateLimiter } from './rate-limit.ts';

/** @param signal ends the stream with its reason */
export function rateLimitedBody(body: Uint8Array, limiter: RateLimiter, signal: AbortSignal): Readable {
  const stream = Readable.from(limitedChunks(body, limiter, signal), { objectMode: false });
  // The signal also aborts the request, which reports the reason. An unhandled 'error' would end the process.
  stream.on('error', () => undefined);
  return Object.assign(stream, { sha256: hash('sha256', body) });
}

/**
 * Sets the payload hash of a rate-limited body, so that the server rejects a corrupted upload like any other.
 * The client calls this in its `build` step, before the request is signed.
 */
export function signRateLimitedBody(input: unknown, request: unknown): void {
  const [sha256, headers] = [textAt(input, 'Body', 'sha256'), fieldsAt(request, 'headers')];
  if (sha256 !== undefined && headers !== undefined)
    Object.assign(headers, { 'x-amz-content-sha256': sha256 });
}
