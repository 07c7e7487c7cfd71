/**
 * Uploads a body to S3, in one request or as a multipart upload, optionally rate-limited. The object is not visible
 * until it is complete.
 */
import type { CompletedPart, PutObjectCommandInput } from '@aws-sdk/client-s3';
import { type Clock, seconds } from '../domain/time.ts';
import { withDeadline } from '../kube/deadline.ts';
import { contentMd5 } from './content-md5.ts';
import type { RateLimiter } from './rate-limit.ts';
import { RateLimitedBody } from './rate-limited-body.ts';
import type { S3Connection } from './s3-access.ts';
import { isNamed, sdkErrorOf } from './s3-errors.ts';

/** S3 takes at most 10,000 parts, each but the last of 5 MiB or more. */
const MAX_PARTS = 10_000;
/** Larger bodies use a multipart upload, so that a failure repeats only one part. */
export const PART_SIZE = 16 * 1024 * 1024;

export type Target = Pick<
  PutObjectCommandInput,
  'Bucket' | 'Key' | 'ServerSideEncryption' | 'SSEKMSKeyId' | 'IfNoneMatch'
>;

/** Runs one request, with retries. */
export type Request = <T>(work: (connected: S3Connection) => Promise<T>) => Promise<T>;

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
    : { Body: new RateLimitedBody(body, limiter, signal), ContentLength: body.byteLength };
}

/** @throws what the requests throw; the key is then unchanged */
export async function upload(
  { target, body, limiter }: Upload,
  deps: UploadDeps,
  signal: AbortSignal,
): Promise<void> {
  if (body.byteLength > PART_SIZE) return uploadParts({ target, body, limiter }, deps, signal);
  const whole = { ...target, ...contentMd5(body) };
  await deps.requestWith(signal)(({ library, client }) =>
    client.send(new library.PutObjectCommand({ ...whole, ...bodyOf(body, limiter, signal) }), {
      abortSignal: signal,
    }),
  );
}

async function uploadParts(whole: Upload, deps: UploadDeps, signal: AbortSignal): Promise<void> {
  const request = deps.requestWith(signal);
  const { Bucket, Key, IfNoneMatch, ...encryption } = whole.target;
  const started = await request(({ library, client }) =>
    client.send(new library.CreateMultipartUploadCommand({ Bucket, Key, ...encryption }), {
      abortSignal: signal,
    }),
  );
  const uploadRef = { Bucket, Key, UploadId: started.UploadId };
  try {
    const MultipartUpload = { Parts: await sendParts(uploadRef, whole, request, signal) };
    const condition = IfNoneMatch === undefined ? {} : { IfNoneMatch };
    await request(({ library, client }) =>
      client.send(
        new library.CompleteMultipartUploadCommand({ ...uploadRef, ...condition, MultipartUpload }),
        {
          abortSignal: signal,
        },
      ),
    );
  } catch (error) {
    // If the response to a successful first attempt was lost, the retry finds no upload.
    if (isNamed(sdkErrorOf(error), 'NoSuchUpload') && (await isStored(whole, request, signal))) return;
    // Report the original error. Leftover parts are invisible, and a lifecycle rule of the bucket can delete them.
    await abortUpload(uploadRef, deps).catch(() => undefined);
    throw error;
  }
}

async function isStored(
  { target: { Bucket, Key }, body }: Upload,
  request: Request,
  signal: AbortSignal,
): Promise<boolean> {
  const found = await request(async ({ library, client }) => {
    const { Body } = await client.send(new library.GetObjectCommand({ Bucket, Key }), {
      abortSignal: signal,
    });
    return Body?.transformToByteArray();
  });
  return found !== undefined && Buffer.compare(found, body) === 0;
}

/** Aborts the multipart upload with its own signal. A cancelled upload would otherwise leave billable parts. */
function abortUpload(uploadRef: UploadRef, { requestWith, clock }: UploadDeps): Promise<unknown> {
  return withDeadline(clock, ABORT_TIMEOUT, new AbortController().signal, (abortSignal) =>
    requestWith(abortSignal)(({ library, client }) =>
      client.send(new library.AbortMultipartUploadCommand(uploadRef), { abortSignal }),
    ),
  );
}

interface UploadRef {
  readonly Bucket: string | undefined;
  readonly Key: string | undefined;
  readonly UploadId: string | undefined;
}

async function sendParts(
  uploadRef: UploadRef,
  { body, limiter }: Upload,
  request: Request,
  signal: AbortSignal,
): Promise<CompletedPart[]> {
  const parts: CompletedPart[] = [];
  const size = Math.max(PART_SIZE, Math.ceil(body.byteLength / MAX_PARTS));
  for (let offset = 0; offset < body.byteLength; offset += size) {
    const part = body.subarray(offset, offset + size);
    const PartNumber = parts.length + 1;
    const numbered = { ...uploadRef, PartNumber, ...contentMd5(part) };
    const { ETag } = await request(({ library, client }) =>
      client.send(new library.UploadPartCommand({ ...numbered, ...bodyOf(part, limiter, signal) }), {
        abortSignal: signal,
      }),
    );
    parts.push({ PartNumber, ETag });
  }
  return parts;
}
