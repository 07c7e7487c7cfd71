/**
 * A store that keeps recovery points in an S3 bucket, or under a prefix in one. S3 already writes objects atomically,
 * so this module only adds retries for transient errors and reloads the credentials when they are rejected.
 */

import { Agent as HttpAgent } from 'node:http';
import { Readable } from 'node:stream';
import type { GetObjectCommandOutput, S3, S3ClientConfig, _Object as S3Object } from '@aws-sdk/client-s3';
import { definedFields, fieldsAt, textAt } from '../../api/fields.ts';
import type { S3StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import type { ProxyFor } from '../../domain/base/proxy.ts';
import { type Clock, type Instant, instant, seconds } from '../../domain/base/time.ts';
import { proxiedHttpsAgent } from '../kube/client/tunnel.ts';
import type { Random } from '../runtime/backoff.ts';
import { contentMd5 } from './content-md5.ts';
import { readDownload } from './limits.ts';
import { signRateLimitedBody } from './rate-limit.ts';
import { retrying } from './retry.ts';
import {
  concernsCredentials,
  explainS3,
  isNamed,
  isTransientS3Error,
  REDACTED,
  sdkErrorOf,
  statusOf,
} from './s3-errors.ts';
import { type Request, type Target, type UploadDeps, upload, uploadStream } from './s3-upload.ts';
import {
  type Access,
  type AwsCredentials,
  createAccess,
  readSettings,
  type S3Settings,
  type SecretReader,
  withFreshCredentials,
} from './secrets.ts';
import {
  checkKey,
  checkPrefix,
  type History,
  isSegment,
  type Store,
  StoreError,
  type Version,
  type Versions,
} from './store.ts';

// Creates the S3 client for one bucket from the scenario and its Secrets, and recreates it when a Secret is rotated.
// The AWS SDK is loaded on first use, so that installations with only filesystem stores never pay for it.

const CONNECT_TIMEOUT = seconds(5);
/** How long a connection may be idle during a request. */
const IDLE_TIMEOUT = seconds(15);
/** Enough for one connection for each concurrent capture, with some to spare. */
const MAX_SOCKETS = 32;

export function s3Access(
  spec: S3StoreSpec,
  secrets: SecretReader,
  clock: Pick<Clock, 'tick'>,
  proxyFor: ProxyFor,
): Access<S3> {
  const connect = async (settings: S3Settings): Promise<S3> => {
    const library = await import('@aws-sdk/client-s3');
    const client = new library.S3({
      ...configOf(spec, settings, proxyFor),
      forcePathStyle: spec.forcePathStyle,
    });
    client.middlewareStack.add(
      (next, { commandName }) =>
        (request) => {
          signRateLimitedBody(request.input, request.request);
          if (commandName === 'PutObjectRetentionCommand') addContentMd5(request.request);
          return next(request);
        },
      { step: 'build', name: 'addDigests' },
    );
    client.middlewareStack.add(
      (next) => (request) =>
        next(request).catch((error: unknown) => Promise.reject(withoutCredentials(error, settings))),
      { step: 'initialize', name: 'withoutCredentials' },
    );
    return client;
  };
  const read = (signal: AbortSignal) => readSettings(spec, secrets, signal);
  return createAccess({ field: 'spec.replication.store.s3', read, connect }, clock);
}

/** A server may quote the request. Even the access key ID is removed, because the two keys are easily swapped. */
export function withoutCredentials(error: unknown, { credentials }: S3Settings): unknown {
  if (!(error instanceof Error) || statusOf(error) === undefined) return error;
  for (const value of [credentials?.sessionToken, credentials?.secretAccessKey, credentials?.accessKeyId])
    if (value !== undefined) error.message = error.message.replaceAll(value, REDACTED);
  return error;
}

/** Resolves the SDK's default credentials, such as a profile or single sign-on. */
export async function awsCredentials(region: string): Promise<AwsCredentials> {
  const library = await import('@aws-sdk/client-s3');
  return new library.S3Client({ region }).config.credentials();
}

const quiet = (): void => undefined;

/** It also suits the client of the token service. */
export function configOf(
  { region, endpoint }: Pick<S3StoreSpec, 'region' | 'endpoint'>,
  settings: S3Settings | undefined,
  proxyFor: ProxyFor,
) {
  const agent = { keepAlive: true, maxSockets: MAX_SOCKETS };
  const ca = settings?.authority === undefined ? {} : { ca: settings.authority };
  return {
    region,
    ...definedFields({ endpoint, credentials: settings?.credentials }),
    // Retries happen in retry.ts, where a signal can interrupt the backoff.
    maxAttempts: 1,
    // The signed payload hash already verifies each body. Servers that do not support trailing checksums
    // would store them as part of the object.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    // With `Expect: 100-continue`, the SDK opens a new connection for each upload, without our CA certificate.
    expectContinueHeader: false,
    // Errors are thrown to the caller. By default the SDK would also print them to the console.
    logger: { debug: quiet, info: quiet, warn: quiet, error: quiet },
    requestHandler: {
      connectionTimeout: CONNECT_TIMEOUT,
      socketTimeout: IDLE_TIMEOUT,
      httpAgent: new HttpAgent(agent),
      httpsAgent: proxiedHttpsAgent(proxyFor, { ...agent, ...ca }),
    },
  } satisfies S3ClientConfig;
}

/** The SDK sends only a CRC32, which some servers do not accept. The body exists only once it has built the request. */
function addContentMd5(request: unknown): void {
  const [body, headers] = [textAt(request, 'body'), fieldsAt(request, 'headers')];
  const digest = body === undefined ? undefined : contentMd5(Buffer.from(body)).ContentMD5;
  if (headers !== undefined && digest !== undefined) Object.assign(headers, { 'content-md5': digest });
}

export interface S3Deps {
  readonly secrets: SecretReader;
  readonly clock: Clock;
  readonly random: Random;
  /** For S3 only. The Azure and Google SDKs read HTTPS_PROXY themselves. */
  readonly proxyFor: ProxyFor;
}

/** The status for a range that starts at or after the end of the object. */
const RANGE_NOT_SATISFIABLE = 416;

const bodyOf = (key: string, { Body, ContentLength }: GetObjectCommandOutput): Promise<Uint8Array> =>
  readDownload(key, { body: Body instanceof Readable ? Body : Readable.from([]), bytes: ContentLength });

/** Opens a store in the bucket that `spec` names, which must exist. */
export function s3Store(spec: S3StoreSpec, deps: S3Deps): Store {
  const access = s3Access(spec, deps.secrets, deps.clock, deps.proxyFor);
  const { bucket, endpoint } = spec;
  const folder = folderOf(spec);
  const objectOf = (key: string) => ({ Bucket: bucket, Key: folder + checkKey(key) });
  const targetOf = (key: string): Target => ({ ...objectOf(key), ...encryptionOf(spec) });
  const requestWith = requester(spec, access, deps);
  const uploadDeps = { requestWith, clock: deps.clock };
  const download = async (key: string, range: { readonly Range?: string }, signal: AbortSignal) => {
    const object = { ...objectOf(key), ...range };
    return unlessMissing(
      requestWith(signal)(async (s3, options) => bodyOf(key, await s3.getObject(object, options))),
    );
  };
  const getRange: Store['getRange'] = (key, { offset, length }, signal) =>
    download(key, { Range: `bytes=${offset}-${offset + length - 1}` }, signal).catch((error: unknown) =>
      statusOf(sdkErrorOf(error)) === RANGE_NOT_SATISFIABLE ? new Uint8Array() : Promise.reject(error),
    );
  const sizes: NonNullable<Store['sizes']> = async (prefix, signal) => {
    checkPrefix(prefix);
    const place = { Bucket: bucket, Prefix: folder + prefix };
    const found = new Map<string, number | undefined>();
    let token: string | undefined;
    do {
      const page = await listPage(place, token, requestWith(signal));
      for (const { Key = '', Size } of page.objects) found.set(Key.slice(folder.length), Size);
      token = page.next;
    } while (token !== undefined);
    return new Map([...found].filter(([key]) => key.split('/').every(isSegment)));
  };
  return {
    location: `s3://${bucket}/${folder}${endpoint === undefined ? '' : ` at ${endpoint}`}`,
    put: async (key, body, signal, limiter) =>
      upload({ target: targetOf(key), body, limiter }, uploadDeps, signal),
    putStream: async (key, chunks, signal, limiter) =>
      uploadStream({ target: targetOf(key), chunks, limiter }, uploadDeps, signal),
    // Some servers reject the condition. Garage ignores it, and so does Ceph in a versioned bucket.
    create: async (key, body, signal) =>
      (await getRange(key, { offset: 0, length: 1 }, signal)) === undefined &&
      createNew(targetOf(key), body, uploadDeps, signal),
    copy: async (from, to, signal) => {
      const { Key } = objectOf(from);
      const target = targetOf(to);
      // SeaweedFS calls the copy of a missing object invalid, and in a versioned bucket copies its delete marker.
      if ((await getRange(from, { offset: 0, length: 1 }, signal)) === undefined) return false;
      const copy = { ...target, CopySource: encodeURI(`${bucket}/${Key}`) };
      const copied = requestWith(signal)((s3, options) => s3.copyObject(copy, options));
      return (await unlessMissing(copied)) !== undefined;
    },
    versions: s3Versions(spec, requestWith),
    history: (signal) => historyOf(bucket, requestWith(signal)),
    serverEncryption: async (key, signal) =>
      (await requestWith(signal)((s3, options) => s3.headObject(objectOf(key), options)))
        .ServerSideEncryption,
    get: (key, signal) => download(key, {}, signal),
    getRange,
    list: async (prefix, signal) => [...(await sizes(prefix, signal)).keys()].toSorted(),
    sizes,
    remove: async (key, signal) => {
      const object = objectOf(key);
      // Some servers return NoSuchKey here, where AWS returns success.
      await unlessMissing(requestWith(signal)((s3, options) => s3.deleteObject(object, options)));
    },
  };
}

const folderOf = ({ prefix }: S3StoreSpec): string => (prefix === undefined ? '' : `${prefix}/`);

const encryptionOf = ({ encryption }: S3StoreSpec) =>
  definedFields({ ServerSideEncryption: encryption?.algorithm, SSEKMSKeyId: encryption?.kmsKeyId });

/** Runs the requests of one operation. They throw a StoreError or the signal's reason. */
export function requester(
  spec: S3StoreSpec,
  access: Access<S3>,
  deps: S3Deps,
): (signal: AbortSignal) => Request {
  return (signal) => async (work) => {
    const send = (s3: S3) => work(s3, { abortSignal: signal });
    const attempt = () => withFreshCredentials(access, concernsCredentials, send, signal);
    try {
      return await retrying(attempt, isTransientS3Error, deps, signal);
    } catch (error) {
      signal.throwIfAborted();
      throw explainS3(error, spec);
    }
  };
}

const unlessMissing = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error: unknown) =>
    isNamed(sdkErrorOf(error), 'NoSuchKey') ? undefined : Promise.reject(error),
  );

/** The statuses for an unsupported conditional write: AWS would return 501, and others call the request invalid. */
const UNSUPPORTED_CONDITION_STATUSES: ReadonlySet<number> = new Set([400, 405, 501]);

async function createNew(target: Target, body: Uint8Array, deps: UploadDeps, signal: AbortSignal) {
  try {
    await upload({ target: { ...target, IfNoneMatch: '*' }, body }, deps, signal);
    return true;
  } catch (error) {
    if (statusOf(sdkErrorOf(error)) === 412) return false;
    if (!UNSUPPORTED_CONDITION_STATUSES.has(statusOf(sdkErrorOf(error)) ?? 0)) throw error;
  }
  // If the error had another cause, the unconditional upload reports it again.
  await upload({ target, body }, deps, signal);
  return true;
}

/** `next` is undefined on the last page. @throws StoreError */
export async function listPage(
  folder: { readonly Bucket: string; readonly Prefix: string },
  ContinuationToken: string | undefined,
  request: Request,
): Promise<{ readonly objects: readonly S3Object[]; readonly next: string | undefined }> {
  const page = await request((s3, options) => s3.listObjectsV2({ ...folder, ContinuationToken }, options));
  // Some servers send an empty token with the last page, or repeat the token from the request.
  const next = page.IsTruncated === true ? (page.NextContinuationToken ?? '') : '';
  if (page.IsTruncated === true && (next === '' || next === ContinuationToken))
    throw new StoreError(
      'StoreUnavailable',
      `bucket ${folder.Bucket} returned a truncated list without a usable continuation token: check the server's own logs, and upgrade it to a release that supports ListObjectsV2`,
    );
  return { objects: page.Contents ?? [], next: next === '' ? undefined : next };
}

// Lists, restores and locks the object versions in an S3 bucket.

const MODES = { Compliance: 'COMPLIANCE', Governance: 'GOVERNANCE' } as const;

async function historyOf(Bucket: string, request: Request): Promise<History> {
  // Servers report a missing or unsupported configuration with many different statuses.
  const unlessRefused = (error: unknown) => {
    const cause = sdkErrorOf(error);
    return statusOf(cause) === undefined || isTransientS3Error(cause) ? Promise.reject(error) : undefined;
  };
  const [lock, versioning] = await Promise.all([
    request((s3, options) => s3.getObjectLockConfiguration({ Bucket }, options)).catch(unlessRefused),
    request((s3, options) => s3.getBucketVersioning({ Bucket }, options)).catch(unlessRefused),
  ]);
  const { ObjectLockEnabled, Rule } = lock?.ObjectLockConfiguration ?? {};
  const lockMode = Rule?.DefaultRetention?.Mode === MODES.Governance ? 'Governance' : 'Compliance';
  return ObjectLockEnabled === 'Enabled'
    ? { hasVersions: true, lockMode }
    : { hasVersions: versioning && versioning.Status === 'Enabled', lockMode: undefined };
}

const ULID_DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

/**
 * versitygw resets a version's LastModified when the version is superseded. Its version IDs are ULIDs, whose first ten
 * digits are the time of the write.
 */
export function writtenAt(id: string, lastModified: Date | undefined): Instant {
  if (!/^[0-7][0-9A-HJKMNP-TV-Z]{25}$/.test(id)) return instant(lastModified?.getTime() ?? 0);
  const digits = id.slice(0, 10).split('');
  return instant(digits.reduce((time, digit) => time * 32 + ULID_DIGITS.indexOf(digit), 0));
}

function s3Versions(spec: S3StoreSpec, requestWith: UploadDeps['requestWith']): Versions {
  const [{ bucket }, folder] = [spec, folderOf(spec)];
  const objectOf = ({ key, id }: Version) => ({ Bucket: bucket, Key: folder + key, VersionId: id });
  return {
    list: (prefix, signal) => listVersions(spec, prefix, requestWith(signal)),
    get: (version, signal) =>
      requestWith(signal)(async (s3, options) =>
        bodyOf(version.key, await s3.getObject(objectOf(version), options)),
      ),
    restore: async ({ key, id }, signal) => {
      const CopySource = `${bucket}/${folder}${key}?versionId=${encodeURIComponent(id)}`;
      // Otherwise SeaweedFS rejects the request as a copy of the object onto itself.
      const target = { Bucket: bucket, Key: folder + checkKey(key), ...encryptionOf(spec) };
      const copy = { ...target, CopySource, MetadataDirective: 'REPLACE' } as const;
      await requestWith(signal)((s3, options) => s3.copyObject(copy, options));
    },
    lock: async (version, mode, until, signal) => {
      const request = requestWith(signal);
      const object = objectOf(version);
      try {
        const Retention = { Mode: MODES[mode], RetainUntilDate: new Date(until) };
        await request((s3, options) => s3.putObjectRetention({ ...object, Retention }, options));
      } catch (error) {
        if (![400, 403].includes(statusOf(sdkErrorOf(error)) ?? 0)) throw error;
        // A lock cannot be shortened. The bucket's default retention may have set a longer one.
        const existing = await request((s3, options) => s3.getObjectRetention(object, options)).catch(() =>
          Promise.reject(error),
        );
        if ((existing.Retention?.RetainUntilDate?.getTime() ?? 0) < until) throw error;
      }
    },
  };
}

async function listVersions(spec: S3StoreSpec, prefix: string, request: Request): Promise<Version[]> {
  const [{ bucket }, folder] = [spec, folderOf(spec)];
  checkPrefix(prefix);
  // versitygw repeats a delete marker on the next page.
  const versions = new Map<string, Version>();
  let from: { readonly KeyMarker?: string | undefined; readonly VersionIdMarker?: string | undefined } = {};
  for (;;) {
    const input = { Bucket: bucket, Prefix: folder + prefix, ...from };
    const page = await request((s3, options) => s3.listObjectVersions(input, options));
    for (const entries of [page.Versions, page.DeleteMarkers])
      for (const entry of entries ?? []) {
        const { Key = '', VersionId: id = 'null', LastModified, IsLatest: isLatest = false } = entry;
        const [key, at] = [Key.slice(folder.length), writtenAt(id, LastModified)];
        const isDeleteMarker = entries === page.DeleteMarkers;
        if (key.split('/').every(isSegment))
          versions.set(`${key} ${id}`, { key, id, at, isLatest, isDeleteMarker });
      }
    if (page.IsTruncated !== true) return [...versions.values()];
    const next = { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker };
    if (next.KeyMarker === from.KeyMarker && next.VersionIdMarker === from.VersionIdMarker)
      throw new StoreError(
        'StoreUnavailable',
        `bucket ${bucket} returned a truncated list of versions that cannot be continued: check the server's logs`,
      );
    from = next;
  }
}
