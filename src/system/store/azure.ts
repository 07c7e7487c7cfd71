/** A store in an Azure Blob Storage container. The SDK is loaded on first use. */
import { Readable } from 'node:stream';
import { numberAt, textAt } from '../../api/fields.ts';
import type { AzureStoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { blobEndpoint, bucketUrl } from '../../domain/objects/point-format/store-url.ts';
import { type BlobClient, blobStore } from './blob-store.ts';
import type { S3Deps } from './s3.ts';
import { type AzureCredentials, readAzureCredentials } from './secrets.ts';
import type { Store } from './store.ts';

const FIELD = 'spec.replication.store.azure';
const BLOCK_BYTES = 4 * 1024 * 1024;
const CONCURRENT_BLOCKS = 2;

export function azureStore(spec: AzureStoreSpec, deps: S3Deps): Store {
  const statusOf = (error: unknown) => numberAt(error, 'statusCode');
  return blobStore(
    {
      location: `${bucketUrl({ azure: spec })}/`,
      field: FIELD,
      prefix: spec.prefix,
      read: (signal) => readAzureCredentials(spec.credentialsSecret, deps.secrets, signal),
      connect: (credentials) => connect(spec, credentials),
      statusOf,
      isMissingObject: (error) =>
        statusOf(error) === 404 &&
        (textAt(error, 'code') ?? textAt(error, 'details', 'errorCode')) !== 'ContainerNotFound',
      role: 'Storage Blob Data Contributor',
    },
    deps,
  );
}

async function connect(spec: AzureStoreSpec, { accountKey }: AzureCredentials): Promise<BlobClient> {
  const { ContainerClient, StorageSharedKeyCredential } = await import('@azure/storage-blob');
  const credential =
    accountKey === undefined
      ? new (await import('@azure/identity')).DefaultAzureCredential()
      : new StorageSharedKeyCredential(spec.account, accountKey);
  const url = `${blobEndpoint(spec)}/${spec.container}`;
  const container = new ContainerClient(url, credential, { retryOptions: { maxTries: 1 } });
  const blob = (name: string) => container.getBlockBlobClient(name);
  return {
    put: (name, body, isNew, abortSignal) =>
      blob(name).upload(body, body.byteLength, {
        abortSignal,
        conditions: isNew ? { ifNoneMatch: '*' } : {},
      }),
    // The blocks become visible together, after the stream has ended without an error.
    putStream: (name, body, abortSignal) =>
      blob(name).uploadStream(body, BLOCK_BYTES, CONCURRENT_BLOCKS, { abortSignal }),
    get: async (name, range, abortSignal) => {
      const response = await blob(name).download(range?.offset, range?.length, { abortSignal });
      const body = response.readableStreamBody;
      return { body: body instanceof Readable ? body : Readable.from([]), bytes: response.contentLength };
    },
    copy: async (from, to, abortSignal) => {
      const copying = await blob(to).beginCopyFromURL(blob(from).url, { abortSignal, intervalInMs: 200 });
      return copying.pollUntilDone();
    },
    list: async (prefix, token, abortSignal) => {
      const pages = container
        .listBlobsFlat({ prefix, abortSignal })
        .byPage(token === undefined ? {} : { continuationToken: token });
      for await (const { segment, continuationToken } of pages)
        return { names: segment.blobItems.map(({ name }) => name), next: continuationToken || undefined };
      return { names: [], next: undefined };
    },
    remove: (name, abortSignal) => blob(name).delete({ abortSignal }),
  };
}
