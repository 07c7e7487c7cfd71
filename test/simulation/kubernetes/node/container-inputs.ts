/** Resolves the volumes and the environment that a container needs before it can start. */
import type { Disk } from '../../data/disk.ts';
import { NotModelled } from '../../kernel/scheduler.ts';
import type { ApiServer } from '../api-server.ts';
import { at } from '../json.ts';
import { type ContainerSpec, type DataReference, namespaceOf, type Pod, type PodVolume } from '../objects.ts';
import type { Container } from '../program.ts';
import { isSelected } from '../selectors.ts';
import { csiVolumesOf, diskOfClaim, type StorageSystem, uniqueNameOf } from '../storage-system.ts';

export type Inputs = Pick<Container, 'environment' | 'disks' | 'files'>;

export interface MissingInput {
  readonly missing: 'volume' | 'attachment' | 'variable';
  readonly message: string;
}

type Entries = (readonly [key: string, text: string])[];
type Read = (secret: DataReference | undefined, configMap: DataReference | undefined) => Entries;

export function inputsOf(
  api: ApiServer,
  storage: StorageSystem,
  pod: Pod,
  container: ContainerSpec,
): Inputs | MissingInput {
  const unreachable = unreachableVolume(api, storage, pod);
  if (unreachable !== undefined) return unreachable;
  const problems: string[] = [];
  const read = reader(api, namespaceOf(pod), problems);
  const [disks, files] = [new Map<string, Disk>(), new Map<string, string>()];
  for (const volume of pod.spec.volumes ?? []) {
    if (volume.ephemeral !== undefined) throw new NotModelled('generic ephemeral volumes');
    const claim = volume.persistentVolumeClaim?.claimName;
    const disk = claim === undefined ? undefined : diskOfClaim(api, storage, namespaceOf(pod), claim);
    if (claim !== undefined && disk === undefined) problems.push(`the volume of PVC ${claim} was not found`);
    const content = filesOf(volume, read);
    if (problems.length > 0)
      return {
        missing: 'volume',
        message: `MountVolume.SetUp failed for volume "${volume.name}" : ${problems[0]}`,
      };
    for (const { name, devicePath } of container.volumeDevices ?? [])
      if (disk !== undefined && name === volume.name) disks.set(devicePath, disk);
    for (const { name, mountPath, subPath } of container.volumeMounts ?? []) {
      if (name !== volume.name) continue;
      if (disk !== undefined && subPath) throw new NotModelled('the subPath of a PVC');
      if (disk !== undefined) disks.set(mountPath, disk);
      for (const [path, text] of content)
        if (!subPath) files.set(`${mountPath}/${path}`, text);
        else if (subPath === path) files.set(mountPath, text);
    }
  }
  const environment = environmentOf(pod, container, read);
  return problems[0] === undefined
    ? { environment, disks, files }
    : { missing: 'variable', message: problems[0] };
}

function unreachableVolume(api: ApiServer, storage: StorageSystem, pod: Pod): MissingInput | undefined {
  const node = api.get('Node', '', pod.spec.nodeName ?? '');
  for (const volume of csiVolumesOf(api, pod)) {
    if (node !== undefined && !isSelected(node, volume.spec.nodeAffinity?.required))
      return {
        missing: 'volume',
        message: `MountVolume.NodeAffinity check failed for volume "${volume.metadata.name}"`,
      };
    const name = uniqueNameOf(volume);
    const isAttached =
      node?.status.volumesInUse?.includes(name) &&
      node.status.volumesAttached?.some((one) => one.name === name);
    if (storage.storageType === 'cloud' && !isAttached)
      return { missing: 'attachment', message: `${name} is not attached` };
  }
  return undefined;
}

/** The reader adds to `problems` if a required object or key is missing. */
function reader(api: ApiServer, namespace: string, problems: string[]): Read {
  return (secret, configMap) => {
    const reference = secret ?? configMap;
    if (reference === undefined) return [];
    const [kind, name] = [
      secret ? 'Secret' : 'ConfigMap',
      reference.secretName ?? reference.name ?? '',
    ] as const;
    const object = api.get(kind, namespace, name);
    if (object === undefined && !reference.optional)
      problems.push(`${kind.toLowerCase()} "${name}" not found`);
    const keys = reference.key === undefined ? Object.keys(object?.data ?? {}) : [reference.key];
    return (reference.items ?? keys.map((key) => ({ key, path: key }))).flatMap(({ key, path }): Entries => {
      const value = object?.data?.[key];
      if (value !== undefined) return [[path, secret ? Buffer.from(value, 'base64').toString() : value]];
      if (!reference.optional) problems.push(`couldn't find key ${key} in ${kind} ${namespace}/${name}`);
      return [];
    });
  };
}

const filesOf = (volume: PodVolume, read: Read): Entries =>
  (volume.projected?.sources ?? [volume]).flatMap(({ secret, configMap }) => read(secret, configMap));

function environmentOf(
  pod: Pod,
  { env = [], envFrom = [] }: ContainerSpec,
  read: Read,
): Record<string, string> {
  const environment: Record<string, string> = { HOSTNAME: pod.spec.hostname ?? pod.metadata.name };
  for (const { prefix = '', secretRef, configMapRef } of envFrom)
    for (const [key, text] of read(secretRef, configMapRef)) environment[prefix + key] = text;
  for (const { name, value = '', valueFrom } of env) {
    if (valueFrom === undefined) environment[name] = value;
    else if (valueFrom.fieldRef === undefined)
      for (const [, text] of read(valueFrom.secretKeyRef, valueFrom.configMapKeyRef))
        environment[name] = text;
    else {
      const [path = '', ...key] = valueFrom.fieldRef.fieldPath.replace("']", '').split("['");
      environment[name] = (at(pod, ...path.split('.'), ...key) ?? '') as string;
    }
  }
  return environment;
}
