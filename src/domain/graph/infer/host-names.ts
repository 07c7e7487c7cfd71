/**
 * Finds host names in text and maps them to Services by the rules of cluster DNS:
 * `service.namespace.svc.<domain>`, and the short forms `service.namespace` and `service`. It does not check
 * whether the Service exists.
 */
import type { ObjectRef } from '../../../api/object.ts';
import { uniqueBy } from '../../base/alike.ts';
import type { Inventory } from '../../objects/inventory.ts';

export interface Host {
  readonly name: string;
  readonly port?: number;
  /** The host and port as written. Credentials before an `@` are never included. */
  readonly matched: string;
}

const LABEL = '[a-z](?:[-a-z0-9]{0,61}[a-z0-9])?';
/** No cluster DNS name has more labels than this. The bound also keeps matching linear. */
const NAME = `${LABEL}(?:\\.${LABEL}){0,7}`;
const PORT = '(?::(\\d{1,5}))?';
/** Matches the end of a host: anything, such as a path, a quote or a comma, that cannot continue the name. */
const END = '(?:\\.(?![-\\w]))?(?![-\\w.:@])';

/** Matches the hosts of a URL after any credentials, including lists such as `mongodb://a:1,b:2/`. */
const IN_URL = new RegExp(
  `[a-z][a-z0-9+.-]{1,24}://(?:[^\\s/@"']*@)?(${NAME}${PORT}(?:,${NAME}${PORT})*)${END}`,
  'gi',
);
/** Matches a full cluster DNS name anywhere in the text. */
const FULL_NAME = new RegExp(`(?<![-\\w./@:])(${NAME}\\.svc(?:\\.${NAME})?)${PORT}${END}`, 'gi');
/** Matches a standalone `host:port`. */
const WITH_PORT = new RegExp(`(?<![-\\w./@:$])(${NAME}):(\\d{2,5})${END}`, 'gi');
/** Matches a port that is taken from a variable. */
const PORT_VARIABLE = ':\\$[({][\\w.-]{1,64}[)}]';
/** These match a standalone `db:$(DB_PORT)` and the address in a Go data source name, `tcp(db)`. */
const WITH_PORT_VARIABLE = new RegExp(`(?<![-\\w./@:$])(${NAME})${PORT_VARIABLE}(?![-\\w.:@])`, 'gi');
const IN_GO = new RegExp(`\\btcp\\((${NAME})\\)`, 'gi');
/** Matches the hosts in a connection string such as `Host=db;Database=orders` or `host=db user=u`. */
const IN_CONNECTION = new RegExp(
  `(?<![-\\w.])(host|hostaddr|server|data source|addr|address) ?= ?'?(?:tcp:)?(${NAME}${PORT}(?:,${NAME}${PORT})*)'?(?![-\\w.:@])`,
  'gi',
);
/** Matches script commands that wait for a server, such as `nc -z db 5432` and `pg_isready -h db`. */
const IN_SCRIPT = [
  new RegExp(`\\b(?:nc|ncat|telnet)\\s+(?:-\\w+\\s+(?:\\d+\\s+)?)*(${NAME})\\s+\\d{2,5}${END}`, 'gi'),
  new RegExp(`\\s-h\\s+(${NAME})${END}`, 'gi'),
];
const SINGLE_HOST = new RegExp(`^(${NAME})${PORT}$`, 'i');

/** Only this many characters are scanned. Longer texts are data (certificates, scripts, dashboards), not settings. */
export const MAX_SCANNED_LENGTH = 64 * 1024;

/**
 * Returns the unambiguous hosts in a text: those in a URL, with a port, with a full cluster DNS name, or in a
 * connection string. A bare word does not count.
 */
export function hostsIn(text: string): readonly Host[] {
  // Most texts contain no host, and a substring search is much cheaper than the patterns.
  if (![':', '.svc', '='].some((mark) => text.includes(mark))) return [];
  const scanned = text.slice(0, MAX_SCANNED_LENGTH);
  const found = [
    ...hostsInConnection(scanned),
    ...[...scanned.matchAll(IN_URL)].flatMap(([, hosts = '']) => hostsOfList(hosts)),
    ...[FULL_NAME, WITH_PORT].flatMap((pattern) => hostsMatching(scanned, pattern, 0)),
    ...[WITH_PORT_VARIABLE, IN_GO].flatMap((pattern) => hostsMatching(scanned, pattern, 1)),
  ];
  return uniqueBy(found, ({ matched }) => matched);
}

const hostsOfList = (list: string): readonly Host[] =>
  list.split(',').flatMap((entry) => hostOf(entry) ?? []);

const hostsMatching = (text: string, pattern: RegExp, group: number): readonly Host[] =>
  [...text.matchAll(pattern)].flatMap((match) => hostOf(match[group] ?? '') ?? []);

/** The number of characters around a match that are searched for connection string separators. */
const SEPARATOR_WINDOW = 80;

/** A lone `host=` could appear in any text, so another setting must precede or follow it. */
function hostsInConnection(text: string): readonly Host[] {
  return [...text.matchAll(IN_CONNECTION)].flatMap(({ 0: whole, 1: key = '', 2: hosts = '', index }) => {
    const end = index + whole.length;
    const before = text.slice(Math.max(0, index - SEPARATOR_WINDOW), index);
    const after = text.slice(end, end + SEPARATOR_WINDOW);
    const isDotNet = /; ?$/.test(before) || /^(?:,\d{2,5})? ?;/.test(after);
    const isLibpq = /^host/i.test(key) && (/=[^\s=]+ +$/.test(before) || /^ +\w+ ?=/.test(after));
    return isDotNet || isLibpq ? hostsOfList(hosts) : [];
  });
}

/** Returns the result of {@link hostsIn} plus the servers that a command line connects to. */
export function hostsInCommand(text: string): readonly Host[] {
  const called = IN_SCRIPT.flatMap((pattern) => hostsMatching(text.slice(0, MAX_SCANNED_LENGTH), pattern, 1));
  return [...hostsIn(text), ...called];
}

/** Names of settings whose value is a host: `DB_HOST`, `redis.url`, `--queue-server`, `--replicaof`, `PGHOST`. */
const HOST_SETTING =
  /(?:^|[-_.])(?:(?:PG|DB)?HOSTS?|HOSTNAMES?|ADDR|ADDRESS(?:ES)?|UR[LI]S?|SERVERS?|ENDPOINTS?|REPLICAOF|SLAVEOF|BROKERS?|UPSTREAMS?|SEEDS|NODES)$/i;
const NON_CONNECTING =
  /(?:^|[-_.])(?:(?:docs?|documentation|help|runbook|homepage)[-_.](?:url|link)|description|no_proxy|trusted_proxies|allowed_(?:hosts|ips)|allow|deny|(?:allow|white)list|version)$/i;

/** Splits camel case, so that `dbHost` is tested as `db_Host`. */
const inWords = (name: string): string => name.replaceAll(/([a-z0-9])([A-Z])/g, '$1_$2');

export const isHostSetting = (name: string): boolean => HOST_SETTING.test(inWords(name));

/** Whether a setting mentions hosts that are never called, such as a link for readers or a list of clients. */
export const isNonConnecting = (name: string): boolean => NON_CONNECTING.test(inWords(name));

/** Parses `host` or `host:port`. Returns undefined for any other text. */
export function hostOf(text: string): Host | undefined {
  const [, name, digits] = SINGLE_HOST.exec(text) ?? [];
  if (name === undefined) return undefined;
  const host = { name: name.toLowerCase(), matched: text };
  if (digits === undefined) return host;
  const port = Number(digits);
  return port >= 1 && port <= 65535 ? { ...host, port } : undefined;
}

/** Matches the ordinal of a StatefulSet pod name such as `db-0`, which precedes its governing Service in DNS. */
const POD_ORDINAL = /-\d+$/;

/**
 * Returns the Service that a name resolves to from the given namespace.
 * @returns undefined if the name appears to be outside the cluster
 */
export function resolveServiceName(
  name: string,
  from: string,
  inventory: Pick<Inventory, 'hasNamespace'>,
): ObjectRef | undefined {
  const labels = name.split('.');
  const svc = labels.indexOf('svc');
  if (svc >= 1) return svc < 2 ? undefined : service(labels[svc - 2], labels[svc - 1]);
  const [first = '', second, third] = labels;
  if (second === undefined) return first === 'localhost' ? undefined : service(first, from);
  if (labels.length === 2) {
    if (inventory.hasNamespace(second)) return service(first, second);
    return POD_ORDINAL.test(first) ? service(second, from) : undefined;
  }
  const isPod =
    labels.length === 3 && third !== undefined && POD_ORDINAL.test(first) && inventory.hasNamespace(third);
  return isPod ? service(second, third) : undefined;
}

function service(name: string | undefined, namespace: string | undefined): ObjectRef | undefined {
  if (name === undefined || namespace === undefined) return undefined;
  return { group: '', kind: 'Service', namespace, name };
}
