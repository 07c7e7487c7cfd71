/**
 * Creates the S3 client for one bucket from the scenario and its Secrets, and recreates it when a Secret is rotated.
 * The AWS SDK is loaded on first use, so that installations with only filesystem stores never pay for it.
 */
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type * as S3Library from '@aws-sdk/client-s3';
import type { S3Client, S3ClientConfig } from '@aws-sdk/client-s3';
import { type Fields, textAt } from '../api/fields.ts';
import { decodeText } from '../api/text-file.ts';
import type { S3StoreSpec } from '../api/v1alpha1/dr-scenario-store.ts';
import { between, type Clock, seconds, type Tick } from '../domain/time.ts';
import { signRateLimitedBody } from './rate-limited-body.ts';
import { StoreError } from './store.ts';

/** Reads the data (base64) of a Secret in the operator's namespace; undefined when there is no such Secret. */
export type SecretReader = (name: string, signal: AbortSignal) => Promise<Fields | undefined>;

type Library = typeof S3Library;

/** The SDK and client for making requests. A new object is created whenever a Secret changes. */
export interface S3Connection {
  readonly library: Library;
  readonly client: S3Client;
}

export interface S3Access {
  /** @throws StoreError when a Secret is missing or incomplete */
  connected(signal: AbortSignal): Promise<S3Connection>;
  /** Reads the Secrets again first. Returns the same object as before if they have not changed. */
  renewed(signal: AbortSignal): Promise<S3Connection>;
}

/** A rotated Secret is picked up after this long, or as soon as the old credentials are rejected. */
const SECRET_CACHE_TTL = seconds(30);
const CONNECT_TIMEOUT = seconds(5);
/** How long a connection may be idle during a request. */
const IDLE_TIMEOUT = seconds(15);
/** Enough for one connection for each concurrent capture, with some to spare. */
const MAX_SOCKETS = 32;

interface Settings {
  readonly credentials:
    | { readonly accessKeyId: string; readonly secretAccessKey: string; readonly sessionToken?: string }
    | undefined;
  readonly authority: string | undefined;
}

export function s3Access(spec: S3StoreSpec, secrets: SecretReader, clock: Pick<Clock, 'tick'>): S3Access {
  let cached: { readonly text: string; readonly connected: S3Connection; at: Tick } | undefined;
  const connect = async (signal: AbortSignal): Promise<S3Connection> => {
    const settings = await readSettings(spec, secrets, signal).catch((error: unknown) => {
      signal.throwIfAborted();
      // Keep the cached credentials, so that access to the bucket does not depend on the API server being up.
      if (cached !== undefined && !(error instanceof StoreError)) return undefined;
      throw unreadable(error);
    });
    if (settings === undefined && cached !== undefined) return cached.connected;
    const text = JSON.stringify(settings);
    if (cached?.text === text) {
      cached.at = clock.tick();
      return cached.connected;
    }
    const library = await import('@aws-sdk/client-s3');
    const client = new library.S3Client(configOf(spec, settings));
    client.middlewareStack.add(
      (next) => (request) => {
        signRateLimitedBody(request.input, request.request);
        return next(request);
      },
      { step: 'build', name: 'signRateLimitedBody' },
    );
    cached = { text, connected: { library, client }, at: clock.tick() };
    return cached.connected;
  };
  return {
    connected: async (signal) =>
      cached !== undefined && between(cached.at, clock.tick()) < SECRET_CACHE_TTL
        ? cached.connected
        : connect(signal),
    renewed: connect,
  };
}

function unreadable(error: unknown): unknown {
  if (error instanceof StoreError || !(error instanceof Error)) return error;
  const message = `the Secrets of spec.replication.store.s3 cannot be read: ${error.message}`;
  return new StoreError('StoreUnavailable', message, { cause: error });
}

/**
 * @param credentialsField the field of the spec that names the credentials, for messages
 * @throws StoreError when a Secret is missing or incomplete, KubeError
 */
export async function readSettings(
  { credentialsSecret, caSecret }: S3StoreSpec,
  secrets: SecretReader,
  signal: AbortSignal,
  credentialsField = 'store.s3.credentialsSecret',
): Promise<Settings> {
  const [credentials, authority] = await Promise.all([
    credentialsSecret === undefined
      ? undefined
      : readSecret(credentialsField, credentialsSecret, secrets, signal),
    caSecret === undefined ? undefined : readSecret('store.s3.caSecret', caSecret, secrets, signal),
  ]);
  const sessionToken = credentials?.optional('sessionToken');
  return {
    authority: authority?.required('ca.crt'),
    credentials: credentials && {
      accessKeyId: credentials.required('accessKeyId'),
      secretAccessKey: credentials.required('secretAccessKey'),
      ...(sessionToken === undefined ? {} : { sessionToken }),
    },
  };
}

async function readSecret(field: string, name: string, secrets: SecretReader, signal: AbortSignal) {
  const data = await secrets(name, signal);
  const where = `Secret ${name} (spec.replication.${field})`;
  if (data === undefined)
    throw new StoreError('StoreUnauthorized', `${where} is not in the operator's namespace: create it there`);
  const optional = (key: string): string | undefined => {
    // A Secret created from a file often has a trailing newline, which is not part of the value.
    const text = decodeText(Buffer.from(textAt(data, key) ?? '', 'base64')).trim();
    return text === '' ? undefined : text;
  };
  const required = (key: string): string => {
    const text = optional(key);
    if (text === undefined) throw new StoreError('StoreUnauthorized', `${where} has no ${key}: add it`);
    return text;
  };
  return { optional, required };
}

const quiet = (): void => undefined;

function configOf(
  { region, endpoint, forcePathStyle }: S3StoreSpec,
  settings: Settings | undefined,
): S3ClientConfig {
  const agent = { keepAlive: true, maxSockets: MAX_SOCKETS };
  const ca = settings?.authority === undefined ? {} : { ca: settings.authority };
  return {
    region,
    forcePathStyle,
    ...(endpoint === undefined ? {} : { endpoint }),
    ...(settings?.credentials === undefined ? {} : { credentials: settings.credentials }),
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
      httpsAgent: new HttpsAgent({ ...agent, ...ca }),
    },
  };
}
