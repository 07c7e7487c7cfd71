/** Reaches a replicated bucket with the AWS SDK. */
import type { BucketLocation } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { instant } from '../../../domain/base/time.ts';
import { REPLICATOR_FOLDER } from '../../../domain/data/mover/task.ts';
import { listPage, requester, type S3Deps, s3Access, s3Store } from '../../../system/store/s3.ts';
import type { Bucket } from './bucket-access.ts';

export function s3Bucket(location: BucketLocation, deps: S3Deps): Bucket {
  const { clock, secrets, proxyFor } = deps;
  const store = s3Store(location, deps);
  const requestWith = requester(location, s3Access(location, secrets, clock, proxyFor), deps);
  const folder = {
    Bucket: location.bucket,
    Prefix: location.prefix === undefined ? '' : `${location.prefix}/`,
  };
  return {
    location: store.location,
    readNumber: async (key, signal) => {
      const body = await store.getRange(key, { offset: 0, length: 32 }, signal);
      return Number(Buffer.from(body ?? []).toString()) || undefined;
    },
    writeNumber: (key, value, signal) => store.put(key, Buffer.from(String(value)), signal),
    versionOf: async (key, signal) => {
      const object = { Bucket: location.bucket, Key: `${folder.Prefix}${key}` };
      const { VersionId } = await requestWith(signal)((s3, options) => s3.headObject(object, options));
      return VersionId === 'null' ? undefined : VersionId;
    },
    page: async (token, signal) => {
      const { objects, next } = await listPage(folder, token, requestWith(signal));
      const listed = objects.map(({ Key = '', Size, ETag, LastModified, StorageClass = 'STANDARD' }) => ({
        key: Key.slice(folder.Prefix.length),
        size: Size,
        etag: ETag,
        modifiedAt: instant(LastModified?.getTime() ?? 0),
        storageClass: StorageClass,
      }));
      return { objects: listed.filter(({ key }) => !key.startsWith(`${REPLICATOR_FOLDER}/`)), next };
    },
  };
}
