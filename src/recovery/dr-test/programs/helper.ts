/** The program of a DR test's helper Pod: the DNS proxy and the two probed ports. Argument: DnsAliases as JSON. */
import { getServers } from 'node:dns';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import {
  ALLOWED_PORT,
  DNS_PORT,
  FORBIDDEN_PORT,
} from '../../../domain/executions/dr-test/program-contract.ts';
import { clusterDomainIn } from './cluster-domain.ts';
import { serveDns } from './dns-proxy.ts';

async function main(): Promise<void> {
  const [host] = getServers();
  if (host === undefined) throw new Error('/etc/resolv.conf names no DNS server');
  await serveDns({
    aliases: JSON.parse(process.argv[1] ?? ''),
    domain: clusterDomainIn(readFileSync('/etc/resolv.conf', 'utf8')),
    upstream: { host, port: DNS_PORT },
    listen: { port: DNS_PORT },
    report: (error) => console.log(`a DNS query was not answered: ${error.message}`),
  });
  // The allowed port opens last: otherwise a Pod could take the closed forbidden port for isolation.
  for (const port of [FORBIDDEN_PORT, ALLOWED_PORT])
    await once(createServer((socket) => socket.destroy()).listen(port), 'listening');
}

process.on('SIGTERM', () => process.exit(0));
void main();
