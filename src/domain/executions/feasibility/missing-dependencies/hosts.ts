/**
 * Finds hosts that the application depends on but that are not replicated: external databases, private addresses and
 * region-specific host names. It reads plain-text settings, ConfigMaps and Services, but never Secrets, because the
 * results are published. In-cluster Services are handled by the dependency graph.
 */

import { arrayAt, fieldsAt, textAt, textsAt } from '../../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../../api/object.ts';
import { alike } from '../../../base/alike.ts';
import { counted } from '../../../base/first-few.ts';
import { PLACEHOLDER } from '../../../data/transforms/text.ts';
import {
  hostOf,
  hostsIn,
  isHostSetting,
  isNonConnecting,
  resolveServiceName,
} from '../../../graph/infer/host-names.ts';
import {
  activeText,
  addressSettingsOf,
  commandsOf,
  environmentOf,
  type FileSetting,
  settingsOfFile,
} from '../../../graph/infer/settings.ts';
import { kindOf } from '../../../objects/kinds.ts';
import { podTemplatesOf } from '../../../objects/pod-template.ts';
import type { MissingDependency } from '../../../records/scenario/feasibility-finding.ts';
import { addTransformRemedy, transformName } from '../source-region/dependencies.ts';

export interface RegionNames {
  /** Names of the regions, as scenarios call them. */
  readonly source: string;
  readonly recovery: string;
  /** The provider's name for the source region, which appears in its host names. Undefined if unknown. */
  readonly provider?: string | undefined;
  /** While replication is reversed no transform is suggested, because a pasted one would be inverted. */
  readonly isReversed?: boolean | undefined;
}

/** A host and the field that refers to it. */
interface HostReference {
  readonly host: string;
  readonly by: string;
  readonly field: string;
  /** True if the setting's name, the port or the URL scheme indicates a database or similar service. */
  readonly isStore: boolean;
}

/** @param objects the replicated objects, as they would be restored */
export function missingHosts(
  objects: readonly KubeObject[],
  regions: RegionNames,
): readonly MissingDependency[] {
  const namespaces = new Set(objects.map(({ metadata }) => metadata.namespace));
  const missing = objects.flatMap(hostReferencesOf).flatMap((named) => {
    const why = isInCluster(named.host, namespaces) ? undefined : whyMissing(named, regions);
    return why === undefined ? [] : { ...named, why };
  });
  return alike(missing, ({ host }) => [host]).map((same) => {
    const [{ host, by, field, why }] = same;
    const users = new Set(same.map((named) => named.by)).size;
    const others = users === 1 ? '' : ` and ${counted(users - 1, 'other object')}`;
    // `cache.data` is a Service if there is a namespace `data`.
    const providedBy = resolveServiceName(host, '', { hasNamespace: () => true })?.namespace ?? '';
    return {
      object: host,
      ...(providedBy !== '' && { providedBy }),
      message: `referenced by ${by}${others} (${field}); ${why}`,
      remedy: remedyFor(host, regions),
    };
  });
}

function remedyFor(host: string, { recovery, provider, isReversed }: RegionNames): string {
  if (isReversed === true || provider === undefined || !hostContainsRegion(host, provider))
    return `make sure it is reachable from ${recovery}, or replace it using spec.replication.transforms`;
  // The host of a replica often differs in more than its region, so it is not guessed.
  const transform = { name: transformName('host', host), text: [{ from: host, to: `${PLACEHOLDER}HOST` }] };
  return `create its counterpart for ${recovery}, and ${addTransformRemedy(transform)}`;
}

function whyMissing({ host, isStore }: HostReference, { source, provider }: RegionNames): string | undefined {
  if (isPrivateAddress(host)) return `it is a private address, probably in ${source}`;
  if (isAddress(host)) return undefined;
  if (provider !== undefined && hostContainsRegion(host, provider))
    return `it is in ${provider} and would be lost with that region`;
  return isStore ? 'it is outside the protected namespaces' : undefined;
}

/** True if cluster DNS resolves the host (`db`, `db.shop`, `db-0.db.shop` or a full name), so the graph covers it. */
function isInCluster(host: string, namespaces: ReadonlySet<string | undefined>): boolean {
  const labels = host.split('.');
  if (labels.length === 1 || labels.includes('svc') || /\.(local|localhost)$/.test(host)) return true;
  const isPod = /-\d+$/.test(labels[0] ?? '');
  return (
    labels.length <= (isPod ? 3 : 2) && (namespaces.has(labels.at(-1)) || (isPod && labels.length === 2))
  );
}

/** Matches whole words, so `s3.eu-west-10.example.com` does not contain `eu-west-1`. */
export const hostContainsRegion = (host: string, region: string): boolean =>
  `.${host}.`.replaceAll('-', '.').includes(`.${region.toLowerCase().replaceAll('-', '.')}.`);

const isAddress = (host: string): boolean => /^[\d.]+$/.test(host);
const isPrivateAddress = (host: string): boolean =>
  isAddress(host) && /^(10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.)/.test(host);

/** PostgreSQL, MySQL, SQL Server, Oracle, MongoDB, Redis, Kafka, AMQP, Cassandra, Elasticsearch, Memcached, LDAP, NATS, SMTP. */
const STORE_PORTS: ReadonlySet<number> = new Set([
  5432, 3306, 1433, 1521, 27017, 6379, 9092, 5672, 5671, 9042, 9200, 11211, 389, 636, 4222, 25, 465, 587,
]);
const STORES =
  'postgres|mysql|maria|mongo|redis|valkey|kafka|amqp|rabbit|cassandra|elastic|memcache|ldap|nats|smtp';
/** Setting names that indicate a data store: `DB_HOST`, `dbHost`, `spring.datasource.url`, `PGHOST`, `REDIS_URL`. */
const STORE_SETTING = new RegExp(`(^|[^a-z])(db|pg|sql|database|datasource|${STORES})`, 'i');
/** `postgres://user:password@host`, `jdbc:mysql://host`. */
const STORE_URL = new RegExp(
  `(?:${STORES}|sqlserver)\\w*(?:\\+\\w+)?://(?:[^\\s/@]*@)?([^\\s/:?,"']+)`,
  'gi',
);
const HOST_SETTING = /host|addr|url|uris?(?![a-z])|server|endpoint|dsn|broker/i;
/** File and class names have dots too: `DB_SERVER_CERT=server.crt`. */
const NAME_SETTING = /(file|path|cert|key|class|prefix)$/i;
const FILE_NAME = /\.(conf|cnf|cfg|ini|json|ya?ml|toml|properties|env|xml|html?|txt|sql|sh|js|py|php)$/i;
/** An IPv4 address used as a host: alone, with a port, or in a URL, but not a CIDR range. */
const ADDRESS = /(?:^|[\s,'"=@(]|:\/\/)((?:\d{1,3}\.){3}\d{1,3})(?::(\d{2,5}))?(?![\d./])/g;

function hostReferencesOf(object: KubeObject): readonly HostReference[] {
  const by = objectKey(object);
  const inSetting = (name: string, value: string, field: string): readonly HostReference[] => {
    if (isNonConnecting(name)) return [];
    const text = activeText(name, value).trim();
    const isFile = FILE_NAME.test(name) || /^\{|\n/.test(value.trim());
    const settings =
      isFile && !isHostSetting(name) ? settingsOfFile(name, text) : [{ name, section: '', value: text }];
    return settings.flatMap(hostsOfSetting).map((found) => ({ ...found, by, field }));
  };
  const certain = (host: string, field: string): HostReference => ({ host, by, field, isStore: true });
  switch (kindOf(object)) {
    case 'ConfigMap':
      return Object.entries(fieldsAt(object, 'data') ?? {}).flatMap(([name, value]) =>
        typeof value === 'string' ? inSetting(name, value, `data["${name}"]`) : [],
      );
    case 'Service': {
      const host = textAt(object, 'spec', 'externalName');
      return host === undefined ? [] : [certain(host.toLowerCase().replace(/\.$/, ''), 'spec.externalName')];
    }
    // Controller-managed EndpointSlices are not replicated, so these were created manually.
    case 'EndpointSlice.discovery.k8s.io':
      return arrayAt(object, 'endpoints').flatMap((endpoint) =>
        textsAt(endpoint, 'addresses').map((address) => certain(address, 'endpoints')),
      );
    default:
      return [
        ...podTemplatesOf(object)
          .flatMap((template) => [...environmentOf(object, template), ...commandsOf(object, template)])
          .flatMap(({ name, value, field }) => inSetting(name, value, field)),
        // The other addresses of a custom resource are often those that it serves.
        ...addressSettingsOf(object)
          .flatMap(({ name, value, field }) => inSetting(name, value, field))
          .filter(({ isStore }) => isStore),
      ];
  }
}

function hostsOfSetting(setting: FileSetting): readonly Pick<HostReference, 'host' | 'isStore'>[] {
  const { name, section, value } = setting;
  if (!value.includes('.') || isNonConnecting(name)) return [];
  const addresses = [...value.matchAll(ADDRESS)].map(([, address = '', port]) => ({
    name: address,
    port: Number(port),
  }));
  const isHost = HOST_SETTING.test(name) && !NAME_SETTING.test(name);
  const bare = isHost
    ? value.split(',').flatMap((entry) => hostOf(entry.replaceAll(/[;"'[\]}]/g, '').trim()) ?? [])
    : [];
  // The `host` in `database.yml` is a database, but a `url` in `postgresql-dashboard.json` is a link.
  const isOfSection = isHost && (bare.length > 0 || !FILE_NAME.test(section));
  const isNamedStore = STORE_SETTING.test(isOfSection ? `${section} ${name}` : name);
  const stores = new Set([...value.matchAll(STORE_URL)].map(([, host = '']) => host.toLowerCase()));
  return [...addresses, ...bare, ...hostsIn(value)].map(({ name: host, port = 0 }) => ({
    host,
    isStore: isNamedStore || stores.has(host) || STORE_PORTS.has(port),
  }));
}
