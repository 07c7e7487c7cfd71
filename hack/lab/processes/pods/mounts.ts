/**
 * Simulates volume mounts. The Pod's directory acts as the container's `workingDir`, and each volume mounted
 * under it becomes a directory or symlink. Other mounts are ignored, and `readOnly` is not enforced.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { textAt } from '../../../../src/api/fields.ts';
import { DISK_FILE } from '../../csi-driver/state.ts';
import type { ApiClient } from '../api-client.ts';
import type { Container, Pod, Volume } from './pod.ts';

export interface ContainerContext {
  readonly pod: Pod;
  readonly container: Container;
  readonly directory: string;
}

/** The kubelet's size limit for a termination message. */
const MESSAGE_BYTES = 4096;

const secretSchema = z.object({ data: z.record(z.string(), z.string()).default({}) });

function localPath(
  { container: { workingDir }, directory }: ContainerContext,
  path = '',
): string | undefined {
  return workingDir !== undefined && path.startsWith(`${workingDir}/`)
    ? join(directory, path.slice(workingDir.length))
    : undefined;
}

/** @throws Error while a Secret is missing or a PVC is not bound */
export async function mountVolumes(api: ApiClient, place: ContainerContext): Promise<void> {
  const { spec, metadata } = place.pod;
  mkdirSync(place.directory, { recursive: true });
  const { volumeMounts = [], volumeDevices = [] } = place.container;
  for (const use of [...volumeMounts, ...volumeDevices]) {
    const [{ name }, isDevice] = [use, 'devicePath' in use];
    const [target, volume] = [
      localPath(place, 'devicePath' in use ? use.devicePath : use.mountPath),
      spec.volumes?.find((candidate) => candidate.name === name),
    ];
    if (target !== undefined && volume !== undefined)
      await mount(api, metadata.namespace, volume, target, isDevice);
  }
}

async function mount(
  api: ApiClient,
  namespace: string,
  volume: Volume,
  target: string,
  isDevice: boolean,
): Promise<void> {
  const get = async (path: string): Promise<unknown> => JSON.parse(await api.ok('GET', `/api/v1/${path}`));
  const { secret, persistentVolumeClaim } = volume;
  if (persistentVolumeClaim !== undefined) {
    const pvc = await get(
      `namespaces/${namespace}/persistentvolumeclaims/${persistentVolumeClaim.claimName}`,
    );
    if (textAt(pvc, 'status', 'phase') !== 'Bound') throw new Error(`volume ${volume.name} is not bound`);
    const bound = await get(`persistentvolumes/${textAt(pvc, 'spec', 'volumeName')}`);
    const path =
      textAt(bound, 'spec', 'hostPath', 'path') ?? textAt(bound, 'spec', 'csi', 'volumeAttributes', 'path');
    if (path === undefined) throw new Error(`volume ${volume.name} is not a folder of this machine`);
    if (isDevice !== (textAt(bound, 'spec', 'volumeMode') === 'Block'))
      throw new Error(`volume ${volume.name} has the wrong volumeMode`);
    rmSync(target, { force: true });
    return symlinkSync(isDevice ? join(path, DISK_FILE) : path, target);
  }
  mkdirSync(target, { recursive: true });
  if (secret === undefined) return;
  const { data } = secretSchema.parse(await get(`namespaces/${namespace}/secrets/${secret.secretName}`));
  for (const [name, value] of Object.entries(data)) writeFileSync(join(target, name), value, 'base64');
}

/** What the container wrote to its `terminationMessagePath`, if anything. */
export function terminationMessage(place: ContainerContext): string | undefined {
  const path = localPath(place, place.container.terminationMessagePath);
  if (path === undefined || !existsSync(path)) return undefined;
  return readFileSync(path).subarray(-MESSAGE_BYTES).toString() || undefined;
}
