/** Chooses the proxy for a request from HTTPS_PROXY and NO_PROXY, with the rules of kubectl (Go's httpproxy). Pure. */
import { BlockList, isIP } from 'node:net';

/** Returns the proxy's URL as it was configured, or undefined for a direct connection. It may contain a password. */
export type ProxyFor = (target: URL) => string | undefined;

export const PROXY_URL_FORMS = 'an http://, https:// or socks5:// URL';
const PROXY_SCHEMES: ReadonlySet<string> = new Set(['http:', 'https:', 'socks5:', 'socks5h:']);

/** @returns undefined if the text is not the URL of a supported proxy */
export function parseProxyUrl(text: string): URL | undefined {
  const url = URL.parse(text) ?? undefined;
  return url !== undefined && PROXY_SCHEMES.has(url.protocol) && url.hostname !== '' ? url : undefined;
}

/** Only https:// targets use the proxy. Loopback addresses never do. */
export function proxyFromEnvironment(environment: Readonly<Record<string, string | undefined>>): ProxyFor {
  const variable = (name: string) => (environment[name] || environment[name.toLowerCase()] || '').trim();
  const proxy = variable('HTTPS_PROXY');
  if (proxy === '') return () => undefined;
  const exceptions = ['localhost', '127.0.0.0/8', '::1', ...variable('NO_PROXY').split(',')]
    .map((entry) => entry.trim().toLowerCase())
    .filter((entry) => entry !== '');
  return (target) =>
    target.protocol !== 'https:' || exceptions.some((entry) => matches(entry, target))
      ? undefined
      : proxy.replace(/^(?!.*:\/\/)/, 'http://');
}

/** The host name of a URL, without the brackets of an IPv6 address. */
export const bareHost = ({ hostname }: Pick<URL, 'hostname'>): string => hostname.replace(/^\[|\]$/g, '');

function matches(entry: string, target: URL): boolean {
  if (entry === '*') return true;
  const [, hostname = entry, port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (port !== undefined && port !== (target.port || '443')) return false;
  const [host, pattern] = [bareHost(target), bareHost({ hostname })];
  if (isIP(host) !== 0) return isInRange(host, pattern);
  const domain = pattern.replace(/^\*\./, '.');
  return domain.startsWith('.') ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

/** @param range an address or a CIDR range. Anything else contains no address */
function isInRange(address: string, range: string): boolean {
  const [, network = range, prefix] = /^(.*)\/(\d+)$/.exec(range) ?? [];
  const [family, bits] = isIP(address) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  if (isIP(network) !== isIP(address) || Number(prefix) > bits) return false;
  const list = new BlockList();
  list.addSubnet(network, Number(prefix ?? bits), family);
  return list.check(address, family);
}
