/**
 * Queries the authoritative servers of a hostname directly, bypassing every cache. This is the only reliable way to
 * verify that a DNS record has been switched.
 */
import { lookup, resolveCname, resolveNs } from 'node:dns/promises';
import type { Millis } from '../../domain/base/time.ts';
import type { ServerReply, ServerView } from '../../domain/graph/dns/classify-answers.ts';
import {
  ownershipRecordNames,
  parseTxtOwnership,
  type TxtNaming,
  type TxtOwnership,
} from '../../domain/graph/dns/switch-readiness.ts';
import { query, valuesOf, withResolver } from './resolver.ts';

export interface Authority {
  /**
   * Returns each authoritative server's A, AAAA and CNAME answers. Server errors and timeouts are returned, not thrown.
   * The result is empty if no server is found for the zone.
   * @param servers `host:port` or `host`; undefined uses the zone's NS records
   */
  ask(
    hostname: string,
    servers: readonly string[] | undefined,
    signal: AbortSignal,
  ): Promise<readonly ServerView[]>;
  /** Returns external-dns's TXT ownership records for the hostname, from the first server that has any. */
  claims(
    hostname: string,
    where: TxtNaming & { readonly authoritativeServers?: readonly string[] | undefined },
    signal: AbortSignal,
  ): Promise<readonly TxtOwnership[]>;
}

interface Server {
  readonly label: string;
  /** `ip:port`, as Resolver.setServers expects; undefined if the server's name does not resolve. */
  readonly address: string | undefined;
}

/** @param timeout per query and server; a server counts as unreachable after two attempts */
export function authority({ timeout }: { readonly timeout: Millis }): Authority {
  return {
    async ask(hostname, servers, signal) {
      const list = await serversOf(hostname, servers);
      const ask = async (server: Server) => ({
        server: server.label,
        reply: await queryServer(server, hostname, timeout, signal),
      });
      return Promise.all(list.map(ask));
    },
    async claims(hostname, { authoritativeServers, ...naming }, signal) {
      const list = await serversOf(hostname, authoritativeServers);
      const names = ownershipRecordNames(hostname, naming);
      const lists = await Promise.all(
        list.map((server) => ownershipRecordsFrom(server, names, timeout, signal)),
      );
      return lists.find((claims) => claims.length > 0) ?? [];
    },
  };
}

async function serversOf(
  hostname: string,
  configured: readonly string[] | undefined,
): Promise<readonly Server[]> {
  const names = configured ?? (await nameServers(hostname));
  return Promise.all(names.map(resolveServer));
}

const DNS_PORT = '53';

async function resolveServer(text: string): Promise<Server> {
  const match = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d+))?$/.exec(text);
  const host = match?.[1] ?? match?.[2] ?? text;
  const port = match?.[3] ?? DNS_PORT;
  try {
    // Prefer IPv4: in a cluster without IPv6, every IPv6 address would appear unreachable.
    const { address, family } = await lookup(host, { order: 'ipv4first' });
    return { label: text, address: family === 6 ? `[${address}]:${port}` : `${address}:${port}` };
  } catch {
    return { label: text, address: undefined };
  }
}

async function queryServer(
  { address }: Server,
  hostname: string,
  timeout: Millis,
  signal: AbortSignal,
): Promise<ServerReply> {
  if (address === undefined) return { kind: 'silent', message: 'has no address' };
  return withResolver({ servers: [address], timeout }, signal, async (resolver) => {
    const [a, aaaa, cname] = await Promise.all([
      query(resolver.resolve4(hostname, { ttl: true })),
      query(resolver.resolve6(hostname, { ttl: true })),
      query(resolver.resolveCname(hostname)),
    ]);
    const failure = [a, aaaa, cname].find(({ kind }) => kind === 'silent' || kind === 'unable');
    if (failure !== undefined && failure.kind !== 'found') return failure;
    // Some servers (CoreDNS with etcd) return NXDOMAIN when a name only lacks the requested record type, so the name
    // counts as missing only if every type returns NXDOMAIN.
    if (a.kind !== 'found' && aaaa.kind !== 'found' && cname.kind !== 'found') return { kind: 'nxdomain' };
    const ttls = [...valuesOf(a), ...valuesOf(aaaa)].map(({ ttl }) => ttl);
    return {
      kind: 'answers',
      records: {
        A: valuesOf(a).map((record) => record.address),
        AAAA: valuesOf(aaaa).map((record) => record.address),
        CNAME: valuesOf(cname),
      },
      ttl: valuesOf(cname).length > 0 || ttls.length === 0 ? undefined : Math.max(...ttls),
    };
  });
}

async function ownershipRecordsFrom(
  { address }: Server,
  names: readonly string[],
  timeout: Millis,
  signal: AbortSignal,
): Promise<readonly TxtOwnership[]> {
  if (address === undefined) return [];
  return withResolver({ servers: [address], timeout }, signal, async (resolver) => {
    const records = await Promise.all(
      names.map(async (name) => {
        const answer = await query(resolver.resolveTxt(name));
        const texts = answer.kind === 'found' ? answer.values.map((chunks) => chunks.join('')) : [];
        return texts.map((text) => parseTxtOwnership(name, text)).filter((claim) => claim !== undefined);
      }),
    );
    return records.flat();
  });
}

/** Resolver queries. Each rejects if there is no such record. */
export interface Lookups {
  readonly resolveNs: (name: string) => Promise<readonly string[]>;
  readonly resolveCname: (name: string) => Promise<readonly string[]>;
}

/**
 * Finds the authoritative servers of a hostname: the NS records of the closest enclosing zone.
 * @param lookups Default: the system resolver
 */
export async function nameServers(
  hostname: string,
  lookups: Lookups = { resolveNs, resolveCname },
): Promise<readonly string[]> {
  const labels = hostname.replace(/^\*\./, '').split('.');
  while (labels.length > 1) {
    const name = labels.join('.');
    // If the NS lookup fails for any reason, continue with the parent domain until the zone cut is found.
    // A name with a CNAME is never a zone apex, and a resolver would return the NS records of the CNAME's target.
    const [servers, aliases] = await Promise.all([
      lookups.resolveNs(name).catch(() => []),
      lookups.resolveCname(name).catch(() => []),
    ]);
    if (servers.length > 0 && aliases.length === 0) return servers.toSorted((a, b) => (a < b ? -1 : 1));
    labels.shift();
  }
  return [];
}
