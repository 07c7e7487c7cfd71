/**
 * Identifies the storage behind a PersistentVolume: whether two volumes are the same storage, which server provides
 * it, and how to describe it in messages. The volume's name does not help, because in another cluster the same name
 * may refer to anything. Pure.
 */
import { arrayAt, type Fields, fieldsAt, isFields, textAt } from '../../../api/fields.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { compareText } from '../../base/sorting.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import type { PointVolume, SourceVolume } from '../../objects/point-format/point.ts';
import { methodNameOf } from './methods.ts';

export interface Storage {
  /** Equal for volumes on the same storage. Undefined for node-local volumes and if the spec does not identify it. */
  readonly id: string | undefined;
  /** The CSI driver or volume type (`nfs`), followed by any servers that the volume names. */
  readonly providers: readonly string[];
  /** E.g. `nfs files.example:/letters`. */
  readonly description: string;
  /** Whether many nodes can mount it at once, as with a file server. Such storage may be outside the region. */
  readonly isNetworkStorage: boolean;
}

/** @param spec a PersistentVolume's spec. @returns undefined for an unknown volume type */
export function storageOf(spec: Fields | undefined): Storage | undefined {
  const csi = fieldsAt(spec, 'csi');
  if (csi !== undefined) return csiStorage(csi, arrayAt(spec, 'accessModes'));
  const kind = Object.keys(spec ?? {}).find((field) => VOLUME_TYPES.has(field));
  const source = kind === undefined ? undefined : fieldsAt(spec, kind);
  if (kind === undefined || source === undefined) return undefined;
  const location = describeLocation(source);
  return {
    id:
      VOLUME_TYPES.get(kind) === 'node' || UNIDENTIFIABLE_TYPES.has(kind)
        ? undefined
        : `${kind} ${canonicalText(source, MOUNT_FIELDS)}`,
    providers: [kind, ...serversOf(source)],
    description: location === '' ? kind : `${kind} ${location}`,
    isNetworkStorage: VOLUME_TYPES.get(kind) === 'served',
  };
}

/** The non-CSI volume sources: node-local, a regional disk, or served over the network. */
const VOLUME_TYPES: ReadonlyMap<string, 'node' | 'disk' | 'served'> = new Map([
  ['awsElasticBlockStore', 'disk'],
  ['azureDisk', 'disk'],
  ['azureFile', 'served'],
  ['cephfs', 'served'],
  ['cinder', 'disk'],
  ['fc', 'served'],
  ['flexVolume', 'disk'],
  ['gcePersistentDisk', 'disk'],
  ['glusterfs', 'served'],
  ['hostPath', 'node'],
  ['iscsi', 'served'],
  ['local', 'node'],
  ['nfs', 'served'],
  ['portworxVolume', 'disk'],
  ['rbd', 'served'],
  ['vsphereVolume', 'disk'],
]);

/** These types keep their account or servers in another object, which may differ between clusters. */
const UNIDENTIFIABLE_TYPES: ReadonlySet<string> = new Set(['azureFile', 'flexVolume', 'glusterfs']);

/** Mount options and credentials. They can differ between clusters for the same storage. */
const MOUNT_FIELDS: ReadonlySet<string> = new Set(
  ['chapAuthDiscovery', 'chapAuthSession', 'fsType', 'initiatorName', 'iscsiInterface', 'keyring'].concat([
    'readOnly',
    'secretFile',
    'secretName',
    'secretNamespace',
    'secretRef',
    'user',
  ]),
);

/** Lower-cased CSI attributes that locate the data, as used by the NFS, SMB, Ceph, Azure Files and Lustre drivers. */
const LOCATION_ATTRIBUTES: ReadonlySet<string> = new Set(
  ['server', 'share', 'subdir', 'source', 'sharename', 'storageaccount', 'containername'].concat([
    'clusterid',
    'fsname',
    'rootpath',
    'monitors',
    'dnsname',
    'mountname',
    'bucketname',
  ]),
);

/**
 * The handle is ignored if the volume names its server. Such drivers accept any text as a handle, and users copy
 * the examples from manuals.
 */
function csiStorage(csi: Fields, accessModes: readonly unknown[]): Storage {
  const driver = textAt(csi, 'driver') ?? '';
  const handle = textAt(csi, 'volumeHandle') ?? '';
  const attributes = Object.entries(fieldsAt(csi, 'volumeAttributes') ?? {});
  const locationAttributes = Object.fromEntries(
    attributes.flatMap(([name, value]) =>
      LOCATION_ATTRIBUTES.has(name.toLowerCase()) ? [[name.toLowerCase(), value]] : [],
    ),
  );
  const servers = serversOf(locationAttributes);
  return {
    id: `csi ${driver} ${servers.length === 0 ? handle : ''} ${canonicalText(locationAttributes, new Set())}`,
    providers: [driver, ...servers],
    description: `${driver} ${servers.length === 0 ? handle : describeLocation(locationAttributes)}`,
    isNetworkStorage:
      servers.length > 0 ||
      accessModes.some((mode) => mode !== 'ReadWriteOnce' && mode !== 'ReadWriteOncePod'),
  };
}

/** Host names and addresses, without ports and paths. */
function serversOf(source: Fields): readonly string[] {
  const { server, source: share, monitors, targetPortal, portals, dnsname } = source;
  const texts = [server, share, monitors, targetPortal, portals, dnsname].flatMap((value) =>
    Array.isArray(value) ? value : [value],
  );
  const names = texts.flatMap((text) => (typeof text === 'string' ? text.split(',') : []));
  return [...new Set(names.map(hostIn).filter((name) => name !== ''))];
}

/** Extracts the host from `//files.example/share`, `10.0.0.1:3260`, `[2001:db8::1]:6789` and similar. */
function hostIn(text: string): string {
  const [, host = ''] = /^[\\/]*([^\\/]*)/.exec(text.trim()) ?? [];
  const bracketed = /^\[(.*)\]/.exec(host)?.[1];
  if (bracketed !== undefined) return bracketed;
  const isIpv6 = host.split(':').length > 2;
  return (isIpv6 ? host : host.replace(/:\d+$/, '')).toLowerCase();
}

/** Describes the first server and the path on it, for messages. */
function describeLocation(source: Fields): string {
  const { path, share, subdir, shareName, sharename, iqn, image, source: unc } = source;
  const inUnc = typeof unc === 'string' ? unc.replace(/^[\\/]+[^\\/]+/, '') : undefined;
  const texts = [path, share, inUnc, shareName, sharename, iqn, image, subdir];
  const onServer = texts.filter((text) => typeof text === 'string' && text !== '').join('/');
  return [serversOf(source)[0], onServer].filter(Boolean).join(':');
}

/** Serialises a value independently of field order, ignoring trailing slashes in paths. */
function canonicalText(value: unknown, ignored: ReadonlySet<string>): string {
  if (Array.isArray(value)) return `[${value.map((item) => canonicalText(item, ignored)).join()}]`;
  if (!isFields(value))
    return typeof value === 'string'
      ? JSON.stringify(value.replace(/(?<=.)\/+$/, ''))
      : JSON.stringify(value);
  const entries = Object.entries(value).filter(([name, item]) => !ignored.has(name) && item !== undefined);
  const sorted = entries.toSorted(([a], [b]) => compareText(a, b));
  return `{${sorted.map(([name, item]) => `${name}:${canonicalText(item, ignored)}`).join()}}`;
}

/** Whether a volume is on storage that the user has declared reachable from the recovery region. */
export function isShared(
  volume: Pick<SourceVolume, 'spec'> | undefined,
  { sharedStorage = [] }: Pick<VolumesSpec, 'sharedStorage'>,
): boolean {
  const providers = storageOf(volume?.spec)?.providers ?? [];
  return sharedStorage.some((pattern) =>
    providers.some((provider) => matchesWildcard(pattern.toLowerCase(), provider.toLowerCase())),
  );
}

/** Whether the recovery point has a copy of the data, not just a reference to shared storage. */
export const isCopied = (volume: Pick<PointVolume, 'strategy'>): boolean =>
  methodNameOf(volume) !== undefined;

/** Explains why a volume on shared storage is not copied, and what an administrator must do about it. */
export const sharedReason = (volume: SourceVolume, source: string, recovery: string): string =>
  `${recovery} uses the same storage (${storageOf(volume.spec)?.description ?? volume.name}): stop all writers in ${source} before a recovery`;
