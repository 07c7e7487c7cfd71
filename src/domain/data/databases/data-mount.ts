/** Decides from a container's spec whether it runs a database server, and on which mount that keeps its data. Pure. */
import { arrayAt, at, textAt } from '../../../api/fields.ts';
import type { DatabaseProfile, DatabasesSpec } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { BUILT_IN_PROFILES } from './built-in.ts';
import { builtIn, withOwnProfiles } from './profiles.ts';
import { hasPortOf, type Mount, matchesSpec, mountAt } from './recognise.ts';

/** Servers that no built-in profile covers, with their images and data directories. */
const WITHOUT_PROFILE: readonly (readonly [string, string[], readonly string[]])[] = [
  ['cassandra', ['cassandra'], ['/var/lib/cassandra', '/bitnami/cassandra']],
  ['clickhouse', ['clickhouse', 'clickhouse-server'], ['/var/lib/clickhouse', '/bitnami/clickhouse']],
  ['cockroachdb', ['cockroach'], ['/cockroach/cockroach-data']],
  ['couchdb', ['couchdb'], ['/opt/couchdb/data', '/bitnami/couchdb']],
  [
    'elasticsearch',
    ['elasticsearch', 'opensearch'],
    ['elasticsearch', 'opensearch'].flatMap((name) => [`/usr/share/${name}/data`, `/bitnami/${name}/data`]),
  ],
  ['influxdb', ['influxdb'], ['/var/lib/influxdb', '/var/lib/influxdb2', '/bitnami/influxdb']],
  ['kafka', ['kafka', 'cp-kafka'], ['/var/lib/kafka/data', '/bitnami/kafka']],
  ['minio', ['minio'], ['/data', '/export', '/bitnami/minio/data']],
  ['neo4j', ['neo4j'], ['/data', '/bitnami/neo4j']],
  ['prometheus', ['prometheus'], ['/prometheus']],
  ['qdrant', ['qdrant'], ['/qdrant/storage']],
  ['solr', ['solr'], ['/var/solr', '/bitnami/solr']],
  ['zookeeper', ['zookeeper', 'cp-zookeeper'], ['/data', '/var/lib/zookeeper/data', '/bitnami/zookeeper']],
];

/** The profiles, and the other servers that are known to keep data. */
export const serversOf = (spec: DatabasesSpec | undefined): readonly DatabaseProfile[] =>
  withOwnProfiles(
    [...BUILT_IN_PROFILES, ...WITHOUT_PROFILE.map(([name, images]) => ({ name, match: { images } }))],
    spec,
  );

/** The data directories of the common images. */
const DIRECTORIES: ReadonlyMap<string, readonly string[]> = new Map([
  ['etcd', ['/var/lib/etcd', '/bitnami/etcd/data', '/var/run/etcd', '/etcd-data']],
  ['mongodb', ['/data/db', '/bitnami/mongodb/data/db']],
  ['mysql', ['/var/lib/mysql', '/bitnami/mysql/data', '/bitnami/mariadb/data']],
  ['postgresql', ['/var/lib/postgresql/data', '/bitnami/postgresql/data', '/var/lib/pgsql/data']],
  [
    'rabbitmq',
    ['/var/lib/rabbitmq/mnesia', '/bitnami/rabbitmq/mnesia', '/opt/bitnami/rabbitmq/.rabbitmq/mnesia'],
  ],
  ['redis', ['/data', '/bitnami/redis/data', '/bitnami/valkey/data']],
  ['vault', ['/vault/data', '/vault/file', '/openbao/data']],
  ...WITHOUT_PROFILE.map(([name, , directories]) => [name, directories] as const),
]);
const DIRECTORY_SETTING =
  /(?:^|\s)(?:--(?:data-?dir|dbpath|dir|storage\.tsdb\.path)|-D|PGDATA|ETCD_DATA_DIR|RABBITMQ_MNESIA_BASE)[= ]["']?(\/[^\s"']*)/;
/** Routers, agents and replicas, and a Redis that is told to save nothing. */
const WITHOUT_DATA =
  /\b(mongos|redis-sentinel|etcd (grpc-proxy|gateway)|(vault|bao) (agent|proxy))\b|--(sentinel|replicaof|slaveof|(enable-feature=)?agent)\b|^(?!.*--appendonly\W+yes).*--save(=| )(""|''| |$)/s;
/** The variables with which charts start a replica, an arbiter, a router, or a search node that only coordinates. */
const ROLE_WITHOUT_DATA =
  /_(REPLICATION|REPLICA_SET|SHARDING)_MODE=(arbiter|mongos|replica|slave)\b|(node\.roles|SEARCH_NODE_ROLES)=(?!\S*(data|master|manager))/;

const CLIENT = /^(psql|pg_dump\w*|mysql(dump)?|mongo(sh|dump)|(redis|valkey)-cli|etcdctl)$/;

const wordsOf = (spec: unknown): string => [...arrayAt(spec, 'command'), ...arrayAt(spec, 'args')].join(' ');

/** The variables as `NAME=value`, then the command line. */
const settingsOf = (spec: unknown): string =>
  [
    ...arrayAt(spec, 'env').map((one) => `${textAt(one, 'name')}=${textAt(one, 'value')}`),
    wordsOf(spec),
  ].join(' ');

const hasOwnCommand = (spec: unknown): boolean =>
  at(spec, 'command') !== undefined || /^[^-]/.test(wordsOf(spec));

/** Clients, exporters and proxies share a server's image, port or variables, but only one of them. */
function isServer(profile: DatabaseProfile, spec: unknown, hasDataMount: boolean): boolean {
  const { images, variables, processes = [] } = profile.match ?? {};
  const matches = (match: DatabaseProfile['match']) => matchesSpec({ ...profile, match }, { spec });
  const commands = wordsOf(spec)
    .replaceAll('\\\n', '')
    .split(/[;&|\n]|(?<=^|sh |\s-\w+ )-[a-z]*c[a-z]?\s|\b(?:exec|then|else|do)\s|entrypoint\S*\s/);
  const programOf = (command: string): string => command.trim().split(/\s/)[0]?.split('/').at(-1) ?? '';
  if (ROLE_WITHOUT_DATA.test(settingsOf(spec))) return false;
  // One script may start the primary in one Pod, and replicas in the others.
  const starts = commands.filter((command) => processes.includes(programOf(command)));
  if (starts.length > 0) return starts.some((command) => !WITHOUT_DATA.test(command));
  if (WITHOUT_DATA.test(wordsOf(spec))) return false;
  const [hasImage, hasPort] = [matches({ images }), hasPortOf(profile, { spec })];
  if (hasImage && (!hasOwnCommand(spec) || wordsOf(spec).startsWith('server'))) return true;
  if (!hasPort && commands.some((command) => CLIENT.test(programOf(command)))) return false;
  const isNamed = hasImage || matches({ variables });
  return [isNamed, hasPort, hasDataMount].filter(Boolean).length > 1;
}

/**
 * @param mounts those that can hold data
 * @param isConfigured whether the container mounts a configuration file, which may name another directory
 * @returns `Container` for its own file system, or undefined if it runs no such server
 */
export function dataMountOf<M extends Mount>(
  profile: DatabaseProfile,
  spec: unknown,
  mounts: readonly M[],
  isConfigured: boolean,
): M | 'Container' | undefined {
  const named = DIRECTORY_SETTING.exec(settingsOf(spec))?.[1];
  const usual = DIRECTORIES.get(profile.name);
  const homes = (named === undefined ? (usual ?? []) : [named]).flatMap(
    (path) => mountAt(path, { volumes: mounts }) ?? [],
  );
  if (!isServer(profile, spec, homes.length > 0)) return undefined;
  const isClaim = ({ claim }: M): boolean => claim !== undefined;
  const home = homes.find(isClaim) ?? homes[0];
  // Vault often keeps its data in another service.
  if (home !== undefined || profile.name === 'vault') return home;
  const mayBeElsewhere =
    builtIn(profile.name) === undefined ||
    isConfigured ||
    hasOwnCommand(spec) ||
    at(spec, 'envFrom') !== undefined;
  const isPlausible = ({ path }: M): boolean =>
    mayBeElsewhere || settingsOf(spec).includes(path) || /postgres|pgdata/.test(path);
  return (named === undefined ? mounts.filter(isClaim).find(isPlausible) : undefined) ?? 'Container';
}
