/** Limits the rate at which bytes are written to a store. */

import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { fieldsAt, textAt } from '../../api/fields.ts';
import { parseQuantity } from '../../domain/base/quantity.ts';
import { type Clock, type Millis, millis, seconds, type Tick, tick } from '../../domain/base/time.ts';

/** The largest burst. The rate is enforced across chunks. */
export const MAX_CHUNK_BYTES = 64 * 1024;
/** The longest pause between two chunks. Either end may close a connection that is idle for too long. */
const MAX_IDLE_GAP = seconds(1);

/** Everything that is written with the same limiter shares its rate. */
export interface RateLimiter {
  /** The number of bytes that the caller should request at a time. */
  readonly chunk: number;
  /** Resolves when `bytes` may be written. @throws the signal's reason when it aborts first */
  take(bytes: number, signal: AbortSignal): Promise<void>;
}

/**
 * The virtual-scheduling form of a leaky bucket (ITU-T I.371): each write starts when the previous one's time slot
 * ends. Idle time earns no credit, so no second carries more than the rate plus one chunk.
 * @param free when the previous write's slot ends; undefined for the first write
 * @param rate bytes per second, above 0
 */
export function schedule(
  free: Tick | undefined,
  now: Tick,
  bytes: number,
  rate: number,
): { readonly wait: Millis; readonly free: Tick } {
  const start = Math.max(free ?? now, now);
  return { wait: millis(start - now), free: tick(start + (bytes / rate) * 1000) };
}

/** @param rate bytes per second */
export function createRateLimiter(rate: number, clock: Clock): RateLimiter {
  let free: Tick | undefined;
  return {
    chunk: Math.max(1, Math.min(MAX_CHUNK_BYTES, Math.floor((rate * MAX_IDLE_GAP) / 1000))),
    take: async (bytes, signal) => {
      const next = schedule(free, clock.tick(), bytes, rate);
      free = next.free;
      if (next.wait > 0) await clock.sleep(next.wait, signal);
      else signal.throwIfAborted();
    },
  };
}

/** Yields the chunks of `body`, each when the limiter allows it. */
export async function* limitedChunks(
  body: Uint8Array,
  limiter: RateLimiter,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  for (let offset = 0; offset < body.byteLength; offset += limiter.chunk) {
    const chunk = body.subarray(offset, offset + limiter.chunk);
    await limiter.take(chunk.byteLength, signal);
    yield chunk;
  }
}

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export async function* paced(chunks: Chunks, limiter: RateLimiter | undefined, signal: AbortSignal) {
  for await (const chunk of chunks) {
    signal.throwIfAborted();
    yield* limiter === undefined ? [chunk] : limitedChunks(chunk, limiter, signal);
  }
}

/** spec.replication.schedule.maxBandwidth accepts only this subset of Kubernetes quantities. */
const BANDWIDTH = /^\d+(Ki|Mi|Gi)$/;

/** Parses `500Ki`, `20Mi` or `1Gi` as bytes per second; undefined for any other format. */
export function parseBandwidth(text: string): number | undefined {
  return BANDWIDTH.test(text) ? parseQuantity(text) : undefined;
}

/**
 * The body of a rate-limited upload. It carries its own hash, because the client cannot hash a stream in advance.
 * @param signal ends the stream with its reason
 */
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
