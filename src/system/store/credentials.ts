/** Reads the credentials of a bucket from Secrets, for the operator's own clients and for mover Pods. */
import { parseJson } from '../../api/fields.ts';
import type { S3StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { type GoogleCredentials, serviceAccountKey } from '../../domain/data/mover/task.ts';
import { readSecret, type SecretReader } from './secrets.ts';
import { StoreError } from './store.ts';

export interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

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
