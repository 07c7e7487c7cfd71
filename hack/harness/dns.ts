/** Queries one DNS server directly, bypassing all caches. */
import { Resolver } from 'node:dns/promises';

/**
 * Returns the sorted IPv4 addresses of `hostname` according to `server`.
 * @param server `ip:port`
 * @returns undefined if the record does not exist
 * @throws the resolver's error if the server does not respond
 */
export async function askAuthority(server: string, hostname: string): Promise<readonly string[] | undefined> {
  const resolver = new Resolver({ timeout: 2000, tries: 4 });
  resolver.setServers([server]);
  try {
    return (await resolver.resolve4(hostname)).toSorted();
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    if (code === 'ENOTFOUND' || code === 'ENODATA') return undefined;
    throw error;
  }
}
