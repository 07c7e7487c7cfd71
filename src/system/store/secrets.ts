/** Reads the credentials in the Secrets that a store's spec names, and follows their rotation. */
import { type Fields, parseJson, textAt } from '../../api/fields.ts';
import { decodeText } from '../../api/text-file.ts';
import type { S3StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { between, type Clock, seconds, type Tick } from '../../domain/base/time.ts';
import { type GoogleCredentials, serviceAccountKey } from '../../domain/data/mover/task.ts';
import { StoreError } from './store.ts';

/** Reads the data (base64) of a Secret in the operator's namespace; undefined when there is no such Secret. */
export type SecretReader = (name: string, signal: AbortSignal) => Promise<Fields | undefined>;

/** The name under which the CLI's reader returns the user's credentials. */
export const USER_CREDENTIALS = 'command-line';

/** @param field the field below `spec.replication` that names the Secret. @throws StoreError, KubeError */
export async function readSecret(field: string, name: string, secrets: SecretReader, signal: AbortSignal) {
  const data = await secrets(name, signal);
  const where = `Secret ${name} (spec.replication.${field})`;
  if (data === undefined)
    throw new StoreError('StoreUnauthorized', `${where} is not in the operator's namespace: create it there`);
  const optional = (key: string): string | undefined => {
    // A Secret created from a file often has a trailing newline, which is not part of the value.
    const text = decodeText(Buffer.from(textAt(data, key) ?? '', 'base64')).trim();
    return text === '' ? undefined : text;
  };
  /** @throws StoreError */
  const required = (key: string): string => {
    const text = optional(key);
    if (text === undefined) throw new StoreError('StoreUnauthorized', `${where} has no ${key}: add it`);
    return text;
  };
  return { optional, required };
}

/** A rotated Secret is picked up after this long, or as soon as the old credentials are rejected. */
const SECRET_CACHE_TTL = seconds(30);

export interface Access<Client> {
  /** @throws StoreError when a Secret is missing or incomplete */
  connected(signal: AbortSignal): Promise<Client>;
  /** Reads the Secrets again first. Returns the same object as before if they have not changed. */
  renewed(signal: AbortSignal): Promise<Client>;
}

export interface AccessSetup<Settings, Client> {
  /** The store's field in the spec, for messages. */
  readonly field: string;
  /** Reads the Secrets. */
  readonly read: (signal: AbortSignal) => Promise<Settings>;
  readonly connect: (settings: Settings) => Promise<Client>;
}

/** Keeps one client of a storage service, and recreates it when a Secret is rotated. */
export function createAccess<Settings extends object, Client>(
  { field, read, connect }: AccessSetup<Settings, Client>,
  clock: Pick<Clock, 'tick'>,
): Access<Client> {
  let cached: { readonly text: string; readonly client: Client; readonly at: Tick } | undefined;
  const renewed = async (signal: AbortSignal): Promise<Client> => {
    let settings: Settings;
    try {
      settings = await read(signal);
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof StoreError || !(error instanceof Error)) throw error;
      // Keep the cached credentials, so that access to the bucket does not depend on the API server being up.
      if (cached !== undefined) return cached.client;
      throw new StoreError('StoreUnavailable', `the Secrets of ${field} cannot be read: ${error.message}`, {
        cause: error,
      });
    }
    const text = JSON.stringify(settings);
    const client = cached?.text === text ? cached.client : await connect(settings);
    cached = { text, client, at: clock.tick() };
    return client;
  };
  return {
    connected: async (signal) =>
      cached !== undefined && between(cached.at, clock.tick()) < SECRET_CACHE_TTL
        ? cached.client
        : renewed(signal),
    renewed,
  };
}

/** Detects a Secret that has just been rotated from the rejection of the old credentials. */
export async function withFreshCredentials<Client, T>(
  access: Access<Client>,
  isRejection: (error: unknown) => boolean,
  work: (client: Client) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const client = await access.connected(signal);
  try {
    return await work(client);
  } catch (error) {
    if (signal.aborted || !isRejection(error)) throw error;
    const renewed = await access.renewed(signal);
    if (renewed === client) throw error;
    return work(renewed);
  }
}

// Reads the credentials of a bucket from Secrets, for the operator's own clients and for mover Pods.

export interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** The data of a Secret from which {@link readSecret} reads these values. */
export const asSecretData = (values: Readonly<Record<string, string | undefined>> | AwsCredentials): Fields =>
  Object.fromEntries(Object.entries(values).map(([key, text = '']) => [key, Buffer.from(text).toBase64()]));

export interface S3Settings {
  readonly credentials: AwsCredentials | undefined;
  readonly authority: string | undefined;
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
): Promise<S3Settings> {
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

export interface AzureCredentials {
  /** Absent: the identity of the Pod or the user. */
  readonly accountKey?: string;
}

/** @param field the field of the spec that names the Secret, for messages. @throws StoreError, KubeError */
export async function readAzureCredentials(
  name: string | undefined,
  secrets: SecretReader,
  signal: AbortSignal,
  field = 'store.azure.credentialsSecret',
): Promise<AzureCredentials> {
  return name === undefined
    ? {}
    : { accountKey: (await readSecret(field, name, secrets, signal)).required('accountKey') };
}

/** @param field the field of the spec that names the Secret, for messages. @throws StoreError, KubeError */
export async function readGoogleCredentials(
  name: string | undefined,
  secrets: SecretReader,
  signal: AbortSignal,
  field = 'store.gcs.credentialsSecret',
): Promise<GoogleCredentials> {
  if (name === undefined) return {};
  const secret = await readSecret(field, name, secrets, signal);
  const accessToken = secret.optional('accessToken');
  if (accessToken !== undefined) return { accessToken };
  const key = serviceAccountKey.safeParse(parseJson(secret.required('serviceAccountKey'))).data;
  if (key !== undefined) return { serviceAccountKey: key };
  throw new StoreError(
    'StoreUnauthorized',
    `serviceAccountKey in Secret ${name} (spec.replication.${field}) is not the JSON key of a service account: use the file from gcloud iam service-accounts keys create`,
  );
}
