/**
 * Hosts that the application talks to and that do not come along: databases beside
 * the cluster, addresses of the network that is lost, names that belong to the
 * region. Read from settings in plain text, ConfigMaps and Services; never from
 * Secrets, since what is found is told. Services of the same cluster are the
 * business of the graph.
 */
import { arrayAt, fieldsAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { counted } from '../../counted.ts';
import { hostOf, hostsIn } from '../../graph/infer/host-names.ts';
import { commandsOf, environmentOf } from '../../graph/infer/settings.ts';
import { kindOf } from '../../graph/kinds.ts';
import { podTemplatesOf } from '../../graph/pod-template.ts';
import type { Lack } from './lack.ts';

export interface Places {
  /** Names of the regions, as scenarios call them. */
  readonly source: string;
  readonly recovery: string;
  /** The provider's name of the source region, which is part of host names there; undefined when not known. */
  readonly provider?: string | undefined;
}

/** A host, and where it is named. */
interface Named {
  readonly host: string;
  readonly port: number | undefined;
  readonly by: string;
  readonly field: string;
  /** Whether the place itself says that it is a database or the like. */
  readonly isStore: boolean;
}

/** @param objects what is copied, as the recovery region would get it */
export function missingHosts(objects: readonly KubeObject[], places: Places): readonly Lack[] {
  const namespaces = new Set(objects.map(({ metadata }) => metadata.namespace));
  return missed(objects, places.recovery, (named) =>
    isInside(named.host, namespaces) ? undefined : whyMissing(named, places),
  );
}

/** Load balancers of the source that the copy calls by name or address. @param objects what is copied, with its status */
export function missingBalancers(
  objects: readonly KubeObject[],
  { source, recovery }: Places,
): readonly Lack[] {
  const balancers = new Set(objects.flatMap(balancersOf));
  if (balancers.size === 0) return [];
  const why = `it is a load balancer of ${source}`;
  return missed(objects, recovery, ({ host }) => (balancers.has(host) ? why : undefined));
}

/** Of a Service, an Ingress or a Gateway, whatever it has been given. */
function balancersOf(object: KubeObject): readonly string[] {
  const given = [
    ...arrayAt(object, 'status', 'loadBalancer', 'ingress'),
    ...arrayAt(object, 'status', 'addresses'),
  ];
  return given
    .flatMap((one) => [textAt(one, 'hostname'), textAt(one, 'ip'), textAt(one, 'value')])
    .flatMap((host) => host ?? []);
}

function missed(
  objects: readonly KubeObject[],
  recovery: string,
  whyOf: (named: Named) => string | undefined,
): readonly Lack[] {
  const found = new Map<string, { readonly named: Named; readonly why: string; readonly by: Set<string> }>();
  for (const named of objects.flatMap(hostsNamedBy)) {
    const why = whyOf(named);
    if (why === undefined) continue;
    const known = found.get(named.host) ?? { named, why, by: new Set() };
    found.set(named.host, known);
    known.by.add(named.by);
  }
  return [...found].map(([host, { named, why, by }]) => {
    const others = by.size === 1 ? '' : ` and ${counted(by.size - 1, 'other object')}`;
    return {
      object: host,
      message: `${named.by}${others} names it (${named.field}), and ${why}`,
      remedy: `see that it can be reached from ${recovery}, or name what takes its place there with spec.replication.transforms`,
    };
  });
}

function whyMissing({ host, port, isStore }: Named, { source, provider }: Places): string | undefined {
  if (isPrivateAddress(host)) return `it is an address in a private network, probably that of ${source}`;
  if (isAddress(host)) return undefined;
  if (provider !== undefined && isPartOf(provider, host)) return `it is in ${provider}, which would be lost`;
  const isOutside = isStore || (port !== undefined && STORE_PORTS.has(port));
  return isOutside ? 'it is outside of what is protected' : undefined;
}

/** Whether cluster DNS resolves it: `db`, `db.shop`, `db-0.db.shop`, and full names. Then the graph knows of it. */
function isInside(host: string, namespaces: ReadonlySet<string | undefined>): boolean {
  const labels = host.split('.');
  if (labels.length === 1 || labels.includes('svc') || /\.(local|localhost)$/.test(host)) return true;
  const isPod = /-\d+$/.test(labels[0] ?? '');
  return (
    labels.length <= (isPod ? 3 : 2) && (namespaces.has(labels.at(-1)) || (isPod && labels.length === 2))
  );
}

const isPartOf = (region: string, host: string): boolean =>
  `.${host}.`.replaceAll('-', '.').includes(`.${region.toLowerCase().replaceAll('-', '.')}.`);

const isAddress = (host: string): boolean => /^[\d.]+$/.test(host);
const isPrivateAddress = (host: string): boolean =>
  isAddress(host) && /^(10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.)/.test(host);

/** Of PostgreSQL, MySQL, SQL Server, Oracle, MongoDB, Redis, Kafka, AMQP, Cassandra, Elasticsearch, Memcached, LDAP, NATS, SMTP. */
const STORE_PORTS: ReadonlySet<number> = new Set([
  5432, 3306, 1433, 1521, 27017, 6379, 9092, 5672, 5671, 9042, 9200, 11211, 389, 636, 4222, 25, 465, 587,
]);
const STORES =
  'postgres|mysql|maria|mongo|redis|valkey|kafka|amqp|rabbit|cassandra|elastic|memcache|ldap|nats|smtp';
/** Names of settings that speak of one: `DB_HOST`, `dbHost`, `spring.datasource.url`, `PGHOST`, `REDIS_URL`. */
const STORE_SETTING = new RegExp(`(^|[^a-z])(db|pg|sql|database|datasource|${STORES})`, 'i');
/** `postgres://user:password@host`, `jdbc:mysql://host`. */
const STORE_URL = new RegExp(
  `(?:${STORES}|sqlserver)\\w*(?:\\+\\w+)?://(?:[^\\s/@]*@)?([^\\s/:?,"']+)`,
  'gi',
);
const HOST_SETTING = /host|addr|url|uri|server|endpoint|dsn|broker/i;
/** An IPv4 address that stands where a host does: by itself, with a port, or in a URL; not a range. */
const ADDRESS = /(?:^|[\s,'"=@(]|:\/\/)((?:\d{1,3}\.){3}\d{1,3})(?::(\d{2,5}))?(?![\d./])/g;

function hostsNamedBy(object: KubeObject): readonly Named[] {
  const by = objectKey(object);
  const inSetting = (name: string, value: string, field: string): readonly Named[] => {
    const stores = new Set([...value.matchAll(STORE_URL)].map(([, host = '']) => host.toLowerCase()));
    return hostsOfSetting(name, value).map(({ host, port }) => {
      return { host, port, by, field, isStore: STORE_SETTING.test(name) || stores.has(host) };
    });
  };
  const certain = (host: string, field: string): Named => ({
    host,
    port: undefined,
    by,
    field,
    isStore: true,
  });
  switch (kindOf(object)) {
    case 'ConfigMap':
      return Object.entries(fieldsAt(object, 'data') ?? {}).flatMap(([name, value]) =>
        typeof value === 'string' ? inSetting(name, value, `data["${name}"]`) : [],
      );
    case 'Service': {
      const host = textAt(object, 'spec', 'externalName');
      return host === undefined ? [] : [certain(host.toLowerCase().replace(/\.$/, ''), 'spec.externalName')];
    }
    // Those that controllers make are not copied: somebody has written these by hand.
    case 'EndpointSlice.discovery.k8s.io':
      return arrayAt(object, 'endpoints').flatMap((endpoint) =>
        arrayAt(endpoint, 'addresses').flatMap((address) =>
          typeof address === 'string' ? certain(address, 'endpoints') : [],
        ),
      );
    default:
      return podTemplatesOf(object).flatMap((template) =>
        [...environmentOf(object, template), ...commandsOf(object, template)].flatMap(
          ({ name, value, field }) => inSetting(name, value, field),
        ),
      );
  }
}

/** Longer texts are data, not settings. */
const LONGEST = 64 * 1024;

function hostsOfSetting(name: string, value: string): readonly Pick<Named, 'host' | 'port'>[] {
  const text = value.slice(0, LONGEST);
  const addresses = [...text.matchAll(ADDRESS)].map(([, host = '', port]) => ({
    host,
    port: port === undefined ? undefined : Number(port),
  }));
  const bare = HOST_SETTING.test(name) ? text.split(',').flatMap((one) => hostOf(one.trim()) ?? []) : [];
  return [...addresses, ...[...bare, ...hostsIn(text)].map(({ name: host, port }) => ({ host, port }))];
}
