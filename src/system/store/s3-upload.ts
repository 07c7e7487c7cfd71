/**
 * Uploads a body to S3, in one request or as a multipart upload, optionally rate-limited. The object is not visible
 * until it is complete.
 */

import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import type { CompletedPart, PutObjectCommandInput, S3 } from '@aws-sdk/client-s3';
import { definedFields } from '../../api/fields.ts';
import { type Clock, seconds } from '../../domain/base/time.ts';
import { withDeadline } from '../runtime/deadline.ts';
import { contentMd5 } from './content-md5.ts';
import { type Chunks, type RateLimiter, rateLimitedBody } from './rate-limit.ts';
import { isNamed, sdkErrorOf } from './s3-errors.ts';

/** Larger bodies use a multipart upload, so that a failure repeats only one part. */
export const PART_SIZE = 16 * 1024 * 1024;

/** S3 takes 10,000 parts of 5 MiB or more. Each upload in progress holds one part in memory. */
export const STREAM_PART_SIZE = 8 * 1024 * 1024;

export type Target = Pick<
  PutObjectCommandInput,
  'Bucket' | 'Key' | 'ServerSideEncryption' | 'SSEKMSKeyId' | 'IfNoneMatch'
>;

/** Runs one request, with retries. `options` carries the signal that cancels it. */
export type Request = <T>(work: (s3: S3, options: { abortSignal: AbortSignal }) => Promise<T>) => Promise<T>;

/** What an upload needs to reach the server. */
export interface UploadDeps {
  /** Returns a request runner that is cancelled by `signal`. */
  readonly requestWith: (signal: AbortSignal) => Request;
  readonly clock: Clock;
}

/** How long a failed or cancelled upload waits for its parts to be deleted. */
const ABORT_TIMEOUT = seconds(5);

export interface Upload {
  readonly target: Target;
  readonly body: Uint8Array;
  readonly limiter?: RateLimiter | undefined;
}

/** Every attempt gets a new body, because a stream can be read only once. */
function bodyOf(body: Uint8Array, limiter: RateLimiter | undefined, signal: AbortSignal) {
  return limiter === undefined
    ? { Body: body }
    : { Body: rateLimitedBody(body, limiter, signal), ContentLength: body.byteLength };
}

/** @throws what the requests throw; the key is then unchanged */
export async function upload(
  { target, body, limiter }: Upload,
  deps: UploadDeps,
  signal: AbortSignal,
): Promise<void> {
  if (body.byteLength > PART_SIZE) return uploadStream({ target, chunks: [body], limiter }, deps, signal);
  const whole = { ...target, ...contentMd5(body) };
  await deps.requestWith(signal)((s3, options) =>
    s3.putObject({ ...whole, ...bodyOf(body, limiter, signal) }, options),
  );
}

/**
 * Yields at least one part. All but the last have the same size, which some servers require. They share one buffer,
 * so a part is valid only until the next one is requested.
 */
async function* partsOfStream(chunks: Chunks): AsyncGenerator<Uint8Array> {
  const part = Buffer.alloc(STREAM_PART_SIZE);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let offset = 0; offset < chunk.byteLength;) {
      if (filled === part.length) {
        yield part;
        filled = 0;
      }
      const piece = chunk.subarray(offset, offset + part.length - filled);
      part.set(piece, filled);
      filled += piece.byteLength;
      offset += piece.byteLength;
    }
  }
  yield part.subarray(0, filled);
}

/** @throws what the requests or `chunks` throw; the key is then unchanged */
export async function uploadStream(
  { target, chunks, limiter }: Omit<Upload, 'body'> & { readonly chunks: Chunks },
  deps: UploadDeps,
  signal: AbortSignal,
): Promise<void> {
  const request = deps.requestWith(signal);
  const { Bucket, Key, IfNoneMatch, ...encryption } = target;
  const started = await request((s3, options) =>
    s3.createMultipartUpload({ Bucket, Key, ...encryption }, options),
  );
  const uploadRef = { Bucket, Key, UploadId: started.UploadId };
  const sent = createHash('sha256');
  let isSent = false;
  try {
    const Parts: CompletedPart[] = [];
    for await (const part of partsOfStream(chunks)) {
      sent.update(part);
      const numbered = { ...uploadRef, PartNumber: Parts.length + 1, ...contentMd5(part) };
      const { ETag } = await request((s3, options) =>
        s3.uploadPart({ ...numbered, ...bodyOf(part, limiter, signal) }, options),
      );
      Parts.push({ PartNumber: numbered.PartNumber, ETag });
    }
    isSent = true;
    const whole = { ...uploadRef, ...definedFields({ IfNoneMatch }), MultipartUpload: { Parts } };
    await request((s3, options) => s3.completeMultipartUpload(whole, options));
  } catch (error) {
    // If the response to a successful first attempt was lost, the retry finds no upload.
    const isUnknown = isSent && isNamed(sdkErrorOf(error), 'NoSuchUpload');
    if (isUnknown && (await storedSha256(target, request)) === sent.digest('hex')) return;
    // Report the original error. Leftover parts are invisible, and a lifecycle rule of the bucket can delete them.
    // The abort has its own signal, because a cancelled upload would otherwise leave billable parts.
    await withDeadline(deps.clock, ABORT_TIMEOUT, new AbortController().signal, (bounded) =>
      deps.requestWith(bounded)((s3, options) => s3.abortMultipartUpload(uploadRef, options)),
    ).catch(() => undefined);
    throw error;
  }
}

function storedSha256({ Bucket, Key }: Target, request: Request): Promise<string | undefined> {
  return request(async (s3, options) => {
    const { Body } = await s3.getObject({ Bucket, Key }, options);
    if (!(Body instanceof Readable)) return undefined;
    const hash = createHash('sha256');
    for await (const chunk of Body as AsyncIterable<Uint8Array>) hash.update(chunk);
    return hash.digest('hex');
  });
}
