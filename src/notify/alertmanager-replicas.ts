/** Sends alerts to every address of an Alertmanager's host name. Replicas share silences, but not alerts. */
import { isIP } from 'node:net';
import { dnsErrorCode, withNewResolver } from '../dns/resolver.ts';
import type { Alert } from '../domain/notify/alertmanager-alerts.ts';
import { bareHost } from '../domain/proxy.ts';
import { seconds } from '../domain/time.ts';
import { isLoopbackName } from '../probes/resolve.ts';
import { alertsMessage } from './messages.ts';
import type { Post, Posted } from './post.ts';

const QUERY_TIMEOUT = seconds(2);

/** Returns no address if the host is not a DNS name or cannot be resolved. */
export type AddressesOf = (host: string, signal: AbortSignal) => Promise<readonly string[]>;

/** @param servers DNS servers to use instead of the system's */
export function hostAddresses(servers?: readonly string[]): AddressesOf {
  return async (host, signal) => {
    if (isIP(bareHost({ hostname: host })) !== 0 || isLoopbackName(host)) return [];
    return withNewResolver({ servers, timeout: QUERY_TIMEOUT }, signal, async (resolver) => {
      // A dual-stack replica has an address in each family, and needs each alert only once.
      const v4 = await resolver.resolve4(host).catch(noAddresses);
      return v4.length > 0 ? v4 : resolver.resolve6(host).catch(noAddresses);
    });
  };
}

/** The request then resolves the host itself, and reports the DNS error. */
function noAddresses(error: unknown): readonly string[] {
  if (dnsErrorCode(error) === undefined) throw error;
  return [];
}

/** @returns one answer per replica, and at least one. With several replicas, a failure names the address. */
export async function postToReplicas(
  alerts: readonly Alert[],
  { url, post }: { readonly url: string; readonly post: Post },
  addressesOf: AddressesOf,
  signal: AbortSignal,
): Promise<readonly Posted[]> {
  if (!URL.canParse(url)) return [{ kind: 'away', message: 'its URL is invalid' }];
  const message = alertsMessage(url, alerts);
  const addresses = await addressesOf(new URL(url).hostname, signal);
  if (addresses.length < 2) return [await post(message, signal)];
  return Promise.all(
    addresses.toSorted().map(async (address) => {
      const posted = await post({ ...message, address }, signal);
      return posted.kind === 'taken'
        ? posted
        : { ...posted, message: `replica ${address}: ${posted.message}` };
    }),
  );
}
