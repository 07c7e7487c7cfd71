/** Names the location of a store as a URL. Pure. */
import { isFields, mapFields } from '../../../api/fields.ts';
import type { AzureStoreSpec, GcsStoreSpec, StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';

const joined = (...parts: readonly (string | undefined)[]): string =>
  parts.filter((part) => part !== undefined).join('/');

/**
 * Returns `s3://bucket/folder`, `az://account/container/folder` or `gs://bucket/folder`, or with a custom endpoint
 * `https://server/bucket/folder`. Undefined for a directory.
 */
export function bucketUrl({ s3, azure, gcs }: StoreSpec): string | undefined {
  if (s3 !== undefined) return joined(s3.endpoint ?? 's3:/', s3.bucket, s3.prefix);
  if (azure !== undefined)
    return joined(azure.endpoint ?? `az://${azure.account}`, azure.container, azure.prefix);
  return gcs && joined(gcs.endpoint ?? 'gs:/', gcs.bucket, gcs.prefix);
}

/** The settings of whichever storage service the store uses. Undefined for a directory. */
export const bucketOf = (store: StoreSpec): Omit<GcsStoreSpec, 'bucket'> | undefined =>
  store.s3 ?? store.azure ?? store.gcs;

export const isBucket = (store: StoreSpec): boolean => bucketOf(store) !== undefined;

/** Sets fields of whichever storage service the store uses. A directory stays as it is. */
export const withBucketFields = (store: StoreSpec, fields: object): StoreSpec =>
  mapFields(store, (own, kind) => (isFields(own) && kind !== 'filesystem' ? { ...own, ...fields } : own));

export const blobEndpoint = ({ account, endpoint }: AzureStoreSpec): string =>
  endpoint ?? `https://${account}.blob.core.windows.net`;
