/** An in-memory region whose fake Velero finishes each Backup immediately, with the status that the test sets. */
import { gzipSync } from 'node:zlib';
import { groupOf, type KubeObject, objectKey } from '../../../src/api/object.ts';
import { writeArchive } from '../../../src/replication/points/archive.ts';
import { archiveKey, extraKey } from '../../../src/replication/points/layout.ts';
import { typeOf } from '../../../src/replication/velero/backup/assemble.ts';
import { API_VERSION, GROUP } from '../../../src/replication/velero/settings.ts';
import type { Cluster, FailedApi, ResourceType } from '../../../src/system/kube/cluster.ts';
import type { KubeError } from '../../../src/system/kube/errors.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { anObject } from '../objects.ts';
import { partialCluster } from '../region.ts';

export interface VeleroRegion {
  readonly cluster: Cluster;
  /** Includes Velero's own objects. */
  readonly objects: KubeObject[];
  /** APIs whose discovery fails. */
  failed: readonly FailedApi[];
  /** The status that each Backup gets. */
  status: object;
  /** The files stored next to each archive: their uncompressed content by file name suffix. */
  files: Readonly<Record<string, string>>;
  /** Thrown by every call, or by those of one verb. */
  refusal: { readonly verb?: 'create' | 'get'; readonly error: KubeError } | undefined;
}

export const BUCKET = 'points';

/** Its storage location is on {@link BUCKET}, with the prefix `velero`. */
export function veleroRegion(name: string, store: Store, ...objects: readonly KubeObject[]): VeleroRegion {
  const location = anObject('BackupStorageLocation', 'velero/default', {
    apiVersion: API_VERSION,
    spec: { objectStorage: { bucket: BUCKET, prefix: 'velero' } },
    status: { phase: 'Available' },
  });
  const failIfRefused = (verb: 'create' | 'get' | 'list'): void => {
    const { refusal } = region;
    if (refusal !== undefined && (refusal.verb ?? verb) === verb) throw refusal.error;
  };
  const region: VeleroRegion = {
    objects: [location, ...objects],
    failed: [],
    status: { phase: 'Completed' },
    files: {},
    refusal: undefined,
    cluster: partialCluster(name, {
      discover: async (_signal, { onFailed } = {}) => {
        failIfRefused('list');
        for (const api of region.failed) onFailed?.(api);
        return typesIn(region);
      },
      typeFor: async ({ apiVersion, group, kind }) => {
        failIfRefused('get');
        const wantedGroup = group ?? groupOf(apiVersion ?? '');
        return typesIn(region).find((type) => type.kind === kind && type.group === wantedGroup);
      },
      get: async (type, key) => {
        failIfRefused('get');
        return region.objects.find((object) => isOfType(type, object) && isNamed(key, object));
      },
      list: async (type, { namespace }) => {
        failIfRefused('list');
        const items = region.objects.filter(
          (object) =>
            isOfType(type, object) && (namespace === undefined || namespace === object.metadata.namespace),
        );
        return { items, resourceVersion: '1' };
      },
      remove: async (type, key) => {
        const index = region.objects.findIndex((object) => isOfType(type, object) && isNamed(key, object));
        return index !== -1 && region.objects.splice(index, 1).length === 1;
      },
      create: async (object) => {
        failIfRefused('create');
        const isBackup = object.kind === 'Backup' && object['status'] === undefined;
        const created = isBackup ? await backedUp(object, region, store) : object;
        region.objects.push(created);
        return created;
      },
    }),
  };
  return region;
}

async function backedUp(backup: KubeObject, region: VeleroRegion, store: Store): Promise<KubeObject> {
  const { signal } = new AbortController();
  const { name } = backup.metadata;
  const archived = region.objects.flatMap((object) => {
    const type = typesIn(region).find((candidate) => isOfType(candidate, object));
    return type === undefined || type.group === GROUP ? [] : [{ object, type }];
  });
  await store.put(archiveKey(name), await writeArchive(archived), signal);
  for (const [file, content] of Object.entries(region.files))
    await store.put(extraKey(name, file), gzipSync(content), signal);
  return { ...backup, status: region.status };
}

const ownKinds = ['Backup', 'BackupStorageLocation', 'DeleteBackupRequest'];

/** Omits the kinds whose API is down. */
function typesIn({ objects, failed }: VeleroRegion): readonly ResourceType[] {
  const own = ownKinds.map((kind) => anObject(kind, 'velero/any', { apiVersion: API_VERSION }));
  const types = new Map(
    [...own, ...objects].map((object) => [`${object.apiVersion} ${object.kind}`, object]),
  );
  return [...types.values()].map(typeOf).filter(({ group }) => failed.every((api) => api.group !== group));
}

const isOfType = (type: ResourceType, { apiVersion, kind }: KubeObject): boolean =>
  type.kind === kind && type.group === groupOf(apiVersion);

const isNamed = (key: { readonly namespace?: string; readonly name: string }, object: KubeObject): boolean =>
  objectKey(object).endsWith(`/${key.namespace === undefined ? '' : `${key.namespace}/`}${key.name}`);
