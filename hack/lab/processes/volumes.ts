/**
 * Provisions PVCs of the StorageClass `standard` as directories under the cluster's directory. The controller
 * manager's built-in provisioner is unsuitable: it writes to a fixed path in /tmp that all clusters share and
 * that is never cleaned up. As with any external provisioner, the controller manager does the binding.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { ApiClient } from './api-client.ts';
import type { CloudLoop } from './cloud.ts';

export const STORAGE_CLASS = 'standard';
const PROVISIONER = 'lab.antipode.dev/directory';
const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';

const pvcSchema = z.object({
  metadata: z.object({
    name: z.string(),
    namespace: z.string(),
    uid: z.string(),
    deletionTimestamp: z.string().optional(),
  }),
  spec: z.object({
    storageClassName: z.string().optional(),
    volumeName: z.string().optional(),
    accessModes: z.array(z.string()).default([]),
    resources: z.object({ requests: z.record(z.string(), z.string()) }),
    dataSource: z.unknown().optional(),
    dataSourceRef: z.unknown().optional(),
  }),
});
type Pvc = z.infer<typeof pvcSchema>;

const volumeSchema = z.object({
  metadata: z.object({ name: z.string(), annotations: z.record(z.string(), z.string()).default({}) }),
  spec: z.object({
    persistentVolumeReclaimPolicy: z.string().optional(),
    hostPath: z.object({ path: z.string() }).optional(),
  }),
  status: z.object({ phase: z.string().optional() }).optional(),
});

export async function createStorageClass(api: ApiClient): Promise<void> {
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: {
      name: STORAGE_CLASS,
      annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' },
    },
    provisioner: PROVISIONER,
    reclaimPolicy: 'Delete',
    volumeBindingMode: 'Immediate',
  };
  await api.ok('POST', '/apis/storage.k8s.io/v1/storageclasses', storageClass, [409]);
}

/** @param directory where the volumes' directories are made */
export function volumeLoops(api: ApiClient, directory: string): readonly CloudLoop[] {
  return [
    {
      path: '/api/v1/persistentvolumeclaims',
      settle: async (items) => {
        for (const pvc of items.map((item) => pvcSchema.parse(item)).filter(wantsVolume)) {
          const path = join(directory, `pvc-${pvc.metadata.uid}`);
          mkdirSync(path, { recursive: true });
          await api.ok('POST', '/api/v1/persistentvolumes', volumeFor(pvc, path), [409]);
        }
      },
    },
    {
      path: '/api/v1/persistentvolumes',
      settle: async (items) => {
        for (const volume of items.map((item) => volumeSchema.parse(item)).filter(isDiscarded)) {
          const path = volume.spec.hostPath?.path;
          // Delete only inside our own directory, whatever path the object specifies.
          if (path?.startsWith(`${directory}/`) === true) rmSync(path, { recursive: true, force: true });
          await api.ok('DELETE', `/api/v1/persistentvolumes/${volume.metadata.name}`, undefined, [404]);
        }
      },
    },
  ];
}

/** Data sources are not supported, so a PVC with one stays Pending. */
function wantsVolume(pvc: Pvc): boolean {
  return (
    pvc.spec.storageClassName === STORAGE_CLASS &&
    pvc.spec.volumeName === undefined &&
    pvc.metadata.deletionTimestamp === undefined &&
    pvc.spec.dataSource === undefined &&
    pvc.spec.dataSourceRef === undefined
  );
}

function isDiscarded(volume: z.infer<typeof volumeSchema>): boolean {
  return (
    volume.metadata.annotations[PROVISIONED_BY] === PROVISIONER &&
    volume.spec.persistentVolumeReclaimPolicy === 'Delete' &&
    volume.status?.phase === 'Released'
  );
}

function volumeFor(pvc: Pvc, path: string): object {
  const { name, namespace, uid } = pvc.metadata;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `pvc-${uid}`, annotations: { [PROVISIONED_BY]: PROVISIONER } },
    spec: {
      capacity: { storage: pvc.spec.resources.requests['storage'] ?? '1Gi' },
      accessModes: pvc.spec.accessModes,
      persistentVolumeReclaimPolicy: 'Delete',
      storageClassName: STORAGE_CLASS,
      hostPath: { path, type: 'DirectoryOrCreate' },
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid },
    },
  };
}
