/** Sends alerts to every address of an Alertmanager's host name. Replicas share silences, but not alerts. */
import type { Alert } from '../../domain/views/notify/alertmanager-alerts.ts';
import type { AddressesOf } from '../../system/dns/host-addresses.ts';
import { alertsMessage } from './messages.ts';
import type { Post, Posted } from './post.ts';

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
