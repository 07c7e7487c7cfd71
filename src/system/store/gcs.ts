/** A store in a Google Cloud Storage bucket. The SDK is loaded on first use. */
import { pipeline } from 'node:stream/promises';
import type { StorageOptions } from '@google-cloud/storage';
import { numberAt, textAt } from '../../api/fields.ts';
import type { GcsStoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import type { GoogleCredentials } from '../../domain/data/mover/task.ts';
import { bucketUrl } from '../../domain/objects/point-format/store-url.ts';
import { type BlobClient, blobStore } from './blob-store.ts';
import type { S3Deps } from './s3.ts';
import { readGoogleCredentials } from './secrets.ts';
import type { Store } from './store.ts';

const FIELD = 'spec.replication.store.gcs';
/** Without a chunk size, a stream that fails midway could be stored as a complete object. */
const CHUNK_BYTES = 8 * 1024 * 1024;

export function gcsStore(spec: GcsStoreSpec, deps: S3Deps): Store {
  const statusOf = (error: unknown) => numberAt(error, 'code') ?? numberAt(error, 'status');
  return blobStore(
    {
      location: `${bucketUrl({ gcs: spec })}/`,
      field: FIELD,
      prefix: spec.prefix,
      read: (signal) => readGoogleCredentials(spec.credentialsSecret, deps.secrets, signal),
      connect: (credentials) => connect(spec, credentials),
      statusOf,
      // A missing bucket looks the same, but listings and writes report it.
      isMissingObject: (error) => statusOf(error) === 404,
      role: 'roles/storage.objectAdmin',
    },
    deps,
  );
}

async function authenticationOf({
  accessToken,
  serviceAccountKey: key,
}: GoogleCredentials): Promise<StorageOptions> {
  if (accessToken === undefined) return key === undefined ? {} : { credentials: key };
  const { OAuth2Client } = await import('google-auth-library');
  return { authClient: new OAuth2Client({ credentials: { access_token: accessToken } }) };
}

async function connect(
  { bucket: name, endpoint }: GcsStoreSpec,
  credentials: GoogleCredentials,
): Promise<BlobClient> {
  const { Storage } = await import('@google-cloud/storage');
  const bucket = new Storage({
    ...(await authenticationOf(credentials)),
    ...(endpoint !== undefined && { apiEndpoint: endpoint, useAuthWithCustomEndpoint: true }),
    // Objects need no project. Without one, the SDK would look for it in gcloud and at the metadata server.
    projectId: 'unused',
    retryOptions: { autoRetry: false },
  }).bucket(name);
  return {
    put: (file, body, isNew) =>
      bucket
        .file(file)
        .save(body, { resumable: false, ...(isNew && { preconditionOpts: { ifGenerationMatch: 0 } }) }),
    putStream: (file, body, signal) =>
      pipeline(body, bucket.file(file).createWriteStream({ chunkSize: CHUNK_BYTES }), { signal }),
    get: async (file, range) => {
      const part = range && { start: range.offset, end: range.offset + range.length - 1 };
      return { body: bucket.file(file).createReadStream(part), bytes: undefined };
    },
    copy: (from, to) => bucket.file(from).copy(to),
    list: async (prefix, token) => {
      const [files, next] = await bucket.getFiles({
        prefix,
        autoPaginate: false,
        ...(token !== undefined && { pageToken: token }),
      });
      return { names: files.map((file) => file.name), next: textAt(next, 'pageToken') };
    },
    remove: (file) => bucket.file(file).delete(),
    // The bucket's metadata has the location too, but roles/storage.objectAdmin may not read it.
    region: async (prefix) => {
      const request = { url: `/storage/v1/b/${name}/storageLayout`, queryParameters: { prefix } };
      return textAt(await bucket.storageTransport.makeRequest(request), 'data', 'location')?.toLowerCase();
    },
  };
}
