/** The WAL archive of a Cluster, in either form: a plugin, or the built-in `barmanObjectStore`. Pure. */
import { arrayAt, type Fields, fieldsAt, isFields, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';

/** A clone's `serverName`. The chart's admission policy keeps a deployer from resetting it. */
export const ARCHIVE_ANNOTATION = 'antipode.dev/archive';

const isArchiver = (plugin: unknown): plugin is Fields =>
  isFields(plugin) && plugin['isWALArchiver'] === true;
const pluginOf = (cluster: KubeObject): Fields | undefined =>
  arrayAt(cluster, 'spec', 'plugins').find(isArchiver);

const settingsOf = (cluster: KubeObject): Fields | undefined =>
  fieldsAt(pluginOf(cluster), 'parameters') ?? fieldsAt(cluster, 'spec', 'backup', 'barmanObjectStore');

export const hasArchive = (cluster: KubeObject): boolean =>
  (pluginOf(cluster) ?? settingsOf(cluster)) !== undefined;

/** Each clone needs an empty archive, or it would mix its WAL with that of another timeline. */
export function withArchiveName(spec: Fields, serverName: string): Fields {
  const store = fieldsAt(spec, 'backup', 'barmanObjectStore');
  const plugins = arrayAt(spec, 'plugins').map((plugin) =>
    isArchiver(plugin)
      ? { ...plugin, parameters: { ...fieldsAt(plugin, 'parameters'), serverName } }
      : plugin,
  );
  return {
    ...spec,
    ...(store && { backup: { ...fieldsAt(spec, 'backup'), barmanObjectStore: { ...store, serverName } } }),
    ...(plugins.length > 0 && { plugins }),
  };
}

/**
 * The fields of an `externalClusters` entry with which a replica reads the primary's archive. Empty unless both archive
 * to one store: a promotion waits for the archive that it reads, and the primary's own store may fail with its region.
 */
export function archiveSource(replica: KubeObject, primary: KubeObject): Fields {
  const [own, theirs] = [settingsOf(replica), settingsOf(primary)];
  const isShared = ['barmanObjectName', 'destinationPath', 'endpointURL'].every(
    (field) => own?.[field] === theirs?.[field],
  );
  if (own === undefined || theirs === undefined || !isShared) return {};
  const settings = { ...own, serverName: textAt(theirs, 'serverName') ?? primary.metadata.name };
  const name = textAt(pluginOf(replica), 'name');
  // With the API server's defaults, so that the stored entry compares as equal.
  return name === undefined
    ? { barmanObjectStore: settings }
    : { plugin: { name, enabled: true, isWALArchiver: false, parameters: settings } };
}

export const OBJECT_STORE = { group: 'barmancloud.cnpg.io', kind: 'ObjectStore' } as const;

/** The Barman Cloud plugin starts no instance until these ObjectStores exist. */
export function objectStoreNames(cluster: KubeObject): readonly string[] {
  const plugins = [
    ...arrayAt(cluster, 'spec', 'plugins'),
    ...arrayAt(cluster, 'spec', 'externalClusters').map((entry) => fieldsAt(entry, 'plugin')),
  ];
  return [...new Set(plugins.flatMap((plugin) => textAt(plugin, 'parameters', 'barmanObjectName') ?? []))];
}

export function objectStoreSecrets(store: KubeObject): readonly string[] {
  const { s3Credentials, azureCredentials, googleCredentials, endpointCA } =
    fieldsAt(store, 'spec', 'configuration') ?? {};
  const keys = [s3Credentials, azureCredentials, googleCredentials].flatMap((credentials) =>
    Object.values(fieldsAt(credentials) ?? {}),
  );
  return [...new Set([...keys, endpointCA].flatMap((key) => textAt(key, 'name') ?? []))];
}
